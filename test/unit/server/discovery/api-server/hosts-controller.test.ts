import { beforeEach, expect, it } from 'vitest';
import type { LeaderContext } from '../../../../../node/src/cluster/coordinator/context.ts';
import type { ClusterState, HostsState, Run } from '../../../../../node/src/cluster/state/state.ts';
import type { ConsensusStatus } from '../../../../../node/src/consensus/member/consensus.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import {
  HostsController,
  type HostsControllerOptions,
} from '../../../../../node/src/server/discovery/api-server/hosts-controller.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';

const settled = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));
const desired = { numberReplicas: 2, runningSince: 'today' };
let hosts: HostsState | null;
let log: string[];
let onEvent: () => void;
let clock: ManualClock;
let isVoter: boolean;
let isLeading: boolean;
let run: Run | null;

/** Starts the controller of the leader a, in a cluster with b. */
function start(): HostsController {
  const context = {
    propose: (command: { readonly hosts: HostsState }) => {
      hosts = command.hosts;
      return Promise.resolve();
    },
  } as unknown as LeaderContext;
  const peer = { state: 'connected', address: 'b:7000', expectedId: 'b', identity: { nodeId: 'b', session: 'b1' } };
  const status = (): ConsensusStatus => {
    const voters = isVoter ? [{ id: 'a' }, { id: 'b' }] : [{ id: 'a' }];
    const membership = { voters, learners: isVoter ? [] : ['b'], awaited: [], outgoing: null };
    return { nodeId: 'a', membership } as unknown as ConsensusStatus;
  };
  const consensus = {
    status,
    peers: () => [peer],
    handle: () => undefined,
    transferLeadership: () => Promise.resolve(),
    request: (node: string) => {
      log.push(`restart ${node}`);
      return Promise.resolve(new Uint8Array());
    },
    subscribe: (listener: () => void) => {
      onEvent = listener;
      return () => undefined;
    },
  } as unknown as HostsControllerOptions['consensus'];
  return new HostsController({
    consensus,
    clock,
    ownAddress: 'a:7000',
    session: 'a1',
    hosts: () => ['a:7000', 'b:7000'],
    runtime: { leading: () => (isLeading ? context : null) },
    state: () => ({ hosts, run }) as ClusterState,
    client: {
      desiredState: () => Promise.resolve(desired),
      requestHosts: () => Promise.resolve(),
      removeHost: () => Promise.resolve(),
    },
    onRecorded: () => log.push('recorded'),
    restart: () => log.push('restart a'),
    log: { ...silentLog, info: (_fields, message) => log.push(message) },
  });
}

beforeEach(() => {
  hosts = { desired: { numberReplicas: 2, runningSince: null }, restarting: null, awaitingRestart: [] };
  log = [];
  clock = new ManualClock();
  isVoter = true;
  isLeading = true;
  run = null;
});

it('takes one step after the other without a pause, until it has to wait for the cluster', async () => {
  const controller = start();
  onEvent();
  await settled();
  expect(log).toEqual([
    'restarting all nodes that started before today, one at a time',
    'recorded',
    'restarting "b"',
    'recorded',
  ]);
  log.length = 0;
  isVoter = false;
  onEvent();
  await settled();
  expect(log).toEqual(['ordering "b" to restart', 'restart b']);
  controller.close();
});

it('looks again every second, and no more once it is closed', async () => {
  const controller = start();
  clock.advance(1_000);
  await settled();
  expect(hosts!.restarting).toEqual({ node: 'b', session: 'b1' });
  controller.close();
  isVoter = false;
  log.length = 0;
  clock.advance(5_000);
  onEvent();
  await settled();
  expect(log).toEqual([]);
});

/** A run for which these processes can send load. */
const runOf = (...sessions: readonly string[]): Run => {
  const acknowledgements = sessions.map((session) => ({ agent: { node: session[0], session }, outcome: { ok: true } }));
  return { phase: { name: 'running' }, acknowledgements } as unknown as Run;
};

it('restarts nobody while a node prepares the current run', async () => {
  run = runOf('a1');
  const controller = start();
  clock.advance(1_000);
  await settled();
  expect(hosts!.restarting).toBeNull();
  run = runOf('a1', 'b1');
  clock.advance(1_000);
  await settled();
  expect(hosts!.restarting).toEqual({ node: 'b', session: 'b1' });
  controller.close();
});

it('gives the cluster a minute to come closer to its state, from the start of each leadership', async () => {
  run = runOf('a1');
  isLeading = false;
  const controller = start();
  for (let second = 0; second < 100; second += 1) {
    clock.advance(1_000);
    await settled();
  }
  isLeading = true;
  for (let second = 0; second < 59; second += 1) {
    clock.advance(1_000);
    await settled();
  }
  expect(log).toEqual([]);
  clock.advance(1_000);
  await settled();
  expect(log[0]).toBe('restarting all nodes that started before today, one at a time');
  controller.close();
});
