/**
 * One fact about a run. The judges choose, order and match notes by `code` and `subject` alone, so a text can be
 * reworded without changing what is shown.
 */
export interface Note {
  /**
   * - trouble: a finding about the target. Its subject is its position among these findings.
   * - failure: something that makes the run fail.
   * - remark: anything that no judge needs to recognize.
   */
  readonly code:
    | 'trouble'
    | 'failure'
    | 'failedRequests'
    | 'stalls'
    | 'outage'
    | 'slowdown'
    | 'held'
    | 'ownDelays'
    | 'slowestStep'
    | 'otherFailures'
    | 'remark';
  /** Tells the notes of one code apart, such as the outages of two regions. */
  readonly subject?: string;
  /** A sentence without a full stop. It may contain names from the plan. */
  readonly text: string;
}

/** Returns a list with this note, or an empty list if there is nothing to say. */
export const noteOf = (code: Note['code'], text: string | null | undefined, subject?: string): readonly Note[] =>
  typeof text === 'string' ? [{ code, text, ...(subject !== undefined && { subject }) }] : [];

export const remarks = (...texts: readonly (string | null)[]): readonly Note[] =>
  texts.flatMap((text) => noteOf('remark', text));

export const isSameFact = (one: Note, other: Note): boolean =>
  one.code !== 'remark' && one.code === other.code && one.subject === other.subject;

export const textsOf = (notes: readonly Note[]): readonly string[] => notes.map(({ text }) => text);
