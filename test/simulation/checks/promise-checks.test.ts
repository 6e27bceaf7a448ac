import { expect, it } from 'vitest';
import type { Message } from '../../../node/src/consensus/raft/messages.ts';
import type { Entry } from '../../../node/src/consensus/raft/types.ts';
import { require } from './checks.ts';
import { DurableState } from '../world/disk.ts';
import { PromiseChecks } from './promise-checks.ts';

const entry = (index: number, term: number): Entry => ({ index, term, kind: 'command', data: new Uint8Array() });

/**
 * Acknowledges the second entry of the leader of term 3, which belongs to that term, with a log of these terms on disk.
 */
function acknowledge(...terms: number[]): void {
  const checks = new PromiseChecks(require, () => 'n1');
  const durable = new DurableState();
  durable.apply({
    ticket: 1,
    truncateFrom: null,
    base: null,
    hardState: { term: 3, votedFor: null, foundedElsewhere: false },
    entries: terms.map((term, at) => entry(at + 1, term)),
  });
  const sending = (id: string, message: Message): void =>
    checks.sending({ id, incarnation: `${id}-disk` }, message, () => durable);
  const there = { from: 'n1', to: 'n2', term: 3 };
  sending('n1', {
    kind: 'appendRequest',
    ...there,
    prevLogIndex: 1,
    prevLogTerm: 1,
    entries: [entry(2, 3)],
    commitIndex: 0,
  });
  const back = { from: 'n2', to: 'n1', term: 3 };
  sending('n2', { kind: 'appendResponse', ...back, success: true, index: 2, hintIndex: 0, hintTerm: 0 });
}

it("an acknowledgement is compared with the leader's entry at that index, not just with the index", () => {
  expect(() => acknowledge(1, 3)).not.toThrow();
  expect(() => acknowledge(1)).toThrow('promise is durable: n2 acknowledges 2 with 1 on disk');
  expect(() => acknowledge(1, 2)).toThrow('promise is durable: n2 acknowledges 2 of term 3, and has another');
});
