import type { LeaderContext } from '../../../cluster/coordinator/context.ts';
import type { NodeRuntime } from '../../../cluster/node-runtime.ts';
import { isReady } from '../../../cluster/state/by-agent.ts';
import { isOver } from '../../../cluster/state/reducer/transitions.ts';
import { agentKey, type ClusterState, type HostsState } from '../../../cluster/state/state.ts';
import type { Consensus } from '../../../consensus/index.ts';
import { memberIds } from '../../../consensus/joining.ts';
import type { ApiServerClient } from '../../../integrations/api-server/client.ts';
import type { Clock } from '../../../lib/clock.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { LastMessage } from '../../../lib/log-throttle.ts';
import type { Log } from '../../../lib/log.ts';
import { type ClusterMember, type HostsStep, nextHostsStep } from './hosts-step.ts';

const restartMethod = 'host.restart';
const requestTimeoutMs = 3_000;
const intervalMs = 1_000;
/**
 * After this long without progress, the cluster accepts a new desired state even if it has not reached the previous
 * one, and stops waiting for nodes that cannot prepare the current run.
 */
const stuckAfterMs = 60_000;
const emptyBody = new Uint8Array();

export interface HostsControllerOptions {
  readonly consensus: Pick<
    Consensus<unknown>,
    'handle' | 'request' | 'status' | 'peers' | 'subscribe' | 'transferLeadership'
  >;
  readonly runtime: Pick<NodeRuntime, 'leading'>;
  readonly state: () => ClusterState;
  readonly client: Pick<ApiServerClient, 'desiredState' | 'requestHosts' | 'removeHost'>;
  /** Returns the hosts that should be running, or null if the api-server has not responded recently. */
  readonly hosts: () => readonly string[] | null;
  readonly ownAddress: string;
  /** The node session of this process. */
  readonly session: string;
  /** Called when the desired state or the node to restart has changed, because the membership depends on both. */
  readonly onRecorded: () => void;
  /** Ends this process so that its host starts it again. */
  readonly restart: () => void;
  readonly clock: Clock;
  readonly log: Log;
}

/** While this node leads, moves the cluster towards the desired state, one step at a time (hosts-step.ts). */
export class HostsController {
  readonly #options: HostsControllerOptions;
  readonly #unsubscribe: () => void;
  #cancel: () => void = () => undefined;
  #isClosed = false;
  #isBusy = false;
  /** Whether something changed during the current step, so that another step may be due. */
  #isDue = false;
  readonly #lastStep = new LastMessage();
  #lastStepMs: number;
  readonly #problem = new LastMessage();

