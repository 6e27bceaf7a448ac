import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { result } from '../../../../infra/src/cloud/commands/result.ts';
import { upload } from '../../../../infra/src/cloud/commands/upload.ts';
import { GoogleFailure } from '../../../../node/src/integrations/google/failure.ts';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { derivedFormats } from '../../../../node/src/report/formats.ts';
import { newestRules } from '../../../../node/src/load/result/compat/counting-rules.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { fakeContext, FakeStorage } from '../../../support/cloud/fake-context.ts';
import { input } from '../../load/result/sample.ts';

const planText = `version: "1.0"
config: { baseUrl: "http://target.example", duration: 20s }
load: { model: rps, target: 5 }
scenarios: [{ name: a, steps: [{ request: { method: GET, path: "/" } }] }]
`;
const options = { timeout: '60' };
let storage: FakeStorage;
let printed: string[];
let folder: string;
let planFile: string;
beforeEach(() => {
  storage = new FakeStorage();
  printed = [];
  vi.spyOn(console, 'log').mockImplementation((text: string) => void printed.push(text));
  folder = mkdtempSync(join(tmpdir(), 'tutti-cloud-'));
  planFile = join(folder, 'plan.yaml');
  writeFileSync(planFile, planText);
});
afterEach(() => {
  vi.restoreAllMocks();
  rmSync(folder, { recursive: true });
});

/** Stores a result as a leader writes it. The run lost a node, so its exit code is 121. */
const put = (name: string, submission: string): string => {
  const given = input();
  const lost = { fromMs: 1_000, toMs: 2_000, arrivals: 100 };
  const nodes = given.nodes.map((node) => ({ ...node, state: 'lost' as const, lost }));
  const report = buildReport({ ...given, nodes, run: { ...given.run, submission } });
  return storage.put('my-results', name, JSON.stringify({ ...report, run: { ...report.run, rules: newestRules } }));
};

