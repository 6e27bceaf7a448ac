import { expect, it } from 'vitest';
import { exitCodeOf } from '../../../node/src/load/judge/exit-code.ts';
import { byDepth } from '../../support/depth.ts';
import { strike } from './faults.ts';
import { checked, get, textOf } from './mixed-loads.ts';
import { SimulatedCluster } from './simulated-cluster.ts';
import { World } from './world.ts';

// Each plan runs twice, once with all its nodes. What the target then lacks in the other run is held against the share
// that the result reports.

type Random = World['random'];
/** From and to, in seconds of the run. */
type Time = readonly [number, number];

const seconds = 40;
const longestIteration = 0.3;

interface Drawn {
  readonly load: object;
  readonly data?: object;
  readonly isClosed: boolean;
  readonly peaks: readonly Time[];
}

function drawLoad(random: Random, name: string): Drawn {
  const whole = (from: number, to: number): number => Math.floor(random.between(from, to + 1));
  const [low, from, length] = [whole(9, 15), whole(8, 24), whole(2, 6)];
  const [high, to] = [4 * low, from + length];
  const shape = random.pick(['steady', 'spike', 'tip', 'ramp', 'log'] as const);
  const isClosed = shape !== 'log' && random.chance(0.4);
  const model = isClosed ? { model: 'concurrent' } : { model: 'rps', arrivals: random.pick(['even', 'random']) };
  const staged = (peaks: readonly Time[], ...stages: readonly Time[]): Drawn => ({
    load: { ...model, start: low, stages: stages.map(([target, s]) => ({ target, duration: `${s * 1_000}ms` })) },
    isClosed,
    peaks,
  });
  // A tenth of the highest amount is this part of the way from the lowest.
  const top = 0.4 / 3;
  switch (shape) {
    case 'steady':
      return { load: { ...model, [isClosed ? 'users' : 'target']: low, duration: seconds }, isClosed, peaks: [] };
    case 'spike':
      return staged([[from, to]], [low, from - 1], [high, 1], [high, length], [low, 1], [low, seconds - to - 1]);
    case 'tip': {
      const peaks: Time[] = [length, length * top].map((half) => [from - half, from + half]);
      return staged(peaks, [low, from - length], [high, length], [low, length], [low, seconds - to]);
    }
    case 'ramp':
      return staged([[seconds * (1 - top), seconds]], [high, seconds]);
    case 'log': {
      const rows = Array.from({ length: seconds }, (_, time) =>
        Array.from({ length: time >= from && time < to ? high : low }, () => ({ time })),
      );
      const load = { model: 'timestamps', times: `${name}.time` };
      return { load, data: { [name]: { rows: rows.flat() } }, isClosed, peaks: [[from, to]] };
    }
  }
}

/** An iteration as the target saw it. */
interface Seen {
  readonly node: string;
  readonly time: Time;
}

async function run(seed: number, text: string, isOneRegion: boolean, harm?: (sim: SimulatedCluster) => void) {
  const sim = new SimulatedCluster(seed, 3, seed % 2 === 0 ? 300 : 1_500);
  if (isOneRegion) {
    sim.cluster.regions.set('n2', 'north');
    sim.kill('n2');
    sim.boot('n2');
  }
  await sim.untilFormed();
  await sim.submit(text);
  await sim.until(() => (sim.runMs() ?? -1) >= 0);
  const startMs = sim.world.nowMs - sim.runMs()!;
  harm?.(sim);
  const { report, sent } = await checked(sim);
  const seen = sent.map((iterations) =>
    iterations.map(({ slot, atMs, takesMs }): Seen => {
      // The clocks differ a little, which must not move an arrival at a whole second into the second before.
      const from = (atMs - startMs + 10) / 1_000;
      return { node: slot.split('/')[0]!, time: [from, from + takesMs / 1_000] };
    }),
  );
  return { report, seen };
}

const common = (one: Time, other: Time): Time => [Math.max(one[0], other[0]), Math.min(one[1], other[1])];

/** The iterations that began in a time, or the seconds that users spent in it. */
const amountOf = (seen: readonly Seen[], isClosed: boolean, time: Time): number =>
  seen.reduce((sum, each) => {
    const [from, to] = common(each.time, time);
    return sum + (isClosed ? Math.max(0, to - from) : Number(each.time[0] >= time[0] && each.time[0] < time[1]));
  }, 0);

