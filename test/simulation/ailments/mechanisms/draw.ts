import { sumBy } from '../../../../node/src/lib/sum.ts';
import { Random } from '../../world/random.ts';
import { farMs } from '../cases.ts';
import { type Mechanism, type MechanismCase, never, stepsOf, type Trouble, visitsOf } from './case.ts';
import { orders } from './pool.ts';

// These sizes define what tutti must tell and what it must ignore, so do not adjust them to improve a score.

/** Keeps a simulation short. */
const maxRequests = 30_000;

export const scaled = (random: Random, min: number, max: number): number => min * (max / min) ** random.next();

/** Returns a run with up to three troubles, some of which have two phases. The same seed gives the same run. */
export function drawMechanisms(seed: number): MechanismCase {
  const random = new Random(seed, 'mechanisms');
  const seconds = random.pick(random.chance(0.06) ? [900, 1_800, 3_600] : [20, 30, 40, 60, 60, 90, 120, 120, 300]);
  const count = random.pick([1, 1, 2, 3, 4, 4, 6, 8, 12, 30]);
  const journeys = Math.min(count, random.pick(count > 8 ? [1, 3, 6] : [1, 1, 2, 4]));
  const usualMs = count <= 4 && random.chance(0.12) ? scaled(random, 1_000, 5_000) : scaled(random, 10, 300);
  const scenarios = Array.from({ length: journeys }, (_, at) => ({
    weight: random.pick([1, 2, 5]),
    stepsMs: Array.from({ length: Math.floor((count + at) / journeys) }, () =>
      Math.round(usualMs * scaled(random, 0.5, 2)),
    ),
  }));
  const [hasUsers, visits] = [random.chance(0.25), visitsOf({ scenarios })];
  const rate = Math.ceil((10 * Math.min(scaled(random, 15 + count, 250), maxRequests / seconds)) / visits) / 10;
  const thinkMs = random.pick(hasUsers ? [200, 500, 1_000] : [0, 0, 200, 1_000]);
  const regions = random.chance(0.12) ? ['near', 'far'] : ['near'];
  const workMs = sumBy(
    stepsOf({ scenarios }),
    (step) => step.visits * (step.ms + (regions.length > 1 ? farMs / 2 : 0)),
  );
  const inFlight = (rate * (workMs + visits * thinkMs)) / 1_000;
  const sound: MechanismCase = {
    seed,
    seconds,
    shape: random.pick(['steady', 'steady', 'steady', 'ramp', 'ramp', 'stairs', 'spike']),
    rate,
    users: hasUsers ? Math.ceil(inFlight) : null,
    isBursty: !hasUsers && random.chance(0.4),
    maxInFlight: Math.ceil(20 + 2 * inFlight + rate * random.pick([5, 20, 100])),
    thinkMs,
    regions,
    scenarios,
    spread: random.between(0.05, 0.6),
    failedShare: random.pick([0, 0, 0.002]),
    workers: random.chance(0.5) ? never : Math.ceil(10 + (rate * workMs * random.between(3, 6)) / 1_000),
    order: random.pick(orders),
    timeoutMs: usualMs >= 1_000 ? 55_000 : random.pick([5_000, 10_000, 30_000, 55_000]),
    timeoutStatus: random.pick([null, null, 504]),
    cancels: random.chance(0.5),
    troubles: [],
  };
  const troubles = Array.from({ length: random.pick([0, 1, 1, 1, 2, 2, 3]) }, () => drawTrouble(sound, random)).flat();
  // Bursts queue up briefly even at a pool that is large enough.
  const ample = { ...poolFor(rate * visits * random.between(1.4, 3), usualMs), fromMs: 0, toMs: never };
  return { ...sound, troubles: troubles.length === 0 && !hasUsers && random.chance(0.5) ? [ample] : troubles };
}

