import { Random } from '../../world/random.ts';
import { type MechanismCase, never } from './case.ts';
import { drawMechanisms, scaled } from './draw.ts';

// Draws runs whose arrivals are uneven. Do not adjust these sizes to improve a score.

/** Keeps a simulation short: 2,000 requests a second last 30 seconds. */
const maxRequests = 60_000;
/** Chance matters most at low rates. */
const usualRates = [2, 2, 5, 5, 10, 10, 20, 20, 50, 50, 200, 2_000];
/** Times with this spread vary as much as exponential ones. */
const wideSpread = 0.83;

/** Returns random arrivals at one pool, of which the highest load uses one of these shares. */
export function drawQueue(seed: number, uses: readonly number[], rates = usualRates): MechanismCase {
  const random = new Random(seed, 'queue');
  const [rate, workers] = [random.pick(rates), random.pick([1, 4, 32])];
  const holdMs = (1_000 * workers * random.pick(uses)) / rate;
  return {
    seed,
    seconds: Math.min(maxRequests / rate, random.pick([30, 30, 60, 60, 120, 300, 900])),
    shape: random.pick(['steady', 'steady', 'ramp', 'stairs']),
    rate,
    users: null,
    isBursty: true,
    maxInFlight: 20_000,
    thinkMs: 0,
    regions: ['near'],
    scenarios: Array.from({ length: random.pick([1, 1, 3]) }, () => ({ weight: 1, stepsMs: [1] })),
    spread: random.pick([0, wideSpread]),
    failedShare: 0,
    workers: never,
    order: 'fifo',
    timeoutMs: 300_000,
    timeoutStatus: null,
    cancels: false,
    troubles: [{ kind: 'pool', workers, holdMs, fromMs: 0, toMs: never }],
  };
}

/** Returns a run of `drawMechanisms` under timestamps. Its rate jumps every second, and is 0 for up to a fifth of it at a time. */
export function drawReplay(seed: number): MechanismCase {
  const [run, random] = [drawMechanisms(seed), new Random(seed, 'replay')];
  const counts: number[] = [];
  while (counts.length < run.seconds) {
    const level = random.chance(0.25) ? 0 : run.rate * random.pick([0.2, 1, 1]);
    for (let left = scaled(random, 1, run.seconds / 5); left > 0; left--)
      counts.push(Math.floor(level * random.between(0.3, 1) + random.next()));
  }
  // The data begins and ends with a row.
  return { ...run, shape: 'steady', users: null, counts: [1, ...counts.slice(2, run.seconds), 1] };
}
