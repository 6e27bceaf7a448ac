import type { Response } from '../http/response.ts';
import type { Imported } from '../import-plan.ts';
import { type DraftStep, keyOf, type SentValue, stepsOf } from '../plan/draft-plan.ts';
import { escapeRegex } from '../text/templates.ts';
import { described, type Difference, type PlayedStep } from './difference.ts';
import { mayChange } from './proof.ts';

/** Keeps a replay from changing the items of the recording, and remembers where it may have done so. */
export class ChangeGuard {
  #latest!: Imported;
  #rebuild!: () => Imported;
  /** The recorded responses that have differed or been skipped since the last rebuild. A lost body is null. */
  #outdated: (string | null)[] = [];
  /** The recorded values that the site has accepted in a change, each after the key of its step. */
  readonly #sent = new Set<string>();
  readonly #foreign = new Set<string>();

  /** Begins an attempt. `rebuild` returns the plan that follows from all responses so far. */
  begin(imported: Imported, rebuild: () => Imported): void {
    [this.#latest, this.#rebuild, this.#outdated] = [imported, rebuild, []];
  }

  /** Returns why a step must not be sent, or null. `hasSkipped` says that the iteration lacks an earlier response. */
  objectionTo(step: DraftStep, values: PlayedStep['values'], hasSkipped: boolean): Difference | null {
    const unchanged = recordedValuesOf(step, values);
    const mayDiffer = unchanged.filter(([, { recorded }]) => {
      const pattern = new RegExp(`(?<![a-z\\d])${escapeRegex(recorded.slice(0, 200))}(?!\\d)`, 'i');
      return this.#outdated.some((text) => text === null || pattern.test(text));
    });
    // A rebuild of a long recording takes a second, and an attempt that has skipped a step is repeated anyway.
    const [, suspect] = (hasSkipped && mayDiffer.find(([, { isNew }]) => isNew)) || [];
    if (suspect !== undefined) return heldBack(suspect);
    if (mayDiffer.length > 0) this.#latest = this.#rebuild();
    // No rebuild can learn the response of a skipped step.
    if (mayDiffer.length > 0 && !hasSkipped) this.#outdated = [];
    const latest = stepsOf(this.#latest.scenarios).find((each) => keyOf(each) === keyOf(step));
    for (const [key, value] of unchanged) {
      const { differs, variable, item } = latest?.recorded!.values.get(key) ?? {};
      if (differs) return heldBack(value);
      if (variable === undefined && item !== undefined)
        return described(
          `it would change the recorded "${item}"`,
          'the list does not show the random part that tutti adds to that text, so users cannot find their own rows. Record a shorter text',
        );
    }
    return null;
  }

  /** Compares the responses of a step with the recorded ones. A skipped step has no responses. */
  noteResponses({ recorded }: DraftStep, played: readonly Response[]): void {
    for (const [at, { text, headers }] of recorded?.responses.entries() ?? []) {
      this.#outdated.push(...headers.flatMap(({ name, value }) => (/^date$/i.test(name) ? [] : value)));
      if (text() !== (played[at]?.text() ?? '')) this.#outdated.push(text() || null);
    }
  }

  /** `isForeign` says that the response shows an item that is not the iteration's own. */
  noteSent(step: DraftStep, { responses: [response], failure, values }: PlayedStep, isForeign: boolean): void {
    if (failure?.kind === 'unbuilt' || (response?.status ?? 0) >= 400) return;
    if (isForeign && mayChange(step)) this.#foreign.add(keyOf(step));
    for (const [key, { isNew }] of recordedValuesOf(step, values)) if (isNew) this.#sent.add(`${keyOf(step)} ${key}`);
  }

  /** Notes the steps that have written to an item that all users share, and that the recording has therefore used too. */
  noteShared(writers: readonly DraftStep[]): void {
    for (const step of writers) this.#foreign.add(keyOf(step));
  }

  /** Lists the steps of the final plan with which an attempt may have changed a recorded item. */
  suspectsIn({ scenarios }: Imported): readonly DraftStep[] {
    return stepsOf(scenarios).filter(
      (step) =>
        this.#foreign.has(keyOf(step)) ||
        [...(step.recorded?.values ?? [])].some(
          ([key, { differs, isDoubtful }]) => (differs || isDoubtful) && this.#sent.has(`${keyOf(step)} ${key}`),
        ),
    );
  }
}

const heldBack = ({ name }: SentValue): Difference =>
  described(
    `the replay holds back the request, because ${name ? `"${name}"` : 'it'} still has the recorded value`,
    'the replay has ended before it could send this request with the new value. Record a shorter journey',
  );

/** Lists the values that a change sends as they were recorded, each after its key. */
const recordedValuesOf = (step: DraftStep, values: PlayedStep['values']): readonly (readonly [string, SentValue])[] =>
  [...((mayChange(step) && !step.isLogin && step.recorded?.values) || [])].filter(
    ([, { variable, recorded, differs }]) => variable === undefined || (!differs && values.get(variable) === recorded),
  );
