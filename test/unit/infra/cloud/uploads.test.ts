import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { result } from '../../../../infra/src/cloud/commands/result.ts';
import { status } from '../../../../infra/src/cloud/commands/status.ts';
import { upload } from '../../../../infra/src/cloud/commands/upload.ts';
import {
  type FollowedUpload,
  followUpload,
  type UploadOutcome,
} from '../../../../infra/src/operations/follow-upload.ts';
import { definesStack, definitionOf } from '../../../../infra/src/cloud/stacks/flags.ts';
import type { StackOutputs } from '../../../../infra/src/outputs.ts';
import { GoogleFailure } from '../../../../node/src/integrations/google/failure.ts';
import { allOf, machine, type Parts } from '../../../support/cloud/fake-context.ts';
import { stackOutputs } from '../../../support/cloud/outputs.ts';
import { ScriptedLeader } from '../../../support/cloud/scripted-leader.ts';
import { flags, nodes, planFile, start, useFakeProject } from './fake-project.ts';

useFakeProject();
let leader: ScriptedLeader;
beforeEach(() => void (leader = new ScriptedLeader()));
const options = { timeout: '60' };
const waiting = { ...options, wait: true };

describe('following an upload', () => {
  let plan: string;
  function follow(script: Record<number, () => unknown>, given: Partial<FollowedUpload> = {}): Promise<UploadOutcome> {
    leader.advance(1_000);
    plan = given.submission ?? leader.upload();
    const context = { ...leader.context(script).context, progress: () => undefined };
    return followUpload(context, { bucket: 'my-results', submission: plan, timeoutMs: 300_000, ...given });
  }
  const resultOf = (id: string): object => ({ kind: 'result', report: { run: { id } } });

  it.each([
    ['refused', 104],
    ['superseded', 1],
  ] as const)('ends at once if it is %s, and says the same after later uploads', async (kind, exitCode) => {
    const outcome = await follow({ 4: () => leader.record(kind, { plan, message: 'the reason' }) });
    expect([outcome, leader.nowMs]).toEqual([{ kind, exitCode, message: `${plan} was ${kind}: the reason` }, 4_000]);
    for (let n = 0; n < 40; n++) leader.record('started', { plan: leader.upload(), run: `run-${n}` });
    expect(await follow({}, { submission: plan, timeoutMs: 0 })).toEqual(outcome);
  });

  it('ends if the plan is deleted before the leader has read it', async () => {
    leader.end('run-1', leader.upload());
    expect(await follow({ 4: () => leader.storage.objects.delete('my-plans/plan.yaml') })).toMatchObject({
      kind: 'overwritten',
    });
  });

  it.each([
    [{}, 'result'],
    [{ maxQueuedMs: 60_000 }, 'timeout'],
    [{ wake: () => Promise.resolve('stopped' as const) }, 'timeout'],
  ])('with %o, a long time in the queue ends with a %s', async (given, kind) => {
    const script = {
      4: () => leader.record('queued', { plan, run: 'other' }),
      900: () => (leader.end('other', 'x#0'), leader.record('started', { plan, run: 'own' })),
      1100: () => leader.end('own', plan),
    };
    expect(await follow(script, given)).toMatchObject(kind === 'result' ? resultOf('own') : { kind });
  });

  it('follows the run whose load it changed, until all reports exist', async () => {
    const outcome = await follow({
      4: () => leader.record('applied', { plan, run: 'other' }),
      20: () => leader.result('other', 'x#0'),
      28: () => (leader.storage.put('my-results', '2026-11-22T000000Z-other.html', ''), leader.end('other', 'x#0')),
    });
    const reports = ['json', 'html'].map((format) => `gs://my-results/2026-11-22T000000Z-other.${format}`);
    expect(outcome).toMatchObject({ ...resultOf('other'), reports });
  });

  it.each([
    ['the leader has read a later one', () => leader.record('refused', { plan: leader.upload() })],
    ['a later one has started', () => leader.record('started', { plan: leader.upload(), run: 'later' })],
    ['a later one has a result without records', () => leader.result('later', leader.upload())],
  ])('notices that it was overwritten if %s', async (_, overwrite) => {
    expect(await follow({ 4: overwrite })).toMatchObject({ kind: 'overwritten', exitCode: 1 });
    expect(leader.nowMs).toBeLessThan(100_000);
  });

  it('raises no alarm if its record is late', async () => {
    leader.record('ignored');
    const outcome = await follow({
      4: () => leader.upload(),
      100: () => leader.record('queued', { plan: leader.version() }),
      106: () => leader.record('started', { plan, run: 'own' }),
      200: () => leader.end('own', plan),
    });
    expect(outcome).toMatchObject(resultOf('own'));
  });

  it.each([
    ['has ended without a result', () => leader.record('ended', { plan, run: 'own' })],
    ['was lost with its cluster', () => leader.record('started', { plan: leader.upload(), run: 'later' })],
  ])('gives up on a run that %s', async (_, lose) => {
    const outcome = await follow({ 4: () => leader.record('started', { plan, run: 'own' }), 10: lose });
    expect(outcome).toMatchObject({ kind: 'lost', exitCode: 122 });
  });

  it('takes the longest incomplete result, but only when it gives up', async () => {
    const urls: string[] = [];
    const outcome = await follow({
      4: () => leader.record('started', { plan, run: 'own' }),
      20: () => urls.push(leader.interrupt('own', 10), leader.interrupt('own', 9), leader.interrupt('x-own', 99)),
    });
    expect(outcome).toMatchObject({ kind: 'timeout', exitCode: 122, incomplete: { reports: [urls[0]] } });
    expect(await follow({ 400: () => leader.end('own', plan) }, { submission: plan })).toMatchObject(resultOf('own'));
  });

  it('downloads nothing of hundreds of earlier runs, and nothing twice', async () => {
    for (let n = 0; n < 300; n++) leader.end(`run-${n}`, 'x#0');
    await follow({ 10: () => leader.record('started', { plan, run: 'own' }), 60: () => leader.end('own', plan) });
    expect(leader.storage.reads).toBe(3);
  });
});

