import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../node/src/load/generator/scenario/values/random.ts';
import { headlineOf } from '../../../node/src/load/judge/findings/headline.ts';
import { overviewOf } from '../../../node/src/load/judge/findings/overview.ts';
import { decodeMeasurements } from '../../../node/src/load/measure/encoding/encoding.ts';
import { emptyTimeline, withSecond } from '../../../node/src/load/measure/timeline/timeline.ts';
import { parsePlan } from '../../../node/src/load/plan/parse.ts';
import { buildReport, type ReportInput } from '../../../node/src/load/aggregate/build-report.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { renderCsv } from '../../../node/src/report/csv.ts';
import { renderHtml } from '../../../node/src/report/html/page.ts';
import { renderJunit } from '../../../node/src/report/junit.ts';
import { renderMarkdown } from '../../../node/src/report/markdown/markdown.ts';
import { renderReport } from '../../../node/src/report/text/render-report.ts';
import { runAgainst, type Site } from '../load/generator/simulated-site.ts';
import { variants } from '../../support/depth.ts';

const hang = 1e9;
const healthy: Site = { responseMs: () => 50 };
const silent = (fromSecs: number, toSecs: number): Site => ({
  responseMs: (atMs) => 50 + (atMs >= fromSecs * 1_000 ? Math.max(0, toSecs * 1_000 - atMs) : 0),
});
const failing = (fails: (atMs: number) => boolean): Site => ({
  ...healthy,
  answer: (atMs) => ({ status: fails(atMs) ? 403 : 200 }),
});

/** Runs the plan once for each region, against the site as that region sees it, and merges the runs. */
function inputOf(
  sites: Readonly<Record<string, Site>>,
  { config = '', load = 'model: rps, target: 10', duration = '20s' } = {},
): ReportInput {
  const parsed = parsePlan(`version: "1.0"
config: { baseUrl: "https://127.0.0.1", duration: ${duration}, ${config} }
load: { ${load} }
scenarios: [{ name: visit, steps: [{ request: { method: GET, path: / } }] }]`);
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
  const runs = Object.entries(sites).map(([region, site]) => ({ region, run: runAgainst(site, parsed.plan) }));
  const iterations = { started: 0, dropped: 0, inFlight: 0 };
  const seconds = runs.flatMap(({ region, run }) =>
    run.sent.map((each) => ({
      region,
      iterations,
      second: each.number,
      measurements: decodeMeasurements(each.measurements),
    })),
  );
  const first = runs[0]!.run.reportInput();
  return {
    ...first,
    isStandalone: false,
    planned: first.planned && first.planned * runs.length,
    timeline: seconds.sort((one, other) => one.second - other.second).reduce(withSecond, emptyTimeline),
    regions: runs.map(({ region, run }) => ({ ...run.reportInput().regions[0]!, region })),
    nodes: runs.map(({ region, run }) => ({ ...run.reportInput().nodes[0]!, node: region, region })),
  };
}

const reportOf = (...given: Parameters<typeof inputOf>): RunReport => buildReport(inputOf(...given));
const summaryOf = (report: RunReport): string => renderReport(report, { color: false, width: 200 });
const documentsOf = (report: RunReport): readonly string[] => [
  summaryOf(report),
  renderHtml(report, { missing: 'none' }),
  renderMarkdown(report),
  renderJunit(report),
];
const near = (ms: number): number => expect.closeTo(ms, -3.5) as number;
const blame = /target (responds too slowly|stalled|hangs|fell behind)|slow target|waiting for the target/;

