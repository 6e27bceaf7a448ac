import { EntriesLost } from '../raft/state/log.ts';
import type { RaftEvent } from '../raft/core.ts';
import { mayBeVoter } from '../raft/state/membership.ts';
import type { Entry, NodeId, Timings } from '../raft/types.ts';
import { logLostEntries } from '../storage/disk/disk-errors.ts';
import type { PeerFrame, PeerIdentity, PeerProblem } from '../transport/transport.ts';
import { refusalOf } from './peers/unconnected-peer.ts';
import { PeerReconciler } from './peers/peer-reconciler.ts';
import { AppendGate } from './driver/append-gate.ts';
import { Applier, type ApplierHooks } from './driver/applier.ts';
import { AutoTimings } from './driver/auto-timings.ts';
import type { ClaimedClusterId } from './membership/claimed-cluster-id.ts';
import type { Consensus } from './consensus.ts';
import { RaftDriver, type RaftDriverHooks } from './driver/raft-driver.ts';
import { TransferTracker } from './leadership/transfer-tracker.ts';
import { LeadershipTracker } from './leadership/leadership-tracker.ts';
import { MembershipChanges, removedError } from './membership/membership-changes.ts';
import { PeerMonitor } from './peers/peer-monitor.ts';
import { logMovedAtMs, Proposals } from './operations/proposals.ts';
import { readIndexMethod } from './operations/read-index.ts';
import { ReadQueue } from './operations/read-queue.ts';
import { keepWaitingMethod, RequestClient } from './requests/request-client.ts';
import { RequestServer } from './requests/request-server.ts';
import type { Snapshots } from './snapshots/snapshots.ts';
import { openSnapshots, refuseSnapshot, type SnapshotContext } from './snapshots/open-snapshots.ts';
import { reportPeerMethod, UnknownPeers } from './peers/unknown-peers.ts';
import { MemberMonitor } from './observation/member-monitor.ts';

export interface MemberContext<Result> extends SnapshotContext<Result> {
  /** The initial timings. */
  readonly timings: Timings;
  readonly clusterId: ClaimedClusterId;
  /** The index of the snapshot that the state machine was restored from. */
  readonly restoredIndex: number;
}

/** What the components need from the member as a whole. */
export interface MemberCallbacks {
  readonly status: Consensus<unknown>['status'];
  readonly request: Consensus<unknown>['request'];
  readonly missingMajority: () => PeerProblem | null;
  /** Called when this member cannot continue. */
  readonly onFailed: (error: unknown) => void;
}

/**
 * Creates the components of a member and connects them: passes on what one learns to the others that need it, in a
 * fixed order.
 */
export class MemberComponents<Result> {
  readonly applier: Applier<Result>;
  readonly driver: RaftDriver;
  readonly transfers: TransferTracker;
  readonly leadership: LeadershipTracker;
  readonly membershipChanges: MembershipChanges;
  readonly peerMonitor: PeerMonitor;
  readonly proposals: Proposals<Result>;
  readonly reads: ReadQueue;
  readonly requestClient: RequestClient;
  readonly requestServer: RequestServer;
  readonly snapshots: Snapshots | null;
  readonly monitor: MemberMonitor;
  /** Both are null until this member has started. */
  peerReconciler: PeerReconciler | null = null;
  unknownPeers: UnknownPeers | null = null;
  readonly #autoTimings: AutoTimings | null;
  readonly #appendGate: AppendGate;
  readonly #callbacks: MemberCallbacks;
  readonly #context: MemberContext<Result>;
  #timings: Timings;
  /** Whether the core was last told that the log is being replayed. */
  #isReplaying = false;
  #endReloads: (() => void) | null = null;

