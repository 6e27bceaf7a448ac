import { withLevel } from '../../../../node/src/lib/progress.ts';
import { allowedMsOf, checkOutputFiles, loadPlanOrUrl } from '../../../../node/src/for-infra/commands.ts';
import { valuesByName } from '../../../../node/src/for-infra/nodes.ts';
import type { PlanPayload } from '../../../../node/src/for-infra/google.ts';
import { sumBy } from '../../../../node/src/lib/sum.ts';
import { mayUseTls } from '../../plan/destinations.ts';
import { planLimits } from '../../../../node/src/load/plan/limits.ts';
import { googleRoleWaitSecs, metricsDelayMsOf } from '../../../../node/src/load/plan/monitoring.ts';
import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import { withBaseUrl } from '../../../../node/src/load/plan/secrets.ts';
import type { StackConfig } from '../../config/schema.ts';
import { existingAccountNotes } from '../../existing-account.ts';
import { maxRunSecs } from '../../plan/runtime.ts';
import { planCluster } from '../../plan/cluster-plan.ts';
import { costOf, describeNat, spotNote, unknownPrice } from '../../plan/cost.ts';
import { monitoringRole } from '../../plan/monitoring.ts';
import { reachOf } from '../../plan/network.ts';
import { describeEgress } from '../../plan/egress.ts';
import { checkCloudPlan, type DeployedPlan, provisionsOf, readPlanValues } from '../../plan-file.ts';
import { hostWarnings, unreachableHosts } from '../../operations/plan-hosts.ts';
import {
  googleAudiencesIn,
  identityProblems,
  natWarnings,
  spotWarnings,
  timeLimitWarnings,
} from '../../plan-limits.ts';
import { type CloudContext, type CommandOptions, textsOf } from '../command.ts';
import { examineProject, findingLines, localFindings } from '../doctor/examine.ts';
import { CloudFailure, orInputFailure } from '../../failure.ts';
import { definitionOf } from '../stacks/flags.ts';
import type { OwnStack, StackDefinition } from '../stacks/own-stacks.ts';
import { withUploadProfile } from '../uploads/profiles.ts';
import { forgottenSettings } from './forgotten-settings.ts';
import { grantingMinutes, nodeAccounts, targetRole } from './invokers.ts';

/** How long the nodes may take to form a cluster, and the cluster to start the plan. */
export const formingMinutes = 10;
export const startingMinutes = 5;
/** For draining the requests and writing the result. */
export const endingMinutes = 5;
/** Service accounts are created slowly, so with more nodes the first node waits longer for the last. */
const minutesPerNode = 0.25;

export interface PreparedRun {
  readonly definition: StackDefinition;
  readonly deployed: DeployedPlan;
  readonly values: PlanPayload;
  /** Whether the plan sends identity tokens, and the target has yet to admit the new accounts of the nodes. */
  readonly needsGrants: boolean;
  /** What the user should know before confirming. */
  readonly warnings: readonly string[];
}

