import { describe, expect, it } from 'vitest';
import { courseCodes } from '../../../node/src/load/judge/course/codes.ts';
import { mapSteps } from '../../../node/src/load/aggregate/report-input.ts';
import type { LoadReport, RunPeriod, RunReport } from '../../../node/src/load/result/schema/report.ts';
import { pictureMarkup } from '../../../node/src/report/html/picture.ts';
import { thresholdCharts } from '../../../node/src/report/metric-charts.ts';
import { comparisonPicture } from '../../../node/src/report/picture/comparison-picture.ts';
import { briefText } from '../../../node/src/report/picture/finding-words.ts';
import type { Picture } from '../../../node/src/report/picture/picture.ts';
import { runPicture } from '../../../node/src/report/picture/run-picture.ts';
import { scaleOf } from '../../../node/src/report/picture/shapes.ts';
import { sentTable } from '../../../node/src/report/tables/sent.ts';
import { asideOf, stepRows } from '../../../node/src/report/tables/steps.ts';
import { overlappingFindings } from './problems.ts';
import { asOlderNode, explainedReport, threshold } from './reports.ts';

const minute = explainedReport();

/** A run of 100 iterations with three requests each. By default, a period lasts a second and has 40 responses. */
function runOf(periods: readonly Partial<RunPeriod>[], changes: Partial<RunReport> = {}): RunReport {
  const usual = { ...minute.timeline![0]!, requests: 40, waiting: 0 };
  const timeline = periods.map((each, at) => ({ ...usual, fromMs: at * 1_000, toMs: (at + 1) * 1_000, ...each }));
  return {
    ...minute,
    run: { ...minute.run, durationMs: timeline.at(-1)!.toMs },
    books: { ...minute.books, fired: 100 },
    scenarios: mapSteps(minute.scenarios, (step) => ({ ...step, requests: 100 })),
    nodes: [],
    timeline,
    ...changes,
  };
}

const valuesOf = (picture: Picture | null): Record<string, readonly (number | null)[]> =>
  Object.fromEntries(
    picture!.panels.flatMap(({ traces }) => traces.map(({ name, points }) => [name, points.map(({ value }) => value)])),
  );
const drawn = (...given: Parameters<typeof runOf>): ReturnType<typeof valuesOf> =>
  valuesOf(runPicture(runOf(...given)));

describe('the offered load', () => {
  it('includes the requests that queue up, and all steps of dropped iterations', () => {
    expect(drawn([{ waiting: 12 }, { waiting: 24 }, { waiting: 24, dropped: 4 }])).toMatchObject({
      requested: [52, 52, 52],
      sent: [52, 52, 40],
      succeeded: [40, 40, 40],
    });
  });

  it('includes the later steps that an overloaded target holds back', () => {
    const findings = [{ ...overlappingFindings[0]!, fromMs: 1_000, figures: { offeredPerSecond: 66 } }];
    const periods = [{ started: 20 }, { started: 20, waiting: 9 }];
    expect(drawn(periods, { findings })).toMatchObject({ requested: [40, 66], sent: [40, 49] });
  });

  it('stays level where the seconds of a long run have been merged', () => {
    // The queue grows by 12 a second, so its mean over the first four seconds is 30.
    const periods = [
      { fromMs: 0, toMs: 4_000, requests: 160, waiting: 30 },
      { fromMs: 4_000, toMs: 8_000, requests: 160, waiting: 78 },
      { fromMs: 8_000, toMs: 9_000, waiting: 108 },
    ];
    expect(drawn(periods).requested).toEqual([52, 52, 52]);
  });

  it('stays level during a stall, and the burst after it does not flatten the chart', () => {
    const stalled = [40, 80, 120].map((waiting) => ({ requests: 0, waiting }));
    const picture = runPicture(runOf([...stalled, { requests: 160 }]));
    expect(valuesOf(picture).requested).toEqual([40, 40, 40, 40]);
    expect(scaleOf(picture!.panels[0]!).remark).toBe('the peak of 160 is above the chart');
  });

  it('does not fall by the waiting requests of a lost node', () => {
    const nodes = [{ ...minute.nodes[0]!, lost: null, countedMs: 1_000 }];
    expect(drawn([{ waiting: 60 }, { requests: 20, waiting: 30 }], { nodes }).requested![1]).toBe(20);
  });

  it('counts a step that could not be built, but a closed conversation only once', () => {
    const periods = [
      { failed: 15, notBuilt: 5 },
      { failed: 5, notBuilt: 5, failedByClose: 5 },
    ];
    expect(drawn(periods)).toMatchObject({ requested: [45, 40], succeeded: [30, 40], failed: [15, 5] });
  });

  it('weighs dropped iterations by the steps of their own load', () => {
    const { timeline, books } = runOf([{ dropped: 10 }, { dropped: 10 }]);
    const loads = ['browse', 'buy'].map((name, at) => ({
      scenarios: [name],
      users: null,
      books,
      timeline: [timeline![at]],
    }));
    expect(drawn(timeline!, { loads: loads as unknown as LoadReport[] }).requested).toEqual([60, 50]);
  });

  it('of users is what they sent, below their number', () => {
    const values = drawn(
      [10, 20, 0].map((inFlight) => ({ inFlight })),
      { books: { ...minute.books, planned: null } },
    );
    expect(values).toMatchObject({ active: [10, 20, 20], sent: [40, 40, 40] });
    expect(values).not.toHaveProperty('requested');
  });
});

