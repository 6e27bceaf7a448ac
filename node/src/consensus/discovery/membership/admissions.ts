import type { Consensus, ConsensusStatus } from '../../member/consensus.ts';
import type { Clock } from '../../../lib/clock.ts';
import { type ErrorCode, TuttiError } from '../../../lib/errors.ts';
import type { Log } from '../../../lib/log.ts';
import type { MemberChange } from '../../raft/core.ts';
import { boundIncarnation, memberIds } from '../../raft/state/membership.ts';
import type { Membership } from '../../raft/types.ts';
import type { PeerIdentity, PeerStatus } from '../../transport/transport.ts';
import type { LocatedNode } from './address-prober.ts';
import { PresenceTimer } from './presence-timer.ts';
import { RefusalLogThrottle } from './refusal-log-throttle.ts';

/**
 * A learner that stays disconnected for this long is removed. It never had a vote, and is admitted again when it comes
 * back.
 */
export const learnerGoneAfterMs = 60_000;
/**
 * Longer than a restart, so that a voter keeps its place while it is briefly away, even if another node uses its id.
 * Also longer than a shutdown, because a node that was just removed may still be stopping.
 */
export const certainAfterMs = 10_000;
/**
 * How long a learner that is about to be promoted can delay the demotion or removal of voters. The delay has a limit
 * because the learner may never be promoted, for example if its disk is full.
 */
export const voteDueAfterMs = 60_000;

export interface Situation {
  readonly status: Pick<ConsensusStatus, 'leading' | 'membership' | 'nodeId'>;
  /** Whether this node is a learner. */
  readonly isLearner: boolean;
  readonly peers: readonly PeerStatus[];
  /** Nodes that answer, but are not connected to this one. */
  readonly located: readonly LocatedNode[];
  /** How long each located node has been responding, by node session. */
  readonly answeringMs: ReadonlyMap<string, number>;
  /** How long each member has been disconnected, as far as this node has seen, by node id. */
  readonly awayMs: ReadonlyMap<string, number>;
  /** How long each learner has waited for a vote. A learner counts as waiting unless its handshake declines a vote. */
  readonly waitingMs: ReadonlyMap<string, number>;
}

/**
 * Returns the membership changes that the leader should make for the nodes that discovery has found, in the order in
 * which to try them. It returns all of them, so that a change that is always refused does not hold up the others. New
 * members are nodes that belong to no cluster, and former members that were removed without noticing. An admitted node
 * still has to pass the handshake. Each member gets the role that it asks for (CLUSTER_ROLE).
 */
export function wantedAdmissions(situation: Situation): readonly MemberChange[] {
  const { status, peers, located, answeringMs, awayMs } = situation;
  const membership = changeable(status);
  if (membership === null) return [];
  const connected = connectedMembers(peers, membership);
  const newcomers = located.filter(({ clusterId, nodeId, session }) => {
    // Skip founders that have not connected yet, because the Raft core gives them their vote once they connect.
    if (nodeId === status.nodeId || membership.awaited.includes(nodeId)) return false;
    const isFormer = clusterId === membership.clusterId && (answeringMs.get(session) ?? 0) >= certainAfterMs;
    return clusterId === null || isFormer;
  });
  const coming = newcomers.flatMap(({ nodeId: id, incarnation, address }): MemberChange[] => {
    if (membership.learners.includes(id)) return [];
    const bound = boundIncarnation(membership, id);
    if (bound === null) return [{ kind: 'addLearner', id, address }];
    // The node has a new disk and has lost the votes it gave, so the old member must be removed first.
    const isReplaced = bound !== incarnation && (awayMs.get(id) ?? 0) >= certainAfterMs;
    return isReplaced ? [{ kind: 'remove', id }] : [];
  });
  const ready = membership.learners.filter((id) => connected.get(id)?.isLearner === false);
  const isLearner = (id: string): boolean =>
    id === status.nodeId ? situation.isLearner : connected.get(id)?.isLearner === true;
  const retired = isVoteDue(situation) ? [] : membership.voters.map(({ id }) => id).filter(isLearner);
  const gone = membership.learners.filter((id) => (awayMs.get(id) ?? 0) >= learnerGoneAfterMs);
  const each = (kind: 'promote' | 'demote' | 'remove', ids: readonly string[]): MemberChange[] =>
    ids.map((id) => ({ kind, id }));
  return [...coming, ...each('promote', ready), ...each('demote', retired), ...each('remove', gone)];
}

/** Whether a learner is about to be promoted. Demoting a voter before then would reduce fault tolerance. */
export function isVoteDue({ waitingMs }: Pick<Situation, 'waitingMs'>): boolean {
  return [...waitingMs.values()].some((ms) => ms < voteDueAfterMs);
}

/** Returns the membership if this node may change it now, or null. */
export function changeable({ leading, membership }: Situation['status']): Membership | null {
  if (!leading || membership === null || membership.outgoing !== null) return null;
  // The Raft core makes no changes before it knows the ids of all founders that have not connected yet.
  return membership.unmet > membership.awaited.length ? null : membership;
}

