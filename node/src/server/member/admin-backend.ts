import type { ClusterState } from '../../cluster/state/state.ts';
import type { AdminBackend } from '../../consensus/admin/endpoints.ts';
import { LeaderClient } from '../../consensus/admin/leader-client.ts';
import type { Consensus } from '../../consensus/member/consensus.ts';
import { systemClock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';

/** Serves the admin API of a node's own consensus. Call this once for each member. */
export function createAdminBackend(consensus: Consensus<unknown>, state: () => ClusterState): AdminBackend {
  return {
    member: consensus,
    clock: systemClock,
    unixMs: Date.now,
    leader: new LeaderClient(consensus, systemClock),
    apply() {
      const message =
        'the commands of this cluster are made by its own coordinator: submit a plan with POST /config, and stop a run with POST /stop';
      return Promise.reject(new TuttiError('NOT_SET_UP', message));
    },
    read: () => consensus.read(() => withoutPlan(state())),
  };
}

/** Leaves out the plan, which may contain passwords, and the measurements, which `GET /result` shows in full. */
export function withoutPlan({ run, ...state }: ClusterState): object {
  if (run === null) return { ...state, run };
  const {
    planText: _text,
    plan: _plan,
    regions: _regions,
    firedPerSecond: _fired,
    endedPerSecond: _ended,
    timeline: _timeline,
    ...rest
  } = run;
  return { ...state, run: rest };
}
