import { sumBy } from '../../../../node/src/lib/sum.ts';
import { Random } from '../../world/random.ts';
import { type MechanismCase, never, stepsOf, type Trouble, visitsOf } from './case.ts';
import { drawTrouble, poolFor, scaled } from './draw.ts';
import { orders } from './pool.ts';

// Runs that draw.ts seldom or never draws. As there, do not adjust the sizes to improve a score.

const stories = { users: withUsers, waves: withWaves, leak: withLeak };
const names = Object.keys(stories) as readonly (keyof typeof stories)[];

/** Returns a run of users, of waves or of a leak that ends in overload. The same seed gives the same run. */
export function drawStory(seed: number): MechanismCase {
  const random = new Random(seed, 'stories');
  const [count, usualMs] = [random.pick([1, 2, 3, 4, 6]), scaled(random, 20, 300)];
  const journeys = Math.min(count, random.pick([1, 1, 2]));
  const scenarios = Array.from({ length: journeys }, (_, at) => ({
    weight: random.pick([1, 2]),
    stepsMs: Array.from({ length: Math.floor((count + at) / journeys) }, () =>
      Math.round(usualMs * scaled(random, 0.5, 2)),
    ),
  }));
  const sound: MechanismCase = {
    seed,
    seconds: random.pick([30, 60, 60, 90, 120]),
    shape: 'steady',
    rate: Math.ceil(scaled(random, 15 + 3 * count, 80) / visitsOf({ scenarios })),
    users: null,
    isBursty: random.chance(0.3),
    maxInFlight: 20_000,
    thinkMs: 0,
    regions: ['near'],
    scenarios,
    spread: random.between(0.05, 0.5),
    failedShare: random.pick([0, 0, 0.002]),
    workers: never,
    order: random.pick(orders),
    timeoutMs: 55_000,
    timeoutStatus: null,
    cancels: random.chance(0.5),
    troubles: [],
  };
  return stories[names[seed % names.length]!](sound, random);
}

const workMsOf = (run: MechanismCase): number => sumBy(stepsOf(run), ({ visits, ms }) => visits * ms);

/** Replaces the rate with as many users as reach it. Half of them do not think. */
function asUsers(run: MechanismCase, random: Random): MechanismCase {
  const thinkMs = random.pick([0, 0, 300, 1_000]);
  const iterationMs = workMsOf(run) + visitsOf(run) * thinkMs;
  const users = Math.max(3, Math.round((run.rate * iterationMs) / 1_000));
  return { ...run, isBursty: false, thinkMs, users, rate: (users * 1_000) / iterationMs };
}

function withUsers(sound: MechanismCase, random: Random): MechanismCase {
  const run = { ...asUsers(sound, random), shape: random.pick(['steady', 'steady', 'stairs'] as const) };
  // Such a lock keeps serving, but so few that each user waits for seconds.
  const fromMs = run.seconds * random.between(250, 500);
  const lock: Trouble = {
    ...poolFor(run.users! / scaled(random, 2, 9), 0),
    ...random.pick([{}, { step: random.pick(stepsOf(run)).name }]),
    fromMs,
    toMs: random.pick([fromMs + run.seconds * 350, never]),
  };
  const others = Array.from({ length: random.pick([0, 1, 1, 2]) }, () => drawTrouble(run, random)).flat();
  return { ...run, troubles: random.chance(0.35) ? [lock] : others };
}

function withWaves(sound: MechanismCase, random: Random): MechanismCase {
  const run = random.chance(0.3) ? asUsers(sound, random) : sound;
  const everyMs = Math.round(Math.max(6_000, (run.seconds * 1_000) / random.between(4.5, 10)));
  const lengthMs = Math.round(everyMs * random.between(0.15, 0.35));
  const [fromMs, { name: step, ms }] = [Math.round(everyMs * random.between(0.5, 1)), random.pick(stepsOf(run))];
  const mechanism = random.pick([
    { kind: 'slow', factor: 1 + scaled(random, 600, 2_000) / ms },
    { kind: 'errors', share: random.pick([0.5, 1]) },
    { kind: 'pauses', everyMs, pauseMs: lengthMs },
  ] as const);
  const waves: Trouble = { ...mechanism, fromMs, toMs: never, waves: { everyMs, lengthMs } };
  if (random.chance(0.5)) return { ...run, troubles: [waves] };
  // In one step's waves, the third may reach the other steps too.
  const third = { fromMs: fromMs + 2 * everyMs, toMs: fromMs + 3 * everyMs };
  const others = stepsOf(run).flatMap(({ name }) => (name === step ? [] : { ...waves, ...third, step: name }));
  return { ...run, troubles: [{ ...waves, step }, ...(random.chance(0.5) ? others : [])] };
}

function withLeak(run: MechanismCase, random: Random): MechanismCase {
  const [factor, fullAt] = [scaled(random, 5, 15), random.between(0.55, 0.75)];
  const workers = Math.ceil((run.rate * workMsOf(run) * (1 + (factor - 1) * fullAt)) / 1_000);
  return { ...run, workers, troubles: [{ kind: 'leak', factor, fromMs: 0, toMs: never }] };
}
