import { isKeyOfBasicLogin } from '../har/basic-login.ts';
import { keyOfAnswer } from '../har/entries.ts';
import type { Imported, Importer } from '../import-plan.ts';
import { type DraftStep, keyOf, stepsOf } from '../plan/draft-plan.ts';
import { attempt, type Observations, type Play, type PlayResult } from './attempt.ts';
import { ChangeGuard } from './change-guard.ts';
import { type Changes, type Correction, correctionsFor } from './corrections.ts';

/** A play is one attempt to run the plan. There are few, because each logs in and creates data on the site. */
export const maxPlays = 8;

interface Attempted extends PlayResult {
  readonly imported: Imported;
  /** How many users ran this plan at once. */
  readonly users: number;
}

export interface Replayed extends Attempted {
  /** The steps with which an attempt may have changed an item of the recording. */
  readonly suspects: readonly DraftStep[];
}

/**
 * Runs a plan, compares each response with the recorded one, corrects the plan and runs it again. Stops when the plan
 * has worked twice, a recording's for two users at once, or when nothing is left to try. Calls `onPlayed` after each
 * attempt, with a description of what the next attempt will change.
 */
export async function replay(
  importer: Importer,
  play: Play,
  onPlayed: (result: PlayResult, next: string | null) => void,
): Promise<Replayed> {
  const seen: Observations = {
    responses: new Map(),
    streams: new Map(),
    values: new Set(),
    provisional: new Set(),
    givenMarks: [],
  };
  const build = (changes: Changes, hasFailed = false): Imported =>
    importer({ ...changes, ...seen, isReplay: true, hasFailed });
  /** A correction joins these changes only after it has helped. */
  let proven: Changes = { marks: new Map(), reversed: new Set(), keepsPace: false };
  let [changes, imported] = [proven, build(proven)];
  let beforeCorrection: Attempted | null = null;
  const tried = new Set<string>();
  let [successes, refusedLogins] = [0, 0];
  /** Whether the same requests have just worked, so that the guard need not rebuild the plan. */
  let isSettled = false;
  const rebuild = (): Imported => (isSettled ? imported : build(changes));
  const guard = new ChangeGuard();
  for (let plays = 1; ; plays++) {
    const users = successes > 0 && imported.format === 'HAR' ? 2 : 1;
    guard.begin(imported, rebuild);
    const played = await attempt(imported, play.bind(null, imported, changes.keepsPace), users, seen, guard);
    const hasHelped: boolean =
      beforeCorrection === null ||
      // The site has asked for the credentials, so they stay even if it refuses them.
      [...changes.reversed].some((key) => isKeyOfBasicLogin(key) && !proven.reversed.has(key)) ||
      endOf(played, beforeCorrection.imported) > endOf(beforeCorrection, beforeCorrection.imported);
    if (hasHelped) proven = changes;
    // A correction that did not help is undone, and the result from before the correction counts.
    const result: Attempted = hasHelped ? { ...played, imported, users } : beforeCorrection!;
    const { differing } = result;
    const rebuilt = build(proven);
    const last = differing?.isLate ? undefined : differing?.step;
    const isChanged = requestsOf(rebuilt, last) !== requestsOf(result.imported, last);
    if (played.differing?.difference.isRefusedLogin === true) refusedLogins += users;
    if (played.differing === null) successes++;
    // Other values come first, but would not help a duplicate. And a mark that has worked for one user works for two.
    const fits = ({ marks }: Correction): boolean =>
      isChanged ? marks === 'added' && differing!.difference.isDuplicate === true : users === 1 || marks !== 'removed';
    const keyFor = ({ description }: Correction): string => `${keyOf(differing!.step)} ${description}`;
    const corrections = differing === null ? [] : correctionsFor(differing, result.imported, proven);
    const correction = corrections.find((each) => fits(each) && !tried.has(keyFor(each)));
    if (correction !== undefined) tried.add(keyFor(correction));
    beforeCorrection = correction === undefined ? null : result;
    let next: string | null = null;
    if (correction !== undefined) next = correction.description;
    else if (differing === null && successes === 1)
      next = imported.format === 'HAR' ? 'runs two users at once' : 'checks that the plan works twice';
    else if (isChanged) next = 'takes other values from the responses';
    else if (differing?.isOfPlan && rebuilt.plan !== imported.plan) next = 'loosens the assertions';
    if (plays === maxPlays || refusedLogins >= 2) next = null;
    onPlayed(played, next);
    if (next === null) {
      // After a success, return the plan that was really sent, not a rebuilt plan with untested requests.
      const final = isChanged && differing === null && unheardIn(imported).length === 0 ? imported : rebuilt;
      const reversed = new Set([...proven.reversed, ...unheardIn(final)]);
      const suspects = guard.suspectsIn(rebuilt);
      const hasFailed = differing !== null;
      const isReady = !hasFailed && unheardIn(final).length === 0;
      return { ...result, imported: isReady ? final : build({ ...proven, reversed }, hasFailed), suspects };
    }
    isSettled = differing === null && !isChanged;
    changes = correction?.changes ?? proven;
    imported = changes === proven ? rebuilt : build(changes);
  }
}

/** Returns the keys of the streams that no attempt has reached. The final plan leaves these streams out. */
const unheardIn = ({ scenarios }: Imported): readonly string[] =>
  stepsOf(scenarios).flatMap(({ isListening, recorded }) => (isListening ? keyOfAnswer(recorded!.responses[0]!) : []));

/** Returns how far an attempt got among the steps of a plan. */
function endOf({ differing }: PlayResult, { scenarios }: Imported): number {
  if (differing === null || differing.isOfPlan) return Infinity;
  const steps = stepsOf(scenarios);
  return steps.findIndex((step) => keyOf(step) === keyOf(differing.step)) + (differing.isLate ? steps.length : 0);
}

/** Returns a text for comparing the requests and extractions of two plans, up to the step `last`. */
function requestsOf({ scenarios }: Imported, last: DraftStep | undefined): string {
  const steps = stepsOf(scenarios);
  const count = last === undefined ? steps.length : steps.findIndex((step) => keyOf(step) === keyOf(last)) + 1;
  const sent = JSON.stringify(steps.slice(0, count).map(({ request, keys }) => [request, keys]));
  const isUsed = (name: string | undefined): boolean => last === undefined || new RegExp(`[{(]${name}\\b`).test(sent);
  const taken = steps.slice(0, count).map(({ extract, setAfter }) => {
    const sets = [...setAfter].filter(([name]) => isUsed(name));
    return [sets, extract.map(({ value }) => value).filter(({ name }) => isUsed(name) || sets.length > 0)];
  });
  return sent + JSON.stringify(taken);
}
