import type { Clock } from '../../../lib/clock.ts';
import type { Log } from '../../../lib/log.ts';
import { sumBy } from '../../../lib/sum.ts';
import type { Effects, RaftEvent } from '../../raft/core.ts';
import type { Membership, NodeId } from '../../raft/types.ts';
import type { PeerProblem } from '../../transport/transport.ts';
import type { ConsensusEvent } from './events.ts';
import { HealthMonitor, type HealthMonitorOptions } from './health-monitor.ts';
import { MajorityMonitor } from './majority-monitor.ts';
import { EventLogger } from './event-logger.ts';
import { Observers } from './observers.ts';
import { Stats } from './stats.ts';

export interface MemberMonitorOptions extends Omit<HealthMonitorOptions, 'emit'> {
  readonly self: NodeId;
  /** The membership in the log at the start. */
  readonly membership: Membership | null;
  readonly log: Log;
  readonly clock: Clock;
  /** Returns which missing members prevent the election of a leader, or null. */
  readonly missingMajority: () => PeerProblem | null;
  /** Called when an observer has thrown an error. */
  readonly onFailed: (error: unknown) => void;
}

/** Passes each event of this member to the log, the observers, the counters and the health check. */
export class MemberMonitor {
  readonly observers: Observers;
  readonly health: HealthMonitor;
  readonly stats: Stats;
  readonly #majority: MajorityMonitor;
  readonly #logger: EventLogger;

  constructor({ self, membership, log, clock, status, core, peers, missingMajority, onFailed }: MemberMonitorOptions) {
    this.observers = new Observers(self, membership, onFailed);
    this.stats = new Stats(() => clock.nowMs());
    this.#logger = new EventLogger(log, self, clock);
    const emit = (event: ConsensusEvent & { readonly kind: 'quorum' | 'health' }): void => {
      this.#logger.log(event);
      this.observers.emit(event);
    };
    this.health = new HealthMonitor({ status, core, peers, emit });
    const report = (problem: PeerProblem): void => {
      log.error({ address: problem.address }, problem.reason);
      this.observers.emit({ kind: 'problem', problem });
    };
    this.#majority = new MajorityMonitor({ clock, missingMajority, report });
  }

  started(): void {
    this.observers.emit({ kind: 'started' });
    this.check();
  }

  stopped(reason: string): void {
    this.#majority.stop();
    this.observers.emit({ kind: 'stopped', reason });
  }

  /** Call this when a peer or the leader has come or gone, or when the membership has changed. */
  check(): void {
    this.health.check();
    this.#majority.check();
  }

  /** Reports what the step wrote to the log and what it committed. */
  stepped({ persist, committed }: Pick<Effects, 'persist' | 'committed'>): void {
    const appended = persist?.entries ?? [];
    if (appended.length > 0) {
      const bytes = sumBy(appended, ({ data }) => data.byteLength);
      this.stats.appended(appended.length, bytes);
      this.observers.emit({ kind: 'appended', lastIndex: appended.at(-1)!.index, entries: appended.length, bytes });
    }
    if (committed.length === 0) return;
    this.stats.committed(committed.length);
    this.observers.emit({ kind: 'committed', index: committed.at(-1)!.index, entries: committed.length });
  }

  applied(index: number): void {
    this.observers.emit({ kind: 'applied', index });
    this.health.applied();
  }

  /** Called before any other component learns of the event, so that the log shows causes before their effects. */
  logEvent(event: RaftEvent): void {
    this.#logger.log({ kind: 'raft', event });
    this.stats.count(event);
  }

  emitEvent(event: RaftEvent): void {
    this.observers.emit({ kind: 'raft', event });
    if (event.kind === 'leaderChanged' || event.kind === 'membershipChanged') this.check();
    if (event.kind === 'snapshotInstalled') this.health.applied();
  }
}
