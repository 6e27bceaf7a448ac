// What a stack does without being told, and how its baseline reaches the nodes.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { upload } from '../../../infra/src/cloud/commands/upload.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { buckets } from './buckets.ts';
import { planText, rowsOf } from './stack.ts';
import { Stack } from './test-stack.ts';

const long = { tags: 'long' };

function folderFor(stack: Stack): string {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-upload-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'plan.yaml'), planText(stack.checkout));
  writeFileSync(join(folder, 'pages.csv'), rowsOf(stack.checkout.page));
  return folder;
}

/** Runs `tutti cloud upload`, and lets its plan run. */
async function uploadFrom(stack: Stack, folder: string, options: object = {}): Promise<void> {
  const { context } = stack.command();
  const engine = { ...context.engine, outputs: () => Promise.resolve(stack.outputs()) };
  const running = upload.run({ ...context, engine }, [join(folder, 'plan.yaml')], { timeout: '60', ...options });
  const command = { hasEnded: false };
  void Promise.allSettled([running]).then(() => (command.hasEnded = true));
  // The command also reads real files, so the simulation cannot wait for it in one go.
  while (!command.hasEnded) await stack.pass(10);
  await running;
  await stack.pass(25_000);
}

function lastResult({ storage }: Stack): RunReport {
  const results = [...storage.objects].filter(([name]) => /^results\/[^/]+\.json$/.test(name));
  return JSON.parse(results.at(-1)![1].text) as RunReport;
}

const limitsOf = ({ thresholds = [] }: RunReport) =>
  thresholds.flatMap(({ kind, passed, text }) => (kind === 'baseline' ? [[text, passed]] : []));
const limitsAt = (ms: number, passed: boolean) =>
  ['asia-east1', 'europe-west1', 'us-east1'].map((region) => [`responseTime p50 < ${ms}ms (region ${region})`, passed]);

it('without tutti:baseline, a revision that is twenty times slower fails, and the plan is uploaded as it is', async () => {
  const text = `# The user's own comment.
config:   { baseUrl: "https://staging.example", duration: 4s }
load: { model: rps, target: 5 }
scenarios: [{ name: visit, steps: [{ request: { path: / } }] }]
thresholds: [{ metric: responseTime, expect: p50 < baseline + 50% }]
`;
  const stack = new Stack({ text, responseMs: 20 });
  expect((await stack.deploy()).exitCode).toBe(0);
  for (const revision of [2, 3]) {
    expect((await stack.deploy({ revision, responseMs: 400 })).exitCode).toBe(99);
    expect(limitsOf(lastResult(stack))).toEqual(limitsAt(30, false));
    expect(await stack.storage.read(buckets.config, 'plan.yaml')).toBe(text);
  }
  expect(stack.records().at(-1)).toMatchObject({ state: 'ended', exitCode: 99 });
});

it.for([undefined, 'step'] as const)(
  'distance hides no slowdown in the near region, with each: %s',
  long,
  async (each) => {
    const stack = new Stack({ each, responseMs: 20 });
    const { target } = stack.sim;
    const { respond } = target;
    target.respond = (job) => respond!(job) + (job.slot.startsWith('n0') ? 0 : 300);
    await stack.deploy();
    expect((await stack.deploy({ revision: 2 })).exitCode).toBe(0);
    expect((await stack.deploy({ revision: 3, responseMs: 60 })).exitCode).toBe(99);
    const failed = limitsOf(lastResult(stack)).filter(([, passed]) => !passed);
    expect(failed).toEqual([[expect.stringMatching(/p50 < 30ms .*region us-east1/), false]]);
  },
);

it('an update says each thing about the comparison once in the report and once in the verdict', long, async () => {
  const stack = new Stack();
  const lax = 'metric: responseTime, expect: p50 < baseline + 700ms';
  const updates = [await stack.deploy(), await stack.deploy({ revision: 2 })];
  for (const changes of [{ responseMs: 300 }, { threshold: lax }, { threshold: undefined, rate: 9 }])
    updates.push(await stack.deploy({ revision: updates.length + 1, ...changes }));
  stack.accept(updates.at(-1)!);
  updates.push(await stack.deploy());
  const sentences = ['NOT COMPARED', 'in the first baseline', 'only if you accept it', 'nothing was compared'];
  const countsIn = (text: string) => sentences.map((each) => text.replaceAll(/\s+/g, ' ').split(each).length - 1);
  expect(updates.map(({ printed }) => countsIn(printed))).toEqual([
    [2, 0, 0, 0],
    [0, 2, 0, 0],
    [0, 2, 0, 0],
    [0, 2, 2, 0],
    [0, 2, 0, 2],
    [0, 2, 0, 2],
  ]);
  for (const { printed } of updates) expect(printed).not.toMatch(/--accept|--baseline/);
});

