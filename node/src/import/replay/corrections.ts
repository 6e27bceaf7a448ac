import { isBasicLogin, isKeyOfBasicLogin, keyOfBasicLogin } from '../har/basic-login.ts';
import { keyOfAnswer } from '../har/entries.ts';
import { changesSomething, valuesOf } from '../http/request.ts';
import type { Imported } from '../import-plan.ts';
import { type DraftStep, stepsOf } from '../plan/draft-plan.ts';
import type { Lessons } from '../reader.ts';
import { percentDecoded } from '../text/templates.ts';
import { type TypedText, typedTextsOf } from '../values/typed-texts.ts';
import type { DifferingStep } from './attempt.ts';
import { writersFor } from './other-users.ts';

/** What the replay has changed in the plan, besides what earlier responses have shown. */
export interface Changes extends Pick<Lessons, 'marks' | 'reversed'> {
  readonly keepsPace: boolean;
}

export interface Correction {
  readonly changes: Changes;
  /** Completes the sentence "The next attempt ...". */
  readonly description: string;
  /** Present if the correction adds marks, or takes them back. */
  readonly marks?: 'added' | 'removed';
}

const newId = 'generates a new id, or takes it from a response';

/** Lists the corrections that may make a step work, the most likely first. */
export function correctionsFor(
  { step, difference, isLate }: DifferingStep,
  { scenarios, marks }: Imported,
  base: Changes,
): readonly Correction[] {
  const { status, suspects, isDuplicate } = difference;
  const steps = stepsOf(scenarios);
  const reversing = (keys: readonly string[], description: string): readonly Correction[] =>
    keys.length === 0 ? [] : [{ changes: { ...base, reversed: new Set([...base.reversed, ...keys]) }, description }];
  if (difference.lacksBasicLogin === true) {
    const isOfSite = ({ request }: DraftStep): boolean => request.base === step.request.base;
    if (steps.some((each) => isOfSite(each) && each.request.headers.some(isBasicLogin))) {
      // A site that asks twice may ask for each folder, and there are too few attempts to find each.
      const asked = [...base.reversed].some(isKeyOfBasicLogin)
        ? steps.slice(steps.indexOf(step)).filter(isOfSite)
        : [step];
      const keys = asked.flatMap(({ recorded }) => recorded?.responses.slice(0, 1).map(keyOfBasicLogin) ?? []);
      return reversing(keys, 'sends the credentials of Basic authentication');
    }
  }
  if (difference.isShared) {
    // Only another id can help. Longer pauses or fewer marks would merely hide that the users share the item.
    const involved = [...writersFor(step, steps), step];
    const kept = involved
      .flatMap(({ recorded }) => [...recorded!.guesses])
      .filter(([key, varies]) => !varies && !base.reversed.has(key));
    const values = involved.flatMap(({ request }) => valuesOf(request).map(([value]) => percentDecoded(value)));
    const names = marks.possibleNames.filter(({ text }) => values.includes(text));
    return [
      ...reversing(
        kept.map(([key]) => key),
        newId,
      ),
      ...names.toReversed().flatMap((name) => marking([{ ...name, field: name.text }], true, base)),
    ];
  }
  const response = step.recorded?.responses[0];
  const listens = stepsOf([step]).some(
    (each) => each.isListening && each.message!.connection.recorded === step.recorded,
  );
  const isOnTrial = response !== undefined && (response.status === 0 || listens);
  const dropped = reversing(isOnTrial ? [keyOfAnswer(response)] : [], `leaves out "${step.name}"`);
  if (status === null && step.message === undefined && suspects === undefined) return dropped;

  // The refusal of a form may show only after its redirect, and that of a message in the answer.
  const earlier = steps.slice(0, steps.indexOf(step) + 1);
  const follows = step.recorded?.isChange === true || step.message !== undefined || 'stream' in step.keys;
  const sender = (follows ? earlier.findLast(({ request }) => changesSomething(request)) : undefined) ?? step;
  const guesses = [step, sender]
    .flatMap((each) => [...(each.recorded?.guesses ?? [])])
    .filter(([key]) => !base.reversed.has(key));
  const guessed = (wasVarying: boolean): readonly string[] =>
    guesses.flatMap(([key, varies]) => (varies === wasVarying ? [key] : []));
  const reversed = [...reversing(guessed(false), newId), ...reversing(guessed(true), 'sends an id as it was recorded')];
  const slower =
    step.isLogin === true || base.keepsPace || step.recorded === undefined
      ? []
      : [{ changes: { ...base, keepsPace: true }, description: 'keeps the recorded pauses' }];
  if (status === 429) return slower;

  const sent = (suspects ?? sender.recorded?.sends ?? []).filter(({ isOn }) => isOn);
  const isNamed = ({ field }: TypedText): boolean => difference.details.join().toLowerCase().includes(field);
  // There are too few attempts to try each of many marks separately.
  const singles = sent.toSorted((a, b) => +isNamed(b) - +isNamed(a)).map((mark) => [mark]);
  const unmarked = [...singles.slice(0, 2), sent, ...singles.slice(2)].flatMap((texts) => marking(texts, false, base));
  const unique = isLate ? [] : uniqueTexts(sender, steps).flatMap((texts) => marking(texts, true, base));
  if (isLate) return [...reversed, ...slower, ...unmarked];
  if ([401, 403, 404, 410].includes(status!))
    return [...reversed, ...unmarked, ...unique.slice(0, 1), ...dropped, ...slower];
  return [...(isDuplicate ? unique : []), ...unmarked, ...unique, ...reversed, ...dropped, ...slower];
}

function marking(texts: readonly TypedText[], isOn: boolean, base: Changes): readonly Correction[] {
  const marks = new Map([...base.marks, ...texts.map((typed) => [typed.text, { ...typed, isOn }] as const)]);
  const fields = [...new Set(texts.map(({ field }) => field || 'a text'))].join(', ');
  const description = isOn ? `makes ${fields} unique` : `sends ${fields} without a random part`;
  return texts.length === 0 ? [] : [{ changes: { ...base, marks }, description, marks: isOn ? 'added' : 'removed' }];
}

/** Returns the unmarked texts of a step that the site may accept only once: the likely ones, and then all. */
function uniqueTexts(sender: DraftStep, steps: readonly DraftStep[]): readonly (readonly TypedText[])[] {
  if (sender.isLogin === true || !changesSomething(sender.request)) return [];
  // A form may repeat the account's name. That name must stay, or the login would fail.
  const ofLogins = steps
    .slice(0, steps.indexOf(sender))
    .flatMap((each) => (each.recorded && each.isLogin ? valuesOf(each.request).map(([value]) => value) : []));
  // Similar requests would also be rejected, and there are too few attempts to find each.
  const typed = steps
    .filter(({ baseName }) => baseName === sender.baseName)
    .flatMap(({ request, recorded }) =>
      typedTextsOf(request, (text) => !ofLogins.includes(text) && !recorded?.offered.has(text)),
    );
  return [typed.filter(({ isIdentifying }) => isIdentifying), typed];
}
