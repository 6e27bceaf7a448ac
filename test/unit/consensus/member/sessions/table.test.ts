import { describe, expect, it } from 'vitest';
import { decodeEnvelope, encodeCommand } from '../../../../../node/src/consensus/member/sessions/envelope.ts';
import { defaultSessionLimits, SessionTable } from '../../../../../node/src/consensus/member/sessions/table.ts';
import type { SessionLimits } from '../../../../../node/src/consensus/member/sessions/table.ts';

describe('the session table', () => {
  const tableWith = (limits: Partial<SessionLimits>, ...opened: number[]): SessionTable<number> => {
    const sessions = new SessionTable<number>();
    for (const session of opened) sessions.open(session, { ...defaultSessionLimits, ...limits });
    return sessions;
  };
  let applied = 0;
  const count = (): number => ++applied;

  it('is limited in sessions, of which the least recently used expires, and in answers', () => {
    const limits = { maxSessions: 2, maxPending: 1 };
    const sessions = tableWith(limits, 1, 2);
    sessions.run(1, 1, 1, count);
    sessions.open(3, limits);
    expect(sessions.size).toBe(2);
    const before = applied;
    expect(sessions.run(2, 1, 1, count)).toEqual({ kind: 'expired' });
    expect(sessions.run(1, 2, 1, count)).toEqual({ kind: 'tooMany' });
    expect(applied).toBe(before);
    expect(sessions.run(1, 2, 2, count)).toMatchObject({ kind: 'done' });
  });
});

it('decodes what a session adds to a command, and nothing else', () => {
  const command = Buffer.from('x');
  const envelope = { kind: 'command', session: 2 ** 50, sequence: 3, firstPending: 2 };
  expect(decodeEnvelope(encodeCommand(2 ** 50, 3, 2, command))).toMatchObject(envelope);
  const marked = encodeCommand(1, 1, 1, command);
  const others = [
    ...['', 'x', '\u0002short', '\u0001neither'].map((text) => Buffer.from(text)),
    // As a program may encode its own commands: a kind, then numbers of 8 bytes.
    ...[17, 25, 33].flatMap((length) => [1, 2].map((kind) => Buffer.from([kind, ...Buffer.alloc(length - 1)]))),
    ...Array.from(marked.subarray(0, -command.length), (_, length) => marked.subarray(0, length)),
  ];
  for (const other of others) expect(decodeEnvelope(other)).toBeNull();
});
