import { childrenOf, firstSteps, flowOf, stepsAtOnce } from '../plan/flow.ts';
import type { FlowNode, Plan, Scenario, Step } from '../plan/plan.ts';
import { formatCount } from '../../lib/text/format-number.ts';
import type { HttpClient } from './http/client.ts';
import { httpLimits } from './http/limits.ts';
import type { Origin } from './http/origin.ts';
import { arrivalsBefore, inFlightLimit } from '../schedule/arrivals.ts';
import { termsOf, usersUnder } from '../schedule/load-changes.ts';
import { kindOf, requestOf } from '../plan/kinds/kinds.ts';

/** A generator sends no requests before the start, so it has to assume a response time. */
const assumedResponseMs = 300;
/** Warnings assume a fast target, so that they appear only if a limit is certainly too low. */
const quickResponseMs = 100;
/** Opening more connections in advance would delay the start by seconds. The rest open on demand. */
const maxInAdvance = 2_000;

/**
 * Opens the shared connections that one of `generators` needs in the first second: one for each virtual user, or enough
 * for the arrivals of one response time. Gives up at `untilMs`.
 */
export async function openFirstConnections(
  client: HttpClient,
  plan: Plan,
  generators: number,
  untilMs: number,
): Promise<void> {
  const { load } = plan;
  const starts = load.model === 'rps' ? arrivalsBefore(load, 1000) : usersUnder(termsOf(plan), 1000);
  const most = Math.min(starts, load.model === 'rps' ? inFlightLimit(plan) : Infinity);
  const opening = [...firstOrigins(client, plan)].map(async ([origin, share]) => {
    const neededFor = (responseMs: number): number => {
      const inCluster = load.model === 'rps' ? Math.min(most, (starts * responseMs) / 1000) : most;
      return Math.ceil(Math.min(maxInAdvance, Math.min(maxInAdvance, inCluster / generators) * share));
    };
    const connectMs = await client.openInAdvance(origin, neededFor(assumedResponseMs), untilMs);
    if (connectMs === null || connectMs < distantAboveMs) return;
    const more = neededFor(assumedResponseMs + connectMs) - neededFor(assumedResponseMs);
    await client.openInAdvance(origin, more, untilMs);
  });
  await Promise.all(opening);
}

/** A target that takes this long to connect to is far away, so its responses take longer too. */
const distantAboveMs = 50;

/**
 * Returns the origins of the first steps, each with its requests per iteration. Leaves out origins that come from
 * variables, and steps that open a connection of their own.
 */
