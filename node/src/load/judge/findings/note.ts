import type { Finding } from '../../result/schema/report.ts';

/**
 * One sentence about a run, for its reader. The judges choose, order and match notes by `code` and `subject` alone, so a text can be
 * reworded without changing what is shown.
 */
export interface Note {
  /**
   * - finding: what the target did, as the result lists it.
   * - failure: something that makes the run fail.
   * - reservation: something that rules out a green headline.
   * - remark: anything that no judge needs to recognize.
   */
  readonly code:
    | 'finding'
    | 'failure'
    | 'reservation'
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
  /** The finding that it tells, for that code. */
  readonly finding?: Finding;
}

/** Returns a list with this note, or an empty list if there is nothing to say. */
export const noteOf = (code: Note['code'], text: string | null | undefined, subject?: string): readonly Note[] =>
  typeof text === 'string' ? [{ code, text, ...(subject !== undefined && { subject }) }] : [];

export const remarks = (...texts: readonly (string | null)[]): readonly Note[] =>
  texts.flatMap((text) => noteOf('remark', text));

export const isSameFact = (one: Note, other: Note): boolean =>
  one.code !== 'remark' && one.code === other.code && one.subject === other.subject && one.finding === other.finding;

export const textsOf = (notes: readonly Note[]): readonly string[] => notes.map(({ text }) => text);
