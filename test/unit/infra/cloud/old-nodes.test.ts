import { beforeEach, describe, expect, it } from 'vitest';
import { roll } from '../../../../infra/src/cloud/commands/roll.ts';
import { status } from '../../../../infra/src/cloud/commands/status.ts';
import { up } from '../../../../infra/src/cloud/commands/up.ts';
import { upload } from '../../../../infra/src/cloud/commands/upload.ts';
import { CloudFailure } from '../../../../infra/src/failure.ts';
import type { Compute, Machine } from '../../../../infra/src/google/compute.ts';
import { allOf, type FakeContext, healthOf, machine } from '../../../support/cloud/fake-context.ts';
import { stackOutputs } from '../../../support/cloud/outputs.ts';
import { ScriptedLeader } from '../../../support/cloud/scripted-leader.ts';
import { nodes, planFile, useFakeProject } from './fake-project.ts';

useFakeProject();
let leader: ScriptedLeader;
beforeEach(() => void (leader = new ScriptedLeader()));

/** What a machine runs. A `silent` one runs an old node that does not answer, and `first` is 0.1.0. */
type State = 'old' | 'first' | 'silent' | 'new' | 'stopped' | 'suspended';
const formats = { old: 28, first: undefined, new: 29 };
const statuses: Partial<Record<State, string>> = { stopped: 'TERMINATED', suspended: 'SUSPENDED' };
const options = { yes: true, timeout: '60', up: false };
const [beforeUpgrade, upgradedAt, afterUpgrade] = ['00', '01', '02'].map((hour) => `2026-11-21T${hour}:00:00Z`);

interface Stack {
  /** What a machine runs after a start. */
  readonly boots?: State;
  readonly isOutdated?: true;
  readonly compute?: Partial<Compute>;
}

/** An upgraded stack whose nodes, like the real ones, connect only to nodes of their own side of 0.10.0. */
function stackOf(given: readonly State[], { boots = 'new', isOutdated, compute }: Stack = {}): FakeContext {
  const states = [...given];
  const restarted = new Set(given.flatMap((state, at) => (state === 'new' ? at : [])));
  const sideOf = (state: State): string => (['first', 'silent'].includes(state) ? 'old' : state);
  const show = (): void =>
    stackOutputs.nodes.forEach(({ id }, at) => {
      const state = states[at]!;
      const members = healthOf(id).members.map((one, other) => ({
        ...one,
        connected: sideOf(states[other]!) === sideOf(state),
      }));
      const { length } = members.filter(({ connected }) => connected);
      const health = healthOf(id, { members, cluster_formed: length === 3, ...(length < 2 && { leader_id: null }) });
      nodes.health.set(id, state in formats ? health : null);
      nodes.formats.set(id, formats[state as keyof typeof formats]);
    });
  const change = (verb: string, state: State): Compute['stop'] => {
    return ({ instance }) => {
      const at = stackOutputs.nodes.findIndex((node) => node.instance === instance);
      fake.done.push(verb);
      states[at] = state;
      restarted.add(at);
      return Promise.resolve(show());
    };
  };
  const listed = (): readonly Machine[] =>
    stackOutputs.nodes.map(({ instance, zone }, at) => ({
      ...machine(instance, zone, statuses[states[at]!]),
      startedAt: restarted.has(at) ? afterUpgrade! : beforeUpgrade!,
      maxRunSecs: null,
      ...(isOutdated && { isOutdated }),
    }));
  leader.storage.now = upgradedAt!;
  leader.storage.put('my-plans', 'plan.yaml.upgrade/', '');
  leader.advance(0);
  nodes.run = null;
  show();
  const own = { machines: () => allOf(listed()), stop: change('stop', 'stopped'), start: change('start', boots) };
  const fake = leader.context({}, { tunnels: nodes.tunnels, compute: { ...own, ...compute } });
  return fake;
}

const failure = (exitCode: number, text: string): object => ({
  exitCode,
  message: expect.stringContaining(text) as unknown,
});
const times = (count: number, verb: string): readonly string[] => Array<string>(count).fill(verb);

