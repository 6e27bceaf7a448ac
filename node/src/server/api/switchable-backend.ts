import type { ApiBackend } from './backend.ts';
import type { ConsensusStatus, Timings } from '../../consensus/index.ts';
import { TuttiError } from '../../lib/errors.ts';
import { renderMetrics } from '../../report/metrics/prometheus.ts';

export interface FormingNode {
  readonly nodeId: string;
  readonly incarnation: string;
  readonly region: string;
  readonly timings: Timings;
}

/** Serves the API of a node that does not belong to a cluster yet. `show` switches to the backend of the member. */
export class SwitchableBackend implements ApiBackend {
  #current: ApiBackend;
  #waitingReason = 'looking for the other nodes';

  constructor(node: FormingNode) {
    this.#current = formingBackend(node, () => this.#waitingReason);
  }

  /** Sets the sentence that explains to clients why the node cannot serve them yet. */
  waitsFor(reason: string): void {
    this.#waitingReason = reason;
  }

  show(backend: ApiBackend): void {
    this.#current = backend;
  }

  get runs(): ApiBackend['runs'] {
    return this.#current.runs;
  }

  get region(): string {
    return this.#current.region;
  }

  readonly reload: ApiBackend['reload'] = (signal) => this.#current.reload(signal);
  readonly status: ApiBackend['status'] = () => this.#current.status();
  readonly peers: ApiBackend['peers'] = () => this.#current.peers();
  readonly timingsAdvice = (): string | null => this.#current.timingsAdvice?.() ?? null;
  readonly localRun: ApiBackend['localRun'] = () => this.#current.localRun();
  readonly latestRun: ApiBackend['latestRun'] = () => this.#current.latestRun();
  readonly localPlan: ApiBackend['localPlan'] = () => this.#current.localPlan();
  readonly localResult: ApiBackend['localResult'] = () => this.#current.localResult();
  readonly admin: ApiBackend['admin'] = () => this.#current.admin();
  readonly metrics: ApiBackend['metrics'] = () => this.#current.metrics();
}

function formingBackend(node: FormingNode, reason: () => string): ApiBackend {
  const { nodeId, region } = node;
  const notYet = (): TuttiError =>
    new TuttiError('NO_LEADER', `node "${nodeId}" belongs to no cluster yet: ${reason()}`, { reason: 'notStarted' });
  const refuse = (): Promise<never> => Promise.reject(notYet());
  return {
    runs: {
      submit: refuse,
      stop: refuse,
      progress: refuse,
      report: refuse,
      validate: refuse,
      changeLoad: refuse,
      live: () => null,
    },
    reload: refuse,
    region,
    status: () => formingStatus(node),
    peers: () => [],
    localRun: () => null,
    latestRun: () => Promise.resolve(null),
    localPlan: () => null,
    localResult: refuse,
    admin() {
      throw notYet();
    },
    metrics: () =>
      renderMetrics(null, {
        nodeId,
        region,
        state: 'forming',
        isLeader: false,
        term: 0,
        commitIndex: 0,
        appliedIndex: 0,
        members: 0,
        connectedPeers: 0,
      }),
  };
}

function formingStatus({ nodeId, incarnation, timings }: FormingNode): ConsensusStatus {
  return {
    nodeId,
    incarnation,
    timings,
    role: 'follower',
    term: 0,
    leaderId: null,
    membership: null,
    listedSize: 0,
    leading: false,
    lastIndex: 0,
    commitIndex: 0,
    appliedIndex: 0,
    snapshotIndex: 0,
    membershipIndex: 0,
    problems: [],
  };
}