/** Checks the flags, the plan, the `--out` files and the project. Changes nothing. Rejects with the first problem. */
export async function prepareRun(
  context: CloudContext,
  own: OwnStack,
  file: string,
  options: CommandOptions,
): Promise<PreparedRun> {
  const { config } = definitionOf(options, own.name);
  if (config.keys === 'external' || typeof config.plan === 'string')
    throw CloudFailure.input('--set: run takes neither a second plan nor external keys; use tutti cloud up');
  own.requireUnused();
  if (own.record?.state === 'kept')
    throw CloudFailure.input(
      `stack ${own.name} is still up; to run the plan there: tutti cloud upload ${file} --wait --stack ${own.name}; ` +
        `to delete it: tutti cloud destroy --stack ${own.name}`,
    );
  const loaded = await loadPlanOrUrl(file, withUploadProfile(context, options, config.uploadProfile ?? null));
  // The credentials of a URL's options take the way of --env: Pulumi inherits them, and stores them in Secret Manager.
  Object.assign(process.env, loaded.credentials);
  // The stack exists for this one plan, and the user sees the project before confirming.
  const monitored = config.monitoredProjects === undefined ? loaded.plan.monitoring?.googleProject : undefined;
  const added = monitored === undefined ? {} : { monitoredProjects: [monitored] };
  const sources = { ...config, ...added, env: [...new Set([...config.env, ...Object.keys(loaded.credentials)])] };
  const values = await orInputFailure(() => readPlanValues(sources));
  const deployed = await checkCloudPlan(loaded, provisionsOf(sources), config.regions, options, 'temporary');
  const problems = planRefusals(deployed.plan, config, values);
  if (problems.length > 0) throw CloudFailure.input([...problems, 'nothing was created'].join('\n'));
  // A plan that ends only after a number of iterations is given the largest possible duration.
  if (deployed.plan.durationMs >= planLimits.durationMs)
    throw CloudFailure.input(
      'the plan has no duration, but the nodes need a time limit; set the maximum duration: --duration 30m',
    );
  await checkOutputFiles(textsOf(options, 'out'));
  const needsGrants = googleAudiencesIn(deployed.plan).length > 0 && config.serviceAccount === undefined;
  const askingMinutes = needsGrants && options.yes !== true ? grantingMinutes : 0;
  const extraMinutes =
    formingMinutes +
    askingMinutes +
    startingMinutes +
    endingMinutes +
    planCluster(config).nodes.length * minutesPerNode;
  const maxRunMinutes = Math.ceil(allowedMsOf(deployed.plan) / 60_000 + extraMinutes);
  const env = sources.env.length === 0 ? [] : [`env=${JSON.stringify(sources.env)}`];
  const ofMonitoring = Object.entries(added).map(([key, value]) => `${key}=${JSON.stringify(value)}`);
  const flags = { ...options, set: [...textsOf(options, 'set'), ...env, ...ofMonitoring] };
  const definition = definitionOf(flags, own.name, options.keep === true ? {} : { maxRunMinutes });
  const ignoresHours = options.keep !== true && textsOf(options, 'set').some((text) => text.includes('.maxRunHours='));
  const ofPlan = [
    ...(ignoresHours ? ['runtime.maxRunHours applies only with --keep; set runtime.maxRunMinutes'] : []),
    ...timeLimitWarnings(deployed.plan, definition.config.runtime),
    ...hostWarnings(deployed.plan, reachOf(config), valuesByName(values)),
    ...spotWarnings(deployed.plan, config.runtime, planCluster(config).nodes),
    ...(config.runtime.kind === 'cloudrun' ? natWarnings(deployed.plan, planCluster(config).nodes) : []),
  ];
  const warnings = [
    ...ofPlan.map((text) => withLevel(text, 'warning')),
    ...existingAccountNotes(definition.config, process.env),
    ...forgottenSettings(config, mayUseTls(deployed.plan, valuesByName(values)), process.env),
    ...(await requireUsableProject(context, definition.config)),
  ];
  return { definition, deployed, values, needsGrants, warnings };
}

/**
 * Rejects if something is missing. A check that was not possible is only printed: for example, a new project has no
 * quotas until `up` has enabled the API. Returns the warnings, which belong next to the question.
 */
async function requireUsableProject(context: CloudContext, config: StackConfig): Promise<readonly string[]> {
  const { printer } = context;
  printer.progress(`checking project ${config.project} ...`);
  const { gcloud, login } = await localFindings(context);
  const findings = [gcloud, login, ...(login.state === 'ok' ? (await examineProject(context, config)).findings : [])];
  for (const finding of findings.filter(({ state }) => state === 'missing' || state === 'unknown'))
    for (const line of findingLines(finding, printer.paint)) printer.progress(line);
  if (findings.some(({ state }) => state === 'missing'))
    throw new CloudFailure('nothing was created; fix what is missing, then run this again');
  return findings
    .filter(({ state }) => state === 'warning')
    .map(
      ({ what, detail, command }) => `warning: ${what}: ${detail}${command === null ? '' : `\n         ${command}`}`,
    );
}

