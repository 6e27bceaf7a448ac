import { describe, expect, it } from 'vitest';
import { withLimitsOf } from '../load/judge/baseline/a-baseline.ts';
import { headlineOf } from '../../../node/src/load/judge/findings/headline.ts';
import { thresholdSentence } from '../../../node/src/load/figures/thresholds.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import type { RunReport, ThresholdReport } from '../../../node/src/load/result/schema/report.ts';
import { mapSteps } from '../../../node/src/load/aggregate/report-input.ts';
import { reportInputOf, type RunTally } from '../../../node/src/load/aggregate/tally.ts';
import { withShownTarget } from '../../../node/src/load/run/shown-target.ts';
import { parseAndWarn } from '../../../node/src/load/validate/check-plan.ts';
import { derivedFormats } from '../../../node/src/report/formats.ts';
import { limitsOn } from '../../../node/src/report/limits.ts';
import { renderAs } from '../../../node/src/report/render.ts';
import { renderReport } from '../../../node/src/report/text/render-report.ts';
import { changed, minimal, planOf } from '../load/plan/a-plan.ts';
import { mixedInput, mixedText } from '../load/result/mixed-sample.ts';

const judgedBy = (threshold: string): RunReport => buildReport(mixedInput({ text: mixedText(`{ ${threshold} }`) }));
const windowed = judgedBy('metric: responseTime, step: read, expect: p95 < 50ms, from: 10s, to: 30s');
const summaryOf = (report: RunReport): string => renderReport(report, { color: false, width: 200, verbose: true });

describe('the headline', () => {
  it('has the measured value beside the limit', () => {
    expect(headlineOf(windowed).reason).toBe(
      '1 of 1 threshold failed: the p95 response time in step "read" from 0:10 until 0:30 was 80.0 ms, but must be below 50 ms',
    );
    expect(headlineOf(judgedBy('metric: iterations, scenario: export, expect: count >= 2000')).reason).toContain(
      'the number of iterations in scenario "export" was 20, but must be at least 2,000',
    );
  });

  it.for<[Partial<ThresholdReport>, string]>([
    [{ actual: 50.02 }, 'was 50.02 ms, but must be below 50 ms'],
    [{ actual: null }, 'must be below 50 ms, but nothing was measured'],
    [{ actual: 20, atLeast: true }, 'was at least 20.0 ms and must be below 50 ms, but requests got no response'],
    [{ actual: 20, stoppedRun: true }, 'was 20.0 ms in the end, but must be below 50 ms throughout'],
  ])('does not seem to contradict itself with %j', ([change, words]) => {
    expect(thresholdSentence({ ...windowed.thresholds![0]!, ...change }, windowed)).toContain(words);
  });
});

it('draws a limit across its window, and only in charts of what it judges', () => {
  // The axes end at 40 s and 100 ms.
  expect(/<section id="thresholds">.*?<\/section>/s.exec(renderAs('html', windowed))![0]).toContain('d="M250 500H750"');
  const scopes = [{ scenario: 'browse', step: 'read' }, { scenario: 'edit', step: 'save' }, {}];
  expect(scopes.map((scope) => limitsOn(windowed, 'responseTime', scope).length)).toEqual([1, 0, 0]);
});

it('names the baseline in every format', async () => {
  const text = `${minimal}thresholds: [{ metric: responseTime, expect: p95 < baseline }]\n`;
  const baseline = { ...windowed, run: { ...windowed.run, id: 'nightly-7' } };
  const { plan } = await withLimitsOf(baseline, text);
  const tally = { ...windowed.run, plan, tables: [], hooks: {}, startedAtUnixMs: 0 };
  const { run } = reportInputOf(tally as unknown as RunTally, 0, { loads: [{ planned: 0 }] } as never);
  const report = { ...windowed, run: { ...windowed.run, baseline: run.baseline! } };
  for (const output of [summaryOf(report), ...derivedFormats.map((format) => renderAs(format, report))])
    expect(output).toContain('nightly-7, 20');
});

