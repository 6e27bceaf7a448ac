import type { SampleBatch } from '../generator/sample-recorder.ts';
import type { ReportInput } from '../aggregate/report-input.ts';
import type { Plan } from '../plan/plan.ts';

/** A run as an output sees it, on one machine alone or on a node of a cluster. */
export interface ObservedRun extends Pick<Plan, 'splits'> {
  readonly id: string;
  /** Returns the measurements so far, merged across all nodes. */
  readonly input: () => ReportInput;
  /** Whether this machine is the one that reports the whole run at the moment. In a cluster, that is the leader. */
  readonly isReporter: () => boolean;
}

/** An output's part in one run. Once it is ready, an output logs its problems, and never fails or delays the load. */
export interface RunOutput {
  /** A standalone run waits for this before it begins, and fails if it rejects. */
  readonly ready?: Promise<unknown>;
  /** Receives a row for each request of this machine. Generators record rows only if an output has this function. */
  readonly onSamples?: (batch: SampleBatch) => void;
  /** Delivers what is left, within a limited time. Never rejects. */
  close(): Promise<void>;
  /** After `close`, returns a sentence for each thing that could not be delivered. */
  problems?(): readonly string[];
}

/** Passes measurements to another tool while a run is in progress. It is called once for each run. */
export type Output = (run: ObservedRun) => RunOutput;

/** Opens all outputs for a run, and returns them as one. */
export function openOutputs(outputs: readonly Output[], run: ObservedRun): RunOutput {
  const opened = outputs.map((open) => open(run));
  const receivers = opened.flatMap(({ onSamples }) => onSamples ?? []);
  return {
    ready: Promise.all(opened.flatMap(({ ready }) => ready ?? [])),
    ...(receivers.length > 0 && { onSamples: (batch) => receivers.forEach((receive) => receive(batch)) }),
    problems: () => opened.flatMap((each) => each.problems?.() ?? []),
    async close() {
      await Promise.all(opened.map((each) => each.close()));
    },
  };
}
