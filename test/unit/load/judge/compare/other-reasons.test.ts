import { describe, expect, it } from 'vitest';
import { compareRuns } from '../../../../../node/src/load/judge/compare/compare.ts';
import type { Comparison } from '../../../../../node/src/load/judge/compare/comparison.ts';
import type { RunReport } from '../../../../../node/src/load/result/schema/report.ts';
import { headlineOfComparison } from '../../../../../node/src/report/compare/words.ts';
import { runAgainst, type Site } from '../../generator/simulated-site.ts';
import { planOf } from '../../plan/a-plan.ts';
import { gaugeReport, readings, runWithGauges, samplesOf } from '../../result/gauges-sample.ts';

interface Build extends Pick<Site, 'pause'> {
  /** Of every 20 searches, this many fail. */
  readonly failures?: number;
  readonly errorMs?: number;
  readonly searchMs?: number;
  readonly homeMs?: number;
  readonly seconds?: number;
}

function run({ failures = 0, errorMs = 1, searchMs = 60, homeMs = 60, seconds = 16, ...site }: Build = {}): RunReport {
  const plan = planOf(`version: '1.0'
config: { baseUrl: 'https://127.0.0.1', duration: ${seconds}s }
load: { model: rps, target: 40 }
metrics: { work: { type: time } }
scenarios:
  - name: visit
    steps:
      - { name: home, request: { path: /home }, record: { work: response.json.ms } }
      - { name: search, request: { path: /search } }`);
  let [searches, ms] = [0, 0];
  const answer: Site['answer'] = (_, request) => {
    const isSearch = request.includes('/search');
    const fails = isSearch && searches++ % 20 < failures;
    ms = fails ? errorMs : isSearch ? searchMs : homeMs;
    return { status: fails ? 500 : 200, body: JSON.stringify({ ms }) };
  };
  return runAgainst({ ...site, answer, responseMs: () => ms, roundTripMs: 0, handshakeCpuMs: 0 }, plan).report();
}

/** Lists the figures that are called worse or better, without those of all steps together. */
function changesIn({ steps, metrics = [] }: Comparison): readonly string[] {
  const ofSteps = steps
    .filter(({ isTotal }) => !isTotal)
    .flatMap((step) =>
      (['p50', 'p95', 'failed'] as const).map((each) => `${step.title} ${each} ${step[each].judgement}`),
    );
  const ofMetrics = metrics.map(({ name, statistic, judgement }) => `${name} ${statistic} ${judgement}`);
  return [...ofSteps, ...ofMetrics].filter((text) => /worse|better/.test(text));
}

describe('quick errors', () => {
  it.for([
    ['all searches fail', { failures: 20 }],
    ['most searches fail', { failures: 12 }],
    ['the errors spare the target work', { failures: 20, homeMs: 20 }],
    ['the runs are short', { failures: 20, seconds: 4 }],
  ] satisfies [string, Build][])('make no time better or worse if %s', ([, build]) => {
    const [broken, sound] = [run(build), run({ ...build, failures: 0, homeMs: 60 })];
    const [repair, breakage] = [compareRuns(broken, sound), compareRuns(sound, broken)];
    expect([repair.outcome, ...changesIn(repair)]).toEqual(['better', 'search failed better']);
    expect([breakage.outcome, ...changesIn(breakage)]).toEqual(['worse', 'search failed worse']);
    expect(headlineOfComparison(repair).tone).toBe('good');
    expect(repair.notes.join()).toContain('requests of the first run failed');
    expect(breakage.notes.join()).toContain('requests of the second run failed');
  });

  it('are not compared with other errors', () => {
    expect(changesIn(compareRuns(run({ failures: 20 }), run({ failures: 20, errorMs: 9 })))).toEqual([]);
  });

  it('make no time worse if their run is not valid either', () => {
    const broken = run({ failures: 20, pause: { of: 'generator', fromMs: 1_000, toMs: 2_500 } });
    expect(broken.verdict.kind).not.toBe('valid');
    const comparison = compareRuns(broken, run());
    expect([comparison.outcome, ...changesIn(comparison)]).toEqual(['notComparable']);
    expect(comparison.steps[1]!.failed).toMatchObject({ before: 1, after: 0 });
  });

  it.for([0, 2])('hide no slowdown that they cannot explain, with %d in 20 afterwards', (failures) => {
    const comparison = compareRuns(run({ failures: 2 }), run({ failures, searchMs: 120 }));
    expect(changesIn(comparison)).toEqual(expect.arrayContaining(['search p50 worse', 'search p95 worse']));
    expect(comparison.notes.join()).not.toContain('failed');
  });

  it('hide no slowdown of the run that has them', () => {
    expect(changesIn(compareRuns(run(), run({ failures: 20, homeMs: 120 })))).toContain('home p50 worse');
  });
});

it('a metric with another query is not compared, and neither are its series', () => {
  const measured = runWithGauges(() => 10);
  const withPool = (value: number): RunReport => {
    const series = ['{id="a"}', '{id="b"}'].map((labels) => ({ labels, samples: samplesOf(1, () => value) }));
    return gaugeReport(measured, [readings[0]!, { name: 'pool', resolutionMs: 1_000, series }]);
  };
  const [before, after] = [withPool(2), withPool(20)];
  expect(compareRuns(before, after).outcome).toBe('worse');
  const metrics = after.metrics!.map((each) => (each.name === 'pool' ? { ...each, query: 'pool * 10' } : each));
  const comparison = compareRuns(before, { ...after, metrics });
  expect(comparison.outcome).toBe('unclear');
  expect(comparison.metrics!.filter(({ name }) => name.startsWith('pool'))).toEqual([]);
  expect(headlineOfComparison(comparison).notes).toContain(
    'metrics that are not compared, because their query differs: pool',
  );
});