function firstOrigins(client: HttpClient, { baseUrl, scenarios }: Plan): ReadonlyMap<Origin, number> {
  const weights = sum(scenarios, ({ weight }) => weight);
  const shares = new Map<Origin, number>();
  const firsts = scenarios.flatMap((scenario) =>
    firstSteps(flowOf(scenario)).map((at) => ({ step: scenario.steps[at]!, weight: scenario.weight })),
  );
  for (const { step, weight } of firsts) {
    const [{ connection }, { path }] = [kindOf(step), requestOf(step)!];
    const text = /^https?:\/\/[^/?#]*/i.exec(path)?.[0] ?? (path.startsWith('${') ? null : baseUrl);
    const url = text === null || text.includes('${') ? null : URL.parse(text);
    if (url === null || weight === 0 || connection === 'own') continue;
    const origin = client.origin(url, false, connection === 'http2' ? 'http2' : null);
    shares.set(origin, (shares.get(origin) ?? 0) + weight / weights);
  }
  return shares;
}

/** The size of the cluster, and how many connections this machine's file descriptors and ports allow. */
export interface ConnectionLimits {
  readonly nodes: number;
  /** The number of generators on this machine. */
  readonly generators: number;
  readonly perGenerator: number;
  readonly perMachine: number;
}

/** Says which limit of this machine is too low for the connections that the plan needs at its peak, or returns null. */
export function shortageWarning(plan: Plan, limits: ConnectionLimits): string | null {
  const onMachine = Math.ceil(connectionNeeds(plan).open / limits.nodes);
  const perGenerator = Math.ceil(onMachine / limits.generators);
  const problems = [];
  if (perGenerator > limits.perGenerator) {
    problems.push(
      `its limit of open files allows ${formatCount(limits.perGenerator)} for each generator instead of ${formatCount(perGenerator)}: raise it (ulimit -Hn, or LimitNOFILE for systemd) or raise GENERATORS`,
    );
  }
  if (onMachine > limits.perMachine) {
    problems.push(
      `it has ports for only ${formatCount(limits.perMachine)} connections to each address of the target: add addresses to SOURCE_ADDRESSES`,
    );
  }
  if (problems.length === 0) return turnoverWarning(plan, limits);
  return `the plan needs about ${formatCount(onMachine)} connections on this machine, but ${problems.join(', and ')}`;
}

/** A closed connection keeps its port for this long, except on loopback. */
const timeWaitMs = 60_000;

function turnoverWarning(plan: Plan, { nodes, perMachine }: ConnectionLimits): string | null {
  const { baseUrl, load, resolve } = plan;
  const isLoopback = /^(?:localhost|127\.[\d.]+|\[?::1\]?)$/.test(resolve?.address ?? new URL(baseUrl).hostname);
  if (load.model !== 'rps' || isLoopback) return null;
  const { newPerSecond, lastsMs } = connectionNeeds(plan);
  const perSecond = Math.ceil(newPerSecond / nodes);
  if ((perSecond * Math.min(lastsMs, timeWaitMs)) / 1000 <= perMachine) return null;
  return `the plan opens about ${formatCount(perSecond)} connections a second on this machine, but it has ports for only ${formatCount(Math.floor((perMachine * 1000) / timeWaitMs))} a second to each address of the target: add addresses to SOURCE_ADDRESSES`;
}

/** Returns whether the connection of a step ends with its response. */
function closesConnection({ connections, headers, httpVersion, pool }: Plan, step: Step): boolean {
  const request = requestOf(step);
  if (request === null || opensConnection(step)) return false;
  if (connections === 'perRequest' || pool.maxIdlePerHost === 0) return true;
  // HTTP/2 leaves the header out.
  if (httpVersion !== undefined || kindOf(step).connection !== 'pooled') return false;
  const general = request.withoutHeaders?.includes('connection') === true ? [] : headers;
  const header = [...request.headers, ...general].find(({ name }) => name.toLowerCase() === 'connection');
  return /\bclose\b/i.test(header?.value ?? '');
}

const connectsPerUser = ({ connections, scenarios }: Plan): boolean =>
  connections === 'perUser' || scenarios.some(({ steps }) => steps.some(opensConnection));

const opensConnection = (step: Step): boolean => kindOf(step).connection === 'own';

interface ConnectionNeeds {
  readonly open: number;
  readonly newPerSecond: number;
  /** How long the plan opens new connections. A fixed number of iterations may end it before its duration. */
  readonly lastsMs: number;
}

/** Estimates how many connections a plan holds at its peak, and how many it opens in a second, on all machines. */
export function connectionNeeds(plan: Plan): ConnectionNeeds {
  const { durationMs, load, scenarios } = plan;
  const mean = (of: (scenario: Scenario) => number): number =>
    sum(scenarios, (scenario) => scenario.weight * of(scenario)) / sum(scenarios, ({ weight }) => weight);
  const times = (counts: (step: Step) => boolean): number =>
    mean((scenario) => timesIn(flowOf(scenario), (at) => counts(scenario.steps[at]!)));
  const iterationMs = mean((scenario) => durationOf(flowOf(scenario), scenario.steps));
  const perSecond = load.model === 'rps' ? load.ratePerSecond : (plan.workers! * 1000) / iterationMs;
  const lastsMs = Math.min(durationMs, ((load.iterations ?? Infinity) * 1000) / perSecond);
  const started = load.model === 'rps' ? (perSecond * Math.min(iterationMs, durationMs)) / 1000 : Infinity;
  const inFlight = Math.min(inFlightLimit(plan), started, load.iterations ?? Infinity);
  // HTTP/2 carries the parallel steps of a user on one connection.
  const perUser = plan.httpVersion === '2' ? 1 : mean((scenario) => stepsAtOnce(flowOf(scenario)));
  const each = plan.connections === undefined && plan.httpVersion === '2' ? httpLimits.assumedStreams : 1;
  const requestsMs = times(() => true) * quickResponseMs;
  const open = connectsPerUser(plan) ? inFlight * perUser : (inFlight * requestsMs) / iterationMs / each;
  // A virtual user keeps its connections from one iteration to the next.
  const ofUser = load.model === 'rps' && plan.connections === 'perUser' ? perUser : 0;
  const closed = times((step) => closesConnection(plan, step));
  return { open, newPerSecond: perSecond * (Math.max(ofUser, closed) + times(opensConnection)), lastsMs };
}

/** A loop whose length depends on the responses counts once, since its `max` is often far above the truth. */
const roundsOf = (node: FlowNode): number => (node.type === 'repeat' && node.until === null ? node.max : 1);

/** Counts how often an iteration runs the steps at the chosen positions. */
const timesIn = (flow: readonly FlowNode[], counts: (at: number) => boolean): number =>
  sum(flow, (node) => Number('step' in node && counts(node.step)) + roundsOf(node) * timesIn(childrenOf(node), counts));

/** Estimates how long a flow takes on a fast target, with its rounds and pauses. */
function durationOf(flow: readonly FlowNode[], steps: readonly Step[]): number {
  const pauseMs = (range: Step['thinkTime']): number => (range ? (range.minMs + range.maxMs) / 2 : 0);
  return sum(flow, (node) => {
    if (node.type === 'pause') return pauseMs(node);
    if (node.type === 'parallel') return Math.max(0, ...node.steps.map((branch) => durationOf([branch], steps)));
    const own = 'step' in node ? quickResponseMs + pauseMs(steps[node.step]!.thinkTime) : 0;
    const between = node.type === 'repeat' ? (roundsOf(node) - 1) * node.everyMs : 0;
    return own + between + roundsOf(node) * durationOf(childrenOf(node), steps);
  });
}

const sum = <Item>(items: readonly Item[], of: (item: Item) => number): number =>
  items.reduce((total, item) => total + of(item), 0);
