import { BlockList, isIP } from 'node:net';
import { clip } from '../../node/src/lib/text/clip.ts';
import { formatCount } from '../../node/src/lib/text/format-number.ts';
import { formatDurationMs } from '../../node/src/lib/text/units.ts';
import { knownDurationMs, regionShares } from '../../node/src/load/plan/estimates.ts';
import { sequencesOf } from '../../node/src/load/plan/flow.ts';
import { metricsDelayMsOf } from '../../node/src/load/plan/monitoring.ts';
import type { Plan } from '../../node/src/load/plan/plan.ts';
import { regionsNamedIn } from '../../node/src/load/plan/schedules.ts';
import { audienceEntry, connectionNeeds, refusalOf, type ShareOf } from '../../node/src/load/running.ts';
import { planSecretsSettings } from '../../node/src/for-infra/settings.ts';
import { maxNodesOn } from './config/parse.ts';
import type { PlannedNode } from './plan/cluster-plan.ts';
import { isSpot } from './plan/machines.ts';
import type { Reach } from './plan/network.ts';
import { natBlockedSecs, natUsablePorts } from './plan/pool-network.ts';
import { maxRunSecs, type Runtime } from './plan/runtime.ts';

const privateRanges = new BlockList();
for (const range of ['0.0.0.0/8', '10.0.0.0/8', '100.64.0.0/10', '172.16.0.0/12', '192.168.0.0/16']) {
  const [address = '', bits] = range.split('/');
  privateRanges.addSubnet(address, Number(bits));
}

/** The targets that Private Google Access reaches. */
const googleHost = /\.(googleapis\.com|run\.app|cloudfunctions\.net|appspot\.com)\.?$/;

export interface Obstacle {
  readonly problem: string;
  /** False if it may work all the same, for example because the user has peered the network of the stack. */
  readonly isCertain: boolean;
}

/** Returns why the nodes of a stack may not reach a host, in words that follow its name, or null if nothing is known. */
export function whyUnreachable(host: string, reach: Reach): Obstacle | null {
  const name = host.replace(/^\[(.*)\]$/, '$1').toLowerCase();
  if (/^(127\.[\d.]+|0\.0\.0\.0|::1|(.+\.)?localhost\.?)$/.test(name))
    return { problem: 'is a local address, so each node would connect to itself', isCertain: true };
  if (isIP(name) === 6) return { problem: 'is an IPv6 address, and the nodes have only IPv4', isCertain: true };
  if (reach === 'network') return null;
  const isPrivate = isIP(name) === 4 ? privateRanges.check(name) : /\.local\.?$|^host\.docker\.internal$/.test(name);
  const problem = 'is in a private network, and the nodes have a network of their own';
  if (isPrivate) return { problem, isCertain: false };
  if (reach === 'internet' || googleHost.test(name)) return null;
  return { problem: "is not one of Google's services, and the nodes have no external addresses", isCertain: false };
}

/**
 * Returns why nodes with this PLAN_GOOGLE_AUDIENCES would give the plan no identity token. An audience or a base URL
 * with a variable is known only later, so any entry may fit it.
 */
export function identityProblems(plan: Plan, setting: string | null): readonly string[] {
  const allowed = planSecretsSettings.googleAudiences.schema.safeParse(setting ?? undefined).data ?? [];
  const origin = plan.baseUrl.includes('${') ? null : new URL(plan.baseUrl).origin;
  const problems = googleAudiencesIn(plan).flatMap((audience) => {
    const isKnown = !audience.includes('${');
    const fitting = allowed.find(
      (each) => (!isKnown || each.audience === audience) && (origin === null || each.origin === origin),
    );
    if (fitting !== undefined) return origin === null ? [] : (refusalOf(fitting.audience, plan, allowed) ?? []);
    const entry = audienceEntry(isKnown ? audience : 'AUDIENCE', origin ?? 'ORIGIN_OF_BASE_URL');
    const entries = [setting ?? [], entry].flat().join();
    // Some shells refuse a `*` that matches no file.
    const value = entries.includes('*') ? `'${entries}'` : entries;
    return `the nodes would give this plan no identity token (auth: google); create the stack with --setting PLAN_GOOGLE_AUDIENCES=${value} (tutti:settings)`;
  });
  return [...new Set(problems)];
}

