import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it, onTestFinished, vi } from 'vitest';
import { loadStackPlan } from '../../infra/src/plan-file.ts';
import type * as Parsing from '../../node/src/load/parsing.ts';
import { filesNamedIn } from '../../node/src/load/plan/files/named-files.ts';
import type * as Hashes from '../../node/src/load/validate/plan-hash.ts';
import { byDepth } from '../support/depth.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { csvOf, loggedTimes, timedPlan } from '../support/logged-times.ts';
import { previousRelease, releaseOrSkip } from '../support/releases.ts';
import { clusterForTest, recorderForTest } from './support/for-test.ts';
import { bucketStore, consulStore, statusReader } from './support/plan-stores.ts';
import { tutti } from './support/tutti.ts';

const timeout = buildTimeoutMs + 480_000;
const ofFile = '{ path: log.csv }';
const burst = ['5.095', '5.099', '5.103', '5.107'];
const swapped = ['5.095', '5.103', '5.099', '5.107'];
const rounded = ['09:30:00', '09:30:00', '09:31:00'];
/** The rows of `burst` in each tenth of a second. */
const tenths = [2, 2, 0, 0, 0, 0, 0, 0, 0, 0];
/** A file of more than 4 MiB stays on disk, and only its summary travels. */
const largeCsv = (cells: readonly string[]): string =>
  csvOf(cells)
    .replace('id', 'id;note')
    .replace(/\d$/gm, `$&;${'x'.repeat(1_500_000)}`);

function folderForTest(): string {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-times-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** Returns what a version of tutti makes of a file, both as a small and as a large one. */
async function readerOf(source: string) {
  const [{ parsePlan }, { summarizeFile }, { filesDigest, planHash }, { describeLoad }] = (await Promise.all(
    ['plan/parse', 'validate/summarize-file', 'validate/plan-hash', 'plan/describe-load'].map(
      (name) => import(join(source, 'load', `${name}.ts`)),
    ),
  )) as [typeof Parsing, typeof Parsing, typeof Hashes, typeof Parsing];
  const text = timedPlan(ofFile);
  return (path: string, content: string) =>
    [btoa(content), summarizeFile(path, filesNamedIn(text)[0]!.formats)].map((file) => {
      const files = { 'log.csv': file };
      const parsed = parsePlan(text, files);
      const sent = parsed.ok ? [parsed.plan.load, parsed.plan.durationMs, describeLoad(parsed.plan)] : null;
      return { sent, identity: [filesDigest(files), planHash(text, files)] };
    });
}

// A plan with another identity would run again from a bucket, and would lose its trend.
it('a plan keeps the identity and the load that the previous release gave it', { timeout }, async (context) => {
  const old = await readerOf(join(await releaseOrSkip(context, previousRelease), '../../src'));
  const current = await readerOf(join(process.cwd(), 'node/src'));
  const path = join(folderForTest(), 'log.csv');
  const expectKept = (cells: readonly string[]): void => {
    writeFileSync(path, csvOf(cells));
    const [before, now] = [old, current].map((read) => read(path, csvOf(cells)));
    expect(now).toEqual(before);
    expect(now![1]!.sent).toEqual(now![0]!.sent);
  };
  fc.assert(
    fc.property(loggedTimes, ({ cells }) => expectKept(cells)),
    { numRuns: byDepth({ all: 300, soak: 2_000 }) },
  );
  for (const doubted of [
    ['5.25', '5.29', '9005.9'],
    ['5.3', '5', '5.7'],
    ['46082.3958333', '46082.3993056'],
    rounded,
    ['00:00:00', '00:00:02', '23:59:57'],
  ])
    expectKept(doubted);
});

it.for(['bucket', 'Consul'])('the status in a %s has the warnings and refusals', { timeout }, async (kind, context) => {
  const [cluster, recorder] = [await clusterForTest(1), await recorderForTest()];
  const store = await (kind === 'bucket' ? bucketStore : consulStore)(context);
  const next = statusReader(cluster, store);
  const upload = async (name: string, content: string): Promise<void> => {
    await store.put(name, content);
    await store.put('plan.yaml', timedPlan(`{ path: ${name} }`, recorder.baseUrl));
  };
  cluster.startNode('a', store.flags, store.environment);
  await upload('hours.csv', csvOf(['12:59:59', '01:00:00']));
  expect((await next('refused')).message).toMatch(/in hours\.csv, row 2 is earlier.*date and zone/);
  await upload('late.csv', kind === 'bucket' ? largeCsv(swapped) : csvOf(swapped));
  expect((await next('refused')).message).toContain('row 3 of late.csv is earlier');
  await upload('log.csv', kind === 'bucket' ? largeCsv(rounded) : csvOf(rounded));
  expect((await next('started')).warnings).toContainEqual(expect.stringMatching(/log\.csv.*minutes/));
  await cluster.runReaches('running', 1_000);
  expect((await cluster.stopRun()).warnings).toContainEqual(expect.stringMatching(/log\.csv.*minutes/));
});

it('tutti submit and the result both warn of the rows of a large file', async () => {
  const [cluster, recorder, folder] = [await clusterForTest(1), await recorderForTest(), folderForTest()];
  writeFileSync(join(folder, 'log.csv'), largeCsv(rounded));
  writeFileSync(join(folder, 'plan.yaml'), timedPlan(ofFile, recorder.baseUrl));
  cluster.startNode('a', { 'files-dir': folder });
  await cluster.formed();
  const { stderr } = await tutti(['submit', join(folder, 'plan.yaml'), '--node', `http://${cluster.member('a').api}`]);
  expect(stderr).toMatch(/^warning: .*log\.csv.*minutes/);
  await cluster.runReaches('running', 1_000);
  expect((await cluster.stopRun()).warnings).toContainEqual(expect.stringMatching(/log\.csv.*minutes/));
});

it('the program of a stack follows the bursts, prints the warning, and fails with the refusal', async () => {
  const folder = folderForTest();
  const printed = vi.spyOn(console, 'error').mockReturnValue();
  onTestFinished(() => printed.mockRestore());
  writeFileSync(join(folder, 'plan.yaml'), timedPlan(ofFile));
  const load = (content: string) => {
    writeFileSync(join(folder, 'log.csv'), content);
    const config = { plan: join(folder, 'plan.yaml'), regions: ['us-east1'], env: [], secrets: {}, settings: {} };
    return loadStackPlan({ ...config, secretSettings: [] });
  };
  expect((await load(largeCsv(burst)))!.plan.load.curve).toHaveProperty('counts', tenths);
  await load(largeCsv(rounded));
  expect(printed.mock.calls).toEqual([[expect.stringMatching(/^warning: .*log\.csv.*minutes/)]]);
  await expect(load(csvOf(['22:10:00', '00:30:00']))).rejects.toThrow(/tutti:plan: .*cross midnight/s);
});
