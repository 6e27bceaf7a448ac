import type { ErrorReason } from '../../lib/error-reasons.ts';
import type { ErrorCode, TuttiError } from '../../lib/errors.ts';
import type { NodeId } from '../raft/types.ts';

/** The HTTP status of each consensus error. A code that is missing here is a failure of the member, and gets 500. */
const consensusStatus: Partial<Record<ErrorCode, number>> = {
  UNAUTHORIZED: 401,
  CHANGE_IMPOSSIBLE: 409,
  CHANGE_IN_PROGRESS: 409,
  MEMBERS_CHANGED: 409,
  NOT_CAUGHT_UP: 409,
  NOT_SET_UP: 409,
  QUORUM_AT_RISK: 409,
  TRANSFER_FAILED: 409,
  TOO_LARGE: 413,
  BUSY: 429,
  NOT_LEADER: 503,
  NO_LEADER: 503,
  PEER_LOST: 503,
  PEER_UNREACHABLE: 503,
  SESSION_EXPIRED: 503,
  SHUTTING_DOWN: 503,
  OUTCOME_UNKNOWN: 504,
  TIMEOUT: 504,
};

/** Returns the HTTP status of an error: 404 if it concerns a member that does not exist. */
export function statusOfError({ code, reason }: TuttiError): number {
  return reason === 'nodeNotFound' ? 404 : (consensusStatus[code] ?? 500);
}

/** The body of every error response. */
export interface AdminErrorBody {
  readonly error: string;
  readonly code: string;
  readonly reason: ErrorReason | null;
  readonly retryable: boolean;
  readonly leader_id: NodeId | null;
}

/** An invalid request. The message says what is expected, and never repeats what was sent. */
export class BadAdminRequest extends Error {
  /** fastify reads the HTTP status from a property of this name. */
  readonly statusCode: number;

  constructor(message: string, statusCode = 400) {
    super(message);
    this.statusCode = statusCode;
  }
}
