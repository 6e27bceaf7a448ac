import { z } from 'zod';
import type { StatusRecord } from './status-record.ts';

/** The journal keeps this many records that are already written, and Consul's status key shows as many. */
export const recentRecords = 20;
/** Bounds the state while the records cannot be written. */
const maxRecords = 500;

/** How far the leaders have come, so that the next one neither skips nor repeats anything. */
export const journalMarks = z.strictObject({
  /** The time of the last record that was written outside the cluster, or an empty string. */
  writtenUntil: z.string(),
  /** Identifies the last decision on a plan that has its record. */
  decision: z.string().nullable(),
  /** The last run whose result is saved. */
  savedRun: z.string().nullable(),
  /** The version of the stop request at the last check, or null if there was none. */
  stopRequest: z.string().nullable(),
  /** The run that had load at that check, or was about to be submitted. Any new request is newer than this run. */
  stoppableRun: z.string().nullable(),
  /** Whether the stack's marker existed at that check. */
  isDeployed: z.boolean(),
});

export type JournalMarks = Readonly<z.output<typeof journalMarks>>;

/** What became of recent plans, runs and stop requests (ADR 135). As a change, it has only the new records. */
export interface Journal {
  /** Their times strictly increase. */
  readonly records: readonly StatusRecord[];
  readonly marks: JournalMarks;
}

/** Returns the journal after a change. Applying the same change again has no effect. */
export function withChange(journal: Journal | undefined, { records: added, marks }: Journal): Journal {
  const before = journal?.records ?? [];
  const all = [...before, ...added.filter(({ time }) => time > (before.at(-1)?.time ?? ''))];
  const latest = latestAnswer(all);
  const isKept = (record: StatusRecord, at: number): boolean =>
    record === latest || all.length - at <= (record.time > marks.writtenUntil ? maxRecords : recentRecords);
  return { records: all.filter(isKept), marks };
}

/** Returns the last answer to this version of the plan or, without a version, to any. The end of a run is no answer. */
export function latestAnswer(records: readonly StatusRecord[], version?: string): StatusRecord | undefined {
  return records.findLast(({ plan, state }) => plan !== undefined && state !== 'ended' && plan === (version ?? plan));
}

export const unwrittenRecords = ({ records, marks }: Journal): readonly StatusRecord[] =>
  records.filter(({ time }) => time > marks.writtenUntil);
