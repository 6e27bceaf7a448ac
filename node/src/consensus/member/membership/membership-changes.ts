import type { Clock } from '../../../lib/clock.ts';
import type { ErrorReason } from '../../../lib/error-reasons.ts';
import { TuttiError, type ErrorCode } from '../../../lib/errors.ts';
import { nodeIdProblem } from '../../../lib/text/names.ts';
import { parseAddress } from '../../../lib/net/address.ts';
import type { ChangeOutcome, MemberChange, RaftCore, RaftInput } from '../../raft/core.ts';
import { decodeMembership, memberIds } from '../../raft/state/membership.ts';
import type { Entry, NodeId, Membership } from '../../raft/types.ts';
import { defaultClusterPort } from '../../transport/addresses.ts';
import { commitTimeoutMs, notLeader } from '../operations/proposals.ts';

interface ChangeRequest {
  readonly changes: readonly MemberChange[];
  readonly resolve: () => void;
  readonly reject: (error: TuttiError) => void;
}

interface PendingChange extends Omit<ChangeRequest, 'changes'> {
  readonly index: number;
  readonly term: number;
  /** Whether the change takes a second entry, which this leader or the next one appends by itself. */
  readonly isJoint: boolean;
}

const codes: Record<Exclude<(ChangeOutcome & { readonly accepted: false })['code'], 'notLeader'>, ErrorCode> = {
  inProgress: 'CHANGE_IN_PROGRESS',
  notCaughtUp: 'NOT_CAUGHT_UP',
  quorumAtRisk: 'QUORUM_AT_RISK',
  impossible: 'CHANGE_IMPOSSIBLE',
  outdated: 'MEMBERS_CHANGED',
};

/** Tracks each membership change from the request until it is committed and applied here. */
export class MembershipChanges {
  readonly #core: Pick<RaftCore, 'status'>;
  readonly #feed: (input: RaftInput) => void;
  readonly #clock: Clock;
  readonly #refusalOf: (id: NodeId) => string | null;
  /** Requests that the core has not answered yet; it answers in order. */
  readonly #requests: ChangeRequest[] = [];
  #pending: PendingChange[] = [];
  /** Why this member has ended. */
  #stoppedBy: string | null = null;

  /** `refusalOf` returns why a node was refused. The core does not know this for nodes that failed the handshake. */
  constructor(
    core: Pick<RaftCore, 'status'>,
    feed: (input: RaftInput) => void,
    clock: Clock,
    refusalOf: (id: NodeId) => string | null,
  ) {
    this.#core = core;
    this.#feed = feed;
    this.#clock = clock;
    this.#refusalOf = refusalOf;
  }

  /**
   * Resolves once the whole change is committed. If nothing changed, rejects with NOT_LEADER, CHANGE_IN_PROGRESS,
   * NOT_CAUGHT_UP, QUORUM_AT_RISK, CHANGE_IMPOSSIBLE, MEMBERS_CHANGED or SHUTTING_DOWN; with OUTCOME_UNKNOWN if the
   * change may still take effect.
   */
  change(changes: readonly MemberChange[], previousIndex?: number): Promise<void> {
    if (this.#stoppedBy !== null) return Promise.reject(refused('SHUTTING_DOWN', this.#stoppedBy));
    const problem = changes.map(changeProblem).find((error) => error !== null);
    if (problem != null) return Promise.reject(problem);
    return new Promise((resolve, reject) => {
      this.#requests.push({ changes, resolve, reject });
      this.#feed({ kind: 'change', changes, ...(previousIndex !== undefined && { previousIndex }) });
    });
  }

  onOutcome(outcome: ChangeOutcome): void {
    const request = this.#requests.shift();
    if (request === undefined) return;
    const { changes, resolve, reject } = request;
    if (outcome.accepted) {
      const isJoint = this.#core.status().membership?.outgoing != null;
      this.#await({ resolve, reject, index: outcome.index, term: outcome.term, isJoint });
    } else if (outcome.code === 'notLeader') reject(notLeader(outcome.leaderId));
    else {
      const refusal = outcome.code === 'notCaughtUp' ? this.#refusalAmong(changes) : null;
      const reason = outcome.code === 'impossible' ? impossibleReason(changes, this.#core.status().membership) : null;
      reject(refused(codes[outcome.code], refusal ?? outcome.reason, reason));
    }
  }

  #refusalAmong(changes: readonly MemberChange[]): string | null {
    for (const { kind, id } of changes) {
      const refusal = kind === 'promote' ? this.#refusalOf(id) : null;
      if (refusal !== null) return `${id} was refused: ${refusal}`;
    }
    return null;
  }

  /** Waits for the change, but at most `commitTimeoutMs` for a majority to write it. */
  #await({ resolve, reject, ...change }: PendingChange): void {
    const giveUp = (): void => {
      this.#pending = this.#pending.filter((other) => other !== one);
      reject(unknown(one, `it was not committed and applied within ${commitTimeoutMs / 1_000} s`, 'noQuorum'));
    };
    const cancel = this.#clock.at(this.#clock.nowMs() + commitTimeoutMs, giveUp);
    const one: PendingChange = {
      ...change,
      resolve: () => {
        cancel();
        resolve();
      },
      reject: (error) => {
        cancel();
        reject(error);
      },
    };
    this.#pending.push(one);
  }