/** Lists the audiences for which a plan needs identity tokens. */
export const googleAudiencesIn = (plan: Plan): readonly string[] =>
  [plan, ...sequencesOf(plan)].flatMap(({ auth }) => (auth?.type === 'google' ? auth.audience : []));

/** Returns why nodes that may read the metrics of these projects would refuse the plan. */
export function projectProblems({ monitoring }: Plan, monitored: readonly string[]): readonly string[] {
  const project = monitoring?.googleProject;
  if (project === undefined || monitored.includes(project)) return [];
  return [
    `the nodes may not read the metrics of ${project} (monitoring.googleProject); ` +
      `run \`pulumi config set --path 'tutti:monitoredProjects[${monitored.length}]' ${project}\`, ` +
      `or give tutti cloud up --set 'monitoredProjects=${JSON.stringify([...monitored, project])}'`,
  ];
}

/** Returns a problem for each region that the plan names, and in which the stack has no nodes. */
export const regionProblems = (plan: Plan, regions: readonly string[]): readonly string[] =>
  regionsNamedIn(plan)
    .filter((name) => !regions.includes(name))
    .map(
      (name) =>
        `load.regions names "${clip(name)}", but the stack has nodes only in ${[...new Set(regions)].join(', ')}; ` +
        'change the plan, or add the region to --regions (tutti:regions)',
    );

/** Warns if the nodes stop before the end of a plan. The user may mean to stop it earlier, so this refuses nothing. */
export function timeLimitWarnings(plan: Plan, runtime: Runtime): readonly string[] {
  const limitMs = maxRunSecs(runtime) * 1000;
  const durationMs = knownDurationMs(plan) + metricsDelayMsOf(plan);
  if (durationMs < limitMs) return [];
  const key = runtime.maxRunMinutes === undefined ? 'maxRunHours' : 'maxRunMinutes';
  return [
    `the plan takes ${formatDurationMs(durationMs)}${plan.monitoring ? ' with the wait for its metrics' : ''}, but the nodes stop after ${formatDurationMs(limitMs)}, ` +
      `so the run may end without a result; raise tutti:runtime.${key}`,
  ];
}

/** Warns of each region whose part of the load depends on Spot machines alone, since no other region takes it over. */
export const spotWarnings = (plan: Plan, runtime: Runtime, nodes: readonly PlannedNode[]): readonly string[] =>
  regionsNamedIn(plan)
    .filter((name) => nodes.every((node) => node.region !== name || isSpot(runtime, node)))
    .map(
      (name) =>
        `${name} has only Spot machines, so its part of load.regions is lost if Google preempts them all; ` +
        'let the region vote (tutti:votingRegions)',
    );

/** Warns if a plan needs more ports than Cloud NAT gives each of these nodes on Cloud Run. */
export function natWarnings(plan: Plan, placed: readonly { readonly region: string }[]): readonly string[] {
  const nodes = placed.length;
  const regions = [...new Set(placed.map(({ region }) => region))].map((name) => {
    const { length } = placed.filter(({ region }) => region === name);
    const shareOf: ShareOf = (each) => (each.load.regions ? (regionShares(each).get(name) ?? 0) / length : 1 / nodes);
    return { name, ...connectionNeeds(plan, shareOf, natBlockedSecs * 1000) };
  });
  const busiest = regions.toSorted((one, other) => other.ports - one.ports)[0];
  if (busiest === undefined || busiest.ports <= natUsablePorts) return [];
  const { name, open, newPerSecond, blocked, ports } = busiest;
  const where = regionsNamedIn(plan).length === 0 ? 'each node' : `each node in ${name}`;
  const cause =
    open >= blocked
      ? `holds about ${formatCount(open)} connections`
      : `opens about ${formatCount(newPerSecond)} connections a second`;
  const problem =
    `${cause} on ${where} and needs ${formatCount(ports)} ports${blocked > 0 ? ' (closed ones stay blocked)' : ''}, ` +
    `but Cloud NAT has only ${formatCount(natUsablePorts)}`;
  const enough = Math.ceil((nodes * ports) / natUsablePorts);
  const added = Math.ceil((enough - nodes) / regions.length);
  const more =
    nodes + added * regions.length > maxNodesOn('cloudrun')
      ? ''
      : `at least ${enough} nodes in total (raise tutti:loadNodesPerRegion by ${added}), `;
  return [
    `the plan ${problem} for each address of the target; further connections time out as if the target had failed; ` +
      `use ${more}fewer connections, or Compute Engine`,
  ];
}
