import { describe, expect, it, vi } from 'vitest';
import { TuttiError } from '../../../../../node/src/lib/errors.ts';
import {
  maxOutstandingRequests,
  maxRequestBytes,
} from '../../../../../node/src/consensus/member/requests/request-client.ts';
import type { Session } from '../../../../../node/src/consensus/member/sessions/session.ts';
import { maxForwarded } from '../../../../../node/src/consensus/member/sessions/forwarding.ts';
import { maxPendingBytes } from '../../../../../node/src/consensus/member/sessions/session.ts';
import { maxInTurn } from '../../../../../node/src/consensus/member/sessions/turn-limiter.ts';
import { bytes, open } from './session-rig.ts';

describe('a session with many commands at once', () => {
  it('refuses more while one command has been waiting for as many commands as are remembered', async () => {
    const { cluster, session } = await open({ maxSessions: 2, maxPending: 3 });
    const one = await session(await cluster.leader());
    const first = ['a', 'b', 'c'].map((text) => one.apply(bytes(text)));
    expect(await cluster.outcome(one.apply(bytes('d')))).toMatchObject({ code: 'BUSY' });
    expect(await cluster.outcome(Promise.all(first))).toEqual(['A', 'B', 'C']);
    // Nothing was sent, so no copy can run later.
    expect(await cluster.outcome(one.apply(bytes('e')))).toBe('E');
    await cluster.allApplied(['a', 'b', 'c', 'e']);
  });

  it('refuses at once what its member cannot hold until it knows a leader, and what no leader would accept', async () => {
    const { cluster, follower, session } = await open();
    const [one, two] = [await session(follower, 300), await session(follower, 300)];
    cluster.isolate(follower.id);
    await cluster.time.until('no leader', () => follower.consensus.status().leaderId === null);
    const large = Buffer.alloc(maxRequestBytes);
    const kept = Array.from({ length: maxPendingBytes / large.length }, () => one.apply(large));
    expect(await cluster.outcome(two.apply(bytes('x')))).toMatchObject({ code: 'BUSY' });
    expect(await cluster.outcome(Promise.allSettled(kept))).toMatchObject(
      kept.map(() => ({ reason: { code: 'NO_LEADER' } })),
    );
    expect(await cluster.outcome(two.apply(Buffer.alloc(maxRequestBytes + 1)))).toMatchObject({ code: 'TOO_LARGE' });
    cluster.rejoin(follower.id);
    await cluster.leader();
    expect(await cluster.outcome(two.apply(bytes('x')))).toBe('X');
  });

  it('asks the leader once for each command, however many there are on a follower', { tags: 'long' }, async () => {
    const { cluster, leader, follower, session } = await open();
    const sessions: Session<string>[] = [];
    while (sessions.length < 12) sessions.push(await session(follower));
    const asked = vi.spyOn(follower.consensus, 'request');
    const texts = Array.from({ length: 2 * maxOutstandingRequests }, (_, at) => `w${at}`);
    const applied = texts.map((text, at) => sessions[at % sessions.length]!.apply(bytes(text)));
    expect(await cluster.outcome(Promise.all(applied))).toHaveLength(texts.length);
    expect(asked).toHaveBeenCalledTimes(texts.length);
    expect(leader.machine.applied).toEqual(texts);
  });

  it('lets its member take part in the cluster between commands, however many there are on the leader', async () => {
    const { cluster, leader, session } = await open();
    const { consensus, machine } = leader;
    const sessions: Session<string>[] = [];
    while (sessions.length < 8) sessions.push(await session(leader));
    const { calls } = vi.spyOn(consensus, 'propose').mock;
    const texts = Array.from({ length: 2 * maxForwarded }, (_, at) => `w${at}`);
    const applied = texts.map((text, at) => sessions[at % sessions.length]!.apply(bytes(text)));
    let [proposed, mostInTurn] = [0, 0];
    await cluster.time.until('all to be applied', () => {
      mostInTurn = Math.max(mostInTurn, calls.length - proposed);
      proposed = calls.length;
      return machine.applied.length === texts.length;
    });
    expect(mostInTurn).toBe(maxInTurn);
    expect(await Promise.all(applied)).toHaveLength(texts.length);
    expect(machine.applied).toEqual(texts);
    expect(calls).toHaveLength(texts.length);
  });

  it('reports for each of a thousand commands that there is no leader', async () => {
    const { cluster, leader, follower, other, session } = await open();
    const sessions: Session<string>[] = [];
    while (sessions.length < 5) sessions.push(await session(follower, 300));
    for (const gone of [leader, other]) await cluster.stop(gone);
    await cluster.time.until('no leader is known', () => follower.consensus.status().leaderId === null);
    const applied = Array.from({ length: 2 * maxForwarded }, (_, at) => sessions[at % 5]!.apply(bytes(`w${at}`)));
    const outcomes = (await cluster.outcome(Promise.allSettled(applied))) as PromiseRejectedResult[];
    expect(new Set(outcomes.map(({ reason }) => TuttiError.from(reason).code))).toEqual(new Set(['NO_LEADER']));
  });

  it('queues no command for longer than its deadline, and then nothing has happened', async () => {
    const { cluster, leader, session } = await open();
    const followers = cluster.others(leader);
    const [one, two, three] = [
      await session(followers[0]!),
      await session(followers[0]!),
      await session(followers[0]!),
    ];
    const hasty = await session(followers[0]!, 300);
    const answer = cluster.hang(...followers);
    const first = Array.from({ length: maxForwarded + 2 }, (_, at) => [one, two, three][at % 3]!.apply(bytes('x')));
    expect(await cluster.outcome(hasty.apply(bytes('y')))).toMatchObject({ code: 'BUSY' });
    answer();
    expect(await cluster.outcome(Promise.all(first))).toHaveLength(first.length);
    expect(await cluster.outcome(hasty.apply(bytes('z')))).toBe('Z');
    expect(leader.machine.applied).not.toContain('y');
  });
});