/** Says what the run creates, what that costs, and when it ends at the latest. */
export function describeRun(prepared: PreparedRun, isKept: boolean): readonly string[] {
  const { deployed, needsGrants } = prepared;
  const { config } = prepared.definition;
  const nodes = planCluster(config).nodes.length;
  const { runtime, regions, project, stack, monitoredProjects = [] } = config;
  const cost = costOf(config, deployed.egress);
  const usd = (sum: number): string => `${sum.toFixed(2)} USD`;
  const kind = runtime.kind === 'gce' ? runtime.machineType : `Cloud Run, ${runtime.cpu} vCPU`;
  const minutes = maxRunSecs(runtime) / 60;
  const limit = minutes % 60 === 0 ? `${minutes / 60} h` : `${minutes} min`;
  const likelyHours = ((deployed.plan.durationMs + metricsDelayMsOf(deployed.plan)) / 60_000 + formingMinutes) / 60;
  return [
    `stack    ${stack} in ${project}: ${nodes} nodes (${kind}) in ${regions.join(', ')}`,
    `target   ${deployed.plan.baseUrl.replace(/\/\/[^/]*@/, '//')}`,
    ...(needsGrants
      ? [`         needs ${targetRole(config)} for these accounts, once they exist: ${nodeAccounts(config).join(', ')}`]
      : []),
    ...(config.serviceAccount === undefined && monitoredProjects.length > 0
      ? [
          `metrics  grants the nodes ${monitoringRole} on ${monitoredProjects.join(', ')}, which may delay the load by ${googleRoleWaitSecs / 60} min`,
        ]
      : []),
    ...(config.serviceAccount === undefined && config.signTokens === true
      ? [`tokens   lets each node sign as itself, which may delay the load by ${googleRoleWaitSecs / 60} min`]
      : []),
    cost.usdPerHour === null
      ? `nodes    ${unknownPrice}`
      : `nodes    about ${usd(Math.max(0.01, cost.usdPerHour * likelyHours))} for this run, at ${usd(cost.usdPerHour)} an hour${spotNote(runtime)}`,
    `traffic  ${describeEgress(deployed.egress)}`,
    ...(cost.egressOfPlan === null
      ? [`         if each node sends 1 Gbit/s, that costs ${usd(cost.egressUsdPerHourAtOneGbitPerNode)} an hour`]
      : []),
    ...(cost.natUsdPerGb > 0 ? [`         ${describeNat(deployed.egress)}`] : []),
    `end      ${isKept ? 'the stack stays until tutti cloud destroy' : 'this command deletes the stack'}; ` +
      `the nodes stop automatically after ${limit}${cost.usdUntilStopped === null ? '' : ` (${usd(cost.usdUntilStopped)})`}`,
    ...prepared.warnings,
  ];
}

/** Returns the reasons why a plan that runs on this machine would fail on a new stack. Shows none of the values. */
function planRefusals(written: Plan, config: StackConfig, values: PlanPayload): readonly string[] {
  // Only the nodes can read an existing secret.
  const addresses = `${written.baseUrl} ${written.proxy ?? ''}`;
  const isKnown = !Object.keys(config.existingSecrets ?? {}).some((name) => addresses.includes(`secret.${name}`));
  const filled = isKnown ? withBaseUrl(written, valuesByName(values)) : null;
  if (filled?.ok === false) return [filled.message];
  const plan = filled?.value ?? written;
  const { runtime, settings } = config;
  const [room, gib] = runtime.kind === 'gce' ? ['dataDiskGib', runtime.dataDiskGib] : ['memoryGib', runtime.memoryGib];
  const filesGib = sumBy(plan.largeFiles ?? [], ({ bytes }) => bytes) / 2 ** 30;
  return [
    ...unreachableHosts(written, reachOf(config), valuesByName(values)).map(
      ({ isCertain, problem }) => isCertain && `${problem}; use an address on the internet`,
    ),
    filesGib >= gib &&
      `the files of the plan have ${filesGib.toFixed(1)} GiB, but a node has only ${gib} GiB; raise it with --set runtime.${room}=GIB`,
    ...identityProblems(plan, settings.PLAN_GOOGLE_AUDIENCES ?? null),
  ].filter((problem) => problem !== false);
}
