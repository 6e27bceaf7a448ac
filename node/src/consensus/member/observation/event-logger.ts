import type { Clock } from '../../../lib/clock.ts';
import type { Log } from '../../../lib/log.ts';
import type { RaftEvent } from '../../raft/core.ts';
import type { NodeId, Role } from '../../raft/types.ts';
import type { ConsensusEvent } from './events.ts';
import { LogThrottle } from '../../../lib/log-throttle.ts';

/**
 * Logs one line for each event in the cluster, with what an operator asks first: which node, which term, how many
 * votes, why, and which node led before.
 */
export class EventLogger {
  readonly #log: Log;
  readonly #self: NodeId;
  readonly #throttle: LogThrottle;
  #lastLeader: NodeId | null = null;
  /** Why this node last stood for election: the reason that it gave when it first asked for votes. */
  #campaignReason: string | null = null;
  /**
   * The last term in which the loss of a leader was not logged because it was a repetition. The return of that leader
   * is not logged either.
   */
  #quietTerm: number | null = null;
  /**
   * Peers whose silence was not logged because it was a repetition. Their return is not logged either. If one stays
   * silent, the transport logs the lost connection.
   */
  readonly #quietPeers = new Set<NodeId>();

  constructor(log: Log, self: NodeId, clock: Clock) {
    this.#log = log;
    this.#self = self;
    this.#throttle = new LogThrottle(clock);
  }

  log(event: ConsensusEvent & { readonly kind: 'raft' | 'quorum' | 'health' }): void {
    if (event.kind === 'raft') return this.#logRaft(event.event);
    if (event.kind === 'health') {
      const { health, reason } = event;
      return this.#log.debug({ health, reason }, `${health}: ${reason}`);
    }
    const { has, reached, needed } = event;
    const line = `connected to ${reached.length} members, including this one; a majority needs ${needed}`;
    if (has) this.#log.info({ reached, needed }, line);
    else this.#log.warn({ reached, needed }, line);
  }