describe('a region that fails while the others are served', () => {
  it.each([
    {},
    { config: 'workers: 10' },
    { config: 'timeout: 500ms' },
    { config: 'timeout: 3s, workers: 5' },
    { config: 'workers: 4', load: 'model: concurrent' },
    { load: 'model: rps, target: 1' },
  ])('is named in every report, and the target is not blamed: %o', (options) => {
    const report = reportOf({ asia: silent(5, 13), eu: healthy, us: healthy }, options);
    expect(report.outages).toEqual([
      { region: 'asia', kind: 'unanswered', fromMs: near(5_000), toMs: near(13_000), served: ['eu', 'us'] },
    ]);
    expect(headlineOf(report).tone).toBe(options.config?.includes('timeout') ? 'bad' : 'warning');
    for (const text of documentsOf(report)) {
      expect(text).toMatch(/region asia got no responses from .*, while the target served eu and us/i);
      expect(text).not.toMatch(blame);
    }
  });

  it('is no stall of the target, even if it lasts only two seconds', () => {
    const { outages, stalls } = reportOf({ asia: silent(5.4, 7.4), us: healthy });
    expect([outages, stalls]).toMatchObject([[{ region: 'asia' }], undefined]);
  });

  it('is not one whose overloaded generator has paused for a moment', () => {
    const input = inputOf({ asia: silent(5.4, 7.3), us: healthy });
    const [asia] = input.nodes;
    const usage = { ...asia!.usage!, total: { ...asia!.usage!.total, saturatedMs: 5_000 } };
    expect(buildReport(input).outages).toHaveLength(1);
    expect(buildReport({ ...input, nodes: input.nodes.with(0, { ...asia!, usage }) }).outages).toBeUndefined();
  });

  it('explains the iterations that never ended', () => {
    const report = reportOf({ asia: silent(5, hang), us: healthy }, { config: 'gracefulStop: 3s' });
    expect(report.verdict.reasons).toContainEqual(expect.stringMatching(/still unanswered.*region asia got no/));
    expect(summaryOf(report)).not.toMatch(blame);
  });

  it('does not hide that the target stalled as well', () => {
    const report = reportOf({ asia: silent(3, 15), us: silent(10, 15) }, { config: 'workers: 10' });
    expect(report.outages).toMatchObject([{ region: 'asia', toMs: near(10_000) }]);
    expect(report.stalls).toMatchObject([{ fromMs: near(10_000), toMs: near(15_000) }]);
    expect(summaryOf(report)).toMatch(/the target responds too slowly/);
  });

  it('is still known when its seconds have been merged', { tags: 'long' }, () => {
    const { outages, stalls } = reportOf(
      { asia: silent(101, 106), us: healthy },
      { duration: '11m', load: 'model: rps, target: 3' },
    );
    expect([outages, stalls]).toMatchObject([[{ fromMs: near(101_000), toMs: near(106_000) }], undefined]);
  });

  it('may be one that the target refuses', () => {
    const report = reportOf({ asia: failing(() => true), us: healthy });
    expect(overviewOf(report).why[0]).toMatch(/^the requests of region asia failed from .* blocks its addresses$/);
  });

  it('may have lost all of its nodes, but not just one', () => {
    const input = inputOf({ asia: healthy, us: healthy });
    const lost = {
      ...input.nodes[0]!,
      node: 'b',
      state: 'lost',
      lost: { fromMs: 9_000, toMs: 15_000, arrivals: 60 },
    } as const;
    expect(buildReport({ ...input, nodes: [lost, ...input.nodes] }).outages).toBeUndefined();
    expect(summaryOf(buildReport({ ...input, nodes: input.nodes.with(0, lost) }))).toMatch(
      /region asia was out of contact from 0:09 to 0:20, while the target served us/i,
    );
  });
});

const random = seededRandom(1);

it.each<[string, Site]>(
  variants([
    ['stalls', silent(5, 13)],
    ['fails for a while', failing((atMs) => atMs > 5_000 && atMs < 13_000)],
    ['fails at random', failing(() => random() < 0.3)],
    ['hangs at random', { responseMs: () => (random() < 0.2 ? hang : 50) }],
    ['is always slow', { responseMs: () => 2_000 + random() * 6_000 }],
    ['becomes slow', { responseMs: (atMs) => (atMs < 40_000 ? 50 : 3_000 + random() * 3_000) }],
  ]),
)('no region is blamed for a target that %s everywhere', { tags: 'long' }, (_, site) => {
  for (const rate of [1, 10]) {
    const options = { duration: '2m', config: 'workers: 10', load: `model: rps, target: ${rate}` };
    expect(reportOf({ asia: site, eu: site, us: site }, options).outages).toBeUndefined();
  }
});

it('every report shows the round trip of each region beside its response times', () => {
  const at = (roundTripMs: number): Site => ({ roundTripMs, handshakeCpuMs: 0, responseMs: () => roundTripMs + 53 });
  const report = reportOf({ '<asia>': at(190), us: at(10) });
  expect(report.regions.map(({ roundTripMs }) => Math.round(roundTripMs!))).toEqual([190, 10]);
  for (const text of documentsOf(report)) expect(text).toMatch(/asia.*190\sms.*243\sms/);
  for (const text of documentsOf(report).slice(1)) expect(text).not.toMatch(/<asia>(?!`)/);
  expect(summaryOf(report)).toMatch(/<asia>.* ░{31}█{9}\n +us.* ░{2}█{8}\n/);
  expect(renderCsv(report)).toMatch(/,round_trip_ms,outage_ms,[^]*,region,<asia>,.*,190[.\d]*,0,+0,*\n/);
});

it('a round trip is never longer than the fastest response, however late the handshakes were noticed', () => {
  for (const site of [healthy, failing(() => true)])
    expect(reportOf({ us: { ...site, roundTripMs: 120 } }).regions[0]!.roundTripMs).toBeCloseTo(50, 0);
});