/** Returns a pool that serves this many requests in a second, each in about this time. With 0, it is a lock. */
export function poolFor(perSecond: number, aboutMs: number): Extract<Mechanism, { kind: 'pool' }> {
  const workers = Math.max(1, Math.round((perSecond * aboutMs) / 1_000));
  return { kind: 'pool', workers, holdMs: (workers * 1_000) / perSecond };
}

export function drawTrouble(run: MechanismCase, random: Random): readonly Trouble[] {
  const endMs = run.seconds * 1_000;
  const [fromMs, lengthMs] = [
    Math.round(endMs * random.between(0.15, 0.65)),
    Math.round(endMs * random.between(0.08, 0.3)),
  ];
  const [brief, always] = [
    { fromMs, toMs: fromMs + lengthMs },
    { fromMs: 0, toMs: never },
  ];
  const spell = random.chance(0.75) ? brief : { fromMs, toMs: never };
  const [afterwards, limited] = [
    { fromMs: brief.toMs, toMs: never },
    random.chance(run.shape === 'steady' ? 0.3 : 0.8) ? always : spell,
  ];
  const { name: step, ms } = random.pick(stepsOf(run));
  const part = random.pick([{}, { step }, run.regions.length > 1 ? { region: 'far' } : {}]);
  const [backends, factor, tooFew] = [
    random.pick([2, 3, 4, 8]),
    scaled(random, 3, 20),
    run.rate * random.between(0.35, 0.85),
  ];
  const pool = poolFor(tooFew * visitsOf(run), ms);
  const lock = { ...poolFor(tooFew * visitsOf(run, step), 0), step };
  const cache = { kind: 'cache', factor, keys: Math.ceil((run.rate * visitsOf(run) * lengthMs) / 3_000) } as const;
  const [pauseMs, everyMs] = random.pick([
    [900, 10_000],
    [900, 5_000],
    [2_500, 12_000],
    [4_000, 30_000],
  ] as const);
  const choices: Record<string, readonly Trouble[]> = {
    smallPool: [{ ...pool, ...limited }],
    shedding: [{ ...pool, ...limited, maxQueue: 10 + pool.workers * 3 }],
    hotRow: [{ ...lock, ...limited }],
    bottleneck: [{ ...random.pick([pool, lock]), ...always }],
    rateLimit: [{ kind: 'rateLimit', perSecond: tooFew * visitsOf(run), ...limited }],
    heldLock: [{ kind: 'hang', step, fromMs, toMs: fromMs + random.pick([8_000, lengthMs]) }],
    illBackend: [{ kind: 'slow', factor, backends, ...spell }],
    lostBackend: [{ kind: random.pick(['down', 'hang']), backends, ...spell }],
    emptyCache: [{ ...cache, fromMs: random.pick([0, fromMs]), toMs: never }],
    pauses: [{ kind: 'pauses', pauseMs, everyMs, fromMs: Math.round(fromMs / 2), toMs: never }],
    restart: [{ kind: 'down', ...brief }, ...(random.chance(0.5) ? [{ ...cache, ...afterwards }] : [])],
    slowDependency: [{ kind: 'slow', factor, ...part, ...spell }],
    failingDependency: [{ kind: 'errors', share: random.pick([0.2, 0.5, 1]), ...part, ...spell }],
    leak: [{ kind: 'leak', factor, fromMs: random.pick([0, fromMs]), toMs: never }],
    lateDeath: [
      {
        kind: random.pick(['down', 'hang', 'hang']),
        fromMs: endMs - Math.round(random.between(1_500, 8_000)),
        toMs: never,
      },
    ],
    partialRecovery: [
      random.pick<Trouble>([
        { kind: 'down', ...brief },
        { kind: 'slow', factor: 15, ...brief },
      ]),
      {
        ...random.pick<Mechanism>([
          { kind: 'slow', factor: 3.5 },
          { kind: 'errors', share: 0.15 },
        ]),
        ...part,
        ...afterwards,
      },
    ],
  };
  return random.pick(Object.values(choices));
}
