import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { randomBytes } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { lastTwoRuns } from '../../../../node/src/cli/results/last-runs.ts';
import { ownHistory } from '../../../../node/src/cli/results/own-history.ts';
import { findRun, type KeptRun, nameOf, summarize, trendsOf } from '../../../../node/src/load/history/kept-run.ts';
import { renderRuns } from '../../../../node/src/report/text/history.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { History } from '../../../../node/src/load/history/history.ts';
import { simulate } from '../judge/compare/simulate.ts';

const sample = simulate(1, { seconds: 2, rate: 10 });
const limits = { historyMaxRuns: 3, historyMaxMib: 1 };
const minute = (count: number): number => Date.UTC(2030, 0, 1, 0, count);

function reportOf(id: string, at: number, run: Partial<RunReport['run']> = {}, p95 = 10): RunReport {
  const startedAt = new Date(minute(at)).toISOString();
  const totals = { ...sample.totals, response: { ...sample.totals.response, p95 } };
  return { ...sample, totals, run: { ...sample.run, id, startedAt, planName: 'shop', ...run } };
}

let folder: string;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'tutti-history-'))));
afterEach(() => rmSync(folder, { recursive: true }));

const keep = (id: string, at: number, run: Partial<RunReport['run']> = {}): Promise<void> =>
  new History(folder, limits).keep(id, minute(at), () => reportOf(id, at, run));
const ids = async (): Promise<readonly string[]> => (await new History(folder).list()).runs.map(({ id }) => id);
const fileOf = (id: string, end: string): string =>
  join(
    folder,
    readdirSync(folder).find((name) => name.endsWith(id + end))!,
  );

it('keeps the newest runs of several writers at once, for their user alone, and deletes no file of another', async () => {
  const [abandoned, inUse] = ['0', '1'].map((digit) => `2030-01-01T000000.000Z-x.${digit.repeat(36)}.tmp`);
  for (const name of ['notes.json.gz', abandoned!, inUse!]) writeFileSync(join(folder, name), '');
  for (const name of ['notes.json.gz', abandoned!]) utimesSync(join(folder, name), 0, 0);
  await Promise.all([1, 2, 3, 4, 5, 6].map((at) => keep(`run-${at}`, at)));
  const { runs, problems } = await new History(folder).list();
  expect([runs.map(({ id }) => id), problems]).toEqual([['run-6', 'run-5', 'run-4'], []]);
  expect(await new History(folder).open(runs[0]!.key)).toEqual(JSON.parse(JSON.stringify(reportOf('run-6', 6))));
  expect(readdirSync(folder).filter((name) => !name.includes('run-'))).toEqual([inUse, 'notes.json.gz']);
  expect(statSync(fileOf('run-6', '.json.gz')).mode & 0o777).toBe(0o600);
  // A node that restarts builds no report for these, and a limit of 0 deletes nothing.
  const build = (): never => expect.unreachable();
  await new History(folder, limits).keep('run-6', minute(6), build);
  await new History(folder, limits).keep('run-1', minute(1), build);
  await new History(folder, { ...limits, historyMaxRuns: 0 }).keep('run-7', minute(7), build);
  expect(await ids()).toHaveLength(3);
});

it('stays within its size, and refuses a result that alone is larger', async () => {
  const heavy = (kib: number): { submission: string } => ({ submission: randomBytes(kib * 1024).toString('base64') });
  for (const at of [1, 2, 3]) await keep(`run-${at}`, at, heavy(400));
  expect(await ids()).toEqual(['run-3', 'run-2']);
  await expect(keep('run-4', 4, heavy(1_100))).rejects.toThrow(
    `not kept in ${folder}: it is larger than HISTORY_MAX_MIB`,
  );
  expect(await ids()).toEqual(['run-3', 'run-2']);
});

it('names a damaged result, lists the others, and needs no summary', async () => {
  for (const at of [1, 2, 3]) await keep(`run-${at}`, at);
  truncateSync(fileOf('run-1', '.json.gz'), 100);
  writeFileSync(fileOf('run-2', '.summary'), '{"run": {"id": 5}}');
  rmSync(fileOf('run-3', '.summary'));
  expect(await ids()).toEqual(['run-3', 'run-2']);
  expect((await new History(folder).list()).problems).toEqual([
    `${fileOf('run-1', '.json.gz')}: the gzip data is damaged or incomplete`,
  ]);
});

