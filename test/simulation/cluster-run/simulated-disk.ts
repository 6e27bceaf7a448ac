import { FullReplica } from '../../../node/src/cluster/replica-result.ts';
import { isOver } from '../../../node/src/cluster/state/reducer/transitions.ts';
import { encodeSnapshot } from '../../../node/src/cluster/state/snapshot.ts';
import type { ClusterState, Run } from '../../../node/src/cluster/state/state.ts';
import { reportInput } from '../../../node/src/cluster/state/views.ts';
import type { Entry } from '../../../node/src/consensus/index.ts';
import { sleep } from '../../../node/src/lib/clock.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import type { History } from '../../../node/src/load/history/history.ts';
import { summarize } from '../../../node/src/load/history/kept-run.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import type { FakeConsensus } from './fake-consensus.ts';

const keyOf = ({ id, submittedAtUnixMs }: Run): string =>
  `${new Date(submittedAtUnixMs).toISOString().replaceAll(':', '')}-${id}`;

/** What a node keeps across restarts: a snapshot, the entries that it has applied, and its history. */
export class SimulatedDisk {
  snapshot: { readonly index: number; readonly bytes: Uint8Array } | null = null;
  /** False stands for a history that is turned off. */
  keepsRuns = true;
  /** The time that a restarted node takes to read each entry of its log. */
  replayMs = 0;
  readonly #entries = new Map<number, Entry>();
  /** Most simulations never read the history, so a report is built at its first use. */
  readonly #runs = new Map<string, { readonly run: Run; report?: RunReport }>();

  readonly history: Pick<History, 'list' | 'open' | 'json' | 'problemOf'> = {
    list: () => {
      const runs = [...this.#runs].reverse().map(([id, { run }]) => summarize(this.#reportOf(id), keyOf(run), ''));
      return Promise.resolve({ runs, problems: [] });
    },
    open: (id) => Promise.resolve(this.#reportOf(id)),
    json: (id) => Promise.resolve(Buffer.from(JSON.stringify(this.#reportOf(id)))),
    problemOf: () => Promise.resolve(null),
  };

  /** Takes an entry, and the state after it. */
  record(entry: Entry, { run }: ClusterState): void {
    this.#entries.set(entry.index, entry);
    if (this.keepsRuns && run !== null && isOver(run.phase) && !this.#runs.has(run.id)) this.#runs.set(run.id, { run });
  }

  takeSnapshot(node: FakeConsensus): void {
    this.snapshot = { index: node.status().appliedIndex, bytes: encodeSnapshot(node.replicated.state()) };
  }

  /** Gives a starting node the state of the snapshot. The rest of the log stays unapplied until it hears a leader. */
  restore(node: FakeConsensus): FullReplica {
    const { clock, replicated } = node;
    if (this.snapshot !== null) void replicated.stateMachine.restore?.(this.snapshot.bytes);
    const replica = new FullReplica(
      () => replicated.state(),
      () => sleep(clock, this.replayMs),
    );
    replica.onRecovered([...this.#entries.values()]);
    replica.watch(node);
    return replica;
  }

  #reportOf(name: string): RunReport {
    const kept = [...this.#runs.values()].find(({ run }) => name === run.id || name === keyOf(run))!;
    return (kept.report ??= buildReport(reportInput(kept.run)));
  }
}
