import fastify from 'fastify';
import { expect, it } from 'vitest';
import { limitAnswers, shared } from '../../../../node/src/server/api/http/answers.ts';
import { errorHandler } from '../../../../node/src/server/api/http/errors.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

/** Computes numbered answers, which arrive when the test says so. */
function numbered() {
  const clock = new ManualClock();
  const started: PromiseWithResolvers<string>[] = [];
  const ask = shared(() => {
    started.push(Promise.withResolvers<string>());
    return started.at(-1)!.promise;
  }, clock);
  /** Lets promises settle, and then advances the clock. */
  const pass = async (ms: number): Promise<void> => {
    for (let turn = 0; turn < 10; turn++) await Promise.resolve();
    clock.advance(ms);
    for (let turn = 0; turn < 10; turn++) await Promise.resolve();
  };
  return { ask, pass, started };
}

it('calls during a computation share the next one, because this one may be outdated', async () => {
  const { ask, pass, started } = numbered();
  const first = ask();
  await pass(20);
  const others = [ask(), ask(), ask()];
  await pass(20);
  expect(started).toHaveLength(1);
  started[0]!.resolve('one');
  expect(await first).toBe('one');
  await pass(40);
  expect(started).toHaveLength(2);
  started[1]!.resolve('two');
  expect(await Promise.all(others)).toEqual(['two', 'two', 'two']);
});

it('after a computation there is as much time for other work', async () => {
  const { ask, pass, started } = numbered();
  void ask();
  await pass(100);
  started[0]!.resolve('one');
  await pass(0);
  void ask();
  await pass(99);
  expect(started).toHaveLength(1);
  await pass(1);
  expect(started).toHaveLength(2);
});

it('an answer that does not arrive delays the others by half a second at most', async () => {
  const { ask, pass, started } = numbered();
  void ask();
  await pass(0);
  const second = ask();
  await pass(250);
  await pass(250);
  started[1]!.resolve('two');
  expect(await second).toBe('two');
});

it('a failed computation fails for those who share it, and for nobody else', async () => {
  const { ask, pass, started } = numbered();
  const failing = [ask(), ask()].map((answer) => answer.catch((error: unknown) => error));
  await pass(0);
  started[0]!.reject(new Error('no run'));
  expect(await Promise.all(failing)).toEqual([new Error('no run'), new Error('no run')]);
  const next = ask();
  await pass(0);
  started[1]!.resolve('two');
  expect(await next).toBe('two');
});

it('an answer that is too large becomes an error that names the remedy', async () => {
  const server = fastify();
  limitAnswers(server, 1024 * 1024);
  server.setErrorHandler(errorHandler(silentLog));
  server.get('/text', () => 'x'.repeat(1024 * 1024));
  server.get('/bytes', () => Buffer.alloc(1024 * 1024 + 1));
  expect((await server.inject('/text')).statusCode).toBe(200);
  const refused = await server.inject('/bytes');
  expect(refused.statusCode).toBe(500);
  expect(refused.headers['content-type']).toContain('application/json');
  expect(refused.json()).toEqual({
    error: {
      code: 'ANSWER_TOO_LARGE',
      message:
        'the response to /bytes would be larger than 1 MiB; shorten the run, or use fewer scenarios, steps or regions',
      retryable: false,
    },
  });
});
