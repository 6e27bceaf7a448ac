import { type ErrorReason, errorReasons } from './error-reasons.ts';

/**
 * The only error class of tutti. `code` is stable and documented in docs/reference/errors.md; `message` says what
 * happened and what to do about it. Whether a retry may help depends on the code and the reason, so no caller decides
 * that for itself.
 */
export class TuttiError extends Error {
  readonly code: ErrorCode;
  readonly #reason: ErrorReason | null;

  /** Without `reason`, the error gets the usual reason for its code. */
  constructor(code: ErrorCode, message: string, options?: ErrorOptions & { readonly reason?: ErrorReason | null }) {
    super(message, options);
    this.name = 'TuttiError';
    this.code = code;
    this.#reason = options?.reason ?? usualReasons[code] ?? null;
  }

  /** The consensus condition behind this error, or null if it has another cause. */
  get reason(): ErrorReason | null {
    return this.#reason;
  }

  get isRetryable(): boolean {
    const isPermanent = this.reason !== null && errorReasons[this.reason].isPermanent;
    return errorCodes[this.code].retryable && !isPermanent;
  }

  get isFatal(): boolean {
    return errorCodes[this.code].fatal;
  }

  /** Turns any thrown value into a TuttiError: INTERNAL, with the value as its cause, unless it is one already. */
  static from(thrown: unknown): TuttiError {
    if (thrown instanceof TuttiError) return thrown;
    return new TuttiError('INTERNAL', messageOf(thrown), { cause: thrown });
  }
}

/** Returns the message of an error, or any other thrown value as text. */
export const messageOf = (thrown: unknown): string => (thrown instanceof Error ? thrown.message : String(thrown));

export const shuttingDown = (): TuttiError => new TuttiError('SHUTTING_DOWN', 'this node is shutting down');

export type ErrorCode = keyof typeof errorCodes;