describe('upload', () => {
  const withStopped = (count: number): ReturnType<typeof allOf<ReturnType<typeof machine>>> =>
    allOf(
      stackOutputs.nodes.map((node, at) => machine(node.instance, node.zone, at < count ? 'TERMINATED' : 'RUNNING')),
    );
  it.each([
    [() => withStopped(1), [expect.stringMatching(/^warning: the plan may run without asia-east1-1/)]],
    [() => withStopped(2), [expect.stringMatching(/^warning: 2 of 3 voting nodes are stopped.*tutti cloud up/)]],
    [
      () => Promise.reject(new GoogleFailure('permanent', 'no', { status: 403 })),
      [expect.stringMatching(/^cannot tell/)],
    ],
  ])('warns of stopped machines that it may not start, and uploads anyway (%#)', async (machines, warnings) => {
    const start = () => Promise.reject(new GoogleFailure('permanent', 'no', { status: 403 }));
    const { context, progress } = leader.context({}, { compute: { machines, start } });
    expect(await upload.run(context, [planFile], options)).toBe(0);
    expect([progress.slice(-1), leader.storage.objects.size]).toEqual([warnings, 1]);
  });

  const stackWith = (outputs: Partial<StackOutputs>): Parts => ({
    engine: { outputs: () => Promise.resolve({ ...stackOutputs, ...outputs }) },
  });
  it.each([
    [{ profile: 'smoke' }, {}, true],
    [{ profile: 'smoke' }, { profile: 'smoke' }, false],
    [{ profile: 'smoke', uploadProfile: 'smoke' }, {}, false],
  ])('to a stack with %j, with %j, applies the profile or warns', async (outputs, given, isWarned) => {
    const { context, progress } = leader.context({}, stackWith(outputs));
    await upload.run(context, ['examples/mix.yaml'], { ...options, ...given });
    expect(progress.some((line) => line.includes('profile "smoke" does not apply'))).toBe(isWarned);
    expect(/^"?profile"?: .?smoke/m.test(await leader.storage.read('my-plans', 'plan.yaml'))).toBe(!isWarned);
  });

  it.each<[boolean | undefined, object, string, RegExp]>([
    [true, {}, 'staging', /the stack sets site/],
    [true, { var: [['site', 'https://mine.example']] }, 'mine', /^$/],
    [undefined, { var: [['site', 'https://mine.example']] }, 'mine', /^$/],
    [false, {}, 'shop', /^$/],
  ])('with uploadVariables: %s and %j, sends the load to %s', async (uploadVariables, given, host, told) => {
    const variables = { site: 'https://staging.example', unused: '1' };
    leader.storage.put(
      'my-plans',
      'plan.yaml.profiles/',
      JSON.stringify({ profile: null, uploadProfile: null, variables, uploadVariables }),
    );
    const { context, progress } = leader.context({}, stackWith({ googleAudiences: `https://${host}.example` }));
    await upload.run(context, ['examples/pulumi/plan.yaml'], { ...options, ...given });
    expect(progress.filter((line) => line.includes('uploadVariables')).join()).toMatch(told);
    expect(await leader.storage.read('my-plans', 'plan.yaml')).toContain(`https://${host}.example`);
    const { metadata } = (await leader.storage.versions('my-plans', 'plan.yaml')).at(-1)!;
    expect(metadata).toEqual('var' in given ? { tutti: '{"explicitVariables":["site"]}' } : {});
  });

  it('refuses a profile that the nodes would override, as run does', async () => {
    const { context } = leader.context({}, stackWith({ uploadProfile: 'other' }));
    const given = { ...options, profile: 'smoke', set: ['uploadProfile=other'] };
    await expect(upload.run(context, ['examples/mix.yaml'], given)).rejects.toThrow('tutti:uploadProfile');
    await expect(start({ storage: leader.storage }, given).code).rejects.toThrow('tutti:uploadProfile');
    expect(leader.storage.objects.size).toBe(0);
  });
});

