import { initialMembership } from '../../../../node/src/consensus/raft/state/membership.ts';
import type { ApiBackend } from '../../../../node/src/server/api/backend.ts';
import type { ConsensusStatus } from '../../../../node/src/consensus/member/consensus.ts';
import type { RunService } from '../../../../node/src/cluster/coordinator/run-service.ts';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import { timingProfiles } from '../../../../node/src/consensus/raft/types.ts';

/** A backend whose functions a test replaces one by one. The others throw. */
export function fakeBackend(
  parts: {
    runs?: Partial<RunService>;
    reload?: ApiBackend['reload'];
    status?: Partial<ConsensusStatus>;
    acknowledged?: boolean;
    plan?: ReturnType<ApiBackend['localPlan']>;
    admin?: ApiBackend['admin'];
  } = {},
): ApiBackend {
  const notFound = (): Promise<never> => Promise.reject(new TuttiError('RUN_NOT_FOUND', 'no run was ever submitted'));
  return {
    runs: {
      submit: notFound,
      stop: notFound,
      progress: notFound,
      report: notFound,
      validate: notFound,
      changeLoad: notFound,
      live: () => null,
      ...parts.runs,
    },
    region: 'eu',
    reload: parts.reload ?? notFound,
    status: () => ({
      nodeId: 'a',
      incarnation: 'i',
      role: 'follower',
      term: 3,
      leaderId: 'b',
      lastIndex: 9,
      commitIndex: 9,
      appliedIndex: 9,
      snapshotIndex: 0,
      membershipIndex: 0,
      listedSize: 3,
      timings: timingProfiles.lan,
      leading: false,
      problems: [],
      membership: initialMembership({
        clusterId: 'c',
        unmet: 0,
        voters: ['a', 'b', 'c'].map((id) => ({ id, incarnation: `${id}1` })),
      }),
      ...parts.status,
    }),
    peers: () => [
      { address: '127.0.0.1:7001', expectedId: 'b', identity: null, state: 'connected', problem: null, lastHeardMs: 0 },
    ],
    localRun: () =>
      parts.acknowledged === undefined ? null : { runId: 'r', state: 'running', acknowledged: parts.acknowledged },
    latestRun() {
      return Promise.resolve(this.localRun());
    },
    localPlan: () => parts.plan ?? null,
    localResult() {
      return this.runs.report();
    },
    admin: parts.admin ?? (() => Promise.reject(new Error('no admin backend')) as never),
    metrics: () => Promise.resolve({ contentType: 'text/plain', text: 'x 1\n' }),
  };
}
