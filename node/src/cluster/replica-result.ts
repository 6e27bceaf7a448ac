import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Consensus, Entry } from '../consensus/index.ts';
import { TuttiError } from '../lib/errors.ts';
import { buildReportInSlices } from '../load/aggregate/build-report.ts';
import type { RunReport } from '../load/result/schema/report.ts';
import { incompleteInput } from './state/incomplete-run.ts';
import { apply, decodeCommand } from './state/reducer/reducer.ts';
import { isOver } from './state/reducer/transitions.ts';
import type { ClusterState } from './state/state.ts';
import { reportInput } from './state/views.ts';

/** Lets the node do other work between two slices of a long computation. */
export type Pause = () => Promise<void>;

/**
 * Returns the result of the last run as far as one replica has it, which needs no leader (ADR 142). Rejects with
 * RUN_NOT_FOUND if the replica has no measurements of that run.
 */
export async function replicaResult(
  { run }: Pick<ClusterState, 'run'>,
  node: string,
  pause: Pause = nextTurn,
): Promise<RunReport> {
  if (run === null) throw new TuttiError('RUN_NOT_FOUND', `node ${node} knows of no run`);
  const input = isOver(run.phase) ? reportInput(run) : incompleteInput(run, incompleteReason(node));
  if (input === null) throw new TuttiError('RUN_NOT_FOUND', `node ${node} has no measurements of ${run.id}`);
  return buildReportInSlices(input, pause);
}

export const incompleteReason = (node: string): string => `node ${node} has only the first part of the run`;

/**
 * Provides all that a running node knows. After a restart, its state is that of its snapshot until a leader confirms the
 * later entries. If no leader ever comes, these entries are applied to a copy.
 */
export class FullReplica {
  readonly #state: () => ClusterState;
  readonly #pause: Pause;
  #unconfirmed: readonly Entry[] = [];
  #copy: ClusterState | null = null;
  #replayed: Promise<ClusterState> | null = null;

  constructor(state: () => ClusterState, pause: Pause = nextTurn) {
    this.#state = state;
    this.#pause = pause;
  }

  /** Takes the entries that the log had at the start. */
  readonly onRecovered = (entries: readonly Entry[]): void => {
    this.#unconfirmed = entries;
  };

  /** Forgets these entries once the member applies its log. Call it in the turn in which the member has opened. */
  watch(consensus: Pick<Consensus<unknown>, 'status' | 'subscribe'>): void {
    const restoredIndex = consensus.status().appliedIndex;
    this.#unconfirmed = this.#unconfirmed.filter(({ index, kind }) => index > restoredIndex && kind === 'command');
    const unsubscribe = consensus.subscribe(() => {
      if (consensus.status().appliedIndex === restoredIndex) return;
      [this.#unconfirmed, this.#replayed, this.#copy] = [[], null, null];
      unsubscribe();
    });
  }

  /** Rejects with DATA_TOO_NEW if a later release has written an entry. */
  readonly state = (): Promise<ClusterState> =>
    this.#unconfirmed.length === 0 ? Promise.resolve(this.#state()) : (this.#replayed ??= this.#replay());

  /** Does not wait, and so includes the unconfirmed entries only once `state` has resolved. */
  known(): ClusterState {
    return this.#copy ?? this.#state();
  }

  async #replay(): Promise<ClusterState> {
    let state = this.#state();
    for (const entry of this.#unconfirmed) {
      ({ state } = apply(state, decodeCommand(entry.data, entry.index), entry));
      await this.#pause();
      // A leader has come meanwhile, so the copy would only repeat the member's work, and be out of date.
      if (this.#unconfirmed.length === 0) return this.#state();
    }
    return (this.#copy = state);
  }
}
