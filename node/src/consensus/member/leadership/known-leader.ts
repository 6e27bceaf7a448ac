import { systemClock, type Clock } from '../../../lib/clock.ts';
import type { ErrorReason } from '../../../lib/error-reasons.ts';
import { TuttiError } from '../../../lib/errors.ts';
import type { NodeId } from '../../raft/types.ts';
import type { Consensus } from '../consensus.ts';
import type { ObservedEvent } from '../observation/observers.ts';

/**
 * Resolves with the id of a leader that this member can reach, at once or as soon as an election ends. So a client's
 * request goes to the new leader as soon as there is one, instead of being refused and retried. Rejects with NO_LEADER
 * after `timeoutMs`, and with SHUTTING_DOWN when this member ends.
 */
export function knownLeader(
  consensus: Pick<Consensus<unknown>, 'status' | 'peers' | 'subscribe'>,
  timeoutMs: number,
  clock: Clock = systemClock,
): Promise<NodeId> {
  const leader = reachableLeader(consensus);
  if (leader !== null) return Promise.resolve(leader);
  return new Promise((resolve, reject) => {
    const end = (): void => {
      cancel();
      unsubscribe();
    };
    const fail = (code: 'NO_LEADER' | 'SHUTTING_DOWN', message: string, reason?: ErrorReason): void => {
      end();
      reject(new TuttiError(code, message, { reason: reason ?? null }));
    };
    const cancel = clock.at(clock.nowMs() + timeoutMs, () => {
      const message = `no leader could be reached within ${Math.round(timeoutMs)} ms; nothing was changed, try again`;
      const lacksMajority = consensus.status().problems.some(({ noQuorum }) => noQuorum !== undefined);
      fail('NO_LEADER', message, lacksMajority ? 'noQuorum' : 'noLeader');
    });
    const unsubscribe = consensus.subscribe((event) => {
      if (event.kind === 'stopped') return fail('SHUTTING_DOWN', 'this node is shutting down');
      const found = reachableLeader(consensus);
      if (found === null) return;
      end();
      resolve(found);
    }, mayChangeReachableLeader);
  });
}

/** Whether another member may lead or be reachable after this event, or this member has ended. */
export function mayChangeReachableLeader(event: ObservedEvent): boolean {
  if (event.kind === 'raft') return event.event.kind === 'leaderChanged';
  return event.kind === 'peerUp' || event.kind === 'stopped';
}

/** The leader, if it is this member or one that this member is connected to. */
export function reachableLeader(consensus: Pick<Consensus<unknown>, 'status' | 'peers'>): NodeId | null {
  const { leaderId, nodeId } = consensus.status();
  if (leaderId === null || leaderId === nodeId) return leaderId;
  const isConnected = consensus
    .peers()
    .some(({ identity, state }) => identity?.nodeId === leaderId && state === 'connected');
  return isConnected ? leaderId : null;
}