  /**
   * After a pre-vote, a candidate's reason is only that it won the pre-vote, so the first reason is kept. A node that
   * was handed the leadership had no pre-vote.
   */
  #noteCampaign(role: Role, reason: string): void {
    if (role === 'preCandidate' || (role === 'candidate' && this.#campaignReason === null))
      this.#campaignReason = reason;
    if (role === 'follower') this.#campaignReason = null;
  }

  #logRaft(event: RaftEvent): void {
    const log = this.#log;
    switch (event.kind) {
      case 'roleChanged':
        this.#noteCampaign(event.role, event.reason);
        return this.#logRole(event.role, event.term, event.reason);
      case 'leaderChanged':
        return this.#logLeader(event.leaderId, event.term);
      case 'electionWon': {
        const { term, votes, needed } = event;
        const fields = {
          leader: this.#self,
          term,
          votes,
          needed,
          reason: this.#campaignReason,
          lastLeader: this.#lastLeader,
        };
        return log.info(fields, `elected leader of term ${term} with ${votes} votes (${needed} needed)`);
      }
      case 'voteCast': {
        const { candidate, term, granted, reason } = event;
        const fields = { candidate, term, granted, reason, lastLeader: this.#lastLeader };
        return this.#logAttempt(fields, `${granted ? 'voted for' : 'denied a vote to'} ${candidate}: ${reason}`);
      }
      case 'membershipChanged':
        return this.#logMembership(event);
      case 'transferStarted': {
        const { to, term, reason } = event;
        return log.info(
          { to, term, reason, lastLeader: this.#lastLeader },
          `transferring the leadership to ${to}: ${reason}`,
        );
      }
      case 'transferFailed': {
        const { to, term, reason } = event;
        return log.warn(
          { to, term, reason, lastLeader: this.#lastLeader },
          `could not transfer the leadership: ${reason}`,
        );
      }
      case 'heartbeatFailed':
      case 'heartbeatResumed':
        return this.#logSilence(event);
      case 'deadRemoved': {
        const { id, silentMs, term } = event;
        const who = id ?? 'a listed member that no leader has met';
        return log.warn(
          { id, silentMs, term },
          `removing ${who}: not heard from for ${Math.round(silentMs / 1_000)} s`,
        );
      }
      case 'removed':
        return log.info({ index: event.index, term: event.term }, 'this node was removed from the cluster');
      case 'compacted':
      case 'snapshotNeeded':
      case 'snapshotInstalled':
        return logSnapshotEvent(log, event);
      case 'truncated': {
        const { fromIndex, term } = event;
        const line = `replaced uncommitted entries from index ${fromIndex} on with the leader's`;
        return log.warn({ fromIndex, term }, line);
      }
      // RefusalLog logs refused peers, and throttles the repetitions.
      case 'peerRefused':
        return;
    }
  }

  #logRole(role: Role, term: number, reason: string): void {
    // `electionWon` has already logged it.
    if (role === 'leader') return;
    this.#logAttempt({ role, term, reason, lastLeader: this.#lastLeader }, `now ${role}: ${reason}`);
  }

  /**
   * A node that cannot win asks for pre-votes several times a second, all in one term, for as long as the network is
   * broken or a majority is missing. Each real vote has a term, and so a line, of its own.
   */
  #logAttempt(fields: { readonly term: number; readonly [name: string]: unknown }, line: string): void {
    const repeat = this.#throttle.record(`${fields.term} ${line}`);
    if (repeat !== null) this.#log.info(fields, line + repeat.ending);
  }

  #logLeader(leaderId: NodeId | null, term: number): void {
    const lastLeader = this.#lastLeader;
    this.#lastLeader = leaderId ?? lastLeader;
    if (leaderId === this.#self) return;
    const fields = { leader: leaderId, term, lastLeader };
    if (leaderId !== null) {
      if (term !== this.#quietTerm) this.#log.info(fields, `${leaderId} leads term ${term}`);
      return;
    }
    const repeat = this.#throttle.record(`${term} without a leader`);
    this.#quietTerm = repeat === null ? term : null;
    if (repeat !== null) this.#log.info(fields, `no leader is known${repeat.ending}`);
  }

  #logMembership({ membership, index, term, reason }: RaftEvent & { kind: 'membershipChanged' }): void {
    const { clusterId, voters, unmet, awaited, learners, outgoing } = membership;
    const names = voters.map(({ id }) => id);
    const before = outgoing?.voters.map(({ id }) => id);
    const parts = [
      `members: ${names.join(', ')}`,
      ...(unmet === 0 ? [] : [`${unmet} not met yet${awaited.length === 0 ? '' : ` (${awaited.join(', ')})`}`]),
      ...(learners.length === 0 ? [] : [`learners: ${learners.join(', ')}`]),
      ...(before === undefined
        ? []
        : [`previous voters, which must also agree until this is committed: ${before.join(', ')}`]),
    ];
    const more = { ...(learners.length > 0 && { learners }), ...(before !== undefined && { outgoing: before }) };
    this.#log.info(
      { term, reason, lastLeader: this.#lastLeader, clusterId, voters: names, unmet, ...more, index },
      `${parts.join(', ')} (${reason})`,
    );
  }

  #logSilence({ kind, id, term, silentMs }: RaftEvent & { kind: 'heartbeatFailed' | 'heartbeatResumed' }): void {
    const fields = { peer: id, term, silentMs: Math.round(silentMs) };
    if (kind === 'heartbeatResumed') {
      if (!this.#quietPeers.delete(id)) this.#log.info(fields, `${id} answers again, after ${fields.silentMs} ms`);
      return;
    }
    const repeat = this.#throttle.record(`${id} is silent`);
    if (repeat === null) {
      this.#quietPeers.add(id);
      return;
    }
    this.#quietPeers.delete(id);
    this.#log.warn(fields, `${id} has not answered for ${fields.silentMs} ms${repeat.ending}`);
  }
}

function logSnapshotEvent(
  log: Log,
  event: RaftEvent & { readonly kind: 'compacted' | 'snapshotNeeded' | 'snapshotInstalled' },
): void {
  switch (event.kind) {
    case 'compacted': {
      const { baseIndex, snapshotIndex } = event;
      const line = `dropped the log up to entry ${baseIndex}: the snapshot at entry ${snapshotIndex} is durable`;
      return log.info({ baseIndex, snapshotIndex }, line);
    }
    case 'snapshotNeeded': {
      const { to, term, snapshotIndex } = event;
      const line = `sending ${to} the snapshot at entry ${snapshotIndex}: the log no longer has the entries that it lacks`;
      return log.info({ to, term, snapshotIndex }, line);
    }
    case 'snapshotInstalled': {
      const { index, term, isStale } = event;
      if (isStale) return log.debug({ index, term }, `the snapshot at entry ${index} contained nothing new`);
      return log.info({ index, term }, `continuing from the snapshot at entry ${index}`);
    }
  }
}
