import type { Verdict } from './history/check.ts';
import type { Summary } from './episode.ts';
import type { Operation } from './history/history.ts';

interface Run {
  readonly seconds: number;
  readonly seed: number;
  readonly transport: string;
}

export interface Result extends Run {
  readonly verdict: 'linearizable' | 'not linearizable' | 'undecided' | 'broken';
  readonly operations: Readonly<Record<'ok' | 'refused' | 'unknown', number>>;
  readonly objects: number;
  /** How often each kind of fault occurred. */
  readonly faults: Readonly<Record<string, number>>;
  readonly delayedSyncs: number;
  readonly leasedReads: number;
  readonly elections: number;
  readonly snapshots: Summary['snapshots'];
  readonly recoveriesMs: { readonly count: number; readonly median: number; readonly max: number };
  readonly problems: readonly string[];
  readonly violations: Verdict['violations'];
  readonly undecided: readonly string[];
  /** For a failed run, where its history, logs and pictures are, and the command that repeats it. */
  readonly kept?: string;
  readonly replay?: string;
}

const nothing: Summary = {
  faults: [],
  recoveriesMs: [],
  elections: 0,
  snapshots: { taken: 0, installed: 0 },
  parts: 0,
  delayedSyncs: 0,
  leasedReads: 0,
  problems: [],
};

/** Combines what a run did with what was found in the parts of its history. */
export class Tally {
  readonly #run: Run;
  readonly #summary: Summary;
  readonly #operations = { ok: 0, refused: 0, unknown: 0 };
  readonly #violations: Verdict['violations'][number][] = [];
  readonly #undecided: string[] = [];
  #objects = 0;

  /** `did` is the run's own summary, or how it failed. */
  constructor({ seconds, seed, transport }: Run, did: Summary | string) {
    this.#run = { seconds, seed, transport };
    this.#summary = typeof did === 'string' ? { ...nothing, problems: [did] } : did;
  }

  add(operations: readonly Operation[], verdict: Verdict): void {
    for (const { end } of operations) this.#operations[end.outcome]++;
    this.#violations.push(...verdict.violations);
    this.#undecided.push(...verdict.undecided);
    this.#objects += verdict.keys;
  }

  result(): Result {
    const { faults, recoveriesMs, delayedSyncs, leasedReads, elections, snapshots, problems } = this.#summary;
    const counts: Record<string, number> = {};
    for (const { kind } of faults) counts[kind] = (counts[kind] ?? 0) + 1;
    const sorted = recoveriesMs.toSorted((one, other) => one - other);
    const { length: count } = sorted;
    return {
      verdict: this.#verdict,
      ...this.#run,
      operations: this.#operations,
      objects: this.#objects,
      faults: counts,
      delayedSyncs,
      leasedReads,
      elections,
      snapshots,
      recoveriesMs: { count, median: sorted[Math.floor(count / 2)] ?? 0, max: sorted.at(-1) ?? 0 },
      problems,
      violations: this.#violations,
      undecided: this.#undecided,
    };
  }

  /** Returns the result of a failed run, with what is needed to investigate it. */
  failed(kept: string, workingDirectory: string, replay: string): Result {
    const violations = this.#violations.map(({ key, picture }) => ({
      key,
      picture: picture.replace(workingDirectory, kept),
    }));
    return { ...this.result(), violations, kept, replay };
  }

  /** Reports the worst problem. */
  get #verdict(): Result['verdict'] {
    if (this.#violations.length > 0) return 'not linearizable';
    if (this.#summary.problems.length > 0) return 'broken';
    return this.#undecided.length > 0 ? 'undecided' : 'linearizable';
  }
}
