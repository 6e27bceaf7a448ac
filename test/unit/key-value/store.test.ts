import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Answer, Command, Write } from '../../../examples/key-value/commands.ts';
import { isWrite, maxNameBytes, maxValueBytes, problemOf } from '../../../examples/key-value/commands.ts';
import { decodeWrite, encodeWrite, formatVersion } from '../../../examples/key-value/log-format.ts';
import { KeyValueStore, maxRememberedRequests } from '../../../examples/key-value/store.ts';

/** The state machine as the consensus drives it: commands in order, each with its index. */
class Driven {
  readonly store = new KeyValueStore();
  #index = 0;

  apply(command: Command): Answer {
    if (!isWrite(command)) return this.store.look(command);
    return this.store.apply(encodeWrite(command), { index: ++this.#index });
  }
}

const set = (key: string, value: string, requestId: string | null = null): Command => {
  return { op: 'set', key, value, requestId };
};
const swap = (expected: string | null, value: string, requestId: string | null = null): Command => {
  return { op: 'compareAndSet', key: 'k', expected, value, requestId };
};
const get: Command = { op: 'get', key: 'k' };

const name = fc.constantFrom('k', 'l', 'm', '__proto__');
const requestId = fc.option(fc.constantFrom('r1', 'r2', 'r3'));
const commands: fc.Arbitrary<Command> = fc.oneof(
  fc.record({ op: fc.constant('set' as const), key: name, value: fc.string({ unit: 'binary' }), requestId }),
  fc.record({
    op: fc.constant('compareAndSet' as const),
    key: name,
    expected: fc.option(fc.constantFrom('', 'v')),
    value: fc.constantFrom('', 'v'),
    requestId,
  }),
  fc.record({ op: fc.constant('addToSet' as const), set: name, member: name, requestId }),
  fc.record({ op: fc.constant('get' as const), key: name }),
  fc.record({ op: fc.constant('members' as const), set: name }),
);

describe('the key-value store', () => {
  it('continues from a snapshot of any moment as if it had applied everything itself, whatever is applied while that is written', () => {
    fc.assert(
      fc.property(fc.array(commands, { maxLength: 30 }), fc.nat(), (all, cut) => {
        const writes = all.filter(isWrite);
        const [whole, other] = [new KeyValueStore(), new KeyValueStore()];
        const at = writes.length === 0 ? 0 : cut % writes.length;
        const apply = (store: KeyValueStore, from: number, to: number): Answer[] =>
          writes.slice(from, to).map((write, i) => store.apply(encodeWrite(write), { index: from + i + 1 }));
        apply(whole, 0, at);
        const pieces = whole.snapshot()[Symbol.iterator]();
        const written = [(pieces.next() as IteratorYieldResult<Uint8Array>).value];
        const answers = apply(whole, at, writes.length);
        for (let next = pieces.next(); next.done !== true; next = pieces.next()) written.push(next.value);
        other.restore(Buffer.concat(written));
        expect(apply(other, at, writes.length)).toEqual(answers);
        expect(other.digest()).toBe(whole.digest());
      }),
    );
  });

  it('ends the member at a command or snapshot of a newer build, and accepts those of an older one', () => {
    const store = new KeyValueStore();
    const newer = encodeWrite({ op: 'set', key: 'k', value: 'v', requestId: null });
    newer.writeUInt8(formatVersion + 1);
    expect(() => store.apply(newer, { index: 1 })).toThrow(`format version ${formatVersion + 1}`);
    expect(store.digest()).toBe(new KeyValueStore().digest());
    const older = Buffer.from(JSON.stringify({ version: 1, op: 'set', key: 'k', value: 'v', requestId: null }));
    expect(store.apply(older, { index: 1 })).toMatchObject({ kind: 'written' });
    const [first] = [...store.snapshot()].map((line) => Buffer.from(line).toString());
    // The size by which a member decides whether its store is full. After a snapshot of an older build it must agree
    // with the others'.
    expect(first).toContain('"storedBytes":66');
    const withVersion = (version: number): Buffer =>
      Buffer.from(first!.replace(`"version":${formatVersion}`, `"version":${version}`));
    expect(() => store.restore(withVersion(formatVersion + 1))).toThrow(`format version ${formatVersion + 1}`);
    const restored = new KeyValueStore();
    restored.restore(Buffer.concat([withVersion(1), ...[...store.snapshot()].slice(1)]));
    for (const each of [store, restored]) {
      each.apply(encodeWrite({ op: 'set', key: 'k', value: 'é', requestId: null }), { index: 2 });
    }
    expect(restored.digest()).toBe(store.digest());
  });

  it('decodes each write as it was encoded, whatever its texts are, except lone surrogates, which are refused', () => {
    const text = fc.string({ unit: 'binary' }).filter((each) => each.isWellFormed());
    const written: fc.Arbitrary<Write> = fc.oneof(
      fc.record({ op: fc.constant('set' as const), requestId: fc.option(text), key: text, value: text }),
      fc.record({
        op: fc.constant('compareAndSet' as const),
        requestId: fc.option(text),
        key: text,
        expected: fc.option(text),
        value: text,
      }),
      fc.record({ op: fc.constant('addToSet' as const), requestId: fc.option(text), set: text, member: text }),
    );
    fc.assert(
      fc.property(written, (write) => {
        expect(decodeWrite(encodeWrite(write))).toEqual(write);
      }),
    );
    expect([problemOf(set('k', '\ud800')), problemOf(set('\ud800', 'v')), problemOf(swap('\ud801', 'v'))]).toEqual([
      'value: not well-formed Unicode',
      'key: not well-formed Unicode',
      'expected: not well-formed Unicode',
    ]);
  });

  it('swaps only the expected value, where null means that the key does not exist', () => {
    const driven = new Driven();
    expect(driven.apply(swap('a', 'b'))).toEqual({ kind: 'unchanged', index: 1, because: 'mismatch' });
    expect(driven.apply(swap(null, ''))).toEqual({ kind: 'written', index: 2 });
    expect(driven.apply(swap(null, 'x'))).toEqual({ kind: 'unchanged', index: 3, because: 'mismatch' });
    expect(driven.apply(swap('', 'b'))).toEqual({ kind: 'written', index: 4 });
    expect(driven.apply(get)).toEqual({ kind: 'value', index: 4, value: 'b' });
  });

  it('treats a repeated request id as the same write and returns the first answer, even a refusal (Raft paper, section 8)', () => {
    const driven = new Driven();
    const first = driven.apply(swap(null, 'a', 'r1'));
    driven.apply(set('k', 'b'));
    expect(driven.apply(swap(null, 'a', 'r1'))).toEqual(first);
    expect(driven.apply(get)).toMatchObject({ value: 'b' });
    const refused = driven.apply(swap('z', 'c', 'r2'));
    driven.apply(set('k', 'z'));
    expect(driven.apply(swap('z', 'c', 'r2'))).toEqual(refused);
    expect(driven.apply(get)).toMatchObject({ value: 'z' });
  });

  it('remembers the promised number of request ids, and forgets the oldest', () => {
    const driven = new Driven();
    driven.apply(swap(null, 'a', 'first'));
    for (let at = 1; at < maxRememberedRequests; at++) driven.apply(set('other', 'x', `r${at}`));
    expect(driven.apply(swap(null, 'a', 'first'))).toMatchObject({ kind: 'written' });
    driven.apply(set('other', 'x', 'one more'));
    expect(driven.apply(swap(null, 'a', 'first'))).toMatchObject({ kind: 'unchanged' });
  });

  it('accepts nothing more when it is full, and does again when a value became smaller', () => {
    const driven = new Driven();
    const value = 'x'.repeat(maxValueBytes);
    let answer = driven.apply(set('0', value));
    let count = 1;
    for (; answer.kind === 'written' && count < 2_000; count++) answer = driven.apply(set(`${count}`, value));
    expect(answer).toMatchObject({ kind: 'unchanged', because: 'full' });
    expect(count).toBeLessThan(1_030);
    expect(driven.apply({ op: 'get', key: `${count - 1}` })).toMatchObject({ value: null });
    expect(driven.apply(set('0', ''))).toMatchObject({ kind: 'written' });
    expect(driven.apply(set(`${count}`, value.slice(1024)))).toMatchObject({ kind: 'written' });
  });
});

describe('the checks before a command is proposed', () => {
  it('limit names and values in bytes, not characters', () => {
    expect(problemOf(set('é'.repeat(maxNameBytes / 2), 'x'.repeat(maxValueBytes)))).toBeNull();
    expect(problemOf(set('é'.repeat(maxNameBytes / 2 + 1), ''))).toContain('1 to 256 bytes, not 258');
    expect(problemOf(set('', ''))).toContain('1 to 256 bytes, not 0');
    expect(problemOf(set('k', 'x'.repeat(maxValueBytes + 1)))).toContain('value: 65537 bytes');
    expect(problemOf(set('k', '', ''))).toContain('a request id');
    expect(problemOf(swap('x'.repeat(maxValueBytes + 1), ''))).toContain('expected: 65537 bytes');
    expect(problemOf({ op: 'addToSet', set: 's', member: '', requestId: null })).toContain('a member');
    expect(problemOf({ op: 'members', set: '' })).toContain('a set');
  });
});
