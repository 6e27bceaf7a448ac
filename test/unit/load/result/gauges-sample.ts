import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import type { Reading } from '../../../../node/src/load/measure/metrics/readings.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { runAgainst, type SimulatedRun, type Site } from '../generator/simulated-site.ts';
import { planOf } from '../plan/a-plan.ts';

/** A label value as a hostile target might choose it. */
export const oddSeries = '{id="<img src=x>|*\\"=1"}';

export const gaugePlan = `version: '1.0'
config: { baseUrl: 'https://127.0.0.1', duration: 60s }
load: { model: rps, stages: [{ target: 20, duration: 1s }, { target: 20, duration: 29s }, { target: 21, duration: 30s }] }
monitoring: { prometheus: 'http://127.0.0.1:9' }
metrics:
  cpu: { query: 'rate(cpu[10s])' }
  memory: { query: rss }
  pool: { query: pool }
  late: { query: late }
  nope: { query: nope }
  queue: { type: gauge }
scenarios: [{ name: s, steps: [{ name: a, request: { path: / }, record: { queue: response.json.queue } }] }]
thresholds: [{ metric: cpu, expect: max < 0.8 }, { metric: pool, expect: max < 100 }]
`;

/** Returns a sample at the middle of every `everyS`th second of a minute, and one after it. */
export const samplesOf = (everyS: number, valueAt: (second: number) => number): Reading['series'][0]['samples'] =>
  Array.from({ length: 60 / everyS + 1 }, (_, at) => [at * everyS * 1_000 + 500, valueAt(at * everyS)] as const);

/** The processor is a mean over 10 s. It was idle before the run, and is again at once after it. */
const cpuAt = (second: number): number =>
  second === 0 || second === 60 ? 0 : second <= 30 ? 0.2 : second < 40 ? 0.6 : 1;

export const readings: readonly Reading[] = [
  { name: 'cpu', resolutionMs: 10_000, series: [{ labels: '', samples: samplesOf(5, cpuAt) }] },
  {
    name: 'memory',
    resolutionMs: 60_000,
    notes: ['the run is too short'],
    series: [{ labels: '', samples: [[45_500, 3.004e9]] }],
  },
  {
    name: 'pool',
    resolutionMs: 5_000,
    series: [
      { labels: '{id="a"}', samples: samplesOf(5, (second) => (second < 30 ? 2 : 8)) },
      { labels: oddSeries, samples: samplesOf(5, () => 50) },
    ],
  },
  {
    name: 'late',
    resolutionMs: 5_000,
    missing: 'it ends at 0:20',
    series: [{ labels: '', samples: samplesOf(5, () => 7).slice(0, 5) }],
  },
  { name: 'nope', series: [], missing: 'its query gives no series' },
];

/** Runs a minute in three stages. By default, the target is slow from 0:30 on, where its recorded queue jumps to 9. */
export const runWithGauges = (responseMs: Site['responseMs'] = (atMs) => (atMs < 30_000 ? 10 : 400)): SimulatedRun =>
  runAgainst(
    { responseMs, answer: (atMs) => ({ status: 200, body: JSON.stringify({ queue: atMs < 30_000 ? 1 : 9 }) }) },
    planOf(gaugePlan),
  );

export const gaugeReport = (run = runWithGauges(), read = readings): RunReport =>
  buildReport({ ...run.reportInput(), readings: read });
