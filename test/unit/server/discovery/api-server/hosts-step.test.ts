import { describe, expect, it } from 'vitest';
import type { HostsState } from '../../../../../node/src/cluster/state/state.ts';
import {
  type ClusterMember,
  type HostsStep,
  type HostsView,
  nextHostsStep,
} from '../../../../../node/src/server/discovery/api-server/hosts-step.ts';

const address = (id: string): string => `${id}:7000`;
const member = (id: string, changes: Partial<ClusterMember> = {}): ClusterMember => ({
  id,
  address: address(id),
  isVoter: true,
  session: `${id}1`,
  isPreparing: false,
  ...changes,
});

const stateOf = (numberReplicas: number, changes: Partial<HostsState> = {}): HostsState => ({
  desired: { numberReplicas, runningSince: null },
  restarting: null,
  awaitingRestart: [],
  ...changes,
});

/** A cluster of a, b and c that has what it wants, unless changed. */
function viewOf(changes: Partial<HostsView> = {}): HostsView {
  const members = changes.members ?? ['a', 'b', 'c'].map((id) => member(id));
  return {
    desired: { numberReplicas: 3, runningSince: null },
    state: stateOf(3),
    members,
    leaderId: 'a',
    hosts: members.map(({ id }) => address(id)),
    isStuck: false,
    ...changes,
  };
}

describe('the next step to the desired state', () => {
  it('is none once the cluster has reached it', () => {
    expect(nextHostsStep(viewOf())).toBeNull();
  });

  it('accepts the first desired state, and a new one only when the last one is reached, or when nothing moves', () => {
    const desired = { numberReplicas: 5, runningSince: null };
    const first = nextHostsStep(viewOf({ state: null, desired }));
    expect(first).toEqual({ kind: 'record', hosts: stateOf(5) });
    expect(nextHostsStep(viewOf({ state: null, members: [member('a'), member('b', { session: null })] }))).toBeNull();
    expect(nextHostsStep(viewOf({ desired }))).toEqual({ kind: 'record', hosts: stateOf(5) });
    const incomplete = viewOf({ desired, members: [member('a'), member('b'), member('c', { session: null })] });
    expect(nextHostsStep(incomplete)).toBeNull();
    expect(nextHostsStep({ ...incomplete, isStuck: true })).toEqual({ kind: 'record', hosts: stateOf(5) });
  });

  it('asks for hosts while there are too few', () => {
    expect(nextHostsStep(viewOf({ state: stateOf(5) }))).toEqual({ kind: 'requestHosts', count: 5 });
  });

  it('gives up hosts while there are too many: unused ones first, then lost ones, never that of the leader', () => {
    const removed = (view: HostsView): string | null => {
      const step = nextHostsStep(view);
      return step?.kind === 'removeHost' ? step.host : null;
    };
    const hosts = ['a', 'b', 'c', 'd'].map(address);
    expect(removed(viewOf({ hosts }))).toBe(address('d'));
    const lost = [member('a'), member('b', { session: null }), member('c')];
    expect(removed(viewOf({ state: stateOf(2), members: lost }))).toBe(address('b'));
    expect(removed(viewOf({ state: stateOf(2) }))).toBe(address('c'));
    expect(removed(viewOf({ state: stateOf(2), leaderId: 'c' }))).toBe(address('b'));
  });
});

/** Lets the steps take effect as the cluster would, and returns the order in which processes were restarted. */
function rollingRestart(ids: readonly string[]): string[] {
  const desired = { numberReplicas: ids.length, runningSince: 'today' };
  let view = viewOf({ desired, members: ids.map((id) => member(id)), state: stateOf(ids.length) });
  const log: string[] = [];
  const set = (id: string, changes: Partial<ClusterMember>): void => {
    view = { ...view, members: view.members.map((each) => (each.id === id ? { ...each, ...changes } : each)) };
  };
  const policy = (): void => {
    const { restarting } = view.state!;
    for (const { id, session } of view.members) {
      const mustRestart = restarting?.node === id && restarting.session === session;
      set(id, { isVoter: !mustRestart || ids.length === 1 });
    }
  };
  for (let steps = 0; steps < 100; steps += 1) {
    const step: HostsStep | null = nextHostsStep(view);
    if (step === null) return log;
    if (step.kind === 'record') view = { ...view, state: step.hosts };
    else if (step.kind === 'handOver') view = { ...view, leaderId: ids[0] === view.leaderId ? ids[1]! : ids[0]! };
    else if (step.kind === 'restart') {
      log.push(step.node === view.leaderId ? `${step.node} (leader)` : step.node);
      set(step.node, { session: `${step.node}2` });
    }
    policy();
  }
  throw new Error('the restart does not end');
}

describe('a rolling restart', () => {
  it('restarts every node once, the first leader last', () => {
    expect(rollingRestart(['a', 'b', 'c'])).toEqual(['b', 'c', 'a']);
    expect(rollingRestart(['a', 'b', 'c', 'd', 'e'])).toEqual(['b', 'c', 'd', 'e', 'a']);
  });

  it('goes on only when the last node can send load again, so that a load test always has nodes', () => {
    const desired = { numberReplicas: 3, runningSince: 'today' };
    const state = stateOf(3, { desired, awaitingRestart: ['b', 'c'], restarting: { node: 'b', session: 'b1' } });
    const next = (isPreparing: boolean, restarting: HostsState['restarting']): HostsStep | null => {
      const members = [member('a'), member('b', { session: 'b2', isPreparing }), member('c')];
      return nextHostsStep(viewOf({ desired, members, state: { ...state, restarting } }));
    };
    expect(next(true, state.restarting)).toBeNull();
    expect(next(false, state.restarting)).toMatchObject({ hosts: { restarting: null, awaitingRestart: ['c'] } });
    // Nor does it take the next one while a node that died meanwhile is preparing.
    expect(next(true, null)).toBeNull();
  });

  it('leaves out nodes that joined after it was asked for', () => {
    const desired = { numberReplicas: 3, runningSince: 'today' };
    expect(nextHostsStep(viewOf({ desired, state: stateOf(3, { desired }) }))).toBeNull();
    const state = stateOf(3, { desired, awaitingRestart: ['c'] });
    expect(nextHostsStep(viewOf({ desired, state }))).toMatchObject({ hosts: { restarting: { node: 'c' } } });
  });

  it('restarts the only node of a cluster although it leads', () => {
    expect(rollingRestart(['a'])).toEqual(['a (leader)']);
  });

  it('waits while a node is missing, and goes on with the others if its host was replaced', () => {
    const state = stateOf(3, {
      desired: { numberReplicas: 3, runningSince: 'today' },
      awaitingRestart: ['b', 'c'],
      restarting: { node: 'b', session: 'b1' },
    });
    const { desired } = state;
    const away = [member('a'), member('b', { isVoter: false, session: null }), member('c')];
    expect(nextHostsStep(viewOf({ state, desired, members: away }))).toBeNull();
    const replaced = [member('a'), member('c'), member('d')];
    expect(nextHostsStep(viewOf({ state, desired, members: replaced }))).toMatchObject({
      hosts: { restarting: null, awaitingRestart: ['c'] },
    });
  });
});
