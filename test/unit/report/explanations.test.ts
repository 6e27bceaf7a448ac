import { parse as parseCsv } from 'csv-parse/sync';
import { DomUtils, parseDocument } from 'htmlparser2';
import { describe, expect, it } from 'vitest';
import { renderAs } from '../../../node/src/report/render.ts';
import { renderMetrics } from '../../../node/src/report/metrics/prometheus.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { phaseBar } from '../../../node/src/report/text/phase-bars.ts';
import { renderReport } from '../../../node/src/report/text/render-report.ts';
import { explainedReport } from './reports.ts';
import { differingOutcomes } from '../../../node/src/report/content/figures.ts';

const textOf = (source: string): string => DomUtils.textContent(parseDocument(source.replaceAll('<', ' <')));

const formats: Readonly<Record<string, (report: RunReport) => string>> = {
  text: (report) => renderReport(report, { color: false, width: 200, verbose: true }),
  HTML: (report) => textOf(renderAs('html', report)),
  Markdown: (report) => renderAs('md', report),
  JUnit: (report) => textOf(renderAs('xml', report)),
};

describe.each(Object.entries(formats))('the %s report', (_format, render) => {
  const words = (report: RunReport): string => render(report).replaceAll(/[\s|`]+/g, ' ');

  it('shows the target, lower bounds, stalls, outcomes, phases and examples', () => {
    const shown = words(explainedReport());
    for (const part of [
      /shop\.example/,
      /30\.0 ?ms,? (p99 )?≥ ?2\.00 ?s/,
      /40 requests got no response/,
      /[Tt]he target stalled for 6\.0 s/,
      /succeeded:? (p50 )?[\d. ]*600 ?ms/,
      /only because failed requests are included: 600 ms without them/,
      /84 of 100 steps failed \(84\.0 %; 9 not sent\)/,
      /because requests got no response/,
      /first byte/i,
      /status 503, server_error.*deadlock detected/,
      /(ab){16}/,
      /holds the start of real responses/,
    ])
      expect(shown).toMatch(part);
  });

  it('says how to get the bodies that it lacks', () => {
    const report = explainedReport('');
    expect(words({ ...report, run: { ...report.run, bodies: 'withheld' } })).toMatch(/left out.*config\.showBodies/);
  });

  it('keeps a body as text', () => {
    const shown = render(explainedReport('a\nPASSED\u001b[2J<script>b</script>'));
    expect(shown).toContain('a\\nPASSED\\u001b[2J<script>b</script>');
  });
});

it('the HTML report shades a stall, and stacks the phases', () => {
  const html = renderAs('html', explainedReport());
  expect(html).toContain('d="M333 1000H433V0H333z"');
  const bar = /<td class="bar">.*?<\/td>/.exec(html)![0];
  expect(bar.match(/x="\d+|width="\d+(?=\.)/g)!.join(' ')).toBe('x="0 width="25 x="25 width="50 x="75 width="25');
});

it('the bar of the terminal has the length of all its phases, however small they are', () => {
  expect(phaseBar((phase) => (phase === 'firstByte' ? 7.6 : 0.4), 1)).toBe('○▒████████');
});

it('times of successful and failed requests that are alike appear only once', () => {
  const { succeeded } = explainedReport().totals.outcomes!;
  expect(differingOutcomes({ failed: 0, outcomes: { succeeded, failed: { ...succeeded, p95: 650 } } })).toEqual([]);
});

it('the CSV has the new figures after the columns of earlier releases', () => {
  const text = renderAs('csv', explainedReport());
  expect(text).toContain(',local_error,target,');
  const rows = parseCsv<Record<string, string>>(text, { columns: true });
  expect(rows[0]).toMatchObject({ target: 'shop.example', outcome: 'Failed', stalled_ms: '6000' });
  expect(rows[3]).toMatchObject({
    not_built: '9',
    unanswered: '40',
    lower_bounds: 'p99 p999 max',
    succeeded_p95_ms: '600',
    first_byte_ms: '50',
  });
  expect(rows.filter((row) => row.stalled_ms === '1000').map((row) => row.from_ms)[0]).toBe('20000');
});

it('the metrics have them too', async () => {
  const { text } = await renderMetrics(explainedReport(), null);
  for (const sample of [
    /^tutti_run_info\{.*target="shop.example"\} 1$/m,
    /^tutti_stalled_seconds\{.*\} 6$/m,
    /^tutti_response_is_lower_bound\{.*"log in",quantile="0.95"\} 0\n.*"0.99"\} 1$/m,
    /^tutti_response_by_outcome_seconds\{.*"succeeded".*"log in",quantile="0.5"\} 0.6$/m,
    /^tutti_requests_unanswered_total\{.*"log in"\} 40$/m,
  ])
    expect(text).toMatch(sample);
});
