import { createHash } from 'node:crypto';
import { resolve } from 'node:path';
import { maxSecretBytes, readFiles, readVariables } from '../../node/src/for-infra/nodes.ts';
import { allowsCode } from '../../node/src/for-infra/settings.ts';
import {
  type BaselineOptions,
  type GivenPlan,
  loadPlanOrUrl,
  withBaseline,
} from '../../node/src/for-infra/commands.ts';
import type { PlanPayload } from '../../node/src/for-infra/google.ts';
import { TuttiError } from '../../node/src/lib/errors.ts';
import { readTextFile } from '../../node/src/lib/text/read-text.ts';
import type { PlanOverrides } from '../../node/src/load/editing.ts';
import { isOutside, normalized } from '../../node/src/load/plan/plan-files.ts';
import { planLimits } from '../../node/src/load/plan/limits.ts';
import type { Plan } from '../../node/src/load/plan/plan.ts';
import { secretsIn } from '../../node/src/load/plan/secrets.ts';
import { StackConfigError } from './config/parse.ts';
import type { StackConfig } from './config/schema.ts';
import { isUnknown } from './config/unknown.ts';
import { secretNamesOf, type SecretSources } from './config/values.ts';
import type { StackOutputs } from './outputs.ts';
import { needsSigning } from '../../node/src/load/plan/request-limit.ts';
import { identityProblems, projectProblems, regionProblems } from './plan-limits.ts';
import { type Egress, egressOf } from './plan/egress.ts';
import type { GivenSettings } from './plan/node-settings.ts';
import type { NetworkChoice } from './plan/network.ts';
import { readNodeSettings } from './read-values.ts';

/** A checked plan, with everything that goes into the config bucket for it. */
export interface DeployedPlan {
  readonly text: string;
  readonly plan: Plan;
  readonly egress: Egress;
  /** The plan as it was read, with its profile and the content of its files, and without a baseline. */
  readonly loaded: GivenPlan;
  /** The files must be in the bucket before the plan, which starts as soon as it is there. */
  readonly files: readonly { readonly object: string; readonly location: string; readonly sha256: string }[];
}

/** Where the values come from that plans read as `${secret.NAME}` and `${env.NAME}`, and the settings of the nodes. */
export interface PlanValueSources extends GivenSettings, NetworkChoice, SecretSources {
  /** The path of a file for each name. */
  readonly secrets: Readonly<Record<string, string>>;
  readonly env: readonly string[];
  readonly signTokens?: boolean | undefined;
  readonly monitoredProjects?: readonly string[] | undefined;
}

/** The objects that the stack itself keeps in the config bucket. */
const ownObjects = /^(plan\.yaml|founders\.txt|bundle-[0-9a-f]{64}\.tar\.gz)$/;

const codeProblem =
  'the nodes do not allow code; if you trust the plan, create the stack with --allow-code (PLAN_ALLOW_CODE in tutti:settings)';

const signingProblem =
  'the nodes may not sign tokens (auth with selfSigned); create the stack with --set signTokens=true (tutti:signTokens)';

const credentialsProblem =
  'the options contain a password or a token, which an upload would store in the bucket; create the stack with --env TOKEN ' +
  "and write ${env.TOKEN} in its place, as in -H 'Authorization: Bearer ${env.TOKEN}', or use tutti cloud run";

/** What the nodes of a stack give plans. */
export type Provisions = Pick<
  StackOutputs,
  'planValues' | 'googleAudiences' | 'signsTokens' | 'allowsCode' | 'monitoredProjects'
>;

export const provisionsOf = ({ env, settings, monitoredProjects = [], ...sources }: PlanValueSources): Provisions => ({
  planValues: [...secretNamesOf(sources).map((name) => `secret.${name}`), ...env.map((name) => `env.${name}`)],
  googleAudiences: settings.PLAN_GOOGLE_AUDIENCES ?? null,
  signsTokens: sources.signTokens === true,
  allowsCode: allowsCode(settings),
  ...(monitoredProjects.length > 0 && { monitoredProjects: [...monitoredProjects] }),
});

/**
 * Reads and checks a plan and its files, or writes one for a URL. Rejects with PLAN_INVALID, also if the plan would run
 * on this machine but not on nodes in these `regions` that have only what is `given`.
 */
export async function loadCloudPlan(
  path: string,
  given: Provisions,
  regions: readonly string[],
  overrides: PlanOverrides & BaselineOptions & { readonly defersBaseline?: true } = {},
): Promise<DeployedPlan> {
  const loaded = await loadPlanOrUrl(path, overrides);
  if (Object.keys(loaded.credentials).length > 0) throw new TuttiError('SETTINGS_INVALID', credentialsProblem);
  return checkCloudPlan(loaded, given, regions, overrides.defersBaseline ? null : overrides);
}

/**
 * Like `loadCloudPlan`, for a plan that has been read. The caller must give the nodes its credentials. Without `options`,
 * the baseline is left for later.
 */