it('draws the median of joined seconds, and not their highest median', () => {
  const second = (p50: number, first: number): Partial<RunPeriod> => ({
    response: { ...minute.totals.response, p50 },
    histogram: { first, counts: [40] },
  });
  const report = runOf([second(1.1, 40), second(1_100, 80), second(1.1, 40)]);
  expect(valuesOf(runPicture(report, { fromMs: 0, toMs: 900_000 })).p50).toEqual([expect.closeTo(1.1, 0)]);
});

it('leaves out the last responses after the load, unless they fail first or take longer than a second', () => {
  const endOf = (...after: Partial<RunPeriod>[]): number =>
    runPicture(runOf([{}, ...after], { run: { ...minute.run, durationMs: 1_000 } }))!.toMs;
  expect([endOf({}), endOf({ failed: 1 }), endOf({}, {})]).toEqual([1_000, 2_000, 3_000]);
});

it('labels findings and events at their times, each once, and keeps names as text', () => {
  const report = { ...minute, findings: overlappingFindings };
  const labelsOf = (picture: Picture | null): unknown => picture!.labels.map(({ fromMs, text }) => [fromMs, text]);
  expect(labelsOf(runPicture(report))).toEqual([
    [10_000, 'overloaded: served 40 a second'],
    [26_000, '25.0 % failed with status 503 (step "buy/<b>log in")'],
    [57_000, 'a later release found something else'],
    [40_000, 'node lost, new leader'],
  ]);
  expect(runPicture(asOlderNode(minute))!.labels).toMatchObject([{ text: 'node lost' }]);
  expect(labelsOf(runPicture(minute))).toContainEqual([20_000, 'stall']);
  expect(labelsOf(runPicture(report, { fromMs: 50_000, toMs: 60_000 }))).toHaveLength(1);
  expect(pictureMarkup(runPicture(report))!.source).toContain('buy/&lt;b&gt;log in');
});

it('has a label for every code of what a target did', () => {
  const labels = Object.keys(courseCodes).map((code) =>
    briefText({ ...overlappingFindings[0]!, code, text: '' }, minute),
  );
  expect(labels).not.toContain('');
});

it('replaces the chart of a threshold only if it shows the same figure', () => {
  const thresholds = [{ statistic: 'p95' }, { statistic: 'mean' }, { statistic: 'p99', step: 'log in' }].map(
    (each) => ({
      ...threshold('', 600, false),
      condition: { metric: 'responseTime', operator: '<', ...each },
    }),
  );
  const charts = thresholdCharts({ ...minute, thresholds }, thresholds, 4);
  expect(charts.map(({ lines }) => lines[0]!.name)).toEqual(['mean', 'p99']);
});

it('lays two runs of different lengths over each other, if both have a timeline', () => {
  const picture = comparisonPicture({ before: runOf([{}, {}, {}]), after: runOf([{}, { failed: 10 }]) });
  expect(picture!.toMs).toBe(3_000);
  expect(valuesOf(picture)).toMatchObject({
    'succeeded before': [40, 40, 40],
    'succeeded after': [40, 30],
    'failed after': [0, 10],
  });
  expect(comparisonPicture({ before: asOlderNode(minute), after: minute })).toBeNull();
});

it.each([
  ['during the load', 99, '99'],
  ['after the load', 50, '98'],
])('counts open requests as sent %s', (_when, begun, sent) => {
  const counts = { requests: 70, distinctRequests: { count: 98 }, duringLoad: { begun, succeeded: 50, failed: 0 } };
  const scenarios = mapSteps(minute.scenarios, (step) => ({ ...step, ...counts }));
  const report = { ...minute, scenarios, run: { ...minute.run, ended: null } };
  expect(sentTable(report).rows[0]!.cells.slice(1)).toEqual([sent, '70', '98']);
});

it('counts the iterations of a scenario like their rate, and says how many have not ended', () => {
  const row = { ...stepRows(minute)[0]!, requests: 70, duringLoad: { begun: 120, succeeded: 70, failed: 0 } };
  expect(asideOf(row, minute)).toBe('scenario, 120 iterations (2.0/s), 50 not ended');
});

it('marks failures under the axis only if their layer is too thin to see', () => {
  const hasStrip = (failed: number): boolean =>
    pictureMarkup(runPicture(runOf([{}, { failed }, {}])))!.source.includes('v24H');
  expect([1, 20].map(hasStrip)).toEqual([true, false]);
});