/**
 * Returns the connected peers by id, without nodes that have a voter's id but another disk. Such a node is refused each
 * time, but it appears as connected for a moment every few seconds.
 */
function connectedMembers(
  peers: readonly PeerStatus[],
  membership: Membership | null,
): ReadonlyMap<string, PeerIdentity> {
  const connected = new Map<string, PeerIdentity>();
  for (const { state, identity } of peers) {
    if (state !== 'connected' || identity === null) continue;
    const bound = membership === null ? null : boundIncarnation(membership, identity.nodeId);
    if (bound === null || bound === identity.incarnation) connected.set(identity.nodeId, identity);
  }
  return connected;
}

export interface AdmissionsOptions {
  readonly consensus: Pick<Consensus<unknown>, 'status' | 'peers' | 'changeMembers'>;
  /** Whether this node is a learner. */
  readonly isLearner: boolean;
  /** Returns the changes in the order in which to try them, until one succeeds. */
  readonly decide: (situation: Situation) => readonly MemberChange[];
  /** Whether to add all new learners in one entry, instead of committing an entry for each. */
  readonly admitsTogether?: () => boolean;
  readonly clock: Clock;
  readonly log: Log;
}

/** Makes the membership changes that `decide` returns, one at a time, while this node leads. */
export class Admissions {
  readonly #options: AdmissionsOptions;
  readonly #away = new PresenceTimer();
  readonly #answering = new PresenceTimer();
  readonly #waiting = new PresenceTimer();
  #located: readonly LocatedNode[] = [];
  #isChanging = false;
  readonly #logThrottle = new RefusalLogThrottle();

  constructor(options: AdmissionsOptions) {
    this.#options = options;
  }

  /** Takes the nodes that answer but are not connected to this one. */
  found(located: readonly LocatedNode[]): void {
    this.#located = located;
    const sessions = located.map(({ session }) => session);
    this.#answering.update(sessions, this.#options.clock.nowMs());
    this.act();
  }

  /** Call this when members or their connections may have changed. */
  act(): void {
    if (this.#isChanging) return;
    const { clock, consensus, decide, isLearner } = this.#options;
    const [status, peers] = [consensus.status(), consensus.peers()];
    const connected = connectedMembers(peers, status.membership);
    const members = status.membership === null ? [] : memberIds(status.membership);
    const away = members.filter((id) => id !== status.nodeId && !connected.has(id));
    const waiting = status.membership?.learners.filter((id) => connected.get(id)?.isLearner !== true) ?? [];
    const nowMs = clock.nowMs();
    this.#away.update(away, nowMs);
    this.#waiting.update(waiting, nowMs);
    const changes = decide({
      status,
      isLearner,
      peers,
      located: this.#located,
      answeringMs: this.#answering.durationsMs(nowMs),
      awayMs: this.#away.durationsMs(nowMs),
      waitingMs: this.#waiting.durationsMs(nowMs),
    });
    if (changes.length === 0) return;
    this.#isChanging = true;
    void this.#makeOne(changes).then((isMade) => {
      this.#isChanging = false;
      if (isMade) this.act();
    });
  }

  /** Tries the changes in turn until one succeeds. Never rejects. */
  async #makeOne(changes: readonly MemberChange[]): Promise<boolean> {
    const newcomers = changes.filter(({ kind }) => kind === 'addLearner');
    const together = newcomers.length > 1 && this.#options.admitsTogether?.() === true ? [newcomers] : [];
    for (const attempt of [...together, ...changes.map((change) => [change])]) {
      const code = await this.#make(attempt);
      if (code === null) return true;
      // That attempt may have taken half a minute, so the remaining changes may be out of date.
      if (code === 'OUTCOME_UNKNOWN') return false;
    }
    return false;
  }

  /** Returns why the change failed, or null. Never rejects. */
  async #make(changes: readonly MemberChange[]): Promise<ErrorCode | null> {
    const { clock, consensus, log } = this.#options;
    try {
      await consensus.changeMembers(changes);
      for (const change of changes) {
        log.info({ peer: change.id }, describe(change));
        this.#logThrottle.forget(describe(change));
      }
      return null;
    } catch (thrown) {
      const error = TuttiError.from(thrown);
      const { code, message } = error;
      const what = changes.map(describe).join(', ');
      if (this.#logThrottle.shouldLog(what, error, clock.nowMs())) {
        log.warn({ peer: changes[0]!.id, code }, `could not change the membership (${what}): ${message}`);
      }
      return code;
    }
  }
}

function describe(change: MemberChange): string {
  switch (change.kind) {
    case 'addLearner':
      return `"${change.id}" at ${change.address} joins as a learner`;
    case 'promote':
      return `"${change.id}" becomes a voter`;
    case 'demote':
      return `"${change.id}" becomes a learner`;
    case 'remove':
      return `"${change.id}" is removed`;
  }
}
