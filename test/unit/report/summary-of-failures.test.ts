import { expect, it } from 'vitest';
import { explainErrors } from '../../../node/src/load/figures/errors.ts';
import { renderAs } from '../../../node/src/report/render.ts';
import type { RunReport, Verdict } from '../../../node/src/load/result/schema/report.ts';
import { renderReport, type TextOptions } from '../../../node/src/report/text/render-report.ts';
import { asNodeUsage, usageReport } from '../../../node/src/load/measure/node-usage.ts';
import { noUsage } from '../../../node/src/load/measure/usage.ts';
import { explainedReport, reports, threshold } from './reports.ts';
import { variants } from '../../support/depth.ts';

const linesOf = (report: RunReport, options: Partial<TextOptions> = {}): string[] =>
  renderReport(report, { width: 80, color: false, ...options }).split('\n');

/** A valid run of one scenario, whose steps have long names. In the fourth step, `failed` requests got status 409. */
function journey(count: number, failed = 0): RunReport {
  const report = reports.valid();
  const [scenario] = report.scenarios;
  const examples = [{ atMs: 0, ms: 1, node: 'a', status: 409, error: 'client_error', body: 'it is locked' } as const];
  const steps = Array.from({ length: count }, (_, at) => ({
    ...scenario!.steps[0]!,
    name: `GET /tester/demo/issues/:id/content-history (${at + 1})`,
    ...(at === 3 &&
      failed > 0 && { name: 'Comment', failed, errors: { client_error: failed }, statuses: { 409: failed }, examples }),
  }));
  return {
    ...report,
    run: { ...report.run, rules: 3, target: 'https://shop.example' },
    totals: { ...report.totals, failedRequests: failed },
    scenarios: [{ ...scenario!, steps }],
  };
}

it('the summary has the steps, what failed, the thresholds and the headline', async () => {
  await expect(linesOf(journey(5, 80)).join('\n')).toMatchFileSnapshot('golden/summary-80.txt');
});

it('a valid run of five steps fits 80 by 24, between its command and the next prompt', () => {
  const thresholds = Array.from({ length: 30 }, (_, at) => threshold(`limit ${at}`, 1, at !== 20));
  const lines = linesOf({ ...journey(5), thresholds });
  expect(lines.length).toBeLessThanOrEqual(22);
  expect(lines.join('\n')).toMatch(/FAILED .* limit 20\n {2}and 25 more passed\n/);
  expect(linesOf({ ...journey(5), thresholds }, { verbose: true }).join('\n')).toContain('limit 29');
});

/** A journey with three thresholds and this many causes of failures, each with a body. Its failures are quick. */
function failingJourney(stepCount: number, causeCount: number): RunReport {
  const report = journey(stepCount);
  const [scenario] = report.scenarios;
  const outcomes = explainedReport().totals.outcomes!;
  const causes = Array.from({ length: causeCount }, (_, at) => ({ status: 401 + at, count: 40 - at }));
  const example = { atMs: 0, ms: 1, node: 'a', error: 'client_error' } as const;
  const sumOf = (some: typeof causes): number => some.reduce((sum, { count }) => sum + count, 0);
  const steps = scenario!.steps.map((step, position) => {
    const own = causes.filter((_, at) => at % 5 === position);
    if (own.length === 0) return step;
    return {
      ...step,
      failed: sumOf(own),
      outcomes,
      errors: { client_error: sumOf(own) },
      statuses: Object.fromEntries(own.map(({ status, count }) => [status, count])),
      examples: own.map(({ status }) => ({ ...example, status, body: `refused with ${status}` })),
    };
  });
  return {
    ...report,
    thresholds: [0, 1, 2].map((at) => threshold(`limit ${at}`, 1, at !== 1)),
    totals: { ...report.totals, failedRequests: sumOf(causes) },
    scenarios: [{ ...scenario!, steps }],
  };
}

it.each(variants([1, 20, 2, 3, 5, 6], 2))(
  'it also fits with %d causes of failures, and points at --verbose',
  (count) => {
    const usual = failingJourney(5, count);
    const [scenario] = usual.scenarios;
    const cases: readonly RunReport[] = [
      usual,
      { ...usual, run: { ...usual.run, target: `https://${'shop.'.repeat(11)}example` } },
      { ...usual, verdict: { kind: 'valid', reasons: [], notes: ['some requests were late'] } },
      {
        ...usual,
        scenarios: [{ ...scenario!, steps: scenario!.steps.map((step) => ({ ...step, extractionsFailed: 1 })) }],
      },
    ];
    for (const report of cases) {
      const lines = linesOf(report, { height: 24 });
      expect(lines.length, lines.join('\n')).toBeLessThanOrEqual(22);
      expect(lines.filter((line) => line.startsWith('  GET '))).toHaveLength(5);
      expect(lines.join('\n')).toMatch(
        /--verbose shows more[^]*^what failed\n +40 .*: status 401[^]*^ {2}FAILED .* limit 1$[^]*^VALID/m,
      );
    }
  },
);

