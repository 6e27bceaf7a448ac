import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  adviseAcceptance,
  type BaselineOptions,
  withBaseline,
} from '../../../../node/src/cli/results/baseline-option.ts';
import { openResult } from '../../../../node/src/cli/results/open-result.ts';
import { ownHistory } from '../../../../node/src/cli/results/own-history.ts';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { fingerprintOf } from '../../../../node/src/load/baselines.ts';
import { exitCodeOf, headlineOf, headlineText } from '../../../../node/src/load/judgement.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { checkPlanHere } from '../../../../node/src/load/validate/check-plan.ts';
import { renderAs } from '../../../../node/src/report/render.ts';
import { FakeGoogle } from '../../integrations/google/storage/fake-google.ts';
import { runAgainst } from '../../load/generator/simulated-site.ts';
import { degradedInput, input } from '../../load/result/sample.ts';

const usual = {
  name: 'shop',
  host: 'shop.example',
  rate: 20,
  step: 'home',
  limit: 'expect: p50 < baseline + 25%',
  more: '',
  status: 200,
  failsEvery: Infinity,
  /** Whether its result is saved in the folder, whatever its outcome. It is always kept in the history. */
  isSaved: true,
};
let [folder, runs] = ['', 0];
let printed: string[] = [];

beforeEach(() => {
  const root = mkdtempSync(join(tmpdir(), 'tutti-baseline-'));
  [folder, runs, printed] = [join(root, 'main'), 0, []];
  mkdirSync(folder);
  vi.stubEnv('XDG_STATE_HOME', root);
  const spy = vi.spyOn(console, 'error').mockImplementation((line) => void printed.push(String(line)));
  return () => (spy.mockRestore(), vi.unstubAllEnvs(), rmSync(root, { recursive: true }));
});

/** Does what `tutti run` does, against a simulated site that takes this long. */
async function run(ms: number, changes: Partial<typeof usual> & BaselineOptions = { baseline: folder }) {
  const { name, host, rate, step, limit, more, status, failsEvery, isSaved } = { ...usual, ...changes };
  const text = `metadata: { ${name && `name: ${name}`} }
config: { baseUrl: 'https://${host}', duration: 3s }
load: { model: rps, target: ${rate} }
scenarios: [{ name: s, steps: [{ name: ${step}, request: { path: / } }] }]
thresholds: [{ metric: responseTime, expect: p50 < 900ms }, { metric: responseTime, ${limit} }, ${more}]`;
  printed = [];
  const written = { text, displayName: 'plan', plan: await checkPlanHere(text) };
  const loaded = await withBaseline(written, changes, { history: 'machine', regions: ['local'] });
  expect([loaded.text, loaded.plan.metadata]).toEqual([text, written.plan.metadata]);
  const plan = { ...loaded.plan, fingerprint: fingerprintOf(loaded.plan) };
  let answers = 0;
  const answer = () => ({ status: ++answers % failsEvery === 0 ? 503 : status });
  const measured = runAgainst({ responseMs: () => ms, answer }, plan).report();
  const [id, atMs] = [`run-${++runs}`, Date.UTC(2027, 0, runs)];
  const names = { id, startedAt: new Date(atMs).toISOString(), target: `https://${host}` };
  const report: RunReport = { ...measured, run: { ...measured.run, ...names } };
  // The names of the files are in another order than the runs.
  const file = join(folder, `${100 - runs}.json`);
  if (isSaved) writeFileSync(file, JSON.stringify(report));
  await ownHistory({ historyMaxRuns: 100, historyMaxMib: 100 }).keep(id, atMs, () => report);
  const baseline = printed.join().match(/run-\d+/g) ?? [];
  return { report, file, baseline, code: exitCodeOf(report), notes: headlineOf(report).notes.join('\n') };
}