const seeds = Array.from({ length: byDepth({ quick: 4, all: 12, soak: 300 }) }, (_, seed) => seed + 1);

it.each(seeds)('the reported share is what the target lacked in the worst window or peak, seed %d', async (seed) => {
  const { random } = new World(seed * 7_919);
  const loads = ['a', 'b'].slice(0, random.pick([1, 1, 2])).map((name) => ({ name, ...drawLoad(random, name) }));
  const windows = Array.from({ length: random.pick([0, 1, 2]) }, (): Time => {
    const from = Math.floor(random.between(1, 30));
    return [from, from + Math.floor(random.between(3, 10))];
  });
  const allowed = random.pick([5, 10, 20]);
  const text = textOf({
    config: { baseUrl: 'http://127.0.0.1:17400', allowLost: `${allowed}%` },
    ...(loads.some(({ data }) => data) && { data: Object.assign({}, ...loads.map(({ data }) => data)) as object }),
    // With `regions` or `after`, the simulation runs the real engine even for a single rate.
    scenarios: loads.map(({ name, load }) => ({ name, load: { ...load, after: '1ms' }, steps: get('/') })),
    thresholds: [...windows, [0, seconds]].map(([from, to]) => ({
      metric: 'requests',
      expect: 'count >= 0',
      from,
      to,
    })),
  });
  const parts = [...windows, ...loads.flatMap(({ peaks }) => peaks)];
  const aim = parts.length > 0 && random.chance(0.6) ? random.pick(parts) : [4, seconds];
  const killedAt = Math.min(seconds - 1, Math.max(1, random.between(aim[0] - 3, aim[1])));
  const [fault, losesMajority] = [random.pick(['kill', 'restart'] as const), random.chance(0.25)];
  const isOneRegion = losesMajority || random.chance(0.5);

  const sound = await run(seed, text, isOneRegion);
  const { report, seen } = await run(seed, text, isOneRegion, (sim) =>
    sim.world.after(killedAt * 1_000, () => {
      strike(sim, 'n0', fault, 6_000);
      if (!losesMajority) return;
      strike(sim, 'n1', 'cutOff', 6_000);
      // A real leader steps down when it has lost its followers, but the simulated one must be told to.
      sim.cluster.depose();
    }),
  );

  const shares = loads.flatMap(({ isClosed, peaks }, at) => {
    const inRegion = seen[at]!.filter(({ node }) => isOneRegion || node !== 'n2');
    const ofVictim = inRegion.filter(({ node }) => node === 'n0');
    const lacking = (time: Time): { least: number; most: number } => {
      const amount = (some: readonly Seen[], within = time): number => amountOf(some, isClosed, within);
      const missing = amount(sound.seen[at]!) - amount(seen[at]!);
      const planned = missing + amount(inRegion);
      // The victim takes with it the measurements of its last second, and of the iterations that were then in flight.
      const unmeasured = amount(ofVictim, common(time, [Math.floor(killedAt - 0.3) - longestIteration, killedAt + 1]));
      // An arrival may fall on either side of an edge, and a user finishes its iteration when the load stands still.
      const blur = isClosed ? (planned / (time[1] - time[0])) * longestIteration * (losesMajority ? 2 : 0.5) : 2;
      return { least: (missing - blur) / planned, most: (missing + unmeasured + blur) / planned };
    };
    return [[0, seconds] as const, ...windows, ...peaks].map((time) => ({
      least: lacking(time).least,
      most: Math.max(lacking(time).most, lacking([time[0] - longestIteration, time[1]]).most),
    }));
  });
  const [least, most] = [Math.max(...shares.map((each) => each.least)), Math.max(...shares.map((each) => each.most))];
  const { share } = report.verdict.lost!;
  expect(exitCodeOf(sound.report)).toBe(0);
  expect(share).toBeGreaterThanOrEqual(least);
  expect(share).toBeLessThanOrEqual(most);
  // A window in which nothing was measured fails its threshold.
  expect(share <= allowed / 100 ? [0] : [99, 121]).toContain(exitCodeOf(report));
});