it('flags can set the profile of uploads, but not a wait that would have no effect', () => {
  expect(definitionOf({ ...flags, uploadProfile: 'smoke' }, 'dev').config.uploadProfile).toBe('smoke');
  expect(() => definesStack({ uploadProfile: 'smoke' })).toThrow('--upload-profile needs --project');
  expect(() => definitionOf({ ...flags, plan: 'p.yaml', set: ['wait=true'] }, 'dev')).toThrow('plain `pulumi up`');
});

it('status and result say that the last plan was refused, without its control characters', async () => {
  leader.end('run-1', leader.upload());
  leader.record('refused', { plan: leader.upload(), message: 'plan.yaml:2:7\nload: \x1b[2J' });
  const { context, progress, results } = leader.context();
  await status.run(context, [], { tunnel: false });
  expect(results[0]!.value).toMatchObject({ plan: { hasResult: false, status: { state: 'refused' } } });
  expect(results[0]!.lines.join('\n')).toMatch(/no result\n +refused: plan.yaml:2:7\n +load: /);
  expect(await result.run(context, [], options)).toBe(0);
  expect(progress[0]).toContain('warning: the last plan has no result; refused: plan.yaml:2:7');
  expect([...progress, ...results[0]!.lines].join()).not.toContain('\x1b');
  await expect(result.run(context, [], waiting)).rejects.toMatchObject({ exitCode: 104 });
});

it('run ends with the refusal of its plan, and keeps no bucket for the records alone', async () => {
  nodes.run = null;
  const refuse = (): void => leader.record('refused', { plan: leader.version() });
  const { nowMs, pause, storage } = leader.context({ 2: refuse }).context;
  const { code, done } = start({ nowMs, pause, storage });
  await expect(code).rejects.toMatchObject({ exitCode: 104, message: expect.stringContaining('refused') as unknown });
  expect([done, await storage.list('my-results')]).toEqual([['up', 'destroy'], []]);
});

it('run and result write the incomplete result of a survivor, and still exit with 122', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-incomplete-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const out = [join(folder, 'result.json')];
  const expectWritten = async (code: Promise<unknown>): Promise<void> => {
    await expect(code).rejects.toMatchObject({ exitCode: 122 });
    expect(JSON.parse(readFileSync(out[0]!, 'utf8'))).toMatchObject({ run: { id: 'own', incomplete: true } });
    rmSync(out[0]!);
  };
  const { context } = leader.context({
    2: () => leader.record('started', { plan: leader.version(), run: 'own' }),
    20: () => leader.interrupt('own', 5),
  });
  const { nowMs, pause, storage } = context;
  await expectWritten(start({ nowMs, pause, storage }, { out }).code);
  for (const given of [options, waiting, { ...waiting, run: 'own' }])
    await expectWritten(result.run(context, [], { ...given, out }));
});
