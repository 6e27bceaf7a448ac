import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { parse } from 'yaml';
import type { CommandOptions } from '../../../../infra/src/cloud/command.ts';
import { run } from '../../../../infra/src/cloud/commands/run.ts';
import { CloudFailure } from '../../../../infra/src/cloud/failure.ts';
import { chooseStack } from '../../../../infra/src/cloud/stacks/choose.ts';
import { definitionOf } from '../../../../infra/src/cloud/stacks/flags.ts';
import { leftoverWarnings, OwnStack, ownStacksIn } from '../../../../infra/src/cloud/stacks/own-stacks.ts';
import { buildReport } from '../../../../node/src/load/result/build/build-report.ts';
import { exitCodeOf } from '../../../../node/src/load/judge/exit-code.ts';
import { type FakeContext, fakeContext, FakeStorage, type Parts } from '../../../support/cloud/fake-context.ts';
import { FakeNodes } from '../../../support/cloud/fake-nodes.ts';
import { stackOutputs } from '../../../support/cloud/outputs.ts';
import { input } from '../../load/result/sample.ts';

const planText = `version: "1.0"
config: { baseUrl: "https://target.example", duration: 10m }
load: { model: rps, target: 5 }
scenarios: [{ name: a, steps: [{ request: { method: GET, path: "/" } }] }]
`;
const flags = { project: 'my-project', regions: 'asia-east1,europe-west1,us-east1', yes: true };
const submission = 'gs://my-plans/plan.yaml#1';
const report = buildReport({ ...input(), run: { ...input().run, submission } });
const failed = (message: string) => (): Promise<never> => Promise.reject(new CloudFailure(message));

let folder: string;
let own: OwnStack;
let nodes: FakeNodes;
let storage: FakeStorage;
let planFile: string;
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'tutti-cloud-'));
  own = new OwnStack(folder, 'dev');
  storage = new FakeStorage();
  nodes = await FakeNodes.start(Object.fromEntries(stackOutputs.nodes.map(({ id, instance }) => [instance, id])));
  nodes.run = { runId: 'run-1', state: 'running' };
  planFile = join(folder, 'plan.yaml');
  writeFileSync(planFile, planText);
  for (const method of ['log', 'error'] as const) vi.spyOn(console, method).mockReturnValue();
});
afterEach(() => {
  vi.restoreAllMocks();
  nodes.stop();
  rmSync(folder, { recursive: true });
});

const putResult = (): void => void storage.put('my-results', '2026-11-22T000000Z-run-1.json', JSON.stringify(report));

/** The result appears at the first pause, unless the test replaces that. */
function start(parts: Parts = {}, options: CommandOptions = {}): FakeContext & { readonly code: Promise<number> } {
  const pause = (): Promise<void> => Promise.resolve(putResult());
  const secrets = { read: () => Promise.resolve('the-token\n') };
  const fake = fakeContext({ own, storage, tunnels: nodes.tunnels, secrets, pause, ...parts });
  const context = { ...fake.context, printer: { ...fake.context.printer, json: true } };
  return { ...fake, code: run.run(context, [planFile], { ...flags, ...options }) };
}

/** The user presses Ctrl-C at the first pause. */
function interruptedDuringRun(): Parts {
  const interrupt = new AbortController();
  const pause = (): Promise<void> => (interrupt.abort(), Promise.reject(new Error('interrupted')));
  return { signal: interrupt.signal, pause };
}