describe.each(['folder', 'history'])('the results of a %s', (kind) => {
  const gated = (ms: number, changes: Partial<typeof usual> & BaselineOptions = {}) =>
    run(ms, { baseline: kind === 'folder' ? folder : 'recent', ...changes });
  const codesOf = async (...times: number[]) => {
    const codes = [];
    for (const ms of times) codes.push((await gated(ms)).code);
    return codes;
  };

  it('begin with a run that says that it is not compared', async () => {
    const first = await gated(100);
    expect([first.code, first.notes]).toEqual([0, expect.stringContaining('NOT COMPARED')]);
    expect(first.report.skippedThresholds).toHaveLength(1);
  });

  it('never take in a slow run, and a lucky one fails no other', async () => {
    expect(await codesOf(100, 100, 60, 100, 150, 150, 150, 110)).toEqual([0, 0, 0, 0, 99, 99, 99, 0]);
    await gated(100);
    expect((await gated(100)).baseline).toEqual(['run-9', 'run-8', 'run-4', 'run-3', 'run-2']);
  });

  it('start anew from an accepted run, which must pass its fixed limits', async () => {
    await codesOf(100, 100);
    const tooSlow = await gated(950, { accept: true });
    expect([tooSlow.code, tooSlow.notes]).toEqual([99, expect.stringContaining('is not accepted')]);
    expect((await gated(300)).code).toBe(99);
    const accepted = await gated(300, { accept: true });
    expect([accepted.code, accepted.notes]).toEqual([0, expect.stringContaining('this run is accepted')]);
    expect(await gated(310)).toMatchObject({ code: 0, baseline: ['run-5'] });
    expect((await gated(330)).notes).toMatch(/\+10 % against 30\d ms in the last accepted run, run-5/);
  });

  it.each([
    [{ rate: 10 }, 'the load has changed from 20 iterations/s to 10 iterations/s'],
    [{ step: 'start', limit: 'each: step, expect: p50 < baseline + 25%' }, '(step start) has no limit'],
    [{ limit: 'outcome: failed, expect: p50 < baseline + 25%' }, 'the baseline has not measured this'],
  ])('refuse %j before any load', async (changes, cause) => {
    await gated(100);
    await expect(gated(1_500, changes)).rejects.toMatchObject({
      code: 'SETTINGS_INVALID',
      message: expect.stringContaining(cause) as unknown,
    });
  });

  it('do not let a changed plan escape to an older baseline', async () => {
    await gated(400);
    await gated(100, { rate: 10, accept: true });
    await expect(gated(400)).rejects.toThrow(/load has changed.*add --accept once/);
  });

  it('take in neither a run without a comparison, nor one with a laxer threshold', async () => {
    await gated(100);
    await run(400, {});
    const lax = await gated(400, { limit: 'expect: p50 < baseline + 500%' });
    expect([lax.code, lax.notes]).toEqual([0, expect.stringContaining('only if you accept it')]);
    expect(await gated(400)).toMatchObject({ code: 99, baseline: ['run-1'] });
  });

  it('have the passes with the same load from before the first comparison', async () => {
    await run(100, {});
    await run(2, { status: 500 });
    await run(30, { rate: 5 });
    expect(await gated(200)).toMatchObject({ code: 99, baseline: ['run-1'] });
  });

  it('do not take in a pass against one named run', async () => {
    await gated(100);
    const { file } = await gated(300);
    expect((await run(300, { baseline: file })).code).toBe(0);
    expect(await gated(300)).toMatchObject({ code: 99, baseline: ['run-1'] });
  });

  it('refuse a renamed plan', async () => {
    await gated(100);
    await expect(gated(400, { name: 'store' })).rejects.toThrow('results of another plan or profile ("shop")');
  });

  it('know an unnamed plan although its step is renamed', async () => {
    await gated(100, { name: '' });
    expect((await gated(200, { name: '', step: 'start' })).code).toBe(99);
  });
});

describe('a folder', () => {
  it('is no first run if its passes are deleted, damaged, or of a renamed plan', async () => {
    const { file } = await run(100);
    await expect(run(400, { baseline: folder, name: 'store' })).rejects.toThrow('results of another plan');
    writeFileSync(join(folder, 'notes.json'), '{}');
    expect([(await run(400)).code, printed.join()]).toEqual([99, expect.stringMatching(/warning: .*notes\.json/)]);
    rmSync(file);
    await expect(run(400)).rejects.toThrow('the result of the baseline is gone');
    for (const name of readdirSync(folder)) writeFileSync(join(folder, name), '{"schema":');
    await expect(run(400)).rejects.toThrow('among the results that can be read');
    await expect(run(400, { baseline: `${folder}-typo/` })).rejects.toThrow('no such folder');
  });

  it('has the results of its subfolders, if it has none itself', async () => {
    const { file } = await run(100);
    mkdirSync(join(folder, 'artifact'));
    renameSync(file, join(folder, 'artifact', 'result.json'));
    expect((await run(400)).code).toBe(99);
  });

  it('counts a copy of a result once', async () => {
    copyFileSync((await run(100)).file, join(folder, 'copy.json'));
    expect((await run(100)).baseline).toEqual(['run-1']);
  });
});

it('the history has a baseline for each target, and a new target is compared with the others', async () => {
  const at = (host: string, ms: number, more = {}) => run(ms, { baseline: 'recent', host, ...more });
  await at('a.example', 100);
  expect((await at('b.example', 300)).code).toBe(99);
  await at('b.example', 300, { accept: true });
  expect([(await at('b.example', 300)).code, (await at('a.example', 300)).code]).toEqual([0, 99]);
  expect((await run(300, { baseline: 'recent', name: 'other', host: 'c.example' })).notes).toContain('NOT COMPARED');
});

it('a run of this machine is not compared with that of a temporary cluster', async () => {
  const { report } = await run(100, { baseline: 'recent' });
  const nodes = report.nodes.map((each) => ({ ...each, node: 'pod-0' }));
  const ofPods = { ...report, nodes, run: { ...report.run, id: 'run-77' } };
  await ownHistory({ historyMaxRuns: 100, historyMaxMib: 100 }).keep('run-77', Date.UTC(2027, 0, 1, 12), () => ofPods);
  expect((await run(100, { baseline: 'recent' })).baseline).toEqual(['run-1']);
});