  constructor(context: MemberContext<Result>, callbacks: MemberCallbacks) {
    this.#context = context;
    this.#callbacks = callbacks;
    const { options, core, clusterId, transport, defer, restoredIndex } = context;
    const { self, stateMachine, clock, log, store, limits } = options;
    const { onFailed } = callbacks;
    this.#timings = context.timings;
    const feed: RaftDriver['feed'] = (input, settle) => this.driver.feed(input, settle);
    this.monitor = new MemberMonitor({
      ...callbacks,
      self: options.self.nodeId,
      core,
      membership: core.status().membership,
      log,
      clock,
      peers: () => transport.peers(),
    });
    this.applier = new Applier({
      stateMachine,
      clock,
      defer,
      restoredIndex,
      recoveredIndex: core.status().lastIndex,
      hooks: this.#applierHooks(onFailed),
    });
    this.#appendGate = this.#createAppendGate();
    this.driver = new RaftDriver({
      core,
      store,
      transport,
      timings: () => this.#timings,
      clock,
      defer,
      log,
      stats: this.monitor.stats,
      hooks: this.#driverHooks(clusterId, onFailed),
    });
    this.proposals = new Proposals({
      clock,
      defer,
      limits,
      feed,
      isWriting: () => this.driver.isWriting,
      committedIndex: () => this.applier.committedIndex,
      movedAtMs: () => logMovedAtMs(transport, core.status().membership),
      isBehind: () => this.applier.isFull && core.status().role === 'leader',
      onEnd: (end, sinceMs) => this.monitor.stats.proposalEnded(end, sinceMs),
    });
    this.membershipChanges = new MembershipChanges(core, feed, clock, (id) => refusalOf(id, transport.peers()));
    this.requestClient = new RequestClient(clock, transport);
    this.peerMonitor = new PeerMonitor({
      transport,
      log,
      clock,
      feed,
      emit: (event) => this.monitor.observers.emit(event),
      onLost: (id, reason) => {
        this.requestClient.peerLost(id, reason);
        this.snapshots?.peerDown(id);
      },
    });
    this.requestServer = new RequestServer({
      self: self.nodeId,
      transport,
      log,
      sessionOf: (id) => this.peerMonitor.sessionOf(id),
    });
    this.transfers = new TransferTracker({
      self: self.nodeId,
      clock,
      core,
      feed,
      heartbeatMs: () => this.#timings.heartbeatMs,
      isLeading: () => this.leadership.leading,
    });
    this.reads = new ReadQueue({
      core,
      clock,
      feed,
      defer,
      hasLease: options.lease != null,
      timeoutMs: () => 2 * this.#timings.electionTimeoutMaxMs,
      request: callbacks.request,
      appliedIndex: () => this.applier.readableIndex,
      isRestoring: () => this.applier.isRestoring,
    });
    this.snapshots = openSnapshots(context, this.applier, feed, this.monitor, onFailed);
    this.requestServer.handle(readIndexMethod, (asked) => this.reads.serve(asked));
    const isVoter = (id: NodeId): boolean => mayBeVoter(core.status().membership, id);
    const onChange = (changed: Timings, roundTripMs: number): void => this.#retime(changed, roundTripMs);
    this.#autoTimings = options.timings === 'auto' ? new AutoTimings({ transport, clock, onChange, isVoter }) : null;
    this.leadership = this.#createLeadershipTracker();
  }

  get timings(): Timings {
    return this.#timings;
  }

  start(): void {
    const { core, options, transport } = this.#context;
    const { clock, contacts, joins = false, readmits = false, acceptsLearners = false } = options;
    const peerReconciler = new PeerReconciler(
      options.self.nodeId,
      transport,
      clock,
      core.status().membership,
      contacts,
    );
    const { request } = this.#callbacks;
    const unknownPeers = new UnknownPeers({
      core,
      transport,
      peerReconciler,
      request,
      joins,
      readmits,
      acceptsLearners,
    });
    this.requestServer.handle(reportPeerMethod, unknownPeers.serve);
    this.monitor.observers.subscribe((event) => {
      peerReconciler.observe(event);
      unknownPeers.observe(event);
    });
    this.peerReconciler = peerReconciler;
    this.unknownPeers = unknownPeers;
    this.monitor.started();
    // A listener of that event may have closed the member.
    if (this.driver.isStopped) return;
    this.driver.start();
    this.snapshots?.start();
    this.#autoTimings?.start();
    this.#endReloads = options.reloads?.((what) => this.monitor.observers.emit({ kind: 'reloaded', what })) ?? null;
  }

  /** Rejects everything that is waiting. Afterwards nothing is sent, applied or counted. */
  stop(reason: string): void {
    this.#autoTimings?.stop();
    this.#endReloads?.();
    this.driver.stop();
    this.applier.stop();
    this.proposals.stop(reason);
    this.requestClient.stop();
    this.transfers.stop();
    this.membershipChanges.stop(reason);
    this.reads.stop();
    this.snapshots?.stop();
    this.leadership.end(reason);
    this.monitor.stopped(reason);
  }