export async function checkCloudPlan(
  loaded: GivenPlan,
  given: Provisions,
  regions: readonly string[],
  options: BaselineOptions | null,
  history: 'temporary' | null = null,
): Promise<DeployedPlan> {
  const { displayName, files = {}, text } = loaded;
  const { plan } = options === null ? loaded : await withBaseline(loaded, options, { history, regions });
  const problems = [
    ...Object.keys(files).flatMap(fileProblem),
    ...secretsIn(plan).flatMap((name) => (given.planValues.includes(name) ? [] : [valueProblem(name)])),
    ...(isUnknown(given.googleAudiences) ? [] : identityProblems(plan, given.googleAudiences)),
    ...(needsSigning(plan) && !given.signsTokens ? [signingProblem] : []),
    ...(plan.code === undefined || given.allowsCode ? [] : [codeProblem]),
    ...projectProblems(plan, given.monitoredProjects ?? []),
    ...regionProblems(plan, regions),
  ];
  if (problems.length > 0)
    throw new TuttiError('PLAN_INVALID', problems.map((problem) => `${displayName}: ${problem}`).join('\n'));
  const objects = Object.entries(files).map(([name, file]) => ({
    object: normalized(name),
    location: resolve(loaded.folder, name),
    sha256: typeof file === 'string' ? createHash('sha256').update(file, 'base64').digest('hex') : file.sha256,
  }));
  const unique = new Map(objects.map((file) => [file.object, file]));
  return {
    text,
    plan,
    egress: egressOf(plan),
    loaded,
    files: [...unique.values()],
  };
}

function fileProblem(name: string): readonly string[] {
  if (isOutside(name))
    return [`nodes cannot read ${name}, which is outside the folder of the plan; put it into that folder or below it`];
  return ownObjects.test(normalized(name))
    ? [`the stack has an object of its own called ${name}; rename the file`]
    : [];
}

function valueProblem(name: string): string {
  const [kind, key] = name.split('.');
  const remedy = kind === 'env' ? `--env ${key} (tutti:env)` : `--secret ${key}=FILE (tutti:secrets)`;
  return `the nodes have no value for \${${name}}; create the stack with ${remedy}`;
}

type PlanChoices = Pick<StackConfig, 'profile' | 'uploadProfile' | 'variables'>;

/** Returns the profile and the variables with which a stack's own plan runs. Its baseline is chosen later. */
export function overridesOf({
  uploadProfile,
  profile = uploadProfile,
  variables = {},
}: PlanChoices): PlanOverrides & { readonly defersBaseline: true } {
  // Another order would change the text of the plan, and so start a run.
  const sorted = Object.entries(variables).sort(([one], [other]) => (one < other ? -1 : 1));
  return { defersBaseline: true, ...(profile !== undefined && { profile }), ...(sorted.length > 0 && { var: sorted }) };
}

/** Loads a stack's plan, if it has one. A path is relative to the current folder. Rejects with StackConfigError. */
export async function loadStackPlan(
  config: PlanValueSources &
    PlanChoices & { readonly plan?: string | null | undefined; readonly regions: readonly string[] },
): Promise<DeployedPlan | null> {
  if (typeof config.plan !== 'string') return null;
  try {
    const overrides = overridesOf(config);
    const loaded = await loadCloudPlan(config.plan, provisionsOf(config), config.regions, overrides);
    if (config.profile !== undefined || config.uploadProfile === undefined || overrides.var !== undefined)
      return loaded;
    // The nodes apply this profile. If it were written into the text, a change of it would run the plan again.
    return { ...loaded, text: await readTextFile(config.plan, planLimits.textBytes) };
  } catch (thrown) {
    const { code, message } = TuttiError.from(thrown);
    throw code === 'PLAN_INVALID' || code === 'SETTINGS_INVALID'
      ? new StackConfigError([
          message.startsWith('--var ') ? message.replace('--var ', 'tutti:variables.') : `tutti:plan: ${message}`,
        ])
      : thrown;
  }
}

/**
 * Reads what travels by Secret Manager: the values for plans, and the secret settings and files of the nodes. They come
 * from files relative to `folder`, and from the environment. Throws StackConfigError, also for any wrong setting.
 */
export function readPlanValues(sources: PlanValueSources, folder = '.'): PlanPayload {
  const problems: string[] = [];
  const { secretValues, existingSecrets = {} } = sources;
  const values = {
    secrets: { ...readFiles('tutti:secrets', sources.secrets, folder, problems), ...secretValues },
    env: readVariables('tutti:env', sources.env, problems),
    ...readNodeSettings(sources, folder, problems),
    ...(Object.keys(existingSecrets).length > 0 && { existingSecrets }),
  };
  const bytes = Buffer.byteLength(JSON.stringify(values));
  if (bytes > maxSecretBytes)
    problems.push(
      `tutti:secretValues, tutti:secrets, tutti:env and the secrets and files of settings: have ${bytes} bytes together, but may have at most ${maxSecretBytes}`,
    );
  if (problems.length > 0) throw new StackConfigError(problems);
  return values;
}
