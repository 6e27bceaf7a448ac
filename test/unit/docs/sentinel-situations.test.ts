import { afterEach, expect, it } from 'vitest';
import { sendRequest } from '../../../node/src/cli/cluster/node-request.ts';
import { encodeCommand } from '../../../node/src/cluster/state/codec.ts';
import type { StateMachine } from '../../../node/src/consensus/member/consensus.ts';
import { knownLeader } from '../../../node/src/consensus/member/leadership/known-leader.ts';
import { defaultRaftLimits } from '../../../node/src/consensus/member/options.ts';
import { createReplicatedState } from '../../../node/src/cluster/replicated-state.ts';
import { closeServers, start } from '../server/api/api-server.ts';
import { fakeBackend } from '../server/api/fake-backend.ts';
import { MemoryCluster, openTrio, type Trio } from '../consensus/member/memory-cluster.ts';
import type { MemoryMember } from '../consensus/member/memory-cluster.ts';
import { codesIn, tableUnder } from './consensus-tables.ts';
import { onRequest } from '../consensus/member/snapshots/snapshot-trio.ts';

const x = Buffer.from('x');

/** What others name so, brought about here: the promise that fails with it. */
const situations: Record<string, (trio: Trio) => Promise<unknown>> = {
  NotLeader: ({ follower }) => follower.consensus.propose(x),
  NoQuorum: ({ cluster, follower }) => {
    cluster.isolate(follower.id);
    return follower.consensus.propose(x);
  },
  ClusterNotFound: async ({ cluster }) => {
    const alone = await MemoryCluster.openWith({ joins: true, clock: cluster.time.clock }, 'd');
    return knownLeader(alone.members.get('d')!.consensus, 100, cluster.time.clock);
  },
  AlreadyStarted: ({ cluster, leader }) => cluster.start(leader.id),
  InvalidConfig: () => MemoryCluster.openWith({ limits: { ...defaultRaftLimits, maxProposalBytes: 0 } }, 'd'),
  StorageUnavailable: ({ cluster, leader }) => {
    cluster.syncs.set(leader.id, () => Promise.reject(new Error('EIO')));
    void cluster.propose(leader, 'x');
    return new Promise((_, reject) => {
      leader.consensus.subscribe((event) => {
        if (event.kind === 'fatal') reject(event.error);
      });
    });
  },
  ConnectionFailed: ({ cluster, leader, follower }) => {
    cluster.isolate(follower.id);
    return leader.consensus.request(follower.id, 'x', x, 100);
  },
  Timeout: ({ leader, follower }) => {
    follower.consensus.handle('x', () => new Promise(() => undefined));
    return leader.consensus.request(follower.id, 'x', x, 100);
  },
  ReplicationFailed: ({ cluster, leader }) => {
    cluster.isolate(leader.id);
    return leader.consensus.propose(x);
  },
  RateLimitExceeded: ({ leader }) => {
    const { maxProposalBytes, maxUncommittedBytes } = defaultRaftLimits;
    const tooMany = Array.from({ length: maxUncommittedBytes / maxProposalBytes + 1 }, () =>
      leader.consensus.propose(Buffer.alloc(maxProposalBytes)),
    );
    return Promise.all(tooMany);
  },
  FailoverFailed: ({ cluster, leader, follower }) => {
    cluster.isolate(follower.id);
    return leader.consensus.transferLeadership(follower.id);
  },
  PeerExists: ({ leader, follower }) => leader.consensus.addNode(follower.id, 'elsewhere:1'),
  NodeNotFound: ({ leader }) => leader.consensus.promote('nobody'),
  SnapshotFailed: ({ leader }) => {
    // No array is that long, so its snapshot throws.
    leader.machine.padding = -1;
    return leader.consensus.snapshot();
  },
};

/** The codes that stand beside this name. */
function codesHere(sentinel: string): string[] {
  const [, here] = tableUnder('error elsewhere').find(([names]) => names!.split(', ').includes(sentinel))!;
  return codesIn(here!);
}

it.each(Object.entries(situations))(
  '%s is what the table in docs/consensus/reference.md says',
  async (sentinel, bringAbout) => {
    const trio = await openTrio({ policy: onRequest });
    await trio.cluster.time.until('all met', () => trio.leader.consensus.status().membership?.unmet === 0);
    const error = await trio.cluster.outcome(bringAbout(trio));
    expect(codesHere(sentinel), String(error)).toContain((error as { code?: string }).code);
  },
);

/** What tutti's members replicate; the result is the code of a refusal. */
function replicatedValue(): StateMachine<string> {
  const { stateMachine } = createReplicatedState();
  return {
    apply: (bytes, at) => {
      const result = stateMachine.apply(bytes, at);
      return result.ok ? 'taken' : result.code;
    },
  };
}

it('StaleTerm is what it says: a command of a leader that has lost its office since has no effect', async () => {
  const { cluster, leader } = await openTrio({ around: replicatedValue });
  const { term } = leader.consensus.status();
  const command = encodeCommand({ term, kind: 'noteSource', source: 's', reason: 'r', isWaiting: false });
  const propose = (member: MemoryMember): Promise<unknown> => cluster.outcome(member.consensus.propose(command));
  expect(await propose(leader)).toMatchObject({ result: 'taken' });
  await cluster.outcome(leader.consensus.transferLeadership());
  const { result } = (await propose(await cluster.leader())) as { readonly result: string };
  expect(codesHere('StaleTerm')).toContain(result);
});

afterEach(closeServers);

it('AuthenticationFailed is what it says: the API of a member refuses who lacks its token', async () => {
  const { consensus } = (await openTrio()).follower;
  const backend = { ...fakeBackend(), status: () => consensus.status(), peers: () => consensus.peers() };
  const { address } = await start(backend, 'a-token-of-16-characters');
  const question = { method: 'POST', path: '/stop', headers: {}, body: null } as const;
  const error: unknown = await sendRequest(`http://127.0.0.1:${address.port}`, question, 5_000).catch(
    (thrown: unknown) => thrown,
  );
  expect(codesHere('AuthenticationFailed')).toContain((error as { code?: string }).code);
});