  /** Called for each entry that is applied here. */
  applied({ index, term, kind, data }: Entry): void {
    if (this.#pending.length === 0 || kind !== 'membership') return;
    const isMade = decodeMembership(data).outgoing === null;
    const reached = this.#pending.filter((one) => one.index <= index);
    this.#pending = this.#pending.filter((one) => one.index > index || (!isMade && one.index < index));
    for (const one of reached) {
      if (one.index === index && one.term !== term) one.reject(unknown(one, `entry ${index} is from another leader`));
      else if (isMade) one.resolve();
      else if (!this.#pending.includes(one)) this.#pending.push(one);
    }
  }

  /**
   * Rejects the changes that the next leader may or may not complete, with OUTCOME_UNKNOWN. A change whose last entry
   * is already committed stays pending, and resolves when this node applies that entry.
   */
  leadershipLost(committedIndex: number, reason: string, code: ErrorReason): void {
    const lost = this.#pending.filter(({ index, isJoint }) => isJoint || index > committedIndex);
    this.#pending = this.#pending.filter((one) => !lost.includes(one));
    for (const one of lost) one.reject(unknown(one, `this node lost the leadership (${reason})`, code));
  }

  stop(reason: string): void {
    this.#stoppedBy = reason;
    for (const one of this.#pending) one.reject(unknown(one, reason));
    for (const request of this.#requests) request.reject(refused('SHUTTING_DOWN', reason));
    this.#pending = [];
    this.#requests.length = 0;
  }
}

/** Types are not checked at run time, and the core would trust any value. */
const kinds: readonly unknown[] = ['addLearner', 'promote', 'demote', 'remove'] satisfies MemberChange['kind'][];

/** Checks a change before it reaches the log, since every member dials what the log names, now and at each start. */
function changeProblem(change: MemberChange): TuttiError | null {
  if (!kinds.includes(change.kind)) {
    return refused('CHANGE_IMPOSSIBLE', `unknown change "${change.kind}"; use one of ${kinds.join(', ')}`);
  }
  const texts: readonly unknown[] = [change.id, ...(change.kind === 'addLearner' ? [change.address] : [])];
  if (texts.some((text) => typeof text !== 'string')) {
    return refused('CHANGE_IMPOSSIBLE', 'the id and the address of a member must be strings');
  }
  if (change.kind !== 'addLearner') return null;
  const problem = nodeIdProblem(change.id);
  return problem === null ? addressProblem(change.id, change.address) : refused('CHANGE_IMPOSSIBLE', problem);
}

/**
 * Returns CHANGE_IMPOSSIBLE if no node can be dialled at this address. The id only appears in the message, because the
 * node that answers will name itself.
 */
export function addressProblem(id: NodeId, address: string): TuttiError | null {
  const parsed = parseAddress(address, defaultClusterPort);
  return typeof parsed === 'string' ? refused('CHANGE_IMPOSSIBLE', `the address of ${id}: ${parsed}`) : null;
}

function refused(code: ErrorCode, why: string, reason: ErrorReason | null = null): TuttiError {
  return new TuttiError(code, `the membership was not changed: ${why}`, { reason });
}

function unknown({ index }: PendingChange, why: string, reason: ErrorReason | null = null): TuttiError {
  const message = `the membership change at index ${index} may or may not take effect: ${why}`;
  return new TuttiError('OUTCOME_UNKNOWN', message, { reason });
}

/** Returns the error that ends this node after the entry at `index` has removed it. */
export function removedError(index: number, howToEmpty = 'empty its data directory'): TuttiError {
  return new TuttiError(
    'REMOVED',
    `this node was removed from its cluster by entry ${index} of the log: to bring it back, ${howToEmpty}, add it again and start it (with \`join\` in a program of your own)`,
  );
}

/** Returns the error reason for changes that this membership makes impossible, or null if no reason fits. */
function impossibleReason(changes: readonly MemberChange[], membership: Membership | null): ErrorReason | null {
  if (membership === null || membership.unmet > membership.awaited.length) return null;
  const isMember = (id: NodeId): boolean => [...memberIds(membership), ...membership.awaited].includes(id);
  for (const { kind, id } of changes) {
    if (kind === 'addLearner' && isMember(id)) return 'peerExists';
    if (kind !== 'addLearner' && !isMember(id)) return 'nodeNotFound';
  }
  const lost = changes.filter(({ kind }) => kind === 'remove' || kind === 'demote').map(({ id }) => id);
  return membership.voters.every(({ id }) => lost.includes(id)) ? 'insufficientPeers' : null;
}