  constructor(options: HostsControllerOptions) {
    this.#options = options;
    const { clock, consensus, restart } = options;
    this.#lastStepMs = clock.nowMs();
    consensus.handle(restartMethod, () => {
      restart();
      return Promise.resolve(emptyBody);
    });
    this.#unsubscribe = consensus.subscribe(
      () => void this.#act(),
      (event) =>
        ['leadershipGained', 'peerUp'].includes(event.kind) ||
        (event.kind === 'raft' && event.event.kind === 'membershipChanged'),
    );
    this.#schedule();
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel();
    this.#unsubscribe();
  }

  #schedule(): void {
    const { clock } = this.#options;
    this.#cancel = clock.at(clock.nowMs() + intervalMs, () => {
      void this.#act();
      this.#schedule();
    });
  }

  /** Never rejects. A failed step is retried a second later. */
  async #act(): Promise<void> {
    this.#isDue = true;
    if (this.#isBusy) return;
    this.#isBusy = true;
    try {
      while (this.#isDue && !this.#isClosed) {
        this.#isDue = false;
        const context = this.#options.runtime.leading();
        if (context !== null) await this.#takeStep(context);
        // Only time as the leader counts towards `stuckAfterMs`.
        else this.#lastStepMs = this.#options.clock.nowMs();
      }
      this.#problem.clear();
    } catch (thrown) {
      const { code, message } = TuttiError.from(thrown);
      if (this.#problem.changesTo(message)) {
        this.#options.log.warn({ code }, `cannot bring the cluster to its desired size yet: ${message}`);
      }
    } finally {
      this.#isBusy = false;
    }
  }

  async #takeStep(context: LeaderContext): Promise<void> {
    const { client, clock, consensus, hosts, state } = this.#options;
    const desired = await client.desiredState();
    const current = hosts();
    if (current === null) return;
    const isStuck = clock.nowMs() - this.#lastStepMs >= stuckAfterMs;
    const { nodeId: leaderId } = consensus.status();
    const members = this.#members(isStuck);
    const view = { desired, hosts: current, state: state().hosts, members, leaderId, isStuck };
    const step = nextHostsStep(view);
    if (step === null) return;
    const text = JSON.stringify(step);
    if (this.#lastStep.changesTo(text)) {
      this.#options.log.info(step, describe(step, view.state));
      this.#lastStepMs = clock.nowMs();
    }
    await this.#take(step, context, state().hosts?.desired.numberReplicas ?? desired.numberReplicas);
  }

  async #take(step: HostsStep, context: LeaderContext, wanted: number): Promise<void> {
    const { client, consensus, onRecorded, restart } = this.#options;
    switch (step.kind) {
      case 'record':
        await context.propose({ kind: 'setHosts', hosts: step.hosts });
        onRecorded();
        this.#isDue = true;
        return;
      case 'requestHosts':
        await client.requestHosts(step.count);
        return;
      case 'removeHost':
        // Lower the number of hosts first, or the api-server would start another host in place of the removed one.
        await client.requestHosts(wanted);
        await client.removeHost(step.host);
        return;
      case 'restart':
        if (step.node === consensus.status().nodeId) restart();
        else await consensus.request(step.node, restartMethod, emptyBody, requestTimeoutMs);
        return;
      case 'handOver':
        await consensus.transferLeadership();
    }
  }

  #members(isStuck: boolean): readonly ClusterMember[] {
    const { consensus, ownAddress, session } = this.#options;
    const { membership, nodeId } = consensus.status();
    if (membership === null) return [];
    const peers = consensus.peers();
    return memberIds(membership).map((id): ClusterMember => {
      const isVoter = !membership.learners.includes(id);
      const isPreparing = (process: string): boolean => !isStuck && this.#isPreparing(id, process);
      if (id === nodeId) return { id, isVoter, address: ownAddress, session, isPreparing: isPreparing(session) };
      const peer = peers.find(({ identity, expectedId }) => (identity?.nodeId ?? expectedId) === id);
      const current = peer?.state === 'connected' ? peer.identity!.session : null;
      const address = peer?.address ?? null;
      return { id, isVoter, address, session: current, isPreparing: current !== null && isPreparing(current) };
    });
  }

  #isPreparing(node: string, session: string): boolean {
    const { run } = this.#options.state();
    if (run === null || run.phase.name === 'draining' || isOver(run.phase)) return false;
    return !isReady(run, agentKey({ node, session }));
  }
}

function describe(step: HostsStep, before: HostsState | null): string {
  switch (step.kind) {
    case 'record': {
      const { desired, restarting } = step.hosts;
      if (restarting !== null) return `restarting "${restarting.node}"`;
      if (before?.restarting != null) return `"${before.restarting.node}" has been restarted`;
      return desired.runningSince === (before?.desired.runningSince ?? null)
        ? `scaling the cluster to ${desired.numberReplicas} nodes`
        : `restarting all nodes that started before ${desired.runningSince ?? ''}, one at a time`;
    }
    case 'requestHosts':
      return `asking the api-server for ${step.count} hosts`;
    case 'removeHost':
      return `removing the host ${step.host}`;
    case 'restart':
      return `ordering "${step.node}" to restart`;
    case 'handOver':
      return 'handing over the leadership, so that this node can be restarted too';
  }
}