it('the summary leaves out the least useful details first, and none if it has room or goes to a pipe', () => {
  const shown = (causeCount: number, height?: number): readonly number[] => {
    const text = linesOf(failingJourney(5, causeCount), { height }).join('\n');
    return [/^ +succeeded /gm, /^ +body: /gm, /^ +passed /gm, /^ +\d+ {2}GET /gm].map(
      (line) => text.match(line)?.length ?? 0,
    );
  };
  expect([shown(5), shown(5, 60)]).toEqual(Array(2).fill([5, 5, 2, 5]));
  expect(shown(1, 24)).toEqual([0, 1, 2, 1]);
  expect(shown(2, 24)).toEqual([0, 0, 2, 2]);
  expect(shown(20, 24)).toEqual([0, 0, 0, 2]);
});

it.each<[string, () => RunReport]>([
  ['18 steps and many causes', () => failingJourney(18, 20)],
  ['timeouts, a stall and flattered thresholds', () => explainedReport()],
  [
    'nine failed thresholds',
    () => ({
      ...failingJourney(18, 3),
      thresholds: Array.from({ length: 9 }, (_, at) => threshold(`limit ${at}`, 1, false)),
    }),
  ],
])('the last screen has the times of all steps and every failed threshold, after %s', (_, make) => {
  const report = make();
  const screen = linesOf(report, { height: 24 }).slice(-22).join('\n');
  expect(screen).toMatch(/^all steps [^]*^what failed/m);
  if (report.scenarios.length === 1) expect(screen).toMatch(/^response time .*\nall steps /m);
  for (const { text } of report.thresholds!.filter(({ passed }) => passed === false))
    expect(screen).toMatch(new RegExp(`^ {2}FAILED .* ${text}$`, 'm'));
});

it('the headings are repeated above the total only if they scroll off the screen', () => {
  const screen = linesOf(journey(18, 80), { height: 24 }).slice(-21).join('\n');
  expect(screen).toMatch(/^response time .*\nall steps [^]*Comment: status 409[^]*^PASSED WITH/m);
  expect(linesOf(journey(18, 80), { height: 40 }).filter((line) => line.startsWith('response time'))).toHaveLength(1);
});

const sections = ['iterations by outcome', 'nodes', 'usage', 'time by phase', '  sent late by', 'slowest requests'];

it.each<[Partial<Verdict>, readonly string[]]>([
  [{ kind: 'valid' }, []],
  [{ kind: 'valid', notes: ['some requests were late'] }, ['  sent late by']],
  [{ kind: 'degraded' }, ['iterations by outcome', 'nodes']],
  [{ kind: 'generator-limited' }, ['iterations by outcome', 'usage', '  sent late by']],
  [{ kind: 'generator-limited', limitedBy: 'inFlight' }, ['iterations by outcome', 'time by phase', '  sent late by']],
])('the verdict %j is explained by %j, and --verbose shows every section', { tags: 'long' }, (verdict, expected) => {
  const explained = explainedReport();
  const nodes = explained.nodes.map((node) => ({ ...node, lost: null, usage: usageReport(asNodeUsage(noUsage)) }));
  const report = { ...explained, nodes, verdict: { kind: 'valid' as const, reasons: [], ...verdict } };
  const shown = (verbose: boolean): readonly string[] =>
    sections.filter((name) => linesOf(report, { verbose }).some((line) => line.startsWith(name)));
  expect(shown(false)).toEqual(expected);
  expect(shown(true)).toEqual(sections);
});

it('the times of failed requests say if they are fewer or more than the failures', () => {
  const report = explainedReport();
  const failing = (failedRequests: number): RunReport => ({ ...report, totals: { ...report.totals, failedRequests } });
  // Nine of the failures are steps that were not built.
  expect(linesOf(failing(151), { verbose: true })).toContainEqual(
    expect.stringMatching(/^ {2}failed, with a time +75 /),
  );
  expect(renderAs('html', failing(151))).toContain('All steps: failed, with a time');
  expect(renderAs('html', failing(84))).not.toContain('All steps: failed, with a time');
  expect(renderAs('html', failing(81))).toContain('All steps: failed or open');
});

it('the target is named at the top, and stands for a plan without a name', () => {
  const named = explainedReport();
  const report = { ...named, run: { ...named.run, planName: null } };
  expect(linesOf(named)[1]).toMatch(/^target shop\.example /);
  expect(renderAs('md', report)).toContain('Failed: shop.example\n');
  expect(renderAs('html', report)).toContain('<title>shop.example · Failed');
  // CI servers follow a test case by its name, which must not change with the target.
  expect(renderAs('xml', report)).toContain('classname="Unnamed plan.');
});

it('does not count the statuses of gRPC resets among the errors that the target sent', () => {
  const base = journey(1).scenarios[0]!.steps[0]!;
  const explained = (statuses: Record<string, number>): string =>
    explainErrors([{ ...base, kind: 'grpc', statuses, errors: { reset_error: 100, server_error: 8 } }])[1]!.text;
  expect(explained({ UNAVAILABLE: 108 })).toBe('the target could not carry out the call: UNAVAILABLE (8 times)');
  expect(explained({ UNAVAILABLE: 103, INTERNAL: 5 })).toBe('the target could not carry out the call');
});