/** Every error code and what a caller can do about it. docs/reference/errors.md is generated from this table. */
export const errorCodes = {
  PLAN_INVALID: {
    meaning: 'the plan has problems; the message lists each with its line, column and field',
    retryable: false,
    fatal: false,
  },
  SETTINGS_INVALID: {
    meaning: 'a variable or a flag is invalid; the message lists every problem',
    retryable: false,
    fatal: true,
  },
  NOT_LEADER: {
    meaning: 'this node is not the leader, so it proposed nothing; the message names the leader',
    retryable: true,
    fatal: false,
  },
  NO_LEADER: {
    meaning:
      'no leader is known, or the leader did not respond in time: an election is in progress, or a majority is missing',
    retryable: true,
    fatal: false,
  },
  OUTCOME_UNKNOWN: {
    meaning: 'the request may or may not have taken effect; the message says why: check before you repeat it',
    retryable: false,
    fatal: false,
  },
  SESSION_EXPIRED: {
    meaning:
      'the client session was dropped because too many other sessions were used after it; the command was not applied: open another session',
    retryable: false,
    fatal: false,
  },
  TRANSFER_FAILED: {
    meaning: 'leadership was not transferred: this node still leads, or there is no leader yet; the message says why',
    retryable: true,
    fatal: false,
  },
  CHANGE_IN_PROGRESS: {
    meaning: 'another membership change, an election or a leadership transfer is still in progress; nothing happened',
    retryable: true,
    fatal: false,
  },
  NOT_CAUGHT_UP: {
    meaning: 'the learner does not respond, or it is still too far behind in the log; nothing happened',
    retryable: true,
    fatal: false,
  },
  QUORUM_AT_RISK: {
    meaning:
      'after this change, too few voters that are alive and can write to their disks would remain for a majority; nothing happened',
    retryable: true,
    fatal: false,
  },
  CHANGE_IMPOSSIBLE: {
    meaning: 'this change cannot be made to these members; the message says why; nothing happened',
    retryable: false,
    fatal: false,
  },
  MEMBERS_CHANGED: {
    meaning: 'the members have changed since the index that the request names; nothing happened: read them again',
    retryable: false,
    fatal: false,
  },
  APPLY_FAILED: {
    meaning:
      'the state machine threw an error on a command in the log or on a snapshot, and would do so at every start: start a build that accepts it',
    retryable: false,
    fatal: true,
  },
  DATA_TOO_NEW: {
    meaning: "a newer version of tutti wrote this node's data: start that version again",
    retryable: false,
    fatal: true,
  },
  UPGRADE_NEEDED: {
    meaning:
      'some nodes run a version that is too old for this request, or an unknown version; the message names them; nothing happened',
    retryable: true,
    fatal: false,
  },
  REMOVED: { meaning: 'this node was removed from its cluster, so it stops', retryable: false, fatal: true },
  BUSY: { meaning: 'a limit on pending work is reached; nothing happened', retryable: true, fatal: false },
  TOO_LARGE: { meaning: 'the size limit is exceeded; nothing happened', retryable: false, fatal: false },
  NOT_BYTES: {
    meaning: 'expected a Uint8Array; the message says where, and what to pass instead',
    retryable: false,
    fatal: false,
  },
  NOT_SET_UP: {
    meaning: 'this node is not set up for the request; the message says what is missing; nothing happened',
    retryable: false,
    fatal: false,
  },
  TIMEOUT: {
    meaning: 'no response arrived in time; the message names the peer and the request',
    retryable: true,
    fatal: false,
  },
  PEER_UNREACHABLE: { meaning: 'there is no connection to that node; nothing was sent', retryable: true, fatal: false },
  PEER_LOST: {
    meaning:
      'the connection to that node closed before the response arrived; the node may have carried out the request',
    retryable: true,
    fatal: false,
  },
  PEER_FAILED: {
    meaning: 'a peer responded with an error; an error that is fatal for the peer is not fatal for this node',
    retryable: false,
    fatal: false,
  },
  SOURCE_FAILED: {
    meaning: 'the plan source (CLUSTER_CONFIG_SOURCE) holds no plan; the message says how to put one there',
    retryable: true,
    fatal: false,
  },
  CONSUL_FAILED: {
    meaning: 'Consul did not respond, or its response was unexpected; the message names the request and the reason',
    retryable: true,
    fatal: false,
  },
  DNS_FAILED: {
    meaning: 'the DNS name for discovery could not be resolved; the message says why',
    retryable: true,
    fatal: false,
  },
  API_SERVER_FAILED: {
    meaning: 'the api-server did not respond, or its response was unexpected; the message says why',
    retryable: true,
    fatal: false,
  },
  GCS_FAILED: {
    meaning:
      'Cloud Storage, or the service that issues credentials for it, refused the request or did not respond; the message gives the reason and the remedy',
    retryable: true,
    fatal: false,
  },
  METADATA_FAILED: {
    meaning: 'the metadata server of this machine (Compute Engine) did not respond, or its response was unexpected',
    retryable: true,
    fatal: false,
  },
  CREDENTIALS_FAILED: {
    meaning:
      'the keys or the token could not be fetched from Secret Manager or written to disk; the message gives the reason and the remedy',
    retryable: true,
    fatal: false,
  },
  NO_SOURCE: {
    meaning:
      'this cluster accepts plans only through the API (CLUSTER_CONFIG_SOURCE=api), so there is nothing to reload',
    retryable: false,
    fatal: false,
  },
  RUN_IN_PROGRESS: { meaning: 'a run is already in progress; the message names it', retryable: true, fatal: false },
  KEY_REUSED: {
    meaning: 'the Idempotency-Key was already used for a different plan; nothing happened',
    retryable: false,
    fatal: false,
  },
  RUN_NOT_FOUND: { meaning: 'there is no such run, or there has been no run yet', retryable: false, fatal: false },
  STALE_COMMAND: {
    meaning: 'the command belongs to an earlier term or to a run that has ended; nothing happened',
    retryable: true,
    fatal: false,
  },
  UNAUTHORIZED: {
    meaning: 'the token is missing or wrong, or the request comes from a host or an origin that is not allowed',
    retryable: false,
    fatal: false,
  },
  SHUTTING_DOWN: { meaning: 'this node is shutting down', retryable: true, fatal: false },
  LOG_DAMAGED: {
    meaning:
      'the log on disk is damaged before its end, or it is an older copy; the message names the place and the remedy',
    retryable: false,
    fatal: true,
  },
  SNAPSHOT_FAILED: {
    meaning:
      'no snapshot was taken: the state machine returned none, it is too large, or the disk is full; the log is kept',
    retryable: true,
    fatal: false,
  },
  SNAPSHOT_DAMAGED: {
    meaning: 'a snapshot on disk is damaged or missing, and the log does not reach back to an older one',
    retryable: false,
    fatal: true,
  },
  DISK_FAILED: {
    meaning: 'a write or a sync failed; the node stops, because it can no longer guarantee what it has acknowledged',
    retryable: false,
    fatal: true,
  },
  DATA_DIR_UNUSABLE: {
    meaning: 'the data directory cannot be used, or another process is using it',
    retryable: false,
    fatal: true,
  },
  ADDRESS_IN_USE: { meaning: 'another process is using the port', retryable: false, fatal: true },
  OUTPUT_FAILED: {
    meaning: 'the result could not be written to the file; it has already been printed',
    retryable: false,
    fatal: false,
  },
  RESULT_UNREADABLE: {
    meaning: 'a saved result is missing, damaged, or not a result of tutti; the message names it',
    retryable: false,
    fatal: false,
  },
  GENERATOR_FAILED: {
    meaning: 'a generator process exited, or it could not prepare the run',
    retryable: false,
    fatal: false,
  },
  INTERNAL: { meaning: 'a bug in tutti; please report it', retryable: false, fatal: true },
} as const satisfies Record<string, { meaning: string; retryable: boolean; fatal: boolean }>;

/** The default reason of the codes that nearly always have the same reason. */
const usualReasons: Partial<Record<ErrorCode, ErrorReason>> = {
  NOT_LEADER: 'notLeader',
  NO_LEADER: 'noLeader',
  SHUTTING_DOWN: 'notStarted',
  ADDRESS_IN_USE: 'alreadyStarted',
  SNAPSHOT_FAILED: 'snapshotFailed',
  SNAPSHOT_DAMAGED: 'snapshotFailed',
  LOG_DAMAGED: 'logInconsistent',
  STALE_COMMAND: 'staleTerm',
  QUORUM_AT_RISK: 'insufficientPeers',
  DISK_FAILED: 'storageUnavailable',
  DATA_DIR_UNUSABLE: 'storageUnavailable',
};
