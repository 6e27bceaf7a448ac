import { changesSomething, valuesOf } from '../http/request.ts';
import type { Response } from '../http/response.ts';
import type { Imported, Importer } from '../import-plan.ts';
import { type DraftStep, stepsOf } from '../plan/draft-plan.ts';
import type { Lessons } from '../reader.ts';
import { type TypedText, typedTextsOf } from '../values/unique-texts.ts';
import { type Difference, differenceOf, type PlayedStep } from './difference.ts';

/** Each play logs in and creates things. */
export const maxPlays = 6;

/**
 * Runs one iteration of each scenario, and tells `goOn` of each step until that returns false. Unless `keepsPace`, it
 * shortens the think times.
 */
export type Play = (
  imported: Imported,
  keepsPace: boolean,
  goOn: (step: DraftStep, played: PlayedStep) => boolean,
) => Promise<void>;

export interface PlayResult {
  /** The steps that answered as recorded, of `total`. */
  readonly same: number;
  readonly total: number;
  /** The first step that did not. */
  readonly differing: { readonly step: DraftStep; readonly difference: Difference } | null;
}

export interface Replayed extends PlayResult {
  readonly imported: Imported;
}

/** What the replay tries besides what the responses show. */
interface Attempt extends Omit<Lessons, 'responses'> {
  readonly keepsPace: boolean;
}

interface Mend {
  readonly attempt: Attempt;
  /** Completes "the next play ...". */
  readonly change: string;
}

/**
 * Plays a plan, compares each response with the recorded one, mends the plan and plays again, until a plan works that has
 * been played twice or nothing is left to try. `onPlayed` hears of each play, and of what the next one changes.
 */
export async function replay(
  importer: Importer,
  play: Play,
  onPlayed: (result: PlayResult, next: string | null) => void,
): Promise<Replayed> {
  const responses = new Map<number, readonly Response[]>();
  const build = (attempt: Attempt): Imported => importer({ ...attempt, responses });
  /** The attempt without the latest mend, until that has helped. */
  let proven: Attempt = { uniqueTexts: new Map(), reversed: new Set(), keepsPace: false };
  let [attempt, imported] = [proven, build(proven)];
  let mended: Replayed | null = null;
  const tried = new Set<string>();
  let [wholePlays, refusedLogins] = [0, 0];
  for (let plays = 1; ; plays++) {
    const { failedCheck, ...played } = await playOnce(imported, attempt.keepsPace, play, responses);
    const hasHelped: boolean = mended === null || endOf(played, imported) > endOf(mended, imported);
    if (hasHelped) proven = attempt;
    // A mend that did not help is undone, and so is what it made the site say.
    const result: Replayed = hasHelped ? { ...played, imported } : mended!;
    const rebuilt = build(proven);
    const step = result.differing?.step;
    const isChanged = requestsOf(rebuilt, step) !== requestsOf(result.imported, step);
    if (played.differing?.difference.isRefusedLogin === true) refusedLogins++;
    if (played.differing === null && failedCheck === null) wholePlays++;
    // A site that calls something a duplicate will do so again, so that need not wait for a play with the other values.
    const needsMend = result.differing !== null && (!isChanged || result.differing.difference.isDuplicate === true);
    const mend = needsMend
      ? mendsFor(result, proven).find(({ change }) => !tried.has(`${keyOf(step!)} ${change}`))
      : undefined;
    mended = mend === undefined ? null : result;
    let next = mend ?? null;
    if (mend !== undefined) tried.add(`${keyOf(step!)} ${mend.change}`);
    else if (isChanged) next = { attempt: proven, change: 'takes other values from the responses' };
    else if (failedCheck !== null)
      next = rebuilt.plan === imported.plan ? null : { attempt: proven, change: 'asserts less' };
    else if (result.differing === null && wholePlays < 2)
      next = { attempt: proven, change: 'shows whether it works twice' };
    if (plays === maxPlays || refusedLogins === 2) next = null;
    const outcome = { ...result, differing: result.differing ?? failedCheck };
    onPlayed({ ...played, differing: played.differing ?? failedCheck }, next?.change ?? null);
    // Requests that were never sent are not written as if they had worked.
    if (next === null) return { ...outcome, imported: isChanged && outcome.differing === null ? imported : rebuilt };
    attempt = next.attempt;
    imported = attempt === proven ? rebuilt : build(attempt);
  }
}