describe('roll', () => {
  it.each<[State[], number]>([
    [['old', 'old', 'old'], 3],
    [['first', 'first', 'first'], 3],
    [['new', 'old', 'old'], 3],
    [['new', 'new', 'old'], 3],
    [['new', 'new', 'silent'], 3],
    [['new', 'old', 'stopped'], 2],
    [['stopped', 'stopped', 'old'], 1],
    [['suspended', 'suspended', 'stopped'], 2],
  ])('of %j stops %i machines before it starts all', async (states, stops) => {
    const { context, done, results } = stackOf(states);
    expect(await roll.run(context, [], options)).toBe(0);
    expect(done).toEqual([...times(stops, 'stop'), ...times(3, 'start')]);
    expect([results[0]!.lines, nodes.open]).toEqual([['all 3 nodes are back and have caught up'], 0]);
  });

  it('restarts new nodes one at a time, and leaves stopped machines to their next start', async () => {
    for (const [state, verbs] of [
      ['new', ['stop', 'start', 'stop', 'start', 'stop', 'start']],
      ['stopped', []],
    ] as const) {
      const { context, done } = stackOf([state, state, state]);
      expect([await roll.run(context, [], options), done]).toEqual([0, verbs]);
    }
  });

  it.each<[State[], string]>([
    [['new', 'old', 'old'], 'run-1 is in progress'],
    [['old', 'new', 'new'], 'run-1 is in progress'],
    [['silent', 'silent', 'silent'], 'a run may be in progress'],
  ])('of %j during a run needs --during-run', async (states, text) => {
    const { context, done } = stackOf(states);
    nodes.run = { runId: 'run-1', state: 'running' };
    await expect(roll.run(context, [], options)).rejects.toThrow(text);
    expect(done).toEqual([]);
    expect(await roll.run(context, [], { ...options, duringRun: true })).toBe(0);
  });

  it.each<[State, string]>([
    ['silent', 'waited 60 s for the cluster to form'],
    ['old', 'if tutti:deploy names an image'],
  ])('fails if the machines boot %s', async (boots, text) => {
    const { context } = stackOf(['old', 'old', 'old'], { boots });
    await expect(roll.run(context, [], options)).rejects.toMatchObject(failure(122, text));
  });

  it('starts no machine if one does not stop', async () => {
    const stop = (): Promise<never> => Promise.reject(new CloudFailure('could not stop'));
    const { context, done, progress } = stackOf(['old', 'stopped', 'stopped'], { compute: { stop } });
    await expect(roll.run(context, [], options)).rejects.toThrow('could not stop');
    expect([done, progress.at(-1)]).toEqual([[], expect.stringContaining('the upgrade is unfinished')]);
  });

  it('says that a test which the update has left out has not run', async () => {
    const { context, progress } = stackOf(['old', 'old', 'old']);
    leader.storage.put('my-plans', 'plan.yaml.test/', 'a plan');
    expect(await roll.run(context, [], { ...options, up: true })).toBe(0);
    expect(progress.at(-1)).toContain('test has not run');
  });
});

describe('with old nodes', () => {
  it.each<[State[]]>([[['old', 'old', 'old']], [['new', 'new', 'old']], [['stopped', 'stopped', 'suspended']]])(
    'in %j, the commands name roll, and start neither a test nor a machine',
    async (states) => {
      const { context, done, progress, results } = stackOf(states);
      const refusal = failure(122, 'tutti cloud roll --no-up');
      await expect(upload.run(context, [planFile], options)).rejects.toMatchObject(refusal);
      expect(await up.run(context, [], options)).toBe(0);
      expect(results[0]).toMatchObject({ value: { formed: false }, lines: [expect.stringContaining('cloud roll')] });
      await status.run(context, [], { tunnel: false });
      expect(progress.at(-1)).toMatch(/^warning: .*tutti cloud roll/);
      leader.storage.put('my-plans', 'plan.yaml.test/', 'a changed plan');
      await expect(up.run(context, [], options)).rejects.toMatchObject(refusal);
      expect([done, await leader.storage.stat('my-plans', 'plan.yaml')]).toEqual([['up', 'up'], null]);
    },
  );

  it('an upload wakes a stopped stack, unless its machines would boot the old release', async () => {
    const stopped: readonly State[] = ['stopped', 'stopped', 'stopped'];
    const outdated = stackOf(stopped, { isOutdated: true });
    await expect(upload.run(outdated.context, [planFile], options)).rejects.toMatchObject(failure(122, 'cloud up'));
    await expect(roll.run(outdated.context, [], options)).rejects.toMatchObject(failure(104, 'cloud up'));
    const { context, done } = stackOf(stopped);
    expect([await upload.run(context, [planFile], options), outdated.done, done]).toEqual([0, [], times(3, 'start')]);
  });

  it.each<[State[], string, boolean]>([
    [['new', 'new', 'new'], '2026-11-21T03:00:00Z', true],
    [['new', 'new', 'new'], upgradedAt!, false],
    [['new', 'new', 'stopped'], '2026-11-21T03:00:00Z', false],
  ])('on restarted machines %j, an old format in the progress of %s refuses a plan: %s', async (states, at, isOld) => {
    const { context } = stackOf(states);
    leader.storage.now = at;
    leader.storage.put('my-plans', 'progress.json', JSON.stringify({ format: 28, run: null }));
    const code = await upload
      .run(context, [planFile], options)
      .catch((thrown: unknown) => (thrown as CloudFailure).exitCode);
    expect(code).toBe(isOld ? 122 : 0);
  });

  it('that nothing has revealed, an upload does not pass', async () => {
    const { context } = leader.context({ 5: () => leader.result('run-1', leader.version(), { rules: 5 }) });
    const ended = upload.run(context, [planFile], { ...options, wait: true });
    await expect(ended).rejects.toMatchObject(failure(122, 'ran run-1, so it does not count'));
  });
});