  onFrame(from: PeerIdentity, frame: PeerFrame): void {
    switch (frame.kind) {
      case 'raft':
        this.monitor.stats.message('received');
        // Drop the message as a lossy network would: the leader's window for this member fills up, heartbeats continue,
        // and Raft's retries do the rest.
        if (frame.message.kind === 'appendRequest' && this.#appendGate.shouldDrop(frame.message)) return;
        if (frame.message.from === from.nodeId && frame.message.to === this.#context.options.self.nodeId) {
          this.driver.feed({ kind: 'message', message: frame.message, fromIncarnation: from.incarnation });
        } else {
          const reason = `"${from.nodeId}" sent a message from "${frame.message.from}" to "${frame.message.to}"`;
          this.peerMonitor.report({ address: from.nodeId, reason });
        }
        return;
      case 'snapshotChunk':
      case 'snapshotAck':
        if (this.snapshots !== null) return this.snapshots.onFrame(from.nodeId, frame);
        return refuseSnapshot(this.#context.transport, from.nodeId, frame);
      case 'request':
        if (frame.method === keepWaitingMethod) return this.requestClient.keepWaiting(from.nodeId, frame.body);
        return this.requestServer.onRequest(from, frame);
      case 'response':
      case 'failure':
        return this.requestClient.onAnswer(from.nodeId, frame);
    }
  }

  #createLeadershipTracker(): LeadershipTracker {
    return new LeadershipTracker({
      onGained: (term) => this.monitor.observers.emit({ kind: 'leadershipGained', term }),
      onLost: (term, announced, reason, code) => {
        this.proposals.leadershipLost(this.applier.committedIndex, reason, code);
        this.membershipChanges.leadershipLost(this.applier.committedIndex, reason, code);
        this.snapshots?.leadershipLost();
        if (announced) this.monitor.observers.emit({ kind: 'leadershipLost', term, reason });
      },
    });
  }

  #createAppendGate(): AppendGate {
    const { options, core } = this.#context;
    return new AppendGate({
      applier: this.applier,
      clock: options.clock,
      lastIndex: () => core.status().lastIndex,
      patienceMs: () => this.#timings.electionTimeoutMaxMs,
    });
  }

  #applierHooks(onFailed: (error: unknown) => void): ApplierHooks<Result> {
    return {
      onEntry: (entry, result) => this.#onEntry(entry, result),
      onSlice: (index) => {
        this.#reportReplay();
        this.reads.onApplied(index);
        this.snapshots?.onSlice();
        this.monitor.applied(index);
      },
      onFailed,
    };
  }

  #driverHooks(clusterId: ClaimedClusterId, onFailed: (error: unknown) => void): RaftDriverHooks {
    return {
      onStalled: (isStalled) => this.monitor.health.diskStalled(isStalled),
      onCommitted: (entries) => {
        clusterId.onCommitted(entries);
        this.applier.add(entries);
      },
      onEvent: (event) => this.#onRaftEvent(event),
      onStepped: (effects) => {
        this.monitor.stepped(effects);
        const removal = effects.events.find(({ kind }) => kind === 'removed');
        if (removal?.kind === 'removed') onFailed(removedError(removal.index, this.#context.options.store.howToEmpty));
      },
      onSendSnapshots: (to) => this.snapshots?.send(to),
      onRead: (outcome) => this.reads.onOutcome(outcome),
      onChange: (outcome) => this.membershipChanges.onOutcome(outcome),
      onIdle: () => {
        // If no caller awaits a result, the leader may be waiting for this disk: apply in later turns, while the disk
        // writes.
        if (this.proposals.hasPending || !this.driver.isWriting) this.applier.run();
        else this.applier.runLater();
        this.proposals.release();
      },
      onFailed: (error) => {
        onFailed(
          error instanceof EntriesLost ? logLostEntries(this.#context.options.store.location, error.what) : error,
        );
      },
    };
  }

  #retime(timings: Timings, roundTripMs: number): void {
    this.#timings = timings;
    this.#context.options.log.info(
      { ...timings, roundTripMs },
      `adapted the timings to a round trip of ${roundTripMs.toFixed(1)} ms`,
    );
    this.driver.feed({ kind: 'timings', timings });
    this.monitor.observers.emit({ kind: 'timingsChanged', timings, roundTripMs });
  }

  /**
   * Tells the core when the replay of the log begins and ends: a member that led during the replay would keep every
   * writer waiting.
   */
  #reportReplay(): void {
    if (this.applier.isReplayingCommitted === this.#isReplaying) return;
    this.#isReplaying = !this.#isReplaying;
    this.driver.feed({ kind: 'replaying', isReplaying: this.#isReplaying });
  }

  #onEntry(entry: Entry, result: { readonly value: Result } | null): void {
    this.proposals.applied(entry, result);
    this.membershipChanges.applied(entry);
    this.snapshots?.onApplied(entry);
    this.leadership.onApplied(entry.term);
    this.transfers.onApplied(entry.term);
  }

  #onRaftEvent(event: RaftEvent): void {
    this.monitor.logEvent(event);
    this.transfers.onEvent(event);
    if (event.kind === 'roleChanged') this.leadership.onRole(event);
    if (event.kind === 'snapshotInstalled' && !event.isStale) {
      this.#context.clusterId.onInstalled();
      this.applier.skipTo(event.index);
    }
    if (event.kind === 'peerRefused') this.peerMonitor.refuse(event.id, event.reason);
    this.monitor.emitEvent(event);
  }
}
