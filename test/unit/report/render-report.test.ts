import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Assertion } from '../../../node/src/load/plan/plan.ts';
import { planLimits } from '../../../node/src/load/plan/limits.ts';
import { buildReport, type ReportInput } from '../../../node/src/load/aggregate/build-report.ts';
import {
  formatBytes,
  formatCount,
  formatMs,
  formatRate,
  formatRunTime,
  formatShare,
} from '../../../node/src/lib/text/format-number.ts';
import { renderReport } from '../../../node/src/report/text/render-report.ts';
import { alignColumns, sparkline, wrap } from '../../../node/src/report/text/layout.ts';
import { shortenAll, widthOf } from '../../../node/src/report/text/width.ts';
import { period } from '../cli/terminal/sample.ts';
import { reports } from './reports.ts';
import { degradedInput, input, measured, node } from '../load/result/sample.ts';

const text = (given: ReportInput, width = 100, color = false): string =>
  renderReport(buildReport(given), { width, color, verbose: true });

describe('the verbose text report', () => {
  it('of a valid run, in 80 columns', async () => {
    await expect(text(input(), 80)).toMatchFileSnapshot('golden/valid-80.txt');
  });

  it('of a run that lost a node, in 100 columns', async () => {
    const events = [{ atMs: 13_900, kind: 'nodeLost', text: 'node b is not connected' }] as const;
    await expect(text({ ...degradedInput(), events })).toMatchFileSnapshot('golden/degraded-100.txt');
  });

  it('of a closed model while the run is in progress', async () => {
    const load = 'stages from 1 to 30 concurrent users';
    const run = { ...input().run, load, state: 'running', ended: null, durationMs: 3_000, plannedDurationMs: 20_000 };
    const nodes = [node('a', { fired: 90, answered: 80 }, { state: 'running', inFlight: 10, startedLateMs: null })];
    const given = input({ run, nodes, planned: null, settled: false, firedPerSecond: [30, 30, 30] });
    await expect(text(given)).toMatchFileSnapshot('golden/running-closed.txt');
  });

  it.each([3_000, 3_020])('names no empty span for a node that was lost from 3,000 to %i ms', (toMs) => {
    const nodes = [node('a', { fired: 90 }, { state: 'lost', lost: { fromMs: 3_000, toMs, arrivals: 4 } })];
    const shown = text(input({ nodes }), 200);
    expect(shown).toContain('node a was lost: no measurements after 0:03 (4 planned iterations)');
    expect(shown).not.toContain('0:03 to 0:03');
  });

  it('blames no duration for iterations that did not fit, because stages may have ended the run', () => {
    const run = { ...input().run, plannedIterations: 5_000 };
    expect(text(input({ run }), 200)).toContain('he run reached its planned end after 2,000 of 5,000 iterations');
  });

  it('lists the first ten periods without a majority, with what each cost', () => {
    const span = { agreedMs: 6_200, fromMs: 7_700, toMs: 12_100, arrivals: 4_400 };
    const spans = [span, ...Array.from({ length: 11 }, () => ({ ...span, arrivals: null }))];
    const lines = text(input({ withoutMajority: spans }), 200).split('\n');
    const at = lines.indexOf('no leader with a majority of the nodes');
    expect(lines[at + 1]).toMatch(/^ {2}0:06 to 0:12: .*from 0:07 on \(4,400 /);
    expect(lines[at + 2]).toMatch(/^ {2}0:06 to 0:12: .*from 0:07 on$/);
    expect(lines[at + 11]).toContain('2 more times');
  });

  it('has a timeline for the longest possible run', { tags: 'long' }, () => {
    const durationMs = planLimits.durationMs;
    const firedPerSecond = Array.from({ length: durationMs / 1_000 }, (_, second) => (second === 1_234 ? 7 : 100));
    const page = text(input({ run: { ...input().run, durationMs }, firedPerSecond }));
    expect(page).toContain('lowest 7 (second 1234), highest 100');
  });

  it('of a stopped run judges the part up to the stop, and says how much was planned', () => {
    const run = { ...input().run, durationMs: 5_400, ended: 'stopped' };
    const page = text(input({ run }), 200);
    expect(page).toContain('5.4 s of 20.0 s  ·  stopped');
    expect(page).toContain('VALID UNTIL IT WAS STOPPED at 0:05 of 0:20');
    expect(page).toContain('  planned until the stop 2,000 = 2,000 started');
    expect(text({ ...degradedInput(), run }, 200)).toContain('DEGRADED, AND STOPPED at 0:05 of 0:20');
  });

  it('says what the percentiles do not include: requests without a response, unanswered iterations', () => {
    const measurements = measured(10);
    Object.assign(measurements.scenarios[0]!.steps[0]!, { requests: 15, failed: 5 });
    const regions = [{ region: 'eu', measurements }];
    const nodes = [node('a', { fired: 2_000, answered: 1_998 }, { inFlight: 2 })];
    expect(text(input({ regions, nodes }), 200)).toMatch(
      /Not included in these times: 5 requests .*, 2 iterations unanswered at the end\./,
    );
    expect(text(input())).not.toContain('Not included');
  });

  it('does not blame the target for what was in flight on a lost node', () => {
    const nodes = [
      node('a', { fired: 1_000, answered: 998 }, { inFlight: 2 }),
      node('b', { fired: 1_000, answered: 993 }, { inFlight: 7, state: 'lost' }),
    ];
    expect(text(input({ nodes }), 200)).toMatch(
      /2 iterations unanswered at the end, 7 iterations in flight on a node that was lost/,
    );
  });

  it('says in its headline that nearly nothing succeeded, and why', () => {
    const measurements = measured(10);
    const { scenarios } = measurements;
    const headline = (): string =>
      text(input({ regions: [{ region: 'eu', measurements }] }), 200)
        .split('\n\n')
        .at(-1)!;
    expect(headline()).toMatch(/^COMPLETED: .*\nVALID: /);
    for (const scenario of scenarios) Object.assign(scenario, { succeeded: 0, failed: 1_000 });
    scenarios[0]!.steps[0]!.errors.set('client_error', 2);
    scenarios[0]!.steps[0]!.failed = 2;
    expect(headline()).toMatch(/^FAILED: none of 2,000 iterations succeeded, because of a client error in step browse/);
    scenarios[0]!.succeeded = 3;
    expect(headline()).toMatch(/^FAILED: only 3 of 2,003 iterations succeeded, /);
    for (const step of scenarios.flatMap(({ steps }) => steps)) {
      step.failed = step.requests;
      step.errors.clear();
      step.errors.set('connect_error', step.requests);
    }
    expect(headline()).toMatch(
      /^FAILED: every request failed, because of a failure to connect in step .* and 2 other steps/,
    );
  });

  it('gives a reason for the errors that may have several', () => {
    const measurements = measured(10);
    const [first, second] = measurements.scenarios[0]!.steps;
    for (const step of [first!, second!]) step.errors.set('tls_error', 1).set('timeout_error', 1);
    second!.errorReasons.set('tls_error', 'the certificate has expired');
    const given = input({ regions: [{ region: 'eu', measurements }] });
    expect(text(given, 200)).toMatch(/^ {2}tls_error .*: the certificate has expired$/m);
    expect(text(given, 200)).toMatch(/^ {2}timeout_error .* within the timeout$/m);
    const [one, other] = buildReport(given).scenarios[0]!.steps;
    expect([one!.errorReasons, other!.errorReasons]).toEqual([undefined, { tls_error: 'the certificate has expired' }]);
  });

  it('tells requests that were never sent from those without a response, and names steps with failed extractions', () => {
    const measurements = measured(10);
    const [first, second] = measurements.scenarios[0]!.steps;
    first!.extractionsFailed = 4;
    Object.assign(second!, { requests: 15, failed: 5 });
    second!.errors.set('template_error', 3).set('timeout_error', 2);
    const page = text(input({ regions: [{ region: 'eu', measurements }] }), 200);
    expect(page).toMatch(
      /Not included .*: 2 requests that failed without a response, 3 steps with a missing or invalid value/,
    );
    expect(page).toMatch(/^ {2}template_error {2}3 {2}\w/m);
    expect(page).toMatch(/^ {2}timeout_error {3}2 {2}\w/m);
    expect(page).toMatch(/^ {2}not extracted {3}4 {2}.*\(list products: 4\)$/m);
    second!.errors.delete('timeout_error');
    second!.requests -= 2;
    expect(text(input({ regions: [{ region: 'eu', measurements }] }), 200)).toMatch(
      /Not included .*: 3 steps with a missing or invalid value/,
    );
  });

  it('lists under a step which of its assertions failed, most often first, with an example', () => {
    const measurements = measured(10);
    const [first] = measurements.scenarios[0]!.steps;
    first!.failedAssertions.set(0, { count: 1, example: 'status 500' });
    first!.failedAssertions.set(2, { count: 10, example: '"Active"' });
    for (let index = 3; index < 8; index++) first!.failedAssertions.set(index, { count: 2, example: 'x' });
    const { plan } = input();
    const assertions: readonly Assertion[] = [
      { type: 'statusCode', expected: 200 },
      { type: 'headerExists', header: 'X-Request-Id' },
      { type: 'jsonPath', path: '$.status', expected: 'active' },
    ];
    const [scenario, ...others] = plan.scenarios;
    const steps = scenario!.steps.map((step, index) => (index === 0 ? { ...step, assertions } : step));
    const given = input({
      plan: { scenarios: [{ ...scenario!, steps }, ...others] },
      regions: [{ region: 'eu', measurements }],
    });
    const lines = text(given).split('\n');
    const at = lines.findIndex((line) => line.startsWith('    statuses: 200 × 10'));
    expect(lines[at + 1]).toBe('    assertion 3 failed 10 times: $.status is "active"; found, for example, "Active"');
    expect(lines[at + 6]).toBe('    2 more assertions failed');
    expect(buildReport(given).scenarios[0]!.steps[0]!.assertions.failures?.[0]).toEqual({
      number: 1,
      expected: 'the status is 200',
      failed: 1,
      example: 'status 500',
    });
    expect(buildReport(input()).scenarios[0]!.steps[0]!.assertions).not.toHaveProperty('failures');
  });

  it('names the statuses behind errors of the target', () => {
    const measurements = measured(10);
    const [first, second] = measurements.scenarios[0]!.steps;
    first!.errors.set('client_error', 3);
    for (const [status, count] of [
      [200, 7],
      [404, 1],
      [429, 2],
      [503, 4],
    ] as const)
      first!.statuses.set(status, count);
    second!.statuses.set(404, 5);
    const page = text(input({ regions: [{ region: 'eu', measurements }] }), 200);
    expect(page).toMatch(/client_error .* status 429 or 404: 429 \(2 times\), 404 \(1 time\)$/m);
  });

  it('shows the redirects that were followed, and cookies that were refused', () => {
    const measurements = measured(10);
    const [, second] = measurements.scenarios[0]!.steps;
    second!.redirects = 1_234;
    second!.cookiesRefused = 3;
    const page = text(input({ regions: [{ region: 'eu', measurements }] }), 200);
    expect(page).toMatch(/^redirects {3}1,234 followed$/m);
    expect(page).toMatch(/^ {2}cookies refused {2}3 {2}.* \(show one product: 3\)$/m);
    expect(text(input())).not.toMatch(/redirects|cookies/);
  });

  it('tells how the load was redistributed if the nodes are too old to report events', () => {
    const { events: _, ...older } = buildReport(degradedInput());
    expect(renderReport(older, { width: 100, color: false, verbose: true })).toContain(
      'events\n  at 0:13: node b is not connected',
    );
  });

  it('shows an outage of the target, during which iterations went on starting', () => {
    const timeline = [period(0, { toMs: 4_000, requests: 400 }), period(4, { requests: 0 }), period(5, { failed: 50 })];
    const page = renderReport({ ...buildReport(input()), timeline }, { width: 80, color: false, verbose: true });
    expect(page).toContain('successful requests per second\n  ████_▄\n  lowest 0 (second 4), highest 100');
  });

  it('says how long users were held back', () => {
    const nodes = [node('a', { fired: 90, answered: 90, heldUserMs: 12_340 })];
    expect(text(input({ planned: null, users: 5, nodes }))).toContain('held back for 12.3 s');
  });

  it('names the nodes that were not connected when the run started', () => {
    expect(text(input({ missing: ['c', 'h:7400'] }))).toMatch(/not connected .*: c, h:7400/);
    expect(text(input())).not.toContain('not connected');
  });

  it('has the same text with and without colours', () => {
    const colored = text(degradedInput(), 100, true);
    expect(colored).toContain('\u001b[33mINCONCLUSIVE');
    expect(colored).toContain('\nDEGRADED');
    expect(colored.replace(/\u001b\[\d+m/g, '')).toBe(text(degradedInput()));
  });

  it.each([60, 70, 80])('fits into %d columns, even with long and wide names', { tags: 'long' }, (width) => {
    const plan = {
      scenarios: input().plan.scenarios.map((each) => ({
        ...each,
        steps: each.steps.map(() => ({ name: 'x結'.repeat(45) })),
      })),
    };
    for (const report of [buildReport(degradedInput()), buildReport(input({ plan })), reports.explained()]) {
      for (const line of [true, false].flatMap((verbose) =>
        renderReport(report, { width, color: false, verbose }).split('\n'),
      ))
        expect([line, line.replaceAll('結', 'xx').length <= width]).toEqual([line, true]);
    }
  });

  it('says loudly when the iterations do not add up', () => {
    expect(text(input({ planned: 2_010 }))).toContain('DOES NOT ADD UP: off by 10');
  });

  it('of a run that never started has the reason and the iterations, but no tables', () => {
    const run = { ...input().run, state: 'aborted', ended: 'node c could not prepare', durationMs: 0 };
    const none = { neverBegan: true, nodes: [], regions: [], firedPerSecond: [], endedPerSecond: [] };
    const page = (ended: string): string => text(input({ ...none, run: { ...run, ended }, planned: 50 }), 200);
    const lines = page('node c could not prepare').split('\n');
    expect(lines).toHaveLength(9);
    expect(lines[0]).toBe('checkout  ·  run r-1  ·  0.0 s of 20.0 s  ·  aborted  ·  100 iterations/s');
    expect(lines[3]).toContain('planned 50 = 0 started + 0 dropped + 50 not started + 0 lost');
    expect(lines[4]).toContain('started 0 = 0 succeeded + 0 failed + 0 unanswered');
    expect(lines.slice(7)).toEqual(['ABORTED before the start: no load was sent', '  - node c could not prepare']);
    expect(page('stopped')).toMatch(/ABORTED .*\n {2}- it was stopped/);
    expect(page('stopped')).toContain('  planned 50 =');
  });

  it('of a run that was aborted after its start counts missing iterations as lost', () => {
    const run = { ...input().run, state: 'aborted', ended: 'node c could not prepare' };
    const lost = { fromMs: 10_000, toMs: 20_000, arrivals: 1_000 };
    const nodes = [node('a', { fired: 1_000, answered: 1_000 }, { state: 'aborted', lost })];
    const begun = text(input({ run, nodes }), 200);
    expect(begun).toMatch(/ {2}- node a: .* from 0:10 to 0:20 \(1,000 planned iterations\)/);
    expect(begun).toContain('planned 2,000 = 1,000 started + 0 dropped + 0 not started + 1,000 lost');
  });
});

describe('the timeline', () => {
  it('shows a dip of one second, even if each column stands for many', () => {
    const series = Array.from({ length: 600 }, (_, second) => (second === 301 ? 0 : 100));
    expect(sparkline(series, 60)).toBe(`${'█'.repeat(30)}_${'█'.repeat(29)}`);
    expect(sparkline([100, 50, 0, 100], 60)).toBe('█▄_█');
    expect(sparkline([0, 0], 60)).toBe('__');
  });
});

describe('formatted values', () => {
  it.each([
    [formatMs(0.004), '0.00 ms'],
    [formatMs(0.456), '0.46 ms'],
    [formatMs(12.34), '12.3 ms'],
    [formatMs(99.96), '100 ms'],
    [formatMs(999.4), '999 ms'],
    [formatMs(999.7), '1.00 s'],
    [formatMs(75_000), '75.0 s'],
    [formatCount(1_234_567), '1,234,567'],
    [formatRate(9.04), '9.0'],
    [formatRate(1_234.4), '1,234'],
    [formatShare(0, 10), '0 %'],
    [formatShare(10, 10), '100 %'],
    [formatShare(1, 10_000), '<0.1 %'],
    [formatShare(9_999, 10_000), '>99.9 %'],
    [formatBytes(999), '999 B'],
    [formatBytes(1_000), '1.00 KB'],
    [formatBytes(999_600), '1.00 MB'],
    [formatRunTime(20_000), '20.0 s'],
    [formatRunTime(3_725_000), '1 h 2 min 5 s'],
  ])('%s is %s', (formatted, expected) => {
    expect(formatted).toBe(expected);
  });
});

describe('layout', () => {
  it('shortens a long name and keeps the values', () => {
    expect(
      alignColumns(
        [
          ['a very long name indeed', '12'],
          ['b', '3'],
        ],
        20,
      ),
    ).toEqual(['a very l… indeed  12', 'b                  3']);
  });

  it('keeps shortened names different, and shows where they differ', () => {
    const paths = ['/orders/history', '/invoices/history'].map((end) => `GET /api/v2/tenants/acme${end}/overview.json`);
    expect(shortenAll(paths, 24)).toEqual(['GET /api…orders/history…', 'GET /api…invoices/histo…']);
    const repositories = ['acme/repos/alpha', 'acme/repos/beta', 'umbrella/repos/alpha'];
    const settings = repositories.map((each) => `GET /api/v1/organisations/${each}/settings/overview`);
    expect(shortenAll(settings, 18)).toEqual(['GET /a…acme…alpha…', 'GET /a…acme…beta…', 'GET /a…umbrella…a…']);
    const twice = ['a-1', 'a-2', 'b-1'].map((part) => `-${part}-`.replaceAll('-', '/'.repeat(20)));
    expect(new Set(shortenAll(twice, 12)).size).toBe(3);
    const parts = fc.array(fc.constantFrom('a', 'b', 'aaaaaaaaaa', '結', '🚀', 'e\u0301', '…', '#2', '/'), {
      maxLength: 12,
    });
    const names = fc.array(
      parts.map((each) => each.join('')),
      { maxLength: 30, size: 'max' },
    );
    const check = (given: readonly string[], width: number): void => {
      const short = shortenAll(given, width);
      expect(new Set(short).size).toBe(new Set(given).size);
      expect(short.filter((name) => widthOf(name) > width || !name.isWellFormed())).toEqual([]);
    };
    fc.assert(fc.property(names, fc.integer({ min: 12, max: 30 }), check), { seed: 48, numRuns: 300 });
  });

  it('wraps at spaces and keeps the indent', () => {
    expect(wrap('  - one two three', 10, '    ')).toEqual(['  - one', '    two', '    three']);
  });
});