describe('run', () => {
  it('shows the cost, runs the plan on a cluster with a time limit, writes the report and leaves nothing', async () => {
    let saved: unknown;
    const up = (): Promise<object> => {
      saved = parse(readFileSync(join(own.folder, 'Pulumi.dev.yaml'), 'utf8'));
      expect([statSync(own.folder).mode & 0o777, storage.objects.size]).toEqual([0o700, 0]);
      return Promise.resolve({});
    };
    const out = join(folder, 'result.json');
    const { code, done, progress } = start({ engine: { up: up as never } }, { out: [out] });
    expect(await code).toBe(exitCodeOf(report));
    expect(saved).toMatchObject({ config: { 'gcp:project': 'my-project', 'tutti:runtime': { maxRunMinutes: 31 } } });
    expect(progress).toContainEqual(expect.stringMatching(/^nodes +about 0\.07 USD for this run/));
    expect(JSON.parse(readFileSync(out, 'utf8'))).toMatchObject({ run: { submission } });
    expect([done, await storage.list('my-results'), existsSync(own.folder), nodes.open]).toEqual([
      ['destroy'],
      [],
      false,
      0,
    ]);
  });

  it.each<[string, Parts, CommandOptions, string]>([
    ['the user says no', { confirm: () => Promise.resolve(false) }, { yes: undefined }, 'nothing was changed'],
    ['a role is missing', { facts: { grantedPermissions: () => Promise.resolve([]) } }, {}, 'nothing was created'],
    ['a region is unknown', {}, { regions: 'mars1' }, 'unknown region "mars1"'],
    ['a secret cannot be read', {}, { secret: ['KEY=/nowhere'] }, 'cannot use /nowhere'],
    ['a variable is not set', {}, { env: ['NOT_SET_ANYWHERE'] }, 'NOT_SET_ANYWHERE is not set'],
    ['a report cannot be written', {}, { out: ['/nowhere/r.json'] }, '/nowhere'],
    ['the plan has no real limit', {}, { duration: '576h' }, '--duration 30m'],
    ['Pulumi cannot be installed', { engine: { stack: failed('no Pulumi') } }, {}, 'no Pulumi'],
  ])('creates nothing if %s', async (_, parts, options, message) => {
    const { code, done } = start(parts, options);
    await expect(code).rejects.toThrow(message);
    expect([done, existsSync(own.folder)]).toEqual([[], false]);
  });

  it('deletes what a failed up has created', async () => {
    const { code, done } = start({ engine: { up: failed('no machines left'), outputs: () => Promise.resolve(null) } });
    await expect(code).rejects.toThrow('no machines left');
    expect([done, existsSync(own.folder)]).toEqual([['destroy'], false]);
  });

  it('stops the run at Ctrl-C, with the token, and deletes the stack with a signal that is not aborted', async () => {
    const tokens: unknown[] = [];
    nodes.onStop = (authorization) => (tokens.push(authorization), putResult());
    const aborted: boolean[] = [];
    const { code } = start({
      ...interruptedDuringRun(),
      engine: { destroy: (_tell, signal) => (aborted.push(signal.aborted), Promise.resolve({})) },
    });
    expect(await code).toBe(exitCodeOf(report));
    expect([tokens, aborted]).toEqual([['Bearer the-token'], [false]]);
  });

  it('deletes the stack if the stopped run has no result, but keeps results that the user has not got', async () => {
    storage.put('my-results', 'late.html', '');
    const { code, done, progress } = start(interruptedDuringRun());
    await expect(code).rejects.toThrow('interrupted');
    expect(done).toEqual(['up', 'destroy']);
    expect(progress.at(-1)).toContain('the results are kept in gs://my-results');
  });

  it('keeps the results if the terminal has closed and no file has them', async () => {
    const printer = { ...fakeContext().context.printer, hasLostOutput: () => true };
    await start({ printer }).code;
    expect(await storage.list('my-results')).toHaveLength(1);
    storage = new FakeStorage();
    await start({ printer }, { out: [join(folder, 'result.json')] }).code;
    expect(await storage.list('my-results')).toEqual([]);
  });

  it('waits for a setup and a teardown that take nine minutes each', async () => {
    const steps = '[{ request: { method: GET, path: / } }]';
    writeFileSync(planFile, `${planText}setup: ${steps}\nteardown: ${steps}\n`);
    let nowMs = 0;
    const pause = (): Promise<void> => Promise.resolve((nowMs += 60_000) === 28 * 60_000 ? putResult() : undefined);
    const { code, progress } = start({ nowMs: () => nowMs, pause });
    expect(await code).toBe(exitCodeOf(report));
    expect(progress).toContainEqual(expect.stringContaining('stop by themselves after 51 min'));
  });

  it('fails if it cannot delete the stack; the next command warns, and the next run deletes it first', async () => {
    const first = start({ engine: { destroy: failed('no network') } });
    expect(await first.code).toBe(1);
    expect(first.progress.at(-1)).toContain('NOT DELETED');
    expect(leftoverWarnings(ownStacksIn(folder))).toEqual([expect.stringContaining('tutti cloud destroy --stack dev')]);
    storage = new FakeStorage();
    const second = start();
    await second.code;
    expect(second.done).toEqual(['destroy', 'up', 'destroy']);
  });

  it('leaves the cluster up with --keep, and no later run deletes it', async () => {
    const { code, done } = start({}, { keep: true });
    await code;
    expect([done, leftoverWarnings([own])]).toEqual([['up'], []]);
    await expect(start().code).rejects.toThrow('tutti cloud upload');
  });

  it('does not touch a stack that another process is using', async () => {
    own.save(definitionOf(flags, 'dev'), 'temporary');
    writeFileSync(join(own.folder, 'pid'), String(process.ppid));
    await expect(start().code).rejects.toThrow(`process ${process.ppid} is using stack dev`);
    expect(leftoverWarnings([own])).toEqual([]);
  });
});

describe('the flags of a stack', () => {
  it('give enough voters, and reach every key', () => {
    const set = ['runtime.cpu=4', 'tutti:keepResults=false', 'bucketLocation=EU'];
    expect(definitionOf({ ...flags, regions: 'europe-west1', runtime: 'cloudrun', set }, 'dev').config).toMatchObject({
      nodesPerRegion: 3,
      runtime: { kind: 'cloudrun', cpu: 4 },
      keepResults: false,
      bucketLocation: 'EU',
    });
  });

  it("choose among the stacks of flags, but do not take the place of a clone's own", () => {
    const folders = { own: folder, infra: folder };
    expect(() => chooseStack({}, folders)).toThrow('there is no stack');
    expect(() => chooseStack({ runtime: 'gce' }, folders)).toThrow('--runtime needs --project and --regions');
    expect(() => chooseStack({ ...flags, stack: '../up' }, folders)).toThrow('stack: the name must');
    own.save(definitionOf(flags, 'dev'), 'kept');
    expect(chooseStack({}, folders)).toBeInstanceOf(OwnStack);
    for (const file of ['Pulumi.yaml', 'Pulumi.mine.yaml']) writeFileSync(join(folder, file), '');
    expect(chooseStack({}, folders)).toEqual({ folder, name: null });
    expect(chooseStack({ stack: 'dev' }, folders)).toBeInstanceOf(OwnStack);
    expect(() => own.save(definitionOf({ ...flags, project: 'other-project' }, 'dev'), 'kept')).toThrow(
      'is in project my-project',
    );
  });
});
