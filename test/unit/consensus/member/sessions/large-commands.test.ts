import { expect, it } from 'vitest';
import type { Consensus } from '../../../../../node/src/consensus/member/consensus.ts';
import { timedOut } from '../../../../../node/src/consensus/member/requests/request-client.ts';
import { MemberEnd } from '../../../../../node/src/consensus/member/sessions/shared-subscription.ts';
import { commitByLeader, leaderSubscription } from '../../../../../node/src/consensus/member/sessions/forwarding.ts';
import { Semaphore } from '../../../../../node/src/consensus/member/sessions/semaphore.ts';
import { maxInTurn, TurnLimiter } from '../../../../../node/src/consensus/member/sessions/turn-limiter.ts';
import { TuttiError } from '../../../../../node/src/lib/errors.ts';
import { ManualTime, turn } from '../manual-time.ts';

const mib = 1024 * 1024;

interface Scene {
  readonly time: ManualTime;
  /** Which leader was asked, and when. */
  readonly asked: { readonly leader: string; readonly atMs: number }[];
  readonly follow: (leader: string | null) => void;
  /** How many listeners are subscribed. */
  readonly listeners: () => number;
  /** Forwards a command of that length; resolves when it is applied. */
  readonly commit: (bytes: number) => Promise<string>;
}

/** A member whose requests take `tookMs` each, one after the other. A hanging leader never answers. */
function memberWith(tookMs: number, hanging: readonly string[] = []): Scene {
  const time = new ManualTime();
  const { clock } = time;
  const asked: { leader: string; atMs: number }[] = [];
  const applied = new Map<Uint8Array, (result: string) => void>();
  const semaphore = new Semaphore(100);
  const listeners: { readonly tell: () => void; readonly filter: (event: { kind: string }) => boolean }[] = [];
  let leaderId: string | null = 'b';
  let freeMs = 0;
  const consensus = {
    status: () => ({ nodeId: 'a', leaderId }),
    peers: () => ['b', 'c'].map((nodeId) => ({ identity: { nodeId }, state: 'connected' })),
    subscribe: (tell: () => void, filter: (event: { kind: string }) => boolean) => {
      listeners.push({ tell, filter });
      return () => undefined;
    },
    request: (to: string, method: string, body: Uint8Array, timeoutMs: number) =>
      new Promise((resolve, reject) => {
        asked.push({ leader: to, atMs: time.nowMs });
        clock.at(time.nowMs + timeoutMs, () => reject(timedOut(to, method, timeoutMs)));
        if (hanging.includes(to)) return;
        freeMs = Math.max(freeMs, time.nowMs) + tookMs;
        clock.at(freeMs, () => {
          resolve(new Uint8Array());
          applied.get(body)!('done');
        });
      }),
  } as unknown as Consensus<unknown>;
  const ofMember = {
    memberEnd: new MemberEnd(consensus),
    leaderEvents: leaderSubscription(consensus),
    turnLimiter: new TurnLimiter(clock),
  };
  const follow = (leader: string | null): void => {
    leaderId = leader;
    for (const { tell, filter } of listeners) if (filter({ kind: 'peerUp' })) tell();
  };
  const commit = (byteLength: number): Promise<string> => {
    const bytes = new Uint8Array(byteLength);
    const isApplied = new Promise<string>((resolve) => applied.set(bytes, resolve));
    return commitByLeader({ consensus, clock, bytes, timeoutMs: 10_000, applied: isApplied, semaphore, ...ofMember });
  };
  return { time, asked, follow, listeners: () => listeners.length, commit };
}

async function outcomeOf(time: ManualTime, promise: Promise<string>): Promise<string> {
  let outcome: string | null = null;
  void promise.then(
    (result) => (outcome = result),
    (error: unknown) => (outcome = TuttiError.from(error).code),
  );
  return time.until('an outcome', () => outcome, 20_000);
}

it('a command that takes long to arrive is sent once', async () => {
  const { time, asked, commit } = memberWith(7_000);
  expect(await outcomeOf(time, commit(mib))).toBe('done');
  expect(asked).toHaveLength(1);
});

it('so are commands that wait behind each other', async () => {
  const { time, asked, commit } = memberWith(100);
  const committed = Array.from({ length: 60 }, () => commit(100 * 1024));
  expect(new Set(await Promise.all(committed.map((one) => outcomeOf(time, one))))).toEqual(new Set(['done']));
  expect(asked).toHaveLength(60);
});

it('a command goes to another leader within a second of its election if the first one hangs', async () => {
  const { time, asked, commit, follow } = memberWith(100, ['b']);
  const fromMs = time.nowMs;
  const committed = commit(mib);
  time.clock.at(fromMs + 2_500, () => follow('c'));
  expect(await outcomeOf(time, committed)).toBe('done');
  expect(asked.map(({ leader }) => leader)).toEqual(['b', 'c']);
  expect(asked[1]!.atMs - fromMs).toBeLessThan(3_600);
});

it('a queued command goes to the current leader, not to the one when it was queued', async () => {
  const { time, asked, commit, follow } = memberWith(1, ['b']);
  const committed = Array.from({ length: 150 }, () => commit(100));
  time.clock.at(time.nowMs + 300, () => follow('c'));
  for (const one of committed) expect(await outcomeOf(time, one)).toBe('done');
  expect(asked.filter(({ leader }) => leader === 'b')).toHaveLength(100);
});

it('thousands of commands that wait for a leader share one listener, and continue a few per turn', async () => {
  const { time, asked, commit, follow, listeners } = memberWith(1);
  follow(null);
  const before = listeners();
  const committed = Array.from({ length: 1_000 }, () => commit(100));
  await time.until('all to wait', () => time.timersMs.length >= 1_000);
  expect([listeners(), asked.length]).toEqual([before, 0]);
  follow('b');
  await turn();
  expect(asked.length).toBeLessThanOrEqual(maxInTurn);
  for (const one of committed) expect(await outcomeOf(time, one)).toBe('done');
});

it('a command whose turn comes after its deadline is not sent, and nothing has happened', async () => {
  const { time, asked, commit, follow } = memberWith(1);
  follow(null);
  const committed = commit(100);
  time.clock.at(time.nowMs + 9_999, () => {
    follow('b');
    time.nowMs += 5;
  });
  expect(await outcomeOf(time, committed)).toBe('BUSY');
  expect(asked).toEqual([]);
});

it('a short command is sent again after a second', async () => {
  const { time, asked, commit } = memberWith(100, ['b']);
  expect(await outcomeOf(time, commit(100))).toBe('OUTCOME_UNKNOWN');
  expect(asked.length).toBeGreaterThan(8);
});