it('keeps a run whose id is a path inside the folder, and one that never started under its time', async () => {
  await keep('../a/b', 1, { startedAt: null });
  expect((await new History(folder).list()).runs).toMatchObject([
    { id: '../a/b', key: '2030-01-01T000100.000Z-___a_b', at: '2030-01-01T00:01:00.000Z' },
  ]);
});

const listOf = (...reports: readonly RunReport[]): ReturnType<typeof summarize>[] =>
  reports.map((report, at) => summarize(report, `key-${at}`, ''));

it('finds a run by its key, its id, or an unambiguous start of its id', () => {
  const runs = listOf(...['nightly', 'run-ab1', 'run-ab', 'run-ac', 'nightly'].map((id) => reportOf(id, 1)));
  const found = ['nightly', 'night', 'key-4', 'run-ab', 'ac', 'run-ac', 'b', ''].map(
    (name) => findRun(runs, name)?.key,
  );
  expect(found).toEqual(['key-0', 'key-0', 'key-4', 'key-2', 'key-3', 'key-3', undefined, undefined]);
  expect(() => findRun(runs, 'a')).toThrow('"a" matches 3 runs (run-ab1, run-ab, run-ac); give more of the id');
  expect(runs.map((run) => nameOf(run, runs))).toEqual(['key-0', 'run-ab1', 'run-ab', 'run-ac', 'key-4']);
});

it('draws a trend only through whole runs of the same plan, target and load', () => {
  const runs = listOf(
    reportOf('run-6', 6, { planHash: 'edited' }, 80),
    reportOf('run-5', 5, { load: '80 iterations/s' }),
    reportOf('run-4', 4, { ended: 'stopped' }),
    reportOf('run-3', 3, { planName: 'a\u001b[2J' }),
    reportOf('run-2', 2, { target: 'https://other.example' }),
    reportOf('run-1', 1, {}, 20),
  );
  expect(trendsOf(runs).map((trend) => trend.map(({ id }) => id))).toEqual([['run-1', 'run-6']]);
  expect(renderRuns(runs, 4, { color: false, width: 100 })).toMatchInlineSnapshot(`
    "run    started (UTC)     plan        outcome    per s      p95  failed
    run-6  2030-01-01 00:06  shop        Completed   10.0  80.0 ms     0 %
    run-5  2030-01-01 00:05  shop        Completed   10.0  10.0 ms     0 %
    run-4  2030-01-01 00:04  shop        Stopped     10.0  10.0 ms     0 %
    run-3  2030-01-01 00:03  a\\u001b[2J  Completed   10.0  10.0 ms     0 %
    and 2 older runs; --limit shows more

    trend of p95, oldest run first
      shop · 10 iterations/s
        ▃█  20.0 ms to 80.0 ms over 2 runs"
  `);
});

it('knows a plan without a name by its file and its steps, since a baseline changes its text', () => {
  const unnamed = (id: string, planFile = 'list.yaml'): RunReport =>
    reportOf(id, 1, { planName: null, planFile, planHash: id });
  const { scenarios } = simulate(1, { seconds: 2, rate: 10, steps: { other: {} } });
  const runs = listOf(
    unnamed('run-4', 'search.yaml'),
    unnamed('run-3'),
    { ...unnamed('run-2'), scenarios },
    unnamed('run-1'),
  );
  expect(trendsOf(runs).map((trend) => trend.map(({ id }) => id))).toEqual([['run-1', 'run-3']]);
  expect(runs.map(({ plan }) => plan)).toEqual(['search.yaml', 'list.yaml', 'list.yaml', 'list.yaml']);
});

