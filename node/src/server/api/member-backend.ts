import { setImmediate as nextTurn } from 'node:timers/promises';
import { timingsAdvice } from '../../cluster/coordinator/timings-advice.ts';
import type { ApiBackend } from './backend.ts';
import { nodeState } from './health.ts';
import type { CommandResult } from '../../cluster/state/commands.ts';
import type { ClusterState, Run } from '../../cluster/state/state.ts';
import { isOver } from '../../cluster/state/reducer/transitions.ts';
import { regionsFromStart, reportInput } from '../../cluster/state/views.ts';
import { type AdminBackend, LeaderClient } from '../../consensus/hosting.ts';
import type { Consensus } from '../../consensus/index.ts';
import { TuttiError } from '../../lib/errors.ts';
import { renderMetrics } from '../../report/metrics/prometheus.ts';
import { memberIds } from '../../consensus/joining.ts';
import { buildReportInSlices } from '../../load/aggregate/build-report.ts';
import type { NodeRuntime } from '../../cluster/node-runtime.ts';
import type { PlanDelivery } from '../plan-source/source.ts';
import { type Clock, systemClock } from '../../lib/clock.ts';
import { type FullReplica, type Pause, replicaResult } from '../../cluster/replica-result.ts';
import type { Saving } from '../status/start-saving.ts';

/** Probes of `/health` give up after a second, and a long log takes longer to read. */
const replayWaitMs = 300;

/** Serves the API of a member from its consensus and its replica of the state. */
export function createBackend(parts: {
  readonly consensus: Consensus<CommandResult>;
  readonly runtime: NodeRuntime;
  readonly state: () => ClusterState;
  readonly replica: Pick<FullReplica, 'state'>;
  readonly region: string;
  /** Null if plans arrive only through the API. */
  readonly delivery: PlanDelivery | null;
  readonly saving?: Pick<Saving, 'problem'> | null;
  readonly admin: AdminBackend;
  readonly clock?: Clock;
  readonly pause?: Pause;
}): ApiBackend {
  const { consensus, runtime, state, replica, region, delivery, admin, clock = systemClock, pause = nextTurn } = parts;
  return {
    runs: runtime.runs,
    reload(signal) {
      if (delivery !== null) return delivery.reload(signal);
      const message =
        'CLUSTER_CONFIG_SOURCE is api, so there is no plan source to reload; submit a plan with POST /config';
      return Promise.reject(new TuttiError('NO_SOURCE', message));
    },
    region,
    status() {
      const status = consensus.status();
      const own = [delivery, parts.saving].flatMap((part) => part?.problem() ?? []);
      return { ...status, problems: [...status.problems, ...own] };
    },
    peers: () => consensus.peers(),
    timingsAdvice: () => timingsAdvice(consensus),
    admin: () => admin,
    localRun: () => describeRun(state()),
    latestRun: () =>
      new Promise((resolve) => {
        const cancel = clock.at(clock.nowMs() + replayWaitMs, () => resolve(null));
        // The member itself reports a log that it cannot apply.
        void replica
          .state()
          .then(describeRun, () => null)
          .then(resolve)
          .finally(cancel);
      }),
    localPlan() {
      const run = state().run;
      return run === null ? null : { runId: run.id, text: run.planText };
    },
    localResult: async () => replicaResult(await replica.state(), consensus.status().nodeId, pause),
    async metrics() {
      const run = state().run;
      const status = consensus.status();
      const figures = {
        nodeId: status.nodeId,
        region,
        state: nodeState(status),
        isLeader: status.role === 'leader',
        term: status.term,
        commitIndex: status.commitIndex,
        appliedIndex: status.appliedIndex,
        members: status.membership === null ? 0 : memberIds(status.membership).length + status.membership.unmet,
        connectedPeers: consensus.peers().filter((peer) => peer.state === 'connected').length,
      };
      if (run === null) return renderMetrics(null, figures);
      const measured = { ...reportInput(run), regions: regionsFromStart(run) };
      return renderMetrics(await buildReportInSlices(measured, pause), figures, { pause, measured });
    },
  };
}

const describeRun = ({ run }: ClusterState): ReturnType<ApiBackend['localRun']> =>
  run === null ? null : { runId: run.id, state: run.phase.name, acknowledged: isAcknowledged(run) };

/** A run leaves the phase `preparing` only when all expected agents have acknowledged it. */
function isAcknowledged(run: Run): boolean {
  return run.phase.name !== 'preparing' && !isOver(run.phase);
}

/** Serves the admin API of a node's own consensus. Call this once for each member. */
export function createAdminBackend(consensus: Consensus<unknown>, state: () => ClusterState): AdminBackend {
  return {
    member: consensus,
    clock: systemClock,
    unixMs: Date.now,
    leader: new LeaderClient(consensus, systemClock),
    apply() {
      const message =
        'this cluster accepts commands only from its own coordinator: submit a plan with POST /config, and stop a run with POST /stop';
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
