import { readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { compareRuns } from '../../../../node/src/load/judge/compare/compare.ts';
import { derivedFormats } from '../../../../node/src/report/formats.ts';
import { renderAs } from '../../../../node/src/report/render.ts';
import { renderReport } from '../../../../node/src/report/text/render-report.ts';
import { readResult } from '../../../../node/src/load/history/read-result.ts';
import { reports } from '../../report/reports.ts';

const report = reports.explained();
const json = JSON.stringify(report, null, 2);
const read = (content: string | Buffer): ReturnType<typeof readResult> => readResult(Buffer.from(content), 'old.json');

describe('a saved result', () => {
  it.each(Object.entries(reports))('is read as it was written: %s', async (_what, make) => {
    const text = JSON.stringify(make());
    expect(await read(text)).toEqual(JSON.parse(text));
  });

  it.each([
    ['a byte-order mark', `\ufeff${json}`],
    ['UTF-16 and the line ends of PowerShell', Buffer.from(`\ufeff${json.replaceAll('\n', '\r\n')}\r\n`, 'utf16le')],
    ['gzip', gzipSync(json)],
  ])('is read with %s', async (_what, content) => {
    expect(await read(content)).toEqual(JSON.parse(json));
  });

  it('keeps the fields and the enumerated values that a later release adds', async () => {
    const later = {
      ...report,
      run: { ...report.run, rules: 4, added: [1] },
      totals: { ...report.totals, errors: { added_error: 1 }, response: { ...report.totals.response, p75: 2 } },
      events: [{ atMs: 1, kind: 'added', text: 'something new happened', node: 'a' }],
      added: { nested: true },
    };
    expect(await read(JSON.stringify(later))).toEqual(JSON.parse(JSON.stringify(later)));
  });

  // `tutti run --json` of these releases wrote the files.
  it.each(['0.1.0', '0.2.0', '0.3.0', '0.4.0', '0.5.0', '0.6.0', '0.7.0'])(
    'of release %s is shown in every format, and compared',
    async (release) => {
      const saved = readFileSync(new URL(`result-${release}.txt`, import.meta.url));
      const old = await read(saved);
      expect(old).toMatchObject(JSON.parse(saved.toString()) as object);
      const texts = [
        renderReport(old, { color: false, width: 100 }),
        renderReport(old, { color: false, width: 100, verbose: true }),
        ...derivedFormats.map((format) => renderAs(format, old)),
      ];
      for (const text of texts) {
        expect(text).toContain('health');
        expect(text).not.toMatch(/undefined|NaN/);
      }
      expect(compareRuns(old, old).steps[0]!.p95).toMatchObject({ change: 0, judgement: null });
    },
  );

  it.each([
    ['', 'this is empty'],
    [json.slice(0, 5_000), 'the result is damaged or incomplete'],
    [gzipSync(json).subarray(0, 500), 'the gzip data is damaged'],
    [renderAs('html', report), 'this is not a JSON result of tutti; save one with --out result.json'],
    ['PK\u0003\u0004', 'this is a ZIP archive'],
    [Buffer.from([0x89, 0x50, 0x4e, 0x47]), 'this is not UTF-8'],
    ['{"metrics":{}}', 'this is JSON, but not a result of tutti'],
    ['null', 'this is JSON, but not a result of tutti'],
    ['{"schema":"tutti.report/2"}', 'a newer version of tutti wrote this result'],
    [
      JSON.stringify({ ...report, scenarios: [{ ...report.scenarios[0], steps: [{}] }] }),
      'the result is damaged: scenarios[0].steps[0].name',
    ],
    [json.replace('"durationMs": 60000', '"durationMs": 1e300'), 'the result is damaged: run.durationMs'],
  ])('is refused by name if it is none (%#)', async (content, problem) => {
    await expect(read(content)).rejects.toMatchObject({
      code: 'RESULT_UNREADABLE',
      message: expect.stringContaining(`old.json: ${problem}`) as unknown,
    });
  });
});
