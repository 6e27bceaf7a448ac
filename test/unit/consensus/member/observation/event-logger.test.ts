import { expect, it, vi } from 'vitest';
import { EventLogger } from '../../../../../node/src/consensus/member/observation/event-logger.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import type { Log } from '../../../../../node/src/lib/log.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';
import { MemoryCluster } from '../memory-cluster.ts';
import { initialMembership } from '../../../../../node/src/consensus/raft/state/membership.ts';
import type { RaftEvent } from '../../../../../node/src/consensus/raft/core.ts';

const keeping = (lines: string[]): Log => ({
  ...silentLog,
  info: (_fields: object, message: string) => void lines.push(message),
  warn: (_fields: object, message: string) => void lines.push(message),
});

/** The lines that all members log in the three seconds after a fault, which are ten election timeouts. */
async function linesAfter(
  size: number,
  fault: (cluster: MemoryCluster, leader: string, others: string[]) => unknown,
): Promise<string[]> {
  const lines: string[] = [];
  const cluster = await MemoryCluster.openWith({ log: keeping(lines) }, ...['a', 'b', 'c', 'd', 'e'].slice(0, size));
  const leader = await cluster.leader();
  await cluster.time.until('all met', () => leader.consensus.status().membership?.unmet === 0);
  const others = cluster.others(leader).map(({ id }) => id);
  lines.length = 0;
  await fault(cluster, leader.id, others);
  await cluster.time.pass(3_000);
  return lines;
}

it('a majority that denies votes takes one line, and so does the candidate that keeps asking', async () => {
  const lines = await linesAfter(5, (cluster, leader, [lone]) => cluster.network.disconnect(leader, lone!));
  expect(lines.filter((line) => line.startsWith('now preCandidate'))).toHaveLength(1);
  expect(lines.filter((line) => line.startsWith('denied a vote')).length).toBeLessThanOrEqual(3);
});

it('two survivors of five grant each other useless pre-votes in one line each', async () => {
  const lines = await linesAfter(5, (cluster, leader, [first, second]) =>
    Promise.all([leader, first!, second!].map((id) => cluster.stop(cluster.members.get(id)!))),
  );
  const granted = lines.filter((line) => line.endsWith(': pre-vote'));
  expect(granted.length).toBeGreaterThan(0);
  expect(granted).toEqual([...new Set(granted)]);
});

it('a member that rarely hears its leader logs once that it has none, and once that it has found it again', async () => {
  let leads = '';
  const lines = await linesAfter(3, (cluster, leader, [lone]) => {
    leads = `${leader} leads term 1`;
    let heartbeats = 0;
    cluster.onSend = (_from, to, frame) =>
      to !== lone || frame.kind !== 'raft' || frame.message.kind !== 'heartbeat' || heartbeats++ % 10 === 0;
  });
  expect(lines.filter((line) => /no leader is|leads term/.test(line))).toEqual(['no leader is known', leads]);
});

it('logs once a minute that it continues, and how often it happened; a vote in another term is logged at once', () => {
  const lines: string[] = [];
  const clock = new ManualClock();
  const logger = new EventLogger(keeping(lines), 'a', clock);
  const ask = (term: number): void =>
    logger.log({
      kind: 'raft',
      event: { kind: 'voteCast', candidate: 'c', term, granted: false, reason: 'b leads' },
    });
  for (let askedMs = 0; askedMs <= 60_000; askedMs += 250) {
    ask(5);
    clock.advance(250);
  }
  ask(6);
  ask(7);
  const line = 'denied a vote to c: b leads';
  expect(lines).toEqual([line, `${line} (240 more times in the last 60 s)`, line, line]);
});

it('a peer with an unstable link is logged as silent and as back once a minute, and the last line is true', () => {
  const lines: string[] = [];
  const clock = new ManualClock();
  const logger = new EventLogger(keeping(lines), 'a', clock);
  const tell = (id: string, kind: 'heartbeatFailed' | 'heartbeatResumed'): void => {
    clock.advance(250);
    logger.log({ kind: 'raft', event: { kind, id, term: 5, silentMs: 150 + lines.length } });
  };
  const flap = (id: string): void => {
    tell(id, 'heartbeatFailed');
    tell(id, 'heartbeatResumed');
  };
  for (let times = 0; times < 121; times += 1) flap('b');
  flap('c');
  // This node loses the leadership before it hears the peer again, which happens later.
  tell('c', 'heartbeatFailed');
  clock.advance(60_000);
  flap('c');
  expect(lines).toEqual([
    'b has not answered for 150 ms',
    'b answers again, after 151 ms',
    'b has not answered for 152 ms (120 more times in the last 60 s)',
    'b answers again, after 153 ms',
    'c has not answered for 154 ms',
    'c answers again, after 155 ms',
    'c has not answered for 156 ms (2 more times in the last 61 s)',
    'c answers again, after 157 ms',
  ]);
});

const membership = initialMembership({ clusterId: 'c', voters: [{ id: 'a', incarnation: '1' }], unmet: 2 });
const why = { term: 5, reason: 'the reason' };

it.each<[RaftEvent, keyof Log, object]>([
  [{ kind: 'electionWon', term: 5, votes: 2, needed: 2 }, 'info', { leader: 'a', votes: 2, reason: 'nobody leads' }],
  [{ kind: 'leaderChanged', leaderId: null, term: 5 }, 'info', { leader: null }],
  [{ kind: 'roleChanged', role: 'follower', ...why }, 'info', why],
  [{ kind: 'voteCast', candidate: 'b', granted: false, ...why }, 'info', why],
  [{ kind: 'transferStarted', to: 'b', ...why }, 'info', why],
  [{ kind: 'transferFailed', to: 'b', ...why }, 'warn', why],
  [{ kind: 'membershipChanged', membership, index: 7, ...why }, 'info', { ...why, voters: ['a'], unmet: 2 }],
])('%j is one line, with the term, the reason and the last leader as fields', (event, level, fields) => {
  const line = vi.fn();
  const logger = new EventLogger({ ...silentLog, [level]: line }, 'a', new ManualClock());
  logger.log({ kind: 'raft', event: { kind: 'leaderChanged', leaderId: 'c', term: 4 } });
  logger.log({ kind: 'raft', event: { kind: 'roleChanged', role: 'preCandidate', term: 4, reason: 'nobody leads' } });
  line.mockClear();
  logger.log({ kind: 'raft', event });
  expect(line.mock.calls).toMatchObject([[{ term: 5, lastLeader: 'c', ...fields }, expect.any(String)]]);
});
