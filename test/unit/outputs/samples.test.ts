import { randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type SampleBatch, SampleRecorder, samplesHeaderOf } from '../../../node/src/load/generator/sample-recorder.ts';
import { createMeasurements } from '../../../node/src/load/measure/merge.ts';
import type { ObservedRun, Output } from '../../../node/src/load/run/output.ts';
import { TrafficMask } from '../../../node/src/load/secrets/traffic-mask.ts';
import { type SamplesFile, samplesToFile, samplesToFolder, SamplesWriter } from '../../../node/src/outputs/samples.ts';
import { planFor, recordingLog } from '../../integration/load/run/target.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { input } from '../load/result/sample.ts';

const samplesHeader = samplesHeaderOf({});
const runOf = (id: string): ObservedRun => ({ id, input, isReporter: () => true });
const row = (text: string): SampleBatch => ({ csv: Buffer.from(`${text}\n`), rows: 1 });
const options = (): { clock: ManualClock; log: ReturnType<typeof recordingLog> } => ({
  clock: new ManualClock(),
  log: recordingLog(),
});

function folderForTest(): string {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-samples-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

async function write(output: Output, batches: readonly SampleBatch[], id = 'r-1'): Promise<void> {
  const opened = output(runOf(id));
  await opened.ready;
  for (const batch of batches) opened.onSamples!(batch);
  await opened.close();
}

const fileWith = (handle: Partial<SamplesFile['handle']>) => (): Promise<SamplesFile> =>
  Promise.resolve({
    path: 'a.csv',
    bytes: 1,
    header: '',
    handle: { close: () => Promise.resolve(), ...handle },
  } as SamplesFile);

it.each(['a.csv', 'a.csv.gz'])('%s replaces earlier samples, but no other file', async (name) => {
  const path = join(folderForTest(), name);
  const read = (): string => (name.endsWith('.gz') ? gunzipSync(readFileSync(path)) : readFileSync(path)).toString();
  await write(await samplesToFile(path, options()), []);
  expect(read()).toBe(samplesHeader);
  await write(await samplesToFile(path, options()), [row(randomBytes(5_000).toString('hex'))]);
  const output = await samplesToFile(path, options());
  await write(output, [row('first run')]);
  await write(output, [row('second run')]);
  expect(read()).toBe(`${samplesHeader}first run\nsecond run\n`);

  for (const other of [Buffer.from('user,password\n'), gzipSync('user,password\n')]) {
    writeFileSync(path, other);
    await expect(samplesToFile(path, options())).rejects.toThrow('holds something other than samples');
  }
  const missing = await samplesToFile(join(folderForTest(), 'missing', name), options());
  await expect(missing(runOf('r-1')).ready).rejects.toThrow('there is no such directory');
});

it('a disk that hangs costs rows, which are counted, and neither memory nor the end of the run', async () => {
  const given = options();
  let release!: () => void;
  let writes = 0;
  const hangs = (bytes: Uint8Array): Promise<{ bytesWritten: number }> =>
    new Promise((resolve) => {
      writes++;
      release = () => resolve({ bytesWritten: bytes.length });
    });
  const megabyte = { csv: Buffer.alloc(1024 * 1024), rows: 10 };
  const writer = new SamplesWriter('r-1', fileWith({ write: hangs }), given);
  for (let batch = 0; batch < 100; batch++) writer.onSamples(megabyte);
  await nextTurn();
  release();
  await nextTurn();
  expect(writes).toBe(1);
  writer.onSamples(megabyte);
  const closed = writer.close();
  given.clock.advance(10_000);
  await closed;
  expect(given.log.lines).toMatchObject([
    { level: 'warn', message: 'dropping samples, while the run continues: the disk did not keep up' },
    { level: 'warn', message: 'dropped 850 of 1,010 samples: the disk did not keep up', fields: { rows: 160 } },
  ]);
});

it('a full disk leaves only whole rows', async () => {
  const given = options();
  let content = '#';
  const handle = {
    write(bytes: Uint8Array): Promise<{ bytesWritten: number }> {
      const fitting = Buffer.from(bytes).toString('utf8', 0, 8 - content.length);
      content += fitting;
      if (fitting === '') return Promise.reject(Object.assign(new Error('full'), { code: 'ENOSPC' }));
      return Promise.resolve({ bytesWritten: fitting.length });
    },
    truncate: (length?: number) => Promise.resolve(void (content = content.slice(0, length))),
  };
  const writer = new SamplesWriter('r-1', fileWith(handle), given);
  for (const text of ['one', 'second', 'x']) await nextTurn().then(() => writer.onSamples(row(text)));
  await writer.close();
  expect(content).toBe('#one\n');
  expect(given.log.lines.at(-1)!.message).toBe('dropped 2 of 3 samples: cannot write the file: the disk is full');
});

it('the files of a node stay within its folder and its limit, whatever the plan calls its run', async () => {
  const root = folderForTest();
  const directory = join(root, 'a', 'samples');
  const given = options();
  const output = await samplesToFolder({ directory, maxMib: 1, node: () => 'a', unixMs: () => 0 }, given);
  const batches = Array.from({ length: 48 }, () => row(randomBytes(32_000).toString('hex')));
  await write(output, []);
  await write(output, batches, '/../../x');
  await write(output, batches, 'r-2');
  await write(output, batches, 'r-3');

  const names = readdirSync(directory);
  expect(names[0]).toBe('1970-01-01T000000.000Z-_.._.._x-a.csv.gz');
  expect(readdirSync(root, { recursive: true })).toHaveLength(2 + names.length);
  expect(names.reduce((sum, name) => sum + statSync(join(directory, name)).size, 0)).toBeLessThanOrEqual(2 ** 20);
  const rows = names.map(
    (name) =>
      gunzipSync(readFileSync(join(directory, name)))
        .toString()
        .split('\n').length - 2,
  );
  const counts = given.log.lines.filter(({ message }) => message.startsWith('dropped'));
  expect(counts.map(({ fields }) => fields)).toMatchObject(
    [0, 1, 2].map((run) => ({ rows: rows[run] ?? 0, dropped: 48 - (rows[run] ?? 0) })),
  );
  expect(rows[0]).toBeGreaterThan(0);
  for (const { message } of counts) expect(message).toContain('has reached SAMPLES_MAX_MIB');
});

it.each([
  ['leaves URLs empty, never unmasked, until the next second, and says so', 1, 100],
  ['keeps all URLs if other programs took the time', 0.1, 0],
])('slow masking %s', async (_what, cpuShare, empty) => {
  const given = options();
  const path = join(folderForTest(), 'a.csv');
  const batches: SampleBatch[] = [];
  const { plan } = planFor(1);
  const measurements = createMeasurements(plan);
  let nowMs = 0;
  const recorder = new SampleRecorder(plan, measurements, {
    runId: 'r-1',
    node: 'a',
    emit: (batch) => batches.push(batch),
    cpuMs: () => nowMs * cpuShare,
    nowMs: () => nowMs,
    unixMs: () => nowMs,
    runMs: (atMs) => atMs,
  });
  const slowMask = (): TrafficMask => {
    nowMs++;
    return new TrafficMask();
  };
  const record = (id: number): void => {
    const request = { method: 'GET', origin: { id: 'http://shop' }, path: `/${id}?token=hunter2` };
    const measured = measurements.scenarios[0]!.steps[0]!;
    recorder.write({ user: 0, plannedMs: 5, measured, sample: { request }, mask: slowMask }, null, '');
  };
  for (let id = 0; id < 300; id++) record(id);
  nowMs = 1_000;
  record(300);
  recorder.flush();
  await write(await samplesToFile(path, given), batches);
  expect(JSON.stringify(given.log).match(/left \d+ cells/g) ?? []).toEqual(empty === 0 ? [] : [`left ${empty} cells`]);
  const csv = readFileSync(path, 'utf8').slice(samplesHeader.length);
  const lines = csv.trimEnd().split('\n');
  expect(lines.filter((line) => line.includes(',GET,,'))).toHaveLength(empty);
  expect(lines[300]).toBe('1970-01-01T00:00:00.005Z,5,r-1,a,only,one,0,GET,http://shop/300?token=***,,,,,,,,,,,,');
  expect(csv).not.toContain('hunter2');
});
