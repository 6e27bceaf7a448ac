import type { Consensus } from '../../consensus/index.ts';
import { memberIds } from '../../consensus/joining.ts';
import { type Clock, sleep } from '../../lib/clock.ts';
import { deferred } from '../../lib/async/deferred.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { Log } from '../../lib/log.ts';
import type { NodeContext } from '../node-context.ts';

const method = 'membership.leave';
/** Short enough for the time that supervisors give a process to stop. */
const leaveTimeoutMs = 5_000;
const retryAfterMs = 100;
const emptyBody = new Uint8Array();

/**
 * Whether this node must leave its cluster now: CLUSTER_LEAVE_ON_STOP is set, and the node is stopping rather than
 * restarting. With a static list, only the learners of an elastic cluster leave, and they always do.
 */
export function isLeaving({
  settings,
  hooks,
  isLearner,
}: Pick<NodeContext, 'settings' | 'hooks' | 'isLearner'>): boolean {
  const leavesOnStop = settings.discoveryMode === 'static' ? settings.elastic && isLearner : settings.leaveOnStop;
  return leavesOnStop && hooks.stopped.aborted && !hooks.isRestarting();
}

/** Every node serves this request, because any of them may be the leader when another one leaves. */
export function serveLeaving(consensus: Pick<Consensus<unknown>, 'handle' | 'removeNode'>): void {
  consensus.handle(method, async (_body, from) => {
    await consensus.removeNode(from);
    return emptyBody;
  });
}

type LeavingMember = Pick<Consensus<unknown>, 'status' | 'request' | 'subscribe'>;

/**
 * With `last`, this node is the only member, so there is no cluster to leave. With `stayed`, the node could not be
 * removed, because there is no majority, or because it is the only voter and others are about to become voters.
 */
export type LeaveResult = 'left' | 'last' | 'stayed';

/** Asks the leader to remove this node from the membership, and logs why if that fails. */
export async function leave(consensus: LeavingMember, clock: Clock, log: Log): Promise<LeaveResult> {
  const removal = whenRemoved(consensus);
  try {
    const deadlineMs = clock.nowMs() + leaveTimeoutMs;
    const outcome = await Promise.race([removal.happened, requestRemoval(consensus, clock, deadlineMs)]);
    if (outcome === 'left') log.info({}, 'left the cluster');
    if (outcome === 'left' || outcome === 'last') return outcome;
    log.warn({}, couldNotLeave(outcome.failure));
    return 'stayed';
  } finally {
    removal.forget();
  }
}

export function couldNotLeave(why: string): string {
  return `could not leave the cluster; peers will see this node as down: ${why}`;
}

/** Resolves when this node's log contains its removal, which is often before the leader's answer. */
function whenRemoved(consensus: Pick<LeavingMember, 'subscribe'>): {
  readonly happened: Promise<'left'>;
  readonly forget: () => void;
} {
  const { promise, resolve } = deferred<'left'>();
  const forget = consensus.subscribe((event) => {
    if (event.kind === 'fatal' && TuttiError.from(event.error).code === 'REMOVED') resolve('left');
  });
  return { happened: promise, forget };
}

async function requestRemoval(
  consensus: LeavingMember,
  clock: Clock,
  deadlineMs: number,
): Promise<'left' | 'last' | { readonly failure: string }> {
  let failure = 'no leader is known';
  while (clock.nowMs() < deadlineMs) {
    const { leaderId, membership, nodeId } = consensus.status();
    if (membership === null) return 'left';
    const members = memberIds(membership);
    const isMember = members.includes(nodeId);
    if (members.length === 1 && isMember) return 'last';
    if (leaderId !== null) {
      try {
        await consensus.request(leaderId, method, emptyBody, deadlineMs - clock.nowMs());
        return 'left';
      } catch (thrown) {
        const { code, message } = TuttiError.from(thrown);
        failure = message;
        // The others have committed the removal and closed their connections to this node.
        if (code === 'PEER_UNREACHABLE' && !isMember) return 'left';
        if (code === 'SHUTTING_DOWN') return { failure };
      }
    } else if (!isMember) return 'left';
    await sleep(clock, retryAfterMs);
  }
  return { failure };
}
