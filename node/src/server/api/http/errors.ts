import type { FastifyError, FastifyReply, FastifyRequest } from 'fastify';
import { statusOfError } from '../../../consensus/admin/errors.ts';
import type { ErrorReason } from '../../../lib/error-reasons.ts';
import { type ErrorCode, TuttiError } from '../../../lib/errors.ts';
import type { Log } from '../../../lib/log.ts';
import { InvalidPlanError } from '../../../load/plan/check/check-plan.ts';
import { largeFilesRemedy } from '../../../load/plan/files/plan-files.ts';
import type { PlanProblem } from '../../../load/plan/plan.ts';
import type { RequestRefusal } from './access.ts';
import { AnswerTooLarge } from './answers.ts';

/**
 * The HTTP status of each error code, besides those of the consensus. A code that is missing in both tables is a bug or a
 * failure of the node, and gets 500.
 */
const httpStatus: Partial<Record<ErrorCode, number>> = {
  PLAN_INVALID: 400,
  RUN_NOT_FOUND: 404,
  RUN_IN_PROGRESS: 409,
  STALE_COMMAND: 409,
  UPGRADE_NEEDED: 409,
  NO_SOURCE: 409,
  // As draft-ietf-httpapi-idempotency-key-header requires (section 2.7).
  KEY_REUSED: 422,
  SOURCE_FAILED: 502,
  // Once the API answers, the only setting that is still read is the plan file.
  SETTINGS_INVALID: 502,
  CONSUL_FAILED: 502,
  GCS_FAILED: 502,
};

export interface ErrorBody {
  readonly error: {
    readonly code: string;
    readonly message: string;
    readonly retryable: boolean;
    /** Which condition of the consensus it is, if any. */
    readonly reason?: ErrorReason;
    /** What the message lists, if this node itself has checked the plan. */
    readonly problems?: readonly PlanProblem[];
  };
}

/** Turns an error of a handler into a status, a code and a message that tells people what to do. */
export function errorHandler(
  log: Log,
): (error: FastifyError | Error, request: FastifyRequest, reply: FastifyReply) => FastifyReply {
  return (error, request, reply) => {
    if (error instanceof TuttiError) {
      const status = httpStatus[error.code] ?? statusOfError(error);
      if (status === 500) log.error({ code: error.code, url: request.routeOptions.url }, error.message);
      const body = errorBody(error.code, error.message, error.isRetryable, error.reason);
      return reply
        .code(status)
        .send(error instanceof InvalidPlanError ? { error: { ...body.error, problems: error.problems } } : body);
    }
    if ('code' in error && error.code === 'FST_ERR_CTP_BODY_TOO_LARGE') {
      const isForm = request.headers['content-type']?.startsWith('multipart/') === true;
      const message = isForm
        ? `the form is larger than a plan with 4 MiB of files; ${largeFilesRemedy}`
        : `the body is larger than ${request.routeOptions.bodyLimit} bytes`;
      return reply.code(413).send(errorBody('TOO_LARGE', message, false));
    }
    if (error instanceof AnswerTooLarge)
      return reply.code(500).send(errorBody('ANSWER_TOO_LARGE', error.message, false));
    const status = 'statusCode' in error && typeof error.statusCode === 'number' ? error.statusCode : 500;
    if (status >= 500) log.error({ url: request.routeOptions.url, error: error.stack }, 'request failed');
    return reply.code(status).send(errorBody(codeOf(status), error.message, false));
  };
}

/** Clients get our codes instead of the framework's. */
function codeOf(status: number): string {
  if (status >= 500) return 'INTERNAL';
  return status === 415 ? 'UNSUPPORTED_MEDIA_TYPE' : 'BAD_REQUEST';
}

/** Returns an error for a handler to throw, which becomes 400 with this message. */
export function badRequest(message: string): Error {
  return Object.assign(new Error(message), { statusCode: 400 });
}

export async function sendRefusal(reply: FastifyReply, refusal: RequestRefusal): Promise<void> {
  if (refusal === null) return;
  const code = { 401: 'UNAUTHORIZED', 403: 'FORBIDDEN', 415: 'UNSUPPORTED_MEDIA_TYPE', 429: 'BUSY' }[refusal.status];
  if (refusal.status === 401) void reply.header('www-authenticate', 'Bearer');
  if (refusal.status === 429) void reply.header('retry-after', '1');
  await reply.code(refusal.status).send(errorBody(code, refusal.message, refusal.status === 429));
}

export const errorBody = (
  code: string,
  message: string,
  retryable: boolean,
  reason: ErrorReason | null = null,
): ErrorBody => ({
  error: { code, message, retryable, ...(reason !== null && { reason }) },
});
