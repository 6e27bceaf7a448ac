import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Comparison } from '../../node/src/load/judge/compare/comparison.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { openTarget } from '../integration/load/run/target.ts';
import { planWithBaseline } from './support/baseline-plan.ts';
import { expectCompleted } from './support/completed-run.ts';
import { planFile } from './support/plan-file.ts';
import { type Ended, tutti } from './support/tutti.ts';

it(
  'tutti run keeps its runs, which runs, result, report, compare and --baseline find by their ids',
  { tags: 'long' },
  async () => {
    const [target, folder] = [await openTarget(), mkdtempSync(join(tmpdir(), 'tutti-history-'))];
    onTestFinished(() => target.close().then(() => rmSync(folder, { recursive: true })));
    const environment = { XDG_STATE_HOME: folder, TUTTI_NODES: '', GENERATORS: '1', METRICS_ADDR: 'none' };
    const command = (...args: readonly string[]): Promise<Ended> => tutti(args, environment);
    const plan = planFile(folder, planWithBaseline(target.port));

    const first = expectCompleted(await command('run', plan, '--json', '--quiet'));
    const shortId = first.run.id.slice('run-'.length, -2);
    const judged = await command('run', plan, '--json', '--quiet', '--baseline', shortId);
    const second = JSON.parse(judged.stdout) as RunReport;
    expect(second.thresholds).toMatchObject([{ limit: first.totals.requests + 100, passed: false }]);

    const kept = join(folder, 'tutti', 'runs');
    const damaged = join(kept, '2001-01-01T000000.000Z-run-damaged.json.gz');
    writeFileSync(
      damaged,
      readFileSync(
        join(
          kept,
          readdirSync(kept).find((name) => name.endsWith('.gz'))!,
        ),
      ).subarray(0, 99),
    );
    const [list, result, report, compared] = await Promise.all([
      command('runs'),
      command('result', shortId, '--json'),
      command('report', 'run-damaged'),
      command('compare', shortId, second.run.id, '--json'),
    ]);
    const problem = `${damaged}: the gzip data is damaged or incomplete\n`;
    expect(list).toMatchObject({ code: 0, stderr: `warning: ${problem}` });
    expect(list.stdout.match(/^run-\w+/gm)).toEqual([second.run.id, first.run.id]);
    expect(JSON.parse(result.stdout)).toEqual(first);
    expect(report).toEqual({ code: 104, stdout: '', stderr: `tutti: ${problem}` });
    expect(JSON.parse(compared.stdout) as Comparison).toMatchObject({ before: first.run, after: second.run });
  },
);
