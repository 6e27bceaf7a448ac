import { describe, expect, it, vi } from 'vitest';
import { TuttiError } from '../../../../../node/src/lib/errors.ts';
import type { Session } from '../../../../../node/src/consensus/member/sessions/session.ts';
import { encodeCommand } from '../../../../../node/src/consensus/member/sessions/envelope.ts';
import type { MemoryMember } from '../memory-cluster.ts';
import { bytes, open } from './session-rig.ts';

describe('a session', () => {
  it('works beside commands without a session, which are applied as they come', async () => {
    const { cluster, leader, session } = await open();
    expect(await cluster.propose(leader, 'plain')).toMatchObject({ result: { kind: 'done', result: 'PLAIN' } });
    const one = await session(leader);
    expect(await cluster.outcome(one.apply(bytes('x')))).toBe('X');
    await cluster.propose(leader, 'plain');
    await cluster.allApplied(['plain', 'x', 'plain']);
  });

  it('is not harmed by late copies of its commands, wherever they come from', async () => {
    const { cluster, leader, session } = await open();
    const one = await session(leader);
    for (const text of ['x', 'y']) expect(await cluster.outcome(one.apply(bytes(text)))).toBe(text.toUpperCase());
    for (const sequence of [1, 2, 2]) {
      await cluster.outcome(leader.consensus.propose(encodeCommand(one.id, sequence, 1, bytes('again'))));
    }
    expect(await cluster.outcome(one.apply(bytes('z')))).toBe('Z');
    await cluster.allApplied(['x', 'y', 'z']);
  });

  it('that is cut off ends as unknown, or as refused if nothing can have happened', async () => {
    const { cluster, leader, follower, session } = await open();
    const one = await session(leader, 1_500);
    const two = await session(follower, 500);
    cluster.isolate(leader.id);
    expect(await cluster.outcome(one.apply(bytes('x')))).toMatchObject({ code: 'OUTCOME_UNKNOWN' });
    cluster.rejoin(leader.id);
    await cluster.leader();
    cluster.isolate(follower.id);
    await cluster.time.until('no leader', () => follower.consensus.status().leaderId === null);
    expect(await cluster.outcome(two.apply(bytes('y')))).toMatchObject({ code: 'NO_LEADER' });
  });

  it('refuses at once a command that is not bytes', async () => {
    const { cluster, session } = await open();
    const one = await session(await cluster.leader());
    expect(await cluster.outcome(one.apply('text' as never))).toMatchObject({ code: 'NOT_BYTES' });
    expect(await cluster.outcome(one.apply(bytes('x')))).toBe('X');
  });

  it('waits for a leader, and goes to it at once', async () => {
    const { cluster, leader, follower, other, session } = await open();
    const one = await session(follower);
    for (const member of [leader, other]) cluster.isolate(member.id);
    await cluster.time.until('it to know of no leader', () => follower.consensus.status().leaderId === null);
    const looks = vi.spyOn(follower.consensus, 'status');
    const applied = one.apply(bytes('x'));
    cluster.time.advance(1_000);
    expect(looks.mock.calls.length).toBeLessThan(20);
    for (const member of [leader, other]) cluster.rejoin(member.id);
    expect(await cluster.outcome(applied)).toBe('X');
  });

  it.each(['BUSY', 'PEER_UNREACHABLE'] as const)('asks less and less often a leader that is %s', async (code) => {
    const { cluster, follower, session } = await open();
    const one = await session(follower);
    const refuse = vi.spyOn(follower.consensus, 'request').mockRejectedValue(new TuttiError(code, 'test'));
    const applied = one.apply(bytes('x'));
    await cluster.time.pass(2_000);
    expect(refuse.mock.calls.length).toBeLessThan(15);
    refuse.mockRestore();
    expect(await cluster.outcome(applied)).toBe('X');
  });

  it('that is not opened in time, or before its member ends, may be opened again, whatever became of the first', async () => {
    const { cluster, leader, follower: ending, other: hanging, machines } = await open();
    const opening = ({ id, consensus }: MemoryMember): Promise<unknown> =>
      cluster.outcome(machines.get(id)!.open(consensus, { clock: cluster.time.clock, timeoutMs: 1_500 }));
    const { lastIndex } = leader.consensus.status();
    const pending = opening(ending);
    await cluster.time.until('the leader to have it', () => leader.consensus.status().lastIndex > lastIndex);
    await cluster.stop(ending);
    expect(await pending).toMatchObject({ code: 'SHUTTING_DOWN' });
    cluster.syncs.set(hanging.id, () => new Promise(() => undefined));
    expect(await opening(hanging)).toMatchObject({ code: 'TIMEOUT', isRetryable: true });
  });

  it('ends with its member, and the outcome is unknown', async () => {
    const { cluster, leader, session } = await open();
    const one = await session(leader, 60_000);
    cluster.isolate(leader.id);
    const pending = cluster.outcome(one.apply(bytes('x')));
    cluster.time.runDeferred();
    await cluster.stop(leader);
    expect(await pending).toMatchObject({ code: 'OUTCOME_UNKNOWN' });
  });

  it('ends as unknown if its member ends while the command is on its way to the leader', async () => {
    const { cluster, leader, follower, session } = await open();
    const one = await session(follower, 60_000);
    const { lastIndex } = leader.consensus.status();
    const pending = cluster.outcome(one.apply(bytes('x')));
    await cluster.time.until('the leader to have it', () => leader.consensus.status().lastIndex > lastIndex);
    expect(follower.machine.applied).toEqual([]);
    await cluster.stop(follower);
    expect(await pending).toMatchObject({ code: 'OUTCOME_UNKNOWN' });
    await cluster.allApplied(['x']);
  });

  it('refuses at once if its member has ended, since nothing can have happened', async () => {
    const { cluster, leader, follower, session } = await open();
    const sessions = [await session(leader, 1e9), await session(follower, 1e9)];
    for (const member of [leader, follower]) await cluster.stop(member);
    const timers = cluster.time.timersMs.length;
    for (const one of sessions)
      expect(await cluster.outcome(one.apply(bytes('x')))).toMatchObject({ code: 'SHUTTING_DOWN' });
    expect(cluster.time.timersMs).toHaveLength(timers);
  });

  it('puts one copy of a command, and of its opening, into the log while a commit takes longer than an attempt', async () => {
    const { cluster, leader, follower, other, machines, session } = await open();
    const one = await session(follower, 10_000);
    const { lastIndex } = leader.consensus.status();
    const answer = cluster.hang(follower, other);
    const applied = one.apply(bytes('x'));
    const opened = machines.get(leader.id)!.open(leader.consensus, { clock: cluster.time.clock });
    await cluster.time.pass(3_500);
    expect(leader.consensus.status()).toMatchObject({ leading: true, lastIndex: lastIndex + 2 });
    answer();
    expect(await cluster.outcome(applied)).toBe('X');
    const two = (await cluster.outcome(opened)) as Session<string>;
    expect(await cluster.outcome(two.apply(bytes('y')))).toBe('Y');
    await cluster.allApplied(['x', 'y']);
    expect(leader.consensus.status().lastIndex).toBe(lastIndex + 3);
  });

  it('expires on every member alike when too many others were used since', async () => {
    const { cluster, leader, follower, session } = await open({ maxSessions: 2, maxPending: 4 });
    const [oldest, , newest] = [await session(leader), await session(follower), await session(follower)];
    const message = expect.stringContaining('this session has expired') as string;
    expect(await cluster.outcome(oldest.apply(bytes('x')))).toMatchObject({ code: 'SESSION_EXPIRED', message });
    expect(await cluster.outcome(newest.apply(bytes('y')))).toBe('Y');
    await cluster.allApplied(['y']);
  });
});
