import type { FastifyInstance } from 'fastify';
import { type Clock, sleepUntil } from '../../../lib/clock.ts';

/** Far larger than the result of the largest plan, even after a run of weeks on nodes in dozens of regions. */
export const maxAnswerBytes = 64 * 1024 * 1024;

/** Replaces a response that is too large with an error. */
export function limitAnswers(server: FastifyInstance, maxBytes = maxAnswerBytes): void {
  server.addHook('onSend', (request, _reply, payload) => {
    const isLarge = (typeof payload === 'string' || Buffer.isBuffer(payload)) && Buffer.byteLength(payload) > maxBytes;
    return isLarge ? Promise.reject(new AnswerTooLarge(request.url, maxBytes)) : Promise.resolve(payload);
  });
}

export class AnswerTooLarge extends Error {
  constructor(url: string, maxBytes: number) {
    super(
      `the response to ${url} would be larger than ${maxBytes / 1024 / 1024} MiB; ` +
        'shorten the run, or use fewer scenarios, steps or regions',
    );
  }
}

/** If a computation is slow, for example because there is no leader, the next one waits at most this long for it. */
const longestWaitMs = 250;

/**
 * Lets concurrent calls share one computation, so that many clients cost hardly more than one. A call always gets the
 * result of a computation that began after the call, so no result is stale. After each computation, the node pauses for
 * as long as the computation took (at most `longestWaitMs`), to do other work such as accepting connections.
 */
export function shared<Answer>(compute: () => Promise<Answer>, clock: Clock): () => Promise<Answer> {
  let free = Promise.resolve();
  let next: Promise<Answer> | null = null;
  return () => {
    next ??= free.then(() => {
      next = null;
      const startedMs = clock.nowMs();
      const answer = compute();
      const ended = answer.then(
        () => undefined,
        () => undefined,
      );
      free = Promise.race([ended, sleepUntil(clock, startedMs + longestWaitMs)]).then(() => {
        const nowMs = clock.nowMs();
        return sleepUntil(clock, nowMs + Math.min(longestWaitMs, nowMs - startedMs));
      });
      return answer;
    });
    return next;
  };
}
