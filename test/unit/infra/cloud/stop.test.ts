import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { beforeEach, describe, expect, it } from 'vitest';
import type { CloudContext } from '../../../../infra/src/cloud/command.ts';
import { destroy } from '../../../../infra/src/cloud/commands/destroy.ts';
import { result } from '../../../../infra/src/cloud/commands/result.ts';
import { stop } from '../../../../infra/src/cloud/commands/stop.ts';
import { chooseStack } from '../../../../infra/src/cloud/stacks/choose.ts';
import { definitionOf } from '../../../../infra/src/cloud/stacks/flags.ts';
import { allOf, fakeContext, type Parts } from '../../../support/cloud/fake-context.ts';
import { ScriptedLeader } from '../../../support/cloud/scripted-leader.ts';
import { failed, flags, folder, own, start, useFakeProject } from './fake-project.ts';

useFakeProject();
let leader: ScriptedLeader;
beforeEach(() => void (leader = new ScriptedLeader()));
const options = { timeout: '120', yes: true };
const answer = (state: 'stopping' | 'ignored' | 'superseded') => (): void =>
  leader.record(state, { request: leader.version('plan.yaml.stop'), ...(state === 'stopping' && { run: 'run-1' }) });
const requestText = (): string | undefined => leader.storage.objects.get('my-plans/plan.yaml.stop')?.text;
const noMachines: Parts = { compute: { machines: () => allOf([]) } };

describe('stop', () => {
  it.each([
    [{}, 'stop\n'],
    [{ all: true }, 'stop all\n'],
    [{ run: 'run-1' }, 'stop run-1\n'],
  ])('with %j prints the whole answer to its own request', async (given, text) => {
    leader.record('ignored', { request: 'gs://my-plans/plan.yaml.stop#0' });
    const { context, results } = leader.context({ 5: answer('superseded'), 6: answer('stopping') });
    expect([await stop.run(context, [], { ...options, ...given }), requestText()]).toEqual([0, text]);
    expect(results[0]!.lines).toEqual([
      'superseded: it is superseded',
      'stopping: run-1: it is stopping',
      'next: tutti cloud result --wait --run run-1',
    ]);
  });

  it.each([
    [{ run: '' }, {}, 104, 'expected the id'],
    [{ run: 'run-1', all: true }, {}, 104, 'cannot combine it with --all'],
    [{}, {}, 122, 'a run may still be in progress'],
    [{}, noMachines, 122, 'the nodes are stopped'],
  ])('claims no success without an answer (%#)', async (given, parts, exitCode, text) => {
    leader.record('started', { run: 'run-1' });
    const ended = stop.run(leader.context({}, parts).context, [], { ...options, ...given });
    await expect(ended).rejects.toMatchObject({ exitCode, message: expect.stringContaining(text) as unknown });
  });
});

describe('destroy', () => {
  beforeEach(() => leader.record('started', { run: 'run-1' }));

  it.each(['stopping', 'ignored'] as const)('waits for the reports of the last run after "%s"', async (state) => {
    const script = { 2: answer(state), 60: () => leader.result('run-1', ''), 66: () => leader.end('run-1', '') };
    const { context, progress } = leader.context(script);
    expect([await destroy.run(context, [], options), requestText(), leader.nowMs]).toEqual([0, 'stop all\n', 67_000]);
    expect(progress.slice(-2)).toEqual([
      'saved gs://my-results/2026-11-22T000000Z-run-1.json',
      'deleting stack dev ...',
    ]);
  });

  it.each([
    ['no answer', {}],
    ['no result of run-1', { 2: answer('stopping') }],
    ['no access', { 2: () => (leader.storage.list = failed('no access')) }],
  ])('deletes the stack despite %s', async (problem, script) => {
    const { context, done, progress } = leader.context(script);
    expect([await destroy.run(context, [], options), done]).toEqual([0, ['destroy']]);
    expect(progress.at(-2)).toContain(`may be lost: ${problem}`);
    expect(leader.nowMs).toBeLessThanOrEqual(122_000);
  });

  it('deletes the stack although a request hangs', async () => {
    const boundTo = (signal: AbortSignal): CloudContext =>
      fakeContext({ compute: { machines: () => once(signal, 'abort').then(failed('aborted')) } }).context;
    const { context, done, progress } = leader.context({}, { boundTo });
    await destroy.run(context, [], { ...options, timeout: '0.01' });
    expect([done, progress[0]]).toEqual([['destroy'], expect.stringContaining('gave up after 0.01 s')]);
  });

  it('stops nothing if the user declines or will not wait, or if no node runs', async () => {
    const declining = leader.context({}, { confirm: () => Promise.resolve(false) }).context;
    await expect(destroy.run(declining, [], { ...options, yes: false })).rejects.toThrow('nothing was changed');
    await destroy.run(leader.context().context, [], { ...options, timeout: '0' });
    await destroy.run(leader.context({}, noMachines).context, [], options);
    expect([requestText(), leader.nowMs]).toEqual([undefined, 0]);
  });
});

describe('result after a destroy', () => {
  it("remembers the bucket of tutti's own stack, until that stack is deployed again", async () => {
    const folders = { own: folder, infra: folder };
    own.save(definitionOf(flags, 'dev'), 'kept');
    leader.end('run-1', '');
    leader.record('started', { run: 'run-2' });
    await destroy.run(leader.context({}, { own }).context, [], options);
    expect([existsSync(own.folder), chooseStack({}, folders, result)]).toEqual([false, own]);
    expect(() => chooseStack({}, folders, stop)).toThrow('there is no stack');
    const { context, progress } = leader.context({}, { own, engine: { outputs: failed('no Pulumi project') } });
    expect(await result.run(context, [], options)).toBe(0);
    expect(progress[1]).toContain('the last plan has no result');
    await expect(result.run(context, [], { ...options, wait: true })).rejects.toThrow('leave out --wait');
    await start().code;
    expect(() => chooseStack({}, folders, result)).toThrow('there is no stack');
    expect(() => chooseStack({ bucket: 'b' }, folders, result)).not.toThrow();
  });
});
