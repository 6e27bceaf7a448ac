import { describe, expect, it, onTestFinished } from 'vitest';
import { ReportRenderer } from '../../../node/src/report/thread/report-renderer.ts';
import { jsonInSlices } from '../../../node/src/load/history/result-json.ts';
import { renderAs } from '../../../node/src/report/render.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { largestReport, reports } from './reports.ts';

describe('the JSON of a report, made in slices,', () => {
  it.each(Object.entries(reports))('is the same as in one piece (%s)', async (_kind, make) => {
    expect(String(await jsonInSlices(make()))).toBe(`${JSON.stringify(make(), null, 2)}\n`);
  });

  it('lets other work run at least once for every 50 KB', { tags: 'long' }, async () => {
    const report = largestReport();
    let turns = 0;
    let next = setImmediate(function count() {
      turns += 1;
      next = setImmediate(count);
    });
    const { length } = await jsonInSlices(report);
    clearImmediate(next);
    expect(turns).toBeGreaterThan(length / 50_000);
  });
});

describe('the thread that renders reports', { timeout: 120_000 }, () => {
  function open(): { readonly clock: ManualClock; readonly renderer: ReportRenderer } {
    const clock = new ManualClock();
    const renderer = new ReportRenderer({ clock });
    onTestFinished(() => renderer.close());
    return { clock, renderer };
  }

  it('is replaced after a job has failed, and after it was idle', { tags: 'long' }, async () => {
    const { clock, renderer } = open();
    const report = reports.valid();
    const broken = renderer.render('csv', { schema: 'tutti.report/1' } as RunReport);
    const next = renderer.render('csv', report);
    await expect(broken).rejects.toMatchObject({ code: 'OUTPUT_FAILED' });
    expect(String(await next)).toBe(renderAs('csv', report));
    clock.advance(60_000);
    expect(String(await renderer.render('md', report))).toBe(renderAs('md', report));
  });

  it('takes no job after it was closed', async () => {
    const { renderer } = open();
    await renderer.close();
    await expect(renderer.maskPlan('a: b')).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
  });
});
