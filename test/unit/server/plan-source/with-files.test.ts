import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { withStackVariables } from '../../../../node/src/load/editing.ts';
import { filesNamedIn } from '../../../../node/src/load/plan/files/named-files.ts';
import { withProfile } from '../../../../node/src/load/plan/yaml/edit.ts';
import { filesBeside, fileSource } from '../../../../node/src/server/plan-source/file.ts';
import { versionOf } from '../../../../node/src/server/plan-source/names.ts';
import type { PlanSource, SourcedPlan, SourceListener } from '../../../../node/src/server/plan-source/source.ts';
import { withFiles } from '../../../../node/src/server/plan-source/with-files.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

const patient = new AbortController().signal;
const plan = (path: string): string => `scenarios: [{ dataFile: { path: "${path}" } }]`;
const base64 = (text: string): string => Buffer.from(text).toString('base64');
const editor = {
  withProfile: (...given: Parameters<typeof withProfile>) => Promise.resolve(withProfile(...given)),
  withVariables: (...given: Parameters<typeof withStackVariables>) => Promise.resolve(withStackVariables(...given)),
};
const common = {
  filesNamedIn: (...given: Parameters<typeof filesNamedIn>) => Promise.resolve(filesNamedIn(...given)),
  summarize: () => Promise.reject(new Error('not large')),
  clock: new ManualClock(),
};

it('reads the files of a plan file, but none outside of its folder', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-plan-'));
  const file = join(folder, 'plans', 'plan.yaml');
  mkdirSync(join(folder, 'plans', 'data'), { recursive: true });
  writeFileSync(join(folder, 'private.csv'), 'a');
  writeFileSync(join(folder, 'plans', 'data', 'users.csv'), 'id\n7\n');
  const read = (path: string): Promise<SourcedPlan> => {
    writeFileSync(file, plan(path));
    return withFiles(fileSource(file), { ...common, readFile: filesBeside(file) }).fetch(patient, null);
  };
  const first = await read('./data/users.csv');
  expect(first.files).toEqual({ './data/users.csv': base64('id\n7\n') });
  for (const path of ['../private.csv', 'data/../../private.csv', join(folder, 'private.csv'), '..\\private.csv'])
    expect((await read(path)).files).toBeUndefined();
  expect((await read('missing.csv')).files).toBeUndefined();
  writeFileSync(join(folder, 'plans', 'data', 'users.csv'), 'id\n8\n');
  expect((await read('./data/users.csv')).submissionId).not.toBe(first.submissionId);
  rmSync(folder, { recursive: true });
});

it('follows included files within the folder, and submits a plan anew for another profile', async () => {
  const text = 'scenarios: [{ steps: [{ include: flows/a.yaml }] }]';
  const source = fileSource('plan.yaml', () => Promise.resolve(text));
  const steps = '[{ include: ../b.yaml }, { include: ../../private.yaml }, { request: { bodyFile: /private } }]';
  const readFile = (path: string): Promise<Buffer> => Promise.resolve(Buffer.from(path === 'b.yaml' ? '[]' : steps));

  const read = (name: string): Promise<SourcedPlan> =>
    withFiles(source, {
      ...common,
      readFile,
      stack: { ...editor, read: () => Promise.resolve({ profile: null, uploadProfile: name }) },
    }).fetch(patient, null);
  const [smoke, full] = [await read('smoke'), await read('full')];
  expect(Object.keys(smoke.files!)).toEqual(['flows/a.yaml', 'b.yaml']);
  expect(smoke.text).toBe(`${text}\nprofile: "smoke"`);
  expect(smoke.submissionId).not.toBe(full.submissionId);
  expect(versionOf(smoke.submissionId)).toBe((await source.fetch(patient, null)).submissionId);
});

it('a watched plan is delivered with its files, even if they can be read only later', async () => {
  let listener!: SourceListener;
  let watchedSince: string | null = '';
  const source: PlanSource = {
    kind: 'gcs',
    sharedBy: 'cluster',
    name: 'gs://a/b',
    fetch: () => Promise.reject(new Error('not asked')),
    watch: (since, given) => {
      watchedSince = since;
      listener = given;
      return () => undefined;
    },
  };
  const clock = new ManualClock();
  const contents = [Promise.reject(new Error('a storm')), Promise.resolve(Buffer.from('id\n7\n'))];
  contents[0]!.catch(() => undefined);
  const seen: unknown[] = [];
  let next = Promise.withResolvers<undefined>();
  const note = (what: unknown): void => {
    seen.push(what);
    next.resolve(undefined);
  };
  const readFile = (): Promise<Buffer> => contents.shift()!;
  withFiles(source, { ...common, clock, readFile }).watch!('gs://a/b#7+files:0123', {
    onPlan: ({ files }) => note(files),
    onFailure: ({ message }) => note(message),
  });
  expect(watchedSince).toBe('gs://a/b#7');
  listener.onPlan({ text: plan('users.csv'), submissionId: 'gs://a/b#8' });
  await next.promise;
  next = Promise.withResolvers();
  await new Promise(setImmediate);
  clock.advance(5_000);
  await next.promise;
  expect(seen).toEqual(['a storm', { 'users.csv': base64('id\n7\n') }]);
});

it("lets the stack's variables choose an included file, and sets those that the file reads", async () => {
  const text = 'variables: { flow: a, kept: a }\nscenarios: [{ steps: [{ include: "${flow}.yaml" }] }]';
  const variables = { flow: 'b', page: 'cart', kept: 'b', unused: 'b' };
  const settings = {
    profile: null,
    uploadProfile: null,
    variables,
    uploadVariables: true,
    explicitVariables: ['kept'],
  };
  const read = await withFiles(
    fileSource('plan.yaml', () => Promise.resolve(text)),
    {
      ...common,
      readFile: () => Promise.resolve(Buffer.from('[{ request: { path: "/${page}" } }]')),
      stack: { ...editor, read: () => Promise.resolve(settings) },
    },
  ).fetch(patient, null);
  expect(Object.keys(read.files!)).toEqual(['b.yaml']);
  expect(parse(read.text)).toHaveProperty('variables', { flow: 'b', kept: 'a', page: 'cart' });
});
