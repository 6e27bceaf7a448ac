import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Comparison } from '../../node/src/load/judge/compare/comparison.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { waitFor } from '../../scripts/lib/wait-for.ts';
import { openTarget } from '../integration/load/run/target.ts';
import { tuttiPath } from '../support/tutti-path.ts';
import { planWithBaseline } from './support/baseline-plan.ts';
import { expectCompleted } from './support/completed-run.ts';
import { planFile } from './support/plan-file.ts';
import { Started } from './support/started.ts';
import { type Ended, tutti } from './support/tutti.ts';

it('tutti run keeps its runs, which runs, result, report, compare and --baseline find by their ids', async () => {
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
});

it('tutti run --open compares each run from the page, and accepts only the first', async () => {
  const [target, folder] = [await openTarget(), mkdtempSync(join(tmpdir(), 'tutti-open-'))];
  const plan = planWithBaseline(target.port).replace(/metadata.*/, '');
  const options = ['--open', '--baseline', 'recent', '--accept', '--generators', '1', '--metrics-addr', 'none'];
  const environment = ['BROWSER=none', `XDG_STATE_HOME=${folder}`];
  const command = new Started(['env', ...environment, tuttiPath, 'run', planFile(folder, plan), ...options]);
  onTestFinished(async () => {
    command.killGroup();
    await target.close();
    rmSync(folder, { recursive: true });
  });
  await command.says('the page stays');
  expect(command.stdout).toMatch(/^VALID/m);
  const [, origin, token] = /live page: (\S+)\/#token=(\w+)/.exec(command.stderr)!;
  const headers = { 'content-type': 'application/yaml', authorization: `Bearer ${token!}` };
  const start = (body: string) => fetch(`${origin!}/config`, { method: 'POST', body, headers });

  const refused = await start(plan.replace('target: 20', 'target: 10'));
  expect([refused.status, await refused.text()]).toEqual([400, expect.stringContaining('the load has changed')]);
  expect((await start(`${plan}# a comment`)).ok).toBe(true);
  const report = await waitFor('the second result', 120_000, async () => {
    const result = (await (await fetch(`${origin!}/result`, { headers })).json()) as RunReport;
    return result.run.ended !== null && result;
  });
  expect(report).toMatchObject({ baseline: { kind: 'compared' }, thresholds: [{ passed: false }] });
});
