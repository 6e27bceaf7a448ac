import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { watchConsul } from '../../../../node/src/integrations/consul/watch.ts';
import { type KvEntry, readKey } from '../../../../node/src/integrations/consul/kv.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { FakeConsul, kvBody } from './fake-consul.ts';

const patience = { timeout: 10_000, interval: 5 };

describe('a watch of a key', () => {
  let consul: FakeConsul;
  let clock: ManualClock;
  let seen: (string | null)[];
  let failures: string[];
  let end: () => void;

  beforeEach(async () => {
    consul = await FakeConsul.start();
    clock = new ManualClock();
    [seen, failures] = [[], []];
    end = () => undefined;
  });
  afterEach(async () => {
    end();
    await consul.stop();
  });

  const open = (fromIndex = 0): void => {
    end = watchConsul<KvEntry | null>({
      ask: (request) => readKey(consul.address, 'a/key', request),
      fromIndex,
      onValue: (entry) => seen.push(entry?.text ?? null),
      onFailure: ({ message }) => failures.push(message),
      clock,
      random: () => 0.5,
    });
  };
  const question = async (number: number): Promise<FakeConsul['requests'][number]> => {
    await vi.waitFor(() => expect(consul.requests).toHaveLength(number), patience);
    return consul.requests[number - 1]!;
  };
  const heard = (count: number): Promise<unknown> =>
    vi.waitFor(() => expect(seen.length + failures.length).toBe(count), patience);

  it('reads the current value, then waits at the index of the answer', async () => {
    open();
    const first = await question(1);
    expect([first.path, first.query.get('index'), first.query.get('wait')]).toEqual(['/v1/kv/a/key', '0', '10s']);
    first.answer(200, 17, kvBody('one', 17));
    await heard(1);
    clock.advance(250);
    const second = await question(2);
    expect(second.query.get('index')).toBe('17');
    second.answer(200, 21, kvBody('two', 21));
    await heard(2);
    expect(seen).toEqual(['one', 'two']);
  });

  it('asks at most once in a quarter of a second, however fast the answers change', async () => {
    open();
    for (let round = 1; round <= 4; round += 1) {
      (await question(round)).answer(200, round, kvBody(`${round}`, round));
      await heard(round);
      clock.advance(249);
      expect(consul.requests).toHaveLength(round);
      clock.advance(1);
    }
    await question(5);
  });

  it('reads again at once when the index goes back, because Consul was restored', async () => {
    open(100);
    (await question(1)).answer(200, 5, kvBody('restored', 5));
    await heard(1);
    clock.advance(250);
    expect((await question(2)).query.get('index')).toBe('0');
  });

  it.each([null, 0, -3])('never waits at index 0, where Consul does not wait (answered: %s)', async (index) => {
    open();
    (await question(1)).answer(404, index, '');
    await heard(1);
    expect(seen).toEqual([null]);
    clock.advance(250);
    expect((await question(2)).query.get('index')).toBe('1');
  });

  it('pauses longer after each failure in a row, then reads the value again, because it may have missed a change', async () => {
    open(17);
    (await question(1)).answer(500, null, 'No cluster leader');
    await heard(1);
    clock.advance(749);
    expect(consul.requests).toHaveLength(1);
    clock.advance(1);
    const second = await question(2);
    expect(second.query.get('index')).toBe('0');
    second.hangUp();
    await heard(2);
    clock.advance(1_499);
    expect(consul.requests).toHaveLength(2);
    clock.advance(1);
    (await question(3)).answer(200, 30, kvBody('back', 30));
    await heard(3);
    clock.advance(250);
    const fourth = await question(4);
    expect(fourth.query.get('index')).toBe('30');
    fourth.answer(429, null, 'rate limit exceeded');
    await heard(4);
    clock.advance(749);
    expect(consul.requests).toHaveLength(4);
    expect(failures.map((each) => /responded with \d+|hang up/.exec(each)?.[0])).toEqual([
      'responded with 500',
      'hang up',
      'responded with 429',
    ]);
  });

  it('sends no requests after its end, and ignores the answer to the last one', async () => {
    open();
    const first = await question(1);
    end();
    first.answer(200, 3, kvBody('late', 3));
    clock.advance(60_000);
    // Once this request has its answer, any earlier request of the watch would have arrived.
    consul.onRequest = (request) => request.answer(200, 3, kvBody('ours', 3));
    await readKey(consul.address, 'another', { timeoutMs: 5_000 });
    expect([seen, failures, consul.requests.map(({ path }) => path)]).toEqual([
      [],
      [],
      ['/v1/kv/a/key', '/v1/kv/another'],
    ]);
  });
});
