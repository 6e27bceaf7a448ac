import { expect, it } from 'vitest';
import { TuttiError } from '../../../node/src/lib/errors.ts';
import { type PollingOptions, startPolling } from '../../../node/src/lib/async/polling.ts';
import { ManualClock } from '../../support/manual-clock.ts';

/** Polls a service that gives these answers in turn, and rejects if one is an error. */
function poll(answers: (string | Error)[], more: Partial<PollingOptions<string>> = {}) {
  const clock = new ManualClock();
  const requestedMs: number[] = [];
  const received: string[] = [];
  const end = startPolling<string>({
    request: () => {
      requestedMs.push(clock.nowMs());
      const answer = answers.shift() ?? 'nothing new';
      return answer instanceof Error ? Promise.reject(answer) : Promise.resolve(answer);
    },
    onAnswer: (answer) => {
      received.push(answer);
      return 250;
    },
    onFailure: ({ message }) => received.push(message),
    backoff: { firstMs: 1_000, maxMs: 4_000 },
    clock,
    random: () => 0,
    ...more,
  });
  const fromMs = clock.nowMs();
  /** Lets pending answers arrive, then advances the clock. */
  const pass = async (ms: number): Promise<void> => {
    for (let turn = 0; turn < 5; turn++) await Promise.resolve();
    clock.advance(ms);
    for (let turn = 0; turn < 5; turn++) await Promise.resolve();
  };
  return { end, received, pass, requestedMs: () => requestedMs.map((ms) => ms - fromMs) };
}
const refused = new TuttiError('BUSY', 'refused');

it('repeats the request when it is due, with growing pauses after failures until one succeeds', async () => {
  const polling = poll(['one', refused, refused, refused, refused, 'two', refused]);
  for (const ms of [250, 1_000, 2_000, 4_000, 4_000, 250, 1_000]) await polling.pass(ms);
  expect(polling.received).toEqual(['one', ...Array<string>(4).fill('refused'), 'two', 'refused', 'nothing new']);
  expect(polling.requestedMs()).toEqual([0, 250, 1_250, 3_250, 7_250, 11_250, 11_500, 12_500]);
  polling.end();
});

it('never pauses for less than the minimum', async () => {
  const polling = poll([refused], { minPauseMs: 3_000 });
  await polling.pass(2_999);
  expect(polling.requestedMs()).toEqual([0]);
  await polling.pass(1);
  expect(polling.requestedMs()).toEqual([0, 3_000]);
});

it('makes no further request once it has been stopped, even by its own callback', async () => {
  const polling = poll(['one', 'two'], {
    onAnswer: () => {
      polling.end();
      return 0;
    },
  });
  await polling.pass(60_000);
  expect(polling.requestedMs()).toEqual([0]);
});
