import { changesSomething } from '../http/request.ts';
import type { Response } from '../http/response.ts';
import type { DraftStep } from '../plan/draft-plan.ts';
import { type Mark, markLength, showsOwn } from '../values/marks.ts';
import { described, type Difference, type PlayedStep } from './difference.ts';

/** The mark that one iteration has given a typed text. */
export interface GivenMark {
  readonly text: string;
  readonly value: string;
}

/** The marks of the other user of an attempt, and those of the earlier attempts. */
export interface OtherMarks {
  readonly concurrent: readonly GivenMark[];
  readonly earlier: readonly GivenMark[];
}

/** Lists the marks among the variables of an iteration, except short codes, which a page may contain by chance. */
export const marksIn = (values: PlayedStep['values'], marks: readonly Mark[]): readonly GivenMark[] =>
  marks
    .map(({ text, variable }) => ({ text, value: values.get(variable) ?? '' }))
    .filter(({ value }) => value.length >= markLength);

/**
 * Detects that users overwrite each other's text. `unexpected` is how else the response differs, and `before` are the
 * responses that the user has got so far.
 */
export function overwrittenText(
  { request, recorded }: DraftStep,
  response: Response | undefined,
  unexpected: Difference | null,
  before: readonly Response[],
  { concurrent, earlier }: OtherMarks,
): Difference | null {
  if (response === undefined || recorded === undefined || (unexpected === null && recorded.asserts.length === 0))
    return null;
  const [ofConcurrent, ofEarlier] = [shownBy(response, concurrent), shownBy(response, earlier)];
  if (unexpected !== null || !recorded.asserts.every((mark) => showsOwn(response, mark))) {
    // A list of everybody's items also has those of the earlier attempts.
    const text = ofConcurrent.find((each) => !ofEarlier.includes(each));
    return text === undefined ? null : shared(`it shows "${text}" with the random part of another user`, unexpected);
  }
  if (request.method !== 'GET' || ofConcurrent.length + ofEarlier.length > 0) return null;
  // Two users may happen to take turns. Then the address has shown an earlier user's text, which is now gone.
  const [text] = before.filter(({ url }) => url.href === response.url.href).flatMap((each) => shownBy(each, earlier));
  return text === undefined ? null : shared(`its text has replaced the "${text}" of another user`, null);
}

/** Lists the changes up to a step that have sent a text which the step sends or should show. */
export function writersFor(step: DraftStep, steps: readonly DraftStep[]): readonly DraftStep[] {
  const marks = [...step.recorded!.shows, ...step.recorded!.sends];
  return steps
    .slice(0, steps.indexOf(step) + 1)
    .filter(
      ({ request, recorded }) => changesSomething(request) && recorded?.sends.some((mark) => marks.includes(mark)),
    );
}

const shownBy = (response: Response, marks: readonly GivenMark[]): readonly string[] =>
  marks.filter(({ value }) => response.text().includes(value)).map(({ text }) => text);

const cause =
  'the users share one item, and the import has found no id that gives each user its own. Record a journey that creates the item, or give each user an item or an account from test data';

const shared = (detail: string, unexpected: Difference | null): Difference => ({
  ...(unexpected ?? described(detail, cause)),
  details: [detail, ...(unexpected?.details ?? [])],
  cause,
  isShared: true,
});
