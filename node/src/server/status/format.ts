import { parseDocument, stringify } from 'yaml';
import * as z from 'zod';
import { type StatusRecord, statusRecord } from '../../cluster/state/status-record.ts';

/** The folder of the status records in the results bucket. */
export const statusFolder = 'status/';

/** Returns a name that sorts by time. It depends on the record alone, so a new leader does not write it twice. */
export const statusObjectOf = ({ time, state }: StatusRecord): string =>
  `${statusFolder}${time.replaceAll(':', '')}-${state}.yaml`;

/** The folder of the results that nodes have saved without a leader. */
export const incompleteFolder = 'incomplete/';

/** Nodes cannot overwrite objects, so the name has the measured seconds. The longest result of a run sorts last. */
export const incompleteNameOf = (finalName: string, durationMs: number): string =>
  `${incompleteFolder}${finalName}/${String(Math.ceil(durationMs / 1_000)).padStart(7, '0')}s`;

/** Formats records as items of a YAML list, so that several texts in a row are a list too. */
export const formatStatus = (records: readonly StatusRecord[]): string =>
  stringify(
    records.map((record) => statusRecord.parse(record)),
    { lineWidth: 0 },
  );

/** Returns the records in a text. Skips anything else, such as a state that only a later version knows. */
export function parseStatus(text: string): readonly StatusRecord[] {
  const document = parseDocument(text);
  const items: unknown = document.errors.length === 0 ? document.toJS() : null;
  return Array.isArray(items) ? items.flatMap((item) => statusRecord.safeParse(item).data ?? []) : [];
}

/** The only object in a stack's live bucket. It is no part of the public interface. */
export const progressObject = 'progress.json';

export const clusterProgress = z.object({
  /** The newest log format that all members read, which tells a stack whether its nodes are upgraded. */
  format: z.number(),
  /** The leader's PLAN_GOOGLE_PROJECTS, which tells a stack whether its machines have their current settings. */
  googleProjects: z.array(z.string()).readonly().optional(),
  /** Null between runs. */
  run: z
    .object({
      id: z.string(),
      /** When the leader wrote this, so that the object changes even if the figures do not. */
      unixMs: z.number(),
      /** For people, such as "50 s left" or "preparing". */
      stage: z.string(),
      /** For people: the rate, p95 and the failures. */
      figures: z.array(z.string()).readonly(),
    })
    .nullable(),
});
export type ClusterProgress = z.output<typeof clusterProgress>;