describe('one result', () => {
  it('gives its limits even if it has failed them itself', async () => {
    await run(100);
    const { file } = await run(200);
    expect((await run(210, { baseline: file })).code).toBe(0);
    expect((await run(260, { baseline: 'run-2' })).code).toBe(99);
  });

  it('is refused if its requests failed, unless the run is accepted', async () => {
    const { file } = await run(2, { status: 500 });
    await expect(run(100, { baseline: file })).rejects.toThrow("the baseline's requests failed (100");
    expect((await run(100, { baseline: file, accept: true })).code).toBe(0);
  });

  it('may have failed requests that its own threshold allows, as in a test of overload', async () => {
    const more = '{ metric: failedRequests, expect: share <= 100% }';
    const [allowed, unwanted] = [await run(100, { more, failsEvery: 2 }), await run(100, { failsEvery: 2 })];
    expect((await run(100, { baseline: allowed.file })).code).toBe(0);
    await expect(run(100, { baseline: unwanted.file })).rejects.toThrow("the baseline's requests failed (50");
  });

  it('is refused if somebody changed its load, because its times are not those of the plan', async () => {
    const { file, report } = await run(100);
    const loadChanges = [{ fromMs: 1_000, durationMs: 3_000, ratePerSecond: 200, workers: null }];
    writeFileSync(file, JSON.stringify({ ...report, loadChanges }));
    await expect(run(100, { baseline: file })).rejects.toThrow("the baseline's load was changed during its run");
  });

  it('is refused if it is not valid', async () => {
    writeFileSync(join(folder, 'lost.json'), JSON.stringify(buildReport(degradedInput())));
    await expect(run(100, { baseline: join(folder, 'lost.json') })).rejects.toThrow('is not valid (degraded)');
  });
});

it('gives each threshold a kind, and an id that no baseline changes', async () => {
  await run(100);
  const [one, other] = [(await run(50)).report, (await run(50)).report];
  const namesIn = ({ thresholds, defaultThresholds }: RunReport) =>
    [...thresholds!, ...defaultThresholds!].map(({ id, kind }) => [id, kind]);
  expect(one.thresholds![1]!.limit).not.toBe(other.thresholds![1]!.limit);
  expect(namesIn(one)).toEqual(namesIn(other));
  expect(namesIn(one).map(([, kind]) => kind)).toEqual(['fixed', 'baseline', 'default']);
  expect(new Set(namesIn(one).map(([id]) => id)).size).toBe(3);
});

it('fails a run whose load came from other regions, which a client cannot know before', async () => {
  const { report, file } = await run(100);
  writeFileSync(file, JSON.stringify(report).replaceAll('"local"', '"eu"'));
  await expect(run(100)).rejects.toThrow('no longer comes from eu');
  const text = `metadata: { name: shop }
config: { baseUrl: 'https://shop.example', duration: 3s }
load: { model: rps, target: 20 }
scenarios: [{ name: s, steps: [{ name: home, request: { path: / } }] }]
thresholds: [{ metric: responseTime, expect: p50 < baseline + 25% }]`;
  const written = { text, displayName: 'plan', plan: await checkPlanHere(text) };
  const { plan } = await withBaseline(written, { baseline: folder }, { history: 'cluster' });
  const moved = runAgainst({ responseMs: () => 100 }, plan).report();
  expect([exitCodeOf(moved), headlineText(headlineOf(moved))]).toEqual([
    99,
    "Failed: it came from local instead of eu, so the load was not the baseline's",
  ]);
  expect(renderAs('xml', moved)).toMatch(/<failure [^>]*instead of eu/);
});

it('names --accept only if that would make the run pass', async () => {
  await run(100);
  const adviceFor = async (ms: number) => {
    const { report } = await run(ms);
    printed = [];
    await adviseAcceptance(report);
    return printed.join();
  };
  expect([await adviceFor(100), await adviceFor(950)]).toEqual(['', '']);
  expect(await adviceFor(300)).toContain('--accept');
});

it('warns of a threshold without --baseline, and the reverse', async () => {
  await run(100, {});
  expect(printed).toEqual([expect.stringMatching(/^warning: skipping 1 threshold with a baseline; .* --baseline$/)]);
  await run(100, { baseline: folder, limit: 'expect: p95 < 1s', rate: 5 });
  expect(printed.at(-1)).toMatch(/^warning: no threshold refers to --baseline/);
  await expect(run(100, { accept: true })).rejects.toThrow('--accept needs --baseline');
});

it('opens a result in a bucket, and names one that is missing', async () => {
  const valid = buildReport(input());
  const google = await FakeGoogle.start();
  onTestFinished(() => google.stop());
  vi.stubEnv('GCS_API_ENDPOINT', `http://${google.host}`);
  vi.stubEnv('GCS_API_ENDPOINT_AUTH', 'none');
  google.onRequest = (request) => request.give(7, JSON.stringify(valid));
  expect(await openResult('gs://results/main.json')).toEqual(valid);
  google.onRequest = (request) => request.answer(404);
  await expect(openResult('gs://results/x.json')).rejects.toThrow(
    'gs://results/x.json: cannot be read: there is no such',
  );
  await expect(openResult('/nowhere/x.json')).rejects.toThrow('/nowhere/x.json: cannot be read: there is no such file');
});
