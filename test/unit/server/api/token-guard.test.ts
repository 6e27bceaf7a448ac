import { beforeEach, describe, expect, it } from 'vitest';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { TokenGuard } from '../../../../node/src/server/api/http/token-guard.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

const right = 'correct-horse-battery';
let clock: ManualClock;
let guard: TokenGuard;
let warned: string[];

beforeEach(() => {
  [clock, warned] = [new ManualClock(), []];
  const log = { ...silentLog, warn: (_fields: object, message: string) => void warned.push(message) };
  guard = new TokenGuard({ token: () => right, clock, log });
});

/** Sends a request, and returns the list that its status joins when it is answered; 200 means that it may pass. */
function ask(token: string, from = '10.0.0.9', statuses: number[] = []): number[] {
  void guard
    .check({ authorization: `Bearer ${token}`, from, asked: 'POST /stop' })
    .then((refusal) => statuses.push(refusal?.status ?? 200));
  return statuses;
}
const settled = (): Promise<void> => new Promise(setImmediate);

describe('an address that keeps sending wrong tokens', () => {
  it('gets four answers a second after the first five, and no more by asking many times at once', async () => {
    const statuses: number[] = [];
    for (let count = 0; count < 100; count += 1) ask('wrong', undefined, statuses);
    await settled();
    expect(statuses.filter((status) => status === 401)).toHaveLength(5);
    expect(statuses.filter((status) => status === 429)).toHaveLength(87);
    clock.advance(1_000);
    await settled();
    expect(statuses.filter((status) => status === 401)).toHaveLength(9);
    clock.advance(1_000);
    await settled();
    expect(statuses).toHaveLength(100);
  });

  it('does not keep out the right token, neither from there nor from elsewhere', async () => {
    for (let count = 0; count < 8; count += 1) ask('wrong');
    const [here, elsewhere] = [ask(right), ask(right, '127.0.0.1')];
    await settled();
    expect([here, elsewhere]).toEqual([[200], [200]]);
    for (let count = 0; count < 100; count += 1) ask('wrong');
    const afterFlood = ask(right, '127.0.0.1');
    await settled();
    expect(afterFlood).toEqual([200]);
  });

  it('is answered at once again after ten quiet minutes', async () => {
    for (let count = 0; count < 8; count += 1) ask('wrong');
    clock.advance(600_000);
    const later = ask('wrong');
    await settled();
    expect(later).toEqual([401]);
  });

  it('is in the log at once, and then once a minute with the number of attempts', () => {
    for (let count = 0; count < 3; count += 1) ask('wrong');
    expect(warned).toEqual(['refused POST /stop from 10.0.0.9, which did not send the right API token']);
    clock.advance(60_000);
    ask('wrong');
    expect(warned[1]).toContain('from 10.0.0.9, which did not send the right API token (3 more times');
  });
});

it('remembers a limited number of addresses, and forgets the one that has been quiet for longest', async () => {
  for (let count = 0; count < 6; count += 1) ask('wrong', 'first');
  for (let count = 0; count < 6; count += 1) ask('wrong', 'second');
  for (let other = 0; other < 999; other += 1) ask('wrong', `other ${other}`);
  const [first, second] = [ask('wrong', 'first'), ask('wrong', 'second')];
  await settled();
  // Remembering the first one again has made the guard forget the second one.
  expect([first, second]).toEqual([[401], [401]]);
  const again = ask('wrong', 'other 998');
  for (let count = 0; count < 4; count += 1) ask('wrong', 'other 998', again);
  await settled();
  expect(again).toHaveLength(4);
});
