import { sum } from '../../../node/src/lib/sum.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { Clock } from '../ailments/clock.ts';
import { parsed, type Serve, Simulation, withPattern } from '../ailments/simulation.ts';
import { Random } from '../world/random.ts';

/** What makes the rows of equal instances differ. */
export const traits = [
  'sticky',
  'regional',
  'addedAtPeak',
  'queues',
  'pauses',
  'tails',
  'cache',
  'outage',
  'wide',
] as const;
export type Trait = (typeof traits)[number];

/** It always concerns the instance `i0`, or the search term `t0`. */
export const faults = ['plus400Ms', 'threeTimes', 'failing', 'canary', 'term'] as const;
export type Fault = (typeof faults)[number];

export interface Target {
  readonly seed: number;
  readonly has: ReadonlySet<Trait>;
  readonly fault: Fault | null;
  readonly instances: number;
  /** Of each generator. */
  readonly regions: readonly string[];
  /** The median of each step, by scenario. */
  readonly stepsMs: readonly (readonly number[])[];
  /** The standard deviation of the logarithms of the times. */
  readonly scatter: number;
  readonly seconds: number;
  /** About as many are sent. */
  readonly requests: number;
  /** Null under a rate. */
  readonly users: number | null;
}

const roundTripsMs: Readonly<Record<string, number>> = { eu: 2, us: 90, asia: 220 };
const logBetween = (random: Random, min: number, max: number): number => min * (max / min) ** random.next();

/** Each trait has its turn, and comes with some others by chance. */
export function drawTarget(seed: number, fault: Fault | null = null): Target {
  const random = new Random(seed, 'target');
  const has = new Set(
    traits.filter((trait, at) => at === seed % traits.length || (trait !== 'wide' && random.chance(0.15))),
  );
  // A fault can only be seen beside a sound instance, and in enough requests.
  if (fault !== null) for (const trait of ['regional', 'wide', 'addedAtPeak'] as const) has.delete(trait);
  const isRare = fault === 'canary' || fault === 'term';
  const regions = random.pick([
    ['eu', 'us'],
    ['eu', 'eu', 'asia'],
    ['eu', 'us', 'asia'],
    ...(has.has('regional') ? [] : [['eu'], ['eu', 'eu', 'eu']]),
  ]);
  const instances = has.has('wide') ? 20 : random.pick(fault === null ? [2, 2, 3, 3, 5, 8] : [2, 3]);
  const [scenarios, steps] = has.has('wide') ? [2, 12] : [has.has('sticky') ? 2 : 1, random.pick([1, 2, 3, 4])];
  const stepsMs = Array.from({ length: scenarios }, () =>
    Array.from({ length: steps }, () => logBetween(random, 10, 400)),
  );
  const hasUsers = has.has('sticky') || random.chance(0.25);
  return {
    seed,
    has,
    fault,
    instances,
    regions,
    stepsMs,
    scatter: random.between(0.1, has.has('tails') ? 1 : 0.6),
    seconds: random.pick([20, 30, 60]),
    requests: has.has('wide') ? 6_000 : logBetween(random, isRare ? 3_500 : fault === null ? 100 : 600, 5_000),
    users: hasUsers
      ? Math.round(instances * logBetween(random, fault === null ? 4 : isRare ? 30 : 10, fault === null ? 25 : 50))
      : null,
  };
}

/** Runs a target in virtual time, with tutti's own code from the splitter to the report. */
export function runTarget(target: Target): RunReport {
  const { seed, has, fault, regions, stepsMs, seconds, requests, users } = target;
  const isRamp = has.has('addedAtPeak');
  const peak = users ?? Math.max(1, Math.round(requests / seconds / stepsMs[0]!.length));
  const halves = [0, 1].map(() => ({ target: peak, duration: `${seconds / 2}s` }));
  const plan = parsed({
    config: { baseUrl: 'http://127.0.0.1', ...(fault === 'term' && { splitBy: { term: '${iteration}' } }) },
    load: {
      ...(users ? { model: 'concurrent' } : { model: 'rps', arrivals: 'random' }),
      start: isRamp ? 1 : peak,
      stages: halves,
    },
    scenarios: stepsMs.map((steps, at) => ({
      name: `s${at}`,
      steps: steps.map((_, position) => ({ name: `step ${at}.${position}`, request: { path: '/' } })),
    })),
  });
  const clock = new Clock();
  const sending = {
    seed,
    users,
    regions,
    maxInFlight: 20_000,
    thinkMs: users === null ? 0 : Math.max(0, (users * seconds * 1_000) / requests - meanMsOf(target)),
    shareAt: (ms: number) => (isRamp ? Math.min(1, ms / (seconds * 500)) : 1),
    ...(has.has('sticky') && { scenarioOf: (user: number) => (new Random(seed, `habit ${user}`).chance(0.7) ? 0 : 1) }),
  };
  return buildReport(new Simulation(sending, withPattern(plan, seed), clock, serverOf(target, clock)).until(Infinity));
}

const meanMsOf = ({ has, stepsMs, scatter }: Target): number =>
  (sum(stepsMs.flat()) / stepsMs.flat().length) * Math.exp(scatter ** 2 / 2) * (has.has('tails') ? 1.3 : 1);

