import type { FastifyInstance } from 'fastify';
import type { Clock } from '../../../lib/clock.ts';
import { sleepUntil } from '../../waiting.ts';

/** Far above the result of the largest plan, after a run of weeks on nodes in dozens of regions. */
export const maxAnswerBytes = 64 * 1024 * 1024;

/** Replaces each answer that is too large by an error. */
export function limitAnswers(server: FastifyInstance, maxBytes = maxAnswerBytes): void {
  server.addHook('onSend', (request, _reply, payload) => {
    const isLarge = (typeof payload === 'string' || Buffer.isBuffer(payload)) && Buffer.byteLength(payload) > maxBytes;
    return isLarge ? Promise.reject(new AnswerTooLarge(request.url, maxBytes)) : Promise.resolve(payload);
  });
}

export class AnswerTooLarge extends Error {
  constructor(url: string, maxBytes: number) {
    super(
      `the answer to ${url} would have more than ${maxBytes / 1024 / 1024} MiB; ` +
        'shorten the run, or use fewer scenarios, steps or regions',
    );
  }
}

/** While one answer is late, for instance because there is no leader, the next one waits no longer than this. */
const longestWaitMs = 250;

/**
 * Lets clients that ask at the same time share an answer, so that many of them cost hardly more than one. Each call gets
 * an answer whose computation began after it, so nobody gets an outdated one. After each computation, the node has as
 * much time for other work, such as accepting connections, but no more than `longestWaitMs`.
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