/** Adds the responses that are like the recorded ones to `responses`. `failedCheck` is a step that only its assertions fail. */
async function playOnce(
  imported: Imported,
  keepsPace: boolean,
  play: Play,
  responses: Map<number, readonly Response[]>,
): Promise<PlayResult & { readonly failedCheck: PlayResult['differing'] }> {
  const steps = stepsOf(imported.scenarios);
  const recorded = steps.flatMap((step) => step.recorded?.responses ?? []);
  const same = new Set<DraftStep>();
  const found: Record<'differing' | 'failedCheck', PlayResult['differing']> = { differing: null, failedCheck: null };
  await play(imported, keepsPace, (step, played) => {
    const own = step.recorded?.responses ?? [];
    const others = recorded.filter((each) => !own.includes(each));
    const difference = differenceOf(step, played, others);
    if (difference !== null) {
      found.differing = { step, difference };
      return false;
    }
    // The last responses belong together even if the number of redirects differs.
    const lastPair = played.responses.length > 0 && own.length > 0 ? [-1] : [];
    const pairs = own.length === played.responses.length ? [...own.keys()] : lastPair;
    for (const at of pairs) {
      const { number } = own.at(at)!;
      responses.set(number, [...(responses.get(number) ?? []), played.responses.at(at)!]);
    }
    if (played.failure === null) return same.add(step).size > 0;
    const cause = 'the plan asserts something that has changed since the recording';
    const failed = { details: [played.failure.reason], cause, isRefusedLogin: false, status: null };
    found.failedCheck = { step, difference: failed };
    return false;
  });
  return { same: same.size, total: steps.length, ...found };
}

/** Tells a step from the others, also in a plan that was written anew. */
const keyOf = ({ recorded, source, name }: DraftStep): string =>
  String(recorded?.responses[0]!.number ?? `${source} ${name}`);

/** Returns the position in a plan of the step at which a play ended. */
const endOf = ({ differing }: PlayResult, { scenarios }: Imported): number =>
  differing === null ? Infinity : stepsOf(scenarios).findIndex((step) => keyOf(step) === keyOf(differing.step));

/** Returns what a plan sends, up to a step if there is one. */
function requestsOf({ scenarios }: Imported, last: DraftStep | undefined): string {
  const steps = stepsOf(scenarios);
  const count = last === undefined ? steps.length : steps.findIndex((step) => keyOf(step) === keyOf(last)) + 1;
  const sent = JSON.stringify(steps.slice(0, count).map(({ request }) => request));
  const isUsed = (name: string | undefined): boolean => last === undefined || new RegExp(`[{(]${name}\\b`).test(sent);
  const taken = steps.slice(0, count).map(({ extract, setAfter }) => {
    const sets = [...setAfter].filter(([name]) => isUsed(name));
    return [sets, extract.map(({ value }) => value).filter(({ name }) => isUsed(name) || sets.length > 0)];
  });
  return sent + JSON.stringify(taken);
}

/** Lists what may make a refused step work, the most likely first. */
function mendsFor({ differing, imported }: Replayed, base: Attempt): readonly Mend[] {
  const { step, difference } = differing!;
  if (difference.status === null) return [];
  const steps = stepsOf(imported.scenarios);
  const isLogin = step.isLogin === true;
  // The refusal of a form may show only after its redirect, in a step of its own.
  const sender =
    steps
      .slice(0, steps.indexOf(step) + 1)
      .find((each) => each.recorded !== undefined && each.recorded.offered === step.recorded?.offered) ?? step;
  // A form may repeat the name of the account, and another name would not get past the login.
  const ofLogins = steps
    .slice(0, steps.indexOf(sender))
    .flatMap((each) => (each.recorded && each.isLogin ? valuesOf(each.request).map(([value]) => value) : []));
  const kept = new Set([...(sender.recorded?.offered ?? []), ...ofLogins]);
  const typed = isLogin || !changesSomething(sender.request) ? [] : typedTextsOf(sender.request, kept);
  const unique = (texts: readonly TypedText[]): readonly Mend[] => {
    // A later request of the same kind would be refused too, and there are not enough plays to find each.
    const alike = steps
      .filter((each) => each !== sender && each.baseName === sender.baseName)
      .flatMap(({ request, recorded }) => typedTextsOf(request, new Set([...kept, ...(recorded?.offered ?? [])])))
      .filter(({ field }) => texts.some((each) => each.field === field));
    const uniqueTexts = new Map([
      ...base.uniqueTexts,
      ...[...texts, ...alike].map(({ text, field }) => [text, field] as const),
    ]);
    const fields = [...new Set(texts.map(({ field }) => field))].join(', ');
    return texts.length === 0 ? [] : [{ attempt: { ...base, uniqueTexts }, change: `makes ${fields} unique` }];
  };
  const guesses = [...(step.recorded?.guesses ?? [])].filter(([key]) => !base.reversed.has(key));
  const reversing = (wasVarying: boolean, change: string): readonly Mend[] => {
    const keys = guesses.flatMap(([key, varies]) => (varies === wasVarying ? [key] : []));
    return keys.length === 0 ? [] : [{ attempt: { ...base, reversed: new Set([...base.reversed, ...keys]) }, change }];
  };
  const reversed = [
    ...reversing(false, 'makes an id anew, or takes it from a response'),
    ...reversing(true, 'sends an id as it was recorded'),
  ];
  const [identifying, all] = [unique(typed.filter(({ isIdentifying }) => isIdentifying)), unique(typed)];
  const slower =
    isLogin || base.keepsPace || step.recorded === undefined
      ? []
      : [{ attempt: { ...base, keepsPace: true }, change: 'keeps the recorded pauses' }];
  if (difference.status === 429) return slower;
  const isAboutId = [401, 403, 404, 410].includes(difference.status);
  return isAboutId ? [...reversed, ...identifying, ...slower] : [...identifying, ...all, ...reversed, ...slower];
}
