// A cluster reads a gauge whose true course is known, while wall clocks are set and leaders change.
import { expect, it } from 'vitest';
import { type Clock, sleep } from '../../../node/src/lib/clock.ts';
import { figuresOfSamples, type Reading } from '../../../node/src/load/measure/metrics/readings.ts';
import { askTime, type Asking, readQueries } from '../../../node/src/load/run/monitoring/ask-source.ts';
import type { MetricSource } from '../../../node/src/load/run/monitoring/query-range.ts';
import type { MonitoredPlan } from '../../../node/src/load/running.ts';
import { byDepth } from '../../support/depth.ts';
import { planText, SimulatedCluster } from './simulated-cluster.ts';

const [durationMs, scrapeMs, epochMs] = [20_000, 2_000, 1_800_000_000_000];
/** A wall clock is believed if it is within a second of the source's answer, which takes up to 200 ms. */
const toleranceMs = 1_200;
const text = `${planText(3, durationMs / 1_000)}
monitoring: { prometheus: 'http://127.0.0.1:17401', delay: 15s }
metrics: { queue: { query: queue } }`;

/** Scrapes the run time in seconds, so each value says when it was really taken. Well before the start, that is -1,000. */
class Source {
  errorMs: number;
  readonly #sim: SimulatedCluster;
  readonly #samples: (readonly [unixMs: number, worldMs: number])[] = [];
  /** By the clock of the world. */
  startMs: number | null = null;