it('continues the trend of an unnamed plan that 0.9.0 has listed by its target, and names its changed load', async () => {
  const target = 'https://shop.example';
  for (const at of [1, 2, 3])
    await keep(`run-${at}`, at, { planName: null, planFile: '$&.yaml', profile: 'smoke', target });
  const rewrite = (id: string, old: Partial<KeptRun>): void => {
    const { bytes, run } = JSON.parse(readFileSync(fileOf(id, '.summary'), 'utf8')) as { bytes: number; run: KeptRun };
    writeFileSync(fileOf(id, '.summary'), JSON.stringify({ bytes, run: { ...run, ...old } }));
  };
  const series = `[["$&.yaml","shop/home"],"${target}","10 iterations/s","smoke"]`;
  rewrite('run-1', { plan: `${target} (smoke)`, series });
  const reason = '1 of 1 thresholds passed, but the load was changed 2 times, first at 0:04';
  rewrite('run-2', { series: null, headline: { outcome: 'Passed', tone: 'good', reason } });
  const { runs } = await new History(folder).list();
  expect(trendsOf(runs).map((trend) => trend.map(({ id, plan }) => `${id} ${plan}`))).toEqual([
    ['run-1 $&.yaml (smoke)', 'run-3 $&.yaml (smoke)'],
  ]);
  expect(renderRuns(runs, 3, { color: false, width: 100 })).toMatch(
    /^run-2 .*\n {2}10 iterations\/s, changed 2 times, first at 0:04\nrun-1 /m,
  );
});

it('is not the user’s own in any test', () => {
  expect(ownHistory().folder).toContain(join(tmpdir(), 'tutti-state-'));
});

it('hides a run that is going, keeps it while others come and go, and replaces it with its result', async () => {
  const history = new History(folder, limits);
  for (const at of [0, 1]) await history.keepPartial('long', minute(at), () => reportOf('long', 0));
  // A paused process saves nothing, but is still going.
  for (const name of readdirSync(folder)) utimesSync(join(folder, name), 0, 0);
  for (const at of [2, 3, 4]) await keep(`run-${at}`, at);
  expect(await ids()).toEqual(['run-4', 'run-3', 'run-2']);
  expect(statSync(fileOf('long', '.partial.json.gz')).mode & 0o777).toBe(0o600);
  await history.keep('long', minute(5), () => reportOf('long', 0));
  expect(await ids()).toEqual(['run-4', 'run-3', 'long']);
  await history.endPartial();
  expect(readdirSync(folder)).toHaveLength(6);
});

it('lists the run of another machine once it has stopped saving', async () => {
  const history = new History(folder, limits);
  await history.keepPartial('far', minute(0), () => reportOf('far', 0));
  const marker = fileOf('far', '.partial.running');
  writeFileSync(marker, JSON.stringify({ pid: 1, host: 'elsewhere.example' }));
  expect(await ids()).toEqual([]);
  utimesSync(marker, 0, 0);
  expect(await ids()).toEqual(['far']);
  await history.endPartial();
});

it('gives a comparison the last two runs of the plan that ran last', async () => {
  vi.stubEnv('XDG_STATE_HOME', folder);
  onTestFinished(() => void vi.unstubAllEnvs());
  let at = 0;
  const pairAfter = async (id: string, run: Partial<RunReport['run']> = {}): Promise<string> => {
    await ownHistory({ ...limits, historyMaxRuns: 20 }).keep(id, minute(++at), () => reportOf(id, at, run));
    return lastTwoRuns({}).then(({ before, after }) => `${before.run.id} ${after.run.id}`, String);
  };
  const lacking = /only one run of the plan .* tutti runs lists the history/;
  await expect(lastTwoRuns({})).rejects.toThrow(/no run to compare.* tutti runs/);
  expect(await pairAfter('a')).toMatch(lacking);
  expect(await pairAfter('b')).toBe('a b');
  expect(await pairAfter('c', { profile: 'smoke' })).toMatch(lacking);
  expect(await pairAfter('d', { planName: null, planFile: 'one.yaml' })).toMatch(lacking);
  expect(await pairAfter('e', { planName: null, planFile: 'two.yaml' })).toMatch(lacking);
  expect(await pairAfter('f', { planName: null, planFile: 'one.yaml', target: 'http://next.test' })).toBe('d f');
  expect(await pairAfter('g')).toBe('b g');
});