describe('result', () => {
  it('prints the newest result, by the time in its name, and exits with the code of the run', async () => {
    put('2026-11-22T010000Z-run-b.json', 'x#2');
    put('2026-11-22T000000Z-run-a.json', 'x#1');
    storage.put('my-results', 'notes.txt', 'not a result');
    const { context, progress } = fakeContext({ storage });
    expect(await result.run(context, [], options)).toBe(121);
    expect(progress).toEqual(['gs://my-results/2026-11-22T010000Z-run-b.json']);
    expect(printed.join('\n')).toContain('DEGRADED');
  });

  it('prints the result of a given run as JSON, and lists all names', async () => {
    put('2026-11-22T010000Z-run-b.json', 'x#2');
    put('2026-11-22T000000Z-run-a.json', 'x#1');
    const { context, results } = fakeContext({ storage });
    await result.run({ ...context, printer: { ...context.printer, json: true } }, [], { ...options, run: 'run-a' });
    expect((JSON.parse(printed[0]!) as RunReport).run.submission).toBe('x#1');
    await result.run(context, [], { ...options, list: true });
    expect(results[0]!.lines).toEqual([
      'gs://my-results/2026-11-22T000000Z-run-a.json',
      'gs://my-results/2026-11-22T010000Z-run-b.json',
    ]);
    await expect(result.run(context, [], { ...options, run: 'run-c' })).rejects.toThrow('no result of run-c');
  });

  it('takes the other formats in the bucket for no results, and writes several formats itself', async () => {
    put('2026-11-22T010000Z-run-b.json', 'x#2');
    for (const format of derivedFormats) storage.put('my-results', `2026-11-22T010000Z-run-b.${format}`, 'a report');
    const { context, results } = fakeContext({ storage });
    await result.run(context, [], { ...options, list: true });
    expect(results[0]!.lines).toEqual(['gs://my-results/2026-11-22T010000Z-run-b.json']);
    const out = ['r.html', 'r.xml'].map((name) => join(folder, name));
    vi.spyOn(console, 'error').mockReturnValue();
    await result.run(context, [], { ...options, out });
    expect(out.map((file) => readFileSync(file, 'utf8'))).toEqual([
      expect.stringContaining('the results bucket has it only in 2026-11-22T010000Z-run-b.html'),
      expect.stringContaining('<failure '),
    ]);
  });

  it('waits for the result of the current plan, not for any result', async () => {
    const generation = storage.put('my-plans', 'plan.yaml', planText);
    put('2026-11-22T010000Z-run-b.json', 'gs://my-plans/plan.yaml#0');
    let pauses = 0;
    const { context } = fakeContext({
      storage,
      pause: () => {
        pauses += 1;
        if (pauses === 2) put('2026-11-22T020000Z-run-c.json', `gs://my-plans/plan.yaml#${generation}`);
        return Promise.resolve();
      },
    });
    await result.run(context, [], { ...options, wait: true });
    expect(pauses).toBe(2);
    // Each result was read once in three rounds.
    expect(storage.reads).toBe(2);
  });

  it('gives up after the timeout and names the missing result', async () => {
    storage.put('my-plans', 'plan.yaml', planText);
    const { context, progress } = fakeContext({ storage });
    await expect(result.run(context, [], { ...options, wait: true })).rejects.toThrow(
      'no result of gs://my-plans/plan.yaml#1 within 60 s',
    );
    expect(progress).toEqual([expect.stringMatching(/waiting for the result of gs:\/\/my-plans\/plan\.yaml#1 .*30 s/)]);
  });

  it.each([
    ['there is none', () => undefined, 'no results in gs://my-results yet'],
    [
      'another version wrote it',
      () => storage.put('my-results', '2026-11-22T000000Z-r.json', '{"schema":"tutti.report/2"}'),
      'tutti.report/1',
    ],
    ['it is not JSON', () => storage.put('my-results', '2026-11-22T000000Z-r.json', 'x'), 'is not JSON'],
  ])('fails if %s', async (_, prepare, message) => {
    prepare();
    const { context } = fakeContext({ storage });
    await expect(result.run(context, [], options)).rejects.toThrow(message);
  });
});

describe('upload', () => {
  it('uploads the plan to the object that the leader watches, and prints its generation', async () => {
    const { context, progress, results } = fakeContext({ storage });
    expect(await upload.run(context, [planFile], options)).toBe(0);
    expect(await storage.read('my-plans', 'plan.yaml')).toBe(planText);
    expect(results[0]!.value).toMatchObject({ submission: 'gs://my-plans/plan.yaml#1', generation: '1' });
    expect(results[0]!.lines.at(-1)).toBe('next: tutti cloud result --wait');
    expect(progress[0]).toMatch(/^the plan sends about \d/);
  });

  it('tells the nodes the chosen profile', async () => {
    await upload.run(fakeContext({ storage }).context, ['examples/mix.yaml'], { ...options, profile: 'smoke' });
    expect(await storage.read('my-plans', 'plan.yaml')).toMatch(/^"?profile"?: .?smoke/m);
  });

  it('uploads the files before the plan, and finds the result, whose name includes them', async () => {
    writeFileSync(join(folder, 'users.csv'), 'user\nada\n');
    writeFileSync(planFile, planText.replace('name: a,', 'name: a, dataFile: { path: ./users.csv },'));
    const submission = 'gs://my-plans/plan.yaml#2+files:0123456789abcdef';
    const pause = (): Promise<void> => Promise.resolve(void put('2026-11-22T020000Z-run-c.json', submission));
    const list = storage.list;
    storage.list = () => ((storage.list = list), Promise.reject(new GoogleFailure('transient', 'no network')));
    expect(await upload.run(fakeContext({ storage, pause }).context, [planFile], { ...options, wait: true })).toBe(121);
    expect(storage.objects.get('my-plans/users.csv')).toMatchObject({ text: 'user\nada\n', generation: '1' });
  });

  it.each([
    ['a secret that the nodes lack', ['path: "/"', 'path: "/${secret.KEY}"'], '--secret KEY=FILE'],
    [
      'a file outside of its folder',
      ['name: a,', `name: a, dataFile: { path: ${resolve('examples/data/users.csv')} },`],
      'outside the folder',
    ],
  ] as const)('refuses a plan with %s', async (_, [from, to], message) => {
    writeFileSync(
      planFile,
      planText.replace(from, () => to),
    );
    await expect(upload.run(fakeContext({ storage }).context, [planFile], options)).rejects.toThrow(message);
    expect(storage.objects.size).toBe(0);
  });

  it('does not upload an invalid plan', async () => {
    writeFileSync(planFile, planText.replace('GET', 'GTE'));
    const { context } = fakeContext({ storage });
    await expect(upload.run(context, [planFile], options)).rejects.toThrow(/GTE.*did you mean "GET"/);
    expect(storage.objects.size).toBe(0);
  });

  it('waits for the result of the plan, and writes it to a file', async () => {
    const out = join(folder, 'result.json');
    const { context } = fakeContext({
      storage,
      pause: () => Promise.resolve(void put('2026-11-22T020000Z-run-c.json', 'gs://my-plans/plan.yaml#1')),
    });
    vi.spyOn(console, 'error').mockImplementation(() => undefined);
    expect(await upload.run(context, [planFile], { ...options, wait: true, out })).toBe(121);
    expect((JSON.parse(readFileSync(out, 'utf8')) as RunReport).run.submission).toBe('gs://my-plans/plan.yaml#1');
  });

  it('adds the timeout to the duration of the plan', async () => {
    const { context } = fakeContext({ storage });
    await expect(upload.run(context, [planFile], { ...options, wait: true })).rejects.toThrow(/within 8[0-3] s/);
  });
});
