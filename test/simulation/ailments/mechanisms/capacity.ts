import { limitsOf } from '../../../../node/src/cli/capacity/capacity.ts';
import { runSearch } from '../../../../node/src/cli/capacity/run-search.ts';
import type { Runner } from '../../../../node/src/cli/capacity/runners.ts';
import { progressLine } from '../../../../node/src/cli/terminal/progress-line.ts';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import type { Capacity } from '../../../../node/src/load/comparisons.ts';
import { withRaisedLoad } from '../../../../node/src/load/edit/raised-load.ts';
import type { LiveRun, RunProgress } from '../../../../node/src/load/result/progress.ts';
import { defaultInFlightLimit } from '../../../../node/src/load/schedule/arrivals.ts';
import { Random } from '../../world/random.ts';
import { overloadShare } from '../checker/good-news.ts';
import { Clock } from '../clock.ts';
import { parsed, Simulation, withPattern } from '../simulation.ts';
import { capacityOf, type MechanismCase, never, planKeys, stepName, visitsOf } from './case.ts';
import { poolFor, scaled } from './draw.ts';
import { orders } from './pool.ts';
import type { Mark } from './score.ts';
import { Service } from './service.ts';

const kinds = ['rareLock', 'longJourney', 'slowTarget', 'shedding', 'pool'] as const;

/** Returns a target with one bottleneck. Its `rate` is the highest that the search may try. */
export function drawBottleneck(seed: number): MechanismCase {
  const [random, kind] = [new Random(seed, 'capacity'), kinds[seed % kinds.length]!];
  const journey = (weight: number, length: number) => ({
    weight,
    stepsMs: Array.from({ length }, () => Math.round(scaled(random, 10, 100))),
  });
  const scenarios =
    kind === 'rareLock'
      ? [journey(random.pick([4, 9, 19]), 1), journey(1, 1)]
      : [journey(1, random.pick(kind === 'longJourney' ? [5, 8, 12] : [1, 2]))];
  const capacity = kind === 'longJourney' ? scaled(random, 5, 20) : scaled(random, 20, 120);
  const step = stepName(1, 0);
  const pool =
    kind === 'rareLock'
      ? { ...poolFor(capacity * visitsOf({ scenarios }, step), 0), step }
      : poolFor(
          capacity * visitsOf({ scenarios }),
          kind === 'slowTarget' ? scaled(random, 1_000, 5_000) : scaled(random, 20, 300),
        );
  return {
    seed,
    seconds: 60,
    shape: 'steady',
    rate: Math.round(capacity * random.between(1.3, 5)),
    users: null,
    isBursty: random.chance(0.4),
    maxInFlight: 20_000,
    thinkMs: kind === 'longJourney' ? random.pick([0, 500, 2_000]) : 0,
    regions: ['near'],
    scenarios,
    spread: random.between(0.05, 0.5),
    failedShare: 0,
    workers: never,
    order: random.pick(orders),
    timeoutMs: 30_000,
    timeoutStatus: null,
    cancels: random.chance(0.5),
    // With a shorter queue, bursts would fail more than 1 % of the requests well below the capacity.
    troubles: [{ ...pool, fromMs: 0, toMs: never, ...(kind === 'shedding' && { maxQueue: 50 }) }],
  };
}

/** Searches as `tutti capacity` does. The target keeps its queue from one trial to the next. */
export async function searchCapacity(target: MechanismCase): Promise<Capacity> {
  const [clock, keys] = [new Clock(), planKeys(target)];
  const service = new Service(target, clock);
  const loaded = { displayName: 'plan.yaml', text: JSON.stringify(keys), plan: parsed(keys) };
  const run: Runner = ({ plan }, line, signal) => {
    const sending = {
      ...target,
      seed: target.seed + clock.nowMs,
      maxInFlight: plan.workers ?? defaultInFlightLimit(plan.load),
      shareAt: () => 1,
    };
    const simulation = new Simulation(sending, withPattern(plan, target.seed), clock, service.serve);
    // A report for every second of a long trial would take most of the time.
    for (let second = 1; second * 1_000 < plan.durationMs && !signal.aborted; second += Math.ceil(second / 10)) {
      const input = simulation.until(second);
      line.show({ state: 'running' } as RunProgress, () => ({ report: buildReport(input) }) as LiveRun);
    }
    if (signal.aborted) simulation.stop();
    const report = buildReport(simulation.until(Infinity));
    service.close();
    return Promise.resolve(report);
  };
  return runSearch(await withRaisedLoad(loaded), limitsOf({ max: target.rate }, loaded.plan), {
    run,
    pause: (ms) => Promise.resolve(clock.advanceTo(clock.nowMs + Math.ceil(ms))),
    newLine: () => progressLine({ quiet: true }),
    signal: new AbortController().signal,
  });
}

/** An answer must be within a tenth. One that is too high is also false good news. */
export function scoreCapacity({ held, outcome }: Capacity, target: MechanismCase): readonly Mark[] {
  const [{ seed, order, isBursty }, answer, truth] = [target, held?.ratePerSecond ?? 0, capacityOf(target)];
  const fault = `${kinds[seed % kinds.length]!}, ${order}, ${isBursty ? 'bursty' : 'even'}: ${outcome} ${answer} instead of ${truth.toFixed(1)}`;
  return [
    { seed, kind: 'goodNews', fault: answer > truth * (1 + overloadShare) ? fault : null },
    { seed, kind: 'capacity', fault: Math.abs(answer - truth) > truth * overloadShare ? fault : null },
  ];
}