function serverOf(target: Target, clock: Clock): Serve {
  const { seed, has, fault, instances, stepsMs, scatter, seconds, requests } = target;
  const random = new Random(seed, 'server');
  const runMs = seconds * 1_000;
  const route = balancerOf(target, clock);
  // The load takes from a half to more than all of the time of an instance's workers.
  const sharers = has.has('regional') ? Math.max(1.5, instances / 2.5) : instances - Number(fault === 'canary');
  const workers = Math.ceil(((requests / runMs) * meanMsOf(target)) / sharers / random.between(0.5, 1.2));
  const freeAtMs = Array.from({ length: instances }, () => Array<number>(workers).fill(0));
  const pauseMs = logBetween(random, 50, 2_000);
  const pausesAtMs = Array.from({ length: instances }, () => random.exponential(15 * pauseMs));
  const outage = {
    fromMs: random.between(0, runMs),
    ms: random.between(0.05, 0.4) * runMs,
    how: random.pick([503, 'slow', 'some']),
  };
  const [hitShare, failedShare, strayFailures] = [
    random.between(0.3, 0.95),
    logBetween(random, 0.1, 1),
    random.pick([0, 0, 0.01]),
  ];
  const heavyTimes = random.between(2, 8);
  const weights = Array.from({ length: target.users ?? 0 }, () =>
    has.has('sticky') && random.chance(0.1) ? heavyTimes : 1,
  );
  const lockedUser = has.has('sticky') && random.chance(0.2) ? 0 : -1;
  const cached = new Map<number, number>();

  const workMs = (instance: number, term: number, { scenario, position, user }: Parameters<Serve>[0]): number => {
    const normal = Math.sqrt(random.exponential(2)) * Math.cos(2 * Math.PI * random.next());
    const tail = has.has('tails') && random.chance(0.05) ? 3 / (1 - random.next()) ** 0.6 : 1;
    const times =
      (fault === 'threeTimes' && instance === 0 ? 3 : 1) * (fault === 'term' && term === 0 && position === 0 ? 5 : 1);
    return stepsMs[scenario]![position]! * Math.exp(scatter * normal) * tail * times * (weights[user ?? -1] ?? 1);
  };

  return (request, respond) => {
    const { nowMs } = clock;
    const [routed, term] = [route(request), Math.floor(random.next() * 15)];
    const answer = (ms: number, status: number, instance: number, cache: object): void => {
      const headers = { 'x-served-by': `i${instance}`, ...cache };
      const marks = { headers, address: `10.0.0.${routed}`, values: [`t${term}`] };
      clock.after(roundTripsMs[request.region]! + ms, () => respond(status, undefined, marks));
    };
    // The last step is cached, with the header of whichever instance has filled the cache.
    const isCached = has.has('cache') && request.position === stepsMs[0]!.length - 1;
    if (isCached && cached.has(term % 2) && random.chance(hitShare))
      return answer(1, 200, cached.get(term % 2)!, { 'x-cache': 'HIT' });
    if (isCached && !cached.has(term % 2)) cached.set(term % 2, routed);
    const cache = isCached ? { 'x-cache': 'MISS' } : {};

    const how = has.has('outage') && nowMs >= outage.fromMs && nowMs < outage.fromMs + outage.ms ? outage.how : null;
    const isBroken = request.user === lockedUser || (fault === 'failing' && routed === 0 && random.chance(failedShare));
    if (isBroken || how === 503 || random.chance(how === 'some' ? 0.5 : strayFailures))
      return answer(2, 503, routed, cache);

    while (pausesAtMs[routed]! + pauseMs < nowMs) pausesAtMs[routed]! += pauseMs + random.exponential(15 * pauseMs);
    const isPaused = has.has('pauses') && pausesAtMs[routed]! <= nowMs;
    const free = freeAtMs[routed]!;
    const worker = free.indexOf(Math.min(...free));
    const startMs = Math.max(
      nowMs,
      isPaused ? pausesAtMs[routed]! + pauseMs : 0,
      has.has('queues') ? free[worker]! : 0,
    );
    free[worker] = startMs + workMs(routed, term, request);
    const extraMs =
      ((fault === 'plus400Ms' || fault === 'canary') && routed === 0 ? 400 : 0) + (how === 'slow' ? 2_000 : 0);
    answer(free[worker] - nowMs + extraMs, 200, routed, cache);
  };
}

/** Returns how a request finds its instance. */
function balancerOf(
  { seed, has, fault, instances, seconds }: Target,
  clock: Clock,
): (request: Parameters<Serve>[0]) => number {
  const random = new Random(seed, 'balancer');
  const isRoundRobin = random.chance(0.5);
  const homes = new Map<number | null, number>();
  let turn = 0;
  return ({ region, user }) => {
    if (has.has('sticky') && homes.has(user)) return homes.get(user)!;
    const count = has.has('addedAtPeak') && clock.nowMs < seconds * 500 ? instances - 1 : instances;
    const number = isRoundRobin ? turn++ : Math.floor(random.next() * 5_040);
    const isCanary = isRoundRobin ? number % 20 === 0 : random.chance(0.05);
    // A region has its own instances, and spills a few requests over to the others.
    const first = Object.keys(roundTripsMs).indexOf(region) % count;
    const regional = first + 3 * (number % Math.ceil((count - first) / 3));
    const usual = has.has('regional') && random.chance(0.97) ? regional : number % count;
    homes.set(user, fault !== 'canary' ? usual : isCanary ? 0 : 1 + (number % (count - 1)));
    return homes.get(user)!;
  };
}

/** Returns the sentences on values that stand out. */
export const accusationsOf = ({ findings = [] }: RunReport): NonNullable<RunReport['findings']> =>
  findings.filter(({ code }) => code.startsWith('split_value_'));
