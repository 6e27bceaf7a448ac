import { decodeEnvelope, encodeCommand, encodeOpen } from '../../../node/src/consensus/member/sessions/envelope.ts';
import type { Sessions } from '../../../node/src/consensus/member/sessions/sessions.ts';
import { encodeSessions, headOf, splitSnapshot } from '../../../node/src/consensus/member/sessions/table-format.ts';
import type { KeptSession } from '../../../node/src/consensus/member/sessions/table-format.ts';
import type { CreateSessions } from './machine.ts';
import { asText, createSessions, sessionLimits } from './machine.ts';

/**
 * Bugs of client sessions, wrapped around them. If the simulator does not find them here, it would not find them in the
 * sessions either.
 */
export interface SessionMutant {
  readonly name: string;
  readonly withinSeeds: number;
  /** The failures that reveal it. One bug may cause several, and whichever comes first counts. */
  readonly foundAs: RegExp;
  readonly create: CreateSessions;
}

type Kept = KeptSession<number>;

/** Passes the session table in each snapshot through `change`. */
function inSnapshots(change: (sessions: Kept[]) => Kept[]): CreateSessions {
  return (list, id) => {
    const sessions = createSessions(list, id);
    const whole = sessions.snapshot!;
    const snapshot = (): Uint8Array => changed(Buffer.concat([...whole()]), change);
    return Object.assign(sessions, { snapshot });
  };
}

function changed(snapshot: Uint8Array, change: (sessions: Kept[]) => Kept[]): Uint8Array {
  const { sessions, state } = splitSnapshot(snapshot, asText);
  const table = Buffer.concat([...encodeSessions(change([...sessions]), asText)]);
  return Buffer.concat([headOf(table.byteLength), table, state]);
}

/** Passes each command through `rewrite` before it is applied. */
function rewritten(rewrite: (data: Uint8Array) => Uint8Array): CreateSessions {
  return (list, id) => {
    const sessions = createSessions(list, id);
    const apply = sessions.apply.bind(sessions);
    const instead: Sessions<number>['apply'] = (data, at) => apply(rewrite(data), at);
    return Object.assign(sessions, { apply: instead });
  };
}

/** A repeated command runs again. */
const runsCopies: CreateSessions = (list, id) => {
  const seen = new Set<string>();
  return rewritten((data) => {
    const envelope = decodeEnvelope(data);
    if (envelope?.kind !== 'command') return data;
    const key = `${envelope.session}/${envelope.sequence}`;
    if (seen.has(key)) list.apply(envelope.command);
    seen.add(key);
    return data;
  })(list, id);
};

/** Treats clients as if each had only one command pending at a time. */
const keepsOneAnswer = rewritten((data) => {
  const envelope = decodeEnvelope(data);
  if (envelope?.kind !== 'command') return data;
  const { session, sequence, command } = envelope;
  return encodeCommand(session, sequence, sequence, command);
});

/** Members disagree on which session to forget first. */
const expiresElsewhere: CreateSessions = (list, id) => {
  const maxSessions = sessionLimits.maxSessions - 1;
  return rewritten((data) => {
    const envelope = decodeEnvelope(data);
    if (envelope?.kind !== 'open' || id !== 'n0') return data;
    return encodeOpen(envelope.nonce, { ...envelope.limits, maxSessions });
  })(list, id);
};

const otherState = /misses|all apply the same|acknowledged and lost|the snapshots of/;

export const sessionMutants: readonly SessionMutant[] = [
  {
    name: 'forgets the answered sequence numbers at a snapshot',
    withinSeeds: 40,
    foundAs: /all apply the same|applied twice|refused and applied|the snapshots of/,
    create: inSnapshots((sessions) => sessions.map((session) => ({ ...session, replies: new Map() }))),
  },
  {
    name: 'forgets the sessions at a snapshot',
    withinSeeds: 5,
    foundAs: otherState,
    create: inSnapshots(() => []),
  },
  {
    name: 'forgets at a snapshot which session was used last',
    withinSeeds: 5,
    foundAs: otherState,
    create: inSnapshots((sessions) => sessions.toSorted((a, b) => a.id - b.id)),
  },
  {
    name: 'runs repeated commands',
    withinSeeds: 5,
    foundAs: /applied twice|all apply the same|refused and applied|the snapshots of/,
    create: runsCopies,
  },
  { name: 'remembers only one answer', withinSeeds: 5, foundAs: /abandoned/, create: keepsOneAnswer },
  {
    name: 'expires other sessions on each member',
    withinSeeds: 5,
    foundAs: otherState,
    create: expiresElsewhere,
  },
];