describe("an upload with another value than the stack's", () => {
  const bothSettings = /variable site than tutti:variables.*tutti:uploadVariables to true.* or to false/;

  it('is refused by the nodes and by the command, unless --var sets the value', async () => {
    const stack = new Stack({ keys: { uploadVariables: undefined } });
    expect((await stack.deploy()).exitCode).toBe(0);
    await stack.upload();
    expect(stack.records().at(-1)).toMatchObject({
      state: 'refused',
      message: expect.stringMatching(bothSettings) as unknown,
    });
    const [folder, before] = [folderFor(stack), await stack.storage.stat(buckets.config, 'plan.yaml')];
    await expect(uploadFrom(stack, folder)).rejects.toMatchObject({
      exitCode: 104,
      message: expect.stringMatching(bothSettings) as unknown,
    });
    expect([await stack.storage.stat(buckets.config, 'plan.yaml'), stack.runs]).toEqual([before, 1]);
    await uploadFrom(stack, folder, { var: [['site', 'https://mine.example']] });
    expect([...new Set(stack.hits.map(({ site }) => site))]).toEqual(['staging', 'mine']);
  });

  it.for([
    [true, 'staging'],
    [false, 'production'],
  ] as const)('runs with uploadVariables: %s, and goes to %s', long, async ([uploadVariables, site]) => {
    const stack = new Stack({ keys: { uploadVariables } });
    await stack.deploy();
    await stack.upload();
    expect([stack.runs, stack.hits.at(-1)!.site]).toEqual([2, site]);
    await uploadFrom(stack, folderFor(stack));
    expect([stack.runs, stack.hits.at(-1)!.site]).toEqual([3, site]);
  });

  it('that has run before the key was removed is not refused afterwards', long, async () => {
    const stack = new Stack({ keys: { uploadVariables: false } });
    await stack.deploy();
    await stack.upload();
    await stack.deploy({ keys: { uploadVariables: undefined } });
    for (const id of ['n0', 'n1', 'n2']) stack.kill(id);
    for (const id of ['n0', 'n1', 'n2']) stack.boot(id);
    await stack.pass(120_000);
    expect(stack.records().map(({ state }) => state)).toEqual(['started', 'ended', 'started', 'ended']);
  });
});

it('tutti cloud upload --baseline FOLDER gives the nodes its limits', long, async () => {
  const stack = new Stack();
  await stack.deploy();
  const folder = folderFor(stack);
  const baseline = join(folder, 'results');
  mkdirSync(baseline);
  await uploadFrom(stack, folder, { baseline });
  expect(lastResult(stack).baseline?.kind).toBe('first');
  writeFileSync(join(baseline, 'first.json'), JSON.stringify(lastResult(stack)));
  stack.service = { ...stack.service, responseMs: 400 };
  await uploadFrom(stack, folder, { baseline });
  expect(limitsOf(lastResult(stack))).toEqual(limitsAt(150, false));
  expect(stack.records().at(-1)).toMatchObject({ state: 'ended', exitCode: 99 });
  expect(await stack.storage.read(buckets.config, 'plan.yaml')).toContain('p50 < baseline + 50%');
});

it('the nodes refuse a test whose baseline is gone, and do not run it without its limits', long, async () => {
  const stack = new Stack();
  await stack.deploy();
  const onPlan = (): void => void stack.storage.removeAll(buckets.config, 'plan.yaml.baseline/');
  const { exitCode, printed } = await stack.deploy({ revision: 2 }, { onPlan });
  expect([exitCode, printed, stack.runs]).toEqual([104, expect.stringContaining('baseline of the plan is gone'), 1]);
});

it.for(['an upload', 'an update'])(
  'a run keeps its limits if %s changes its load, and is no pass',
  long,
  async (by) => {
    const stack = new Stack({ seconds: 30 });
    await stack.deploy();
    const update = await stack.begin({ revision: 2 });
    if (by === 'an upload') await stack.upload({ rate: 20 });
    else expect(await stack.deploy({ rate: 20 })).toMatchObject({ verdict: 'applied', exitCode: 1, reports: [] });
    const ended = await stack.end(update);
    expect(ended).toMatchObject({ verdict: 'valid', exitCode: 99 });
    expect(ended.printed).toContain('this run cannot be accepted: the load was changed during the run');
    expect(limitsOf(lastResult(stack))).toEqual(limitsAt(150, true));
    expect([stack.runs, stack.hits.length > 500]).toEqual([2, true]);
  },
);