  constructor(sim: SimulatedCluster, errorMs: number) {
    this.#sim = sim;
    this.errorMs = errorMs;
    for (let agoMs = 2_000_000; agoMs > 0; agoMs -= scrapeMs) this.#samples.push([this.#unixMs - agoMs + 1, -agoMs]);
    sim.world.after(sim.world.random.between(0, scrapeMs), () => this.#scrape());
  }

  get #unixMs(): number {
    return Math.round(epochMs + this.#sim.world.nowMs + this.errorMs);
  }

  #scrape(): void {
    const { world } = this.#sim;
    // Prometheus drops a sample that is older than the last one.
    if (this.#unixMs > (this.#samples.at(-1)?.[0] ?? 0)) this.#samples.push([this.#unixMs, world.nowMs]);
    world.after(scrapeMs, () => this.#scrape());
  }

  /** The test may learn the start only seconds later, from a new leader, so a value is computed when it is asked for. */
  #valueAt(worldMs: number): number {
    return this.startMs === null || worldMs < this.startMs - toleranceMs ? -1_000 : (worldMs - this.startMs) / 1_000;
  }

  #answer(path: string): object {
    const { query = '', start, end, step } = Object.fromEntries(new URLSearchParams(path.split('?')[1]));
    if (query === 'time()') return { resultType: 'scalar', result: [this.#unixMs / 1_000, '0'] };
    const values = [];
    for (let secs = Number(start); secs <= Number(end) && !/unless|== 0/.test(query); secs += Number(step)) {
      const sample = this.#samples.findLast(([ms]) => ms <= 1_000 * secs);
      if (sample && sample[0] > 1_000 * secs - 300_000)
        values.push([secs, String(query.includes('timestamp(') ? sample[0] / 1_000 : this.#valueAt(sample[1]))]);
    }
    return { resultType: 'matrix', result: values.length === 0 ? [] : [{ metric: {}, values }] };
  }

  reachedWith(clock: Clock): MetricSource {
    const { random } = this.#sim.world;
    const get: MetricSource['get'] = async (path) => {
      await sleep(clock, random.between(1, 100));
      const body = JSON.stringify({ status: 'success', data: this.#answer(path) });
      await sleep(clock, random.between(1, 100));
      return { status: 200, body };
    };
    return { name: 'the source', accessRemedy: '', mask: (each) => each, close: () => {}, get };
  }
}

type Fault = 'nodeClock' | 'sourceClock' | 'newLeader' | 'leaderRestarts' | 'allRestart';

/** All clocks differ from the beginning. Each fault comes once or twice: before, during or after the load. */
async function readingWith(seed: number, faults: readonly Fault[]): Promise<Reading> {
  const sim = new SimulatedCluster(seed, 3, 300, 60_000);
  const { random } = sim.world;
  const stepMs = (): number => random.pick([-1, 1]) * random.pick([8_000, 30_000, 900_000]) * random.between(1, 2);
  const ids = [...sim.nodes.keys()];
  sim.wallClockErrorMs = epochMs;
  for (const id of ids) sim.wallClockErrorsMs.set(id, random.pick([0, stepMs()]));
  const source = new Source(sim, random.pick([0, stepMs()]));
  sim.monitorOf = (clock, unixMs) => {
    const asking = ({ plan }: MonitoredPlan): Asking => ({
      source: source.reachedWith(clock),
      monitoring: plan.monitoring!,
      clock,
      unixMs,
      roleDueMs: 0,
    });
    return {
      googleProjects: [],
      check: () => Promise.resolve(null),
      sourceOffsetMs: (monitored, signal) => askTime(asking(monitored), signal).catch(() => undefined),
      read: (monitored, ...rest) => readQueries(asking(monitored), ...rest),
    };
  };
  const restart = (some: readonly string[]): void => {
    for (const id of some) sim.kill(id);
    // A real follower has given up its leader long before that machine can return with another clock.
    for (const { consensus } of sim.nodes.values()) consensus.loseLeadership('the leader has ended');
    for (const id of some) sim.boot(id);
  };
  const causes: Record<Fault, () => void> = {
    nodeClock: () => sim.wallClockErrorsMs.set(sim.leader()?.id ?? 'n0', stepMs()),
    sourceClock: () => (source.errorMs += stepMs()),
    newLeader: () => sim.cluster.depose(),
    leaderRestarts: () => restart([sim.leader()?.id ?? 'n0']),
    allRestart: () => restart(ids),
  };
  await sim.untilFormed();
  await sim.submit(text);
  for (const fault of [...faults, ...faults.filter((each) => each !== 'sourceClock' && random.chance(0.5))]) {
    const [fromMs, toMs] = random.pick([
      [0, 1_000],
      [1_000, durationMs],
      [durationMs, durationMs + 5_000],
    ] as const);
    sim.world.after(random.between(fromMs, toMs), causes[fault]);
  }
  await sim.until(() => sim.runMs() !== null, 30_000);
  source.startMs = sim.world.nowMs - (sim.runMs() ?? 0);
  expect([await sim.untilOver(300_000), sim.bugs]).toEqual([true, []]);
  return sim.run('n0')!.readings?.[0] ?? { name: 'queue', series: [], missing: 'the run was aborted' };
}

/** A reading that passes any threshold must have the first and the last moments of the load, each at its true time. */
function outcomeOf({ series, missing }: Reading): string {
  if (missing !== undefined) return /has restarted|has jumped|was aborted/.exec(missing)?.[0] ?? missing;
  const { samples } = series[0]!;
  const { min, max } = figuresOfSamples(samples)!;
  const isInPlace = samples.every(([atMs, secs]) => Math.abs(atMs - 1_000 * secs) < toleranceMs);
  const isWhole = 1_000 * min < scrapeMs + toleranceMs && 1_000 * max > durationMs - toleranceMs;
  return isInPlace && isWhole ? 'true' : JSON.stringify(samples);
}

it.each<readonly [readonly Fault[], readonly string[]]>([
  [[], []],
  [['nodeClock', 'newLeader'], []],
  [['nodeClock', 'leaderRestarts'], ['has restarted']],
  [['sourceClock', 'nodeClock', 'newLeader'], ['has jumped']],
  [
    ['nodeClock', 'allRestart'],
    ['has restarted', 'has jumped', 'was aborted'],
  ],
])('with the faults %j, a reading is true, or missing for one of the reasons %j', async (faults, reasons) => {
  const outcomes: (readonly [number, string])[] = [];
  for (let seed = 1; seed <= byDepth({ quick: 6, all: 15, soak: 500 }); seed++)
    outcomes.push([seed, outcomeOf(await readingWith(seed, faults))]);
  expect(outcomes.filter(([, outcome]) => outcome !== 'true' && !reasons.includes(outcome))).toEqual([]);
});
