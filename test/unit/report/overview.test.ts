import { selectAll } from 'css-select';
import { DomUtils, parseDocument } from 'htmlparser2';
import { describe, expect, it } from 'vitest';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { mapSteps } from '../../../node/src/load/aggregate/report-input.ts';
import { overviewOf } from '../../../node/src/load/judge/findings/overview.ts';
import { withFindings } from '../../../node/src/load/result/findings.ts';
import type { RunReport, StepReport } from '../../../node/src/load/result/schema/report.ts';
import { renderAs } from '../../../node/src/report/render.ts';
import { renderReport } from '../../../node/src/report/text/render-report.ts';
import { mixedInput, mixedText } from '../load/result/mixed-sample.ts';
import { journeyReport, reports, threshold } from './reports.ts';
import { plainSpaces } from '../../support/plain-spaces.ts';

type Element = ReturnType<typeof DomUtils.findAll>[number];

const texts = (report: RunReport, selector: string): readonly string[] =>
  selectAll<Element, Element>(selector, parseDocument(renderAs('html', report)).children as Element[]).map((each) =>
    plainSpaces(DomUtils.textContent(each)),
  );

/** Step "read" slows from 5 ms to 80 ms between 20 s and 30 s. "save" always takes 10 ms, and "dump" 800 ms. */
const slowedRun = (check: string): RunReport => ({
  ...buildReport(mixedInput({ text: mixedText(`{ metric: responseTime, ${check} }`) })),
  slowdowns: [
    {
      scenario: 'browse',
      step: 'read',
      fromMs: 20_000,
      toMs: 30_000,
      usualMs: 5,
      slowMs: 80,
      during: ['export'],
      timing: { name: 'serverTiming.pool', usualMs: 0, slowMs: 75 },
    },
  ],
});

describe('a failed run with many findings', () => {
  const report: RunReport = {
    ...slowedRun('expect: p95 < 50ms'),
    neverRan: ['rare'],
    verdict: { kind: 'generator-limited', reasons: ['sent late', 'read late', 'no CPU'], notes: ['throttled'] },
  };

  it('has three parts in HTML, and folds the other findings', () => {
    expect(texts(report, '.verdict > :is(h2, p), .verdict dl > *')).toEqual([
      expect.stringMatching(/^Failed: .*p95 response time was 80/),
      'Why',
      expect.stringMatching(/^From 0:20 to 0:30, while load "export" ran.*"pool" explains 100 %/),
      'Measurement',
      expect.stringMatching(/^Cannot be trusted \(generator-limited\).*\.Sent late\.No CPU\.$/),
    ]);
    expect(texts(report, '.verdict details:not([open]) li').join()).toMatch(/never ran.*pacing.*Read late.*Throttled/);
  });

  it('blames no step for the delays of the generators', () => {
    expect(overviewOf({ ...report, slowdowns: [] }).why).toEqual([expect.stringContaining('tutti itself fell behind')]);
  });

  it('has the same parts in Markdown', () => {
    expect(renderAs('md', report)).toMatch(
      /below 50 ms\*\*\n\n\*\*Why:\*\* From 0:20.*\n\n\*\*Measurement:\*\* Cannot be .*\n\n- Sent late.\n- No CPU.\n\n<details><summary>4 more details/,
    );
  });

  it('ends with them in a terminal, below the other findings', () => {
    expect(renderReport(report, { color: false, width: 300 })).toMatch(
      /\nnote: read late\n[^]*\n\nFAILED: .*\nWHY: from 0:20.*\nGENERATOR-LIMITED: .*\n {2}- sent late\n {2}- no CPU$/,
    );
  });
});

it.for([
  ['step: save, expect: p95 < 5ms', []],
  ['step: read, expect: p95 < 2ms, to: 10s', []],
  ['expect: max < 700ms', ['step "dump" is the slowest (max 800 ms)']],
] as const)('does not blame a slowdown or a stall that cannot have failed { %s }', ([check, why]) => {
  const overview = overviewOf({ ...slowedRun(check), stalls: [{ fromMs: 0, toMs: 5_000, longestWaitMs: 5_000 }] });
  expect(overview).toMatchObject({ headline: { outcome: 'Failed' }, why });
  expect([...overview.headline.notes, ...overview.details].join()).toMatch(/stalled.*"pool" explains/);
});

describe('in a journey with two failing steps', () => {
  const journey = journeyReport();
  const download = { ...journey.totals.response, perRequest: 720 };
  const changes: Record<string, Partial<StepReport>> = {
    Items: { errors: { server_error: 2 }, statuses: { 503: 2 } },
    Pay: { phases: { download } },
  };
  const scenarios = mapSteps(journey.scenarios, (step) => ({ ...step, ...changes[step.name] }));

  it.for([
    [{ metric: 'failedRequests' }, /requests failed .* most often with status 409 in step Pay/],
    [{ metric: 'failedRequests', step: 'Cart' }, /counts is status 503 in step Items$/],
    [{ metric: 'requests', status: '5xx' }, /counts is status 503 in step Items$/],
    [{ metric: 'responseTime' }, /^step "Pay" is the slowest \(p95 90\d ms\), and spends 80 % of its time downloading/],
    [{ metric: 'cacheHit' }, /^$/],
  ] as const)('explains a threshold on %j by what it counts', ([check, why]) => {
    const thresholds = [{ ...threshold('', 900, false), condition: { statistic: 'p95', operator: '<', ...check } }];
    expect(overviewOf({ ...journey, scenarios, thresholds }).why.join()).toMatch(why);
  });

  it('does not call a step the slowest after a finding has named it', () => {
    const condition = { metric: 'responseTime', statistic: 'p95', operator: '<' } as const;
    const report = { ...journey, thresholds: [{ ...threshold('', 900, false), condition }] };
    const subject = `step:${journey.scenarios[0]!.name}/Pay`;
    const told = withFindings(report, 'target', [
      { code: 'target_slow', subject, effect: 'note', text: '', figures: { slowMs: 900 } },
    ]);
    expect([report, told].map((each) => overviewOf(each).why.length)).toEqual([1, 0]);
  });
});

it.for([
  ['failed threshold', 'Can be trusted'],
  ['degraded', 'Use with care'],
  ['aborted', 'None'],
] as const)('says of the measurement of the run "%s": %s', ([kind, answer]) => {
  expect(overviewOf(reports[kind]()).trust.answer).toBe(answer);
});

it('does not trust a degraded run of an earlier release whose requests were also sent late', () => {
  const { findings: _, ...report } = reports.degraded();
  const totals = { ...report.totals, lateness: { ...report.totals.lateness, p95: 900 } };
  expect(overviewOf({ ...report, totals }).trust.answer).toBe('Cannot be trusted');
});

it('counts iterations beside the name of a scenario, and only requests under "Requests"', () => {
  const report = slowedRun('expect: p95 < 1s');
  expect(texts(report, '#steps .scenario th').at(-1)).toBe('export scenario, 20 iterations (2.0/s)');
  expect(texts(report, '#steps .rows > table > tbody > tr > td:nth-child(2)').join('|')).toBe(
    '|40,000||3|120||20|40,143',
  );
});
