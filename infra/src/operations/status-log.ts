import { type ProgressLine, withLevel } from '../../../node/src/lib/progress.ts';
import { unlessMissing } from '../../../node/src/for-infra/google.ts';
import { parseStatus, statusFolder, type StatusRecord } from '../../../node/src/for-infra/nodes.ts';
import { visibleLines } from '../../../node/src/lib/escape/terminal.ts';
import type { Storage, StoredObject } from '../google/storage.ts';

const parallelReads = 16;

export const isRecord = ({ name }: StoredObject): boolean => name.startsWith(statusFolder) && name.endsWith('.yaml');

/** Returns the objects that were written at this time or later. Both times are Google's, so no other clock matters. */
export const writtenSince = (objects: readonly StoredObject[], time: string | null): readonly StoredObject[] =>
  time === null ? objects : objects.filter(({ updated }) => Date.parse(updated) >= Date.parse(time));

/** Reads the status records in a results bucket. They never change, so it downloads each only once. */
export class StatusLog {
  readonly #storage: Pick<Storage, 'read'>;
  readonly #bucket: string;
  readonly #known = new Map<string, readonly StatusRecord[]>();

  constructor(storage: Pick<Storage, 'read'>, bucket: string) {
    this.#storage = storage;
    this.#bucket = bucket;
  }

  /**
   * Returns the records among these objects, oldest first. Reads from the newest backwards, and may leave out the records
   * before one that `isEnough`. Rejects as Storage does.
   */
  async read(
    objects: readonly StoredObject[],
    isEnough: (record: StatusRecord) => boolean = () => false,
  ): Promise<readonly StatusRecord[]> {
    const unread = objects.filter(isRecord);
    const records: StatusRecord[] = [];
    while (unread.length > 0) {
      const batch = (await Promise.all(unread.splice(-parallelReads).map(({ name }) => this.#recordsIn(name)))).flat();
      records.unshift(...batch);
      if (batch.some(isEnough)) break;
    }
    return records;
  }

  async #recordsIn(name: string): Promise<readonly StatusRecord[]> {
    const records =
      this.#known.get(name) ?? parseStatus((await unlessMissing(this.#storage.read(this.#bucket, name))) ?? '');
    this.#known.set(name, records);
    return records;
  }
}

/** Whether a record says what finally became of this version of the plan. */
export const isDecisionOn = ({ plan, state }: StatusRecord, submission: string): boolean =>
  plan === submission && ['refused', 'superseded', 'applied', 'started'].includes(state);

/** Returns the record that says where a version of the plan stands, or null. A record may be repeated out of order. */
export function stateOf(records: readonly StatusRecord[], submission: string): StatusRecord | null {
  const own = records.filter(({ plan }) => plan === submission);
  const latest = own.findLast(({ state }) => state !== 'queued') ?? own.at(-1) ?? null;
  if (latest?.state !== 'started' && latest?.state !== 'applied') return latest;
  return records.findLast(({ run, state }) => state === 'ended' && run === latest.run) ?? latest;
}

/** Returns the run that a version started or changed, given its `stateOf`. */
export const runOf = (record: StatusRecord | null): string | null =>
  record !== null && ['started', 'applied', 'ended'].includes(record.state) ? (record.run ?? null) : null;

/** Formats a record and its warnings for a terminal. */
export const recordLines = (record: Omit<StatusRecord, 'time'>): readonly string[] =>
  progressOf(record).map(({ text, level }) => withLevel(text, level));

/** Returns a line for a record, and one for each of its warnings. */
export function progressOf({
  label,
  message,
  run,
  state,
  warnings = [],
}: Omit<StatusRecord, 'time'>): readonly ProgressLine[] {
  const text = run === undefined || message.includes(run) ? message : `${run}: ${message}`;
  return [
    {
      text: visibleLines(`${state}: ${text}${label === undefined ? '' : ` [${label}]`}`),
      ...(state === 'interrupted' && { level: 'notice' }),
    },
    ...warnings.map((warning): ProgressLine => ({ text: visibleLines(warning), level: 'warning' })),
  ];
}

/** Returns the record that says where the plan in the bucket stands, given the objects of the results bucket. */
export async function readStateOf(
  log: StatusLog,
  objects: readonly StoredObject[],
  { submission, uploadedAt }: { readonly submission: string; readonly uploadedAt: string },
): Promise<StatusRecord | null> {
  const records = await log.read(writtenSince(objects, uploadedAt), (record) => isDecisionOn(record, submission));
  return stateOf(records, submission);
}

/** Returns the last run if its end is not recorded yet. It may be over, while the leader still writes its reports. */
export async function unsavedRun({ storage }: { readonly storage: Storage }, bucket: string): Promise<string | null> {
  const isStart = ({ state }: StatusRecord): boolean => state === 'started';
  const records = await new StatusLog(storage, bucket).read(await storage.list(bucket, statusFolder), isStart);
  const { run = null } = records.findLast(isStart) ?? {};
  return records.some((record) => record.state === 'ended' && record.run === run) ? null : run;
}