describe('a target from the machine', () => {
  const shown = (name: string, value: string): string | undefined =>
    withShownTarget(planOf(changed('http://shop.example', `\${${name}}`)), { [name]: value }).shownTarget;

  it('hides a host that came with --pass-env', () => {
    const passed = { 'env.TARGET': 'https://hunter' };
    const plan = planOf(changed('http://shop.example', '${env.TARGET}'));
    expect(withShownTarget(plan, passed, passed).shownTarget).toMatch(/^\$\{env.TARGET\} \(fingerprint/);
  });

  it('shows its host', () => expect(shown('env.TARGET', 'https://a.example:8443/')).toBe('https://a.example:8443'));

  it.for([
    ['env.TARGET', 'https://a.example/hooks/hunter', 'https://a.example/***'],
    ['secret.target', 'https://hunter', '${secret.target}'],
    ['env.SECRET_URL', 'https://hunter', '${env.SECRET_URL}'],
  ] as const)('tells values of %s apart without showing %s', ([name, value, visible]) => {
    expect(shown(name, value)!.replace(/ \(fingerprint \w{4}\)$/, '')).toBe(visible);
    expect(shown(name, `${value}2`)).not.toBe(shown(name, value));
  });
});

describe('config.traceUrl', () => {
  const withUrl = (url: string, isTraced = true): string =>
    changed('  duration', `  traceparent: ${isTraced}\n  traceUrl: '${url}'\n  duration`);
  const traceId = 'ab'.repeat(16);
  const linked = (traceUrl: string): RunReport => ({
    ...windowed,
    run: { ...windowed.run, traceUrl },
    scenarios: mapSteps(windowed.scenarios, (step) => ({ ...step, slowest: [{ atMs: 1, ms: 9, node: 'a', traceId }] })),
  });

  it("may use the plan's variables", () => {
    const text = `${withUrl('${tempo}/?q={"id":"${traceId}"}')}variables: { tempo: 'https://t.example' }`;
    expect(planOf(text).traceUrl).toBe('https://t.example/?q={"id":"${traceId}"}');
  });

  it.for([
    'https://console.cloud.google.com/traces/list?tid=${traceId}&project=my-project-123456&authuser=1',
    'https://g.example/explore?orgId=1&left={"datasource":"P214B5B846CF3925F","queries":[{"query":"${traceId}"}]}',
    'https://t.example/shop-production-europewest1checkoutservice/${traceId}?entity=MTIzfEFQTXxBUFBMSUNBVElPTnw0NTY',
    'https://t.example/search?key=trace_id&session=${traceId}',
  ])('may be %s, as the refusal of a credential advises', (url) =>
    expect(parseAndWarn(withUrl(url))).toMatchObject({ plan: { traceUrl: url } }),
  );

  it.for([
    [withUrl('https://t.example/'), 'does not contain ${traceId}'],
    [withUrl('javascript:${traceId}'), 'does not start with http'],
    [withUrl('https://me:pw@t.example/${traceId}'), 'which reports would show'],
    [withUrl('https://t.example/${traceId}?k=${secret.key}'), 'because reports show it'],
    [withUrl('https://t.example/${traceId}?api_key=hunter2'), 'holds a credential in "api_key"'],
    [withUrl('https://t.example/#id=${traceId}&access_token=hunter2'), 'in "access_token"'],
    [withUrl('https://t.example/${traceId}?q=%7B%22password%22:%22hunter2%22%7D'), 'in "password"'],
    [withUrl(`https://t.example/\${traceId}?t=abcd_${'x7Kq'.repeat(8)}`), 'holds a credential, which'],
    [withUrl('https://t.example/eyJhbGciOiJIUzI1NiJ9.e30.c2ln/${traceId}'), 'holds a credential, which'],
    [`${withUrl('https://t.example/${token}/${traceId}')}variables: { token: hunter22 }`, 'named like a credential'],
    [
      withUrl('https://t.example/hunter22/${traceId}').replace(
        '  duration',
        '  customHeaders: X-Api-Key:hunter22\n  duration',
      ),
      'holds a credential, which',
    ],
    [withUrl('https://t.example/${traceId}', false), 'add "traceparent: true"'],
  ])('is refused with a remedy (%#)', ([text, message]) => {
    expect(parseAndWarn(text!)).toMatchObject({
      problems: [{ field: 'config.traceUrl', message: expect.stringContaining(message!) as string }],
    });
  });

  it('links the slowest requests, but only to web pages', () => {
    const [report, url] = [linked('https://t.example/?q="${traceId}"|>'), `https://t.example/?q=%22${traceId}%22|%3E`];
    expect(renderAs('html', report)).toContain(`<a href="${url}"`);
    expect(renderAs('md', report)).toContain(`[${traceId}](<${url.replace('|', '%7C')}>)`);
    for (const text of [summaryOf(report), renderAs('xml', report)]) expect(text).toContain(url);
    expect(renderAs('html', linked('javascript:alert(1)//${traceId}'))).not.toContain('javascript:');
  });
});
