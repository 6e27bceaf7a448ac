import { getOrAdd } from '../../collections.ts';
import type { DraftStep } from '../../plan/draft-plan.ts';
import type { ReaderParts } from '../../reader.ts';
import type { Names } from '../../text/names.ts';
import { placeholder } from '../../text/templates.ts';
import type { Choice, Source } from './choose-source.ts';
import type { Locator } from './locators.ts';

export interface Variable {
  readonly name: string;
  readonly source: Source;
}

/** The variables that steps take from their responses. */
export class Variables {
  readonly #names: Names;
  readonly #parts: ReaderParts;
  readonly #byValue = new Map<string, readonly Variable[]>();
  readonly #stepNumbers = new Map<DraftStep, number>();

  constructor(names: Names, parts: ReaderParts) {
    this.#names = names;
    this.#parts = parts;
  }

  /** Returns the variables that had this value in the recording. */
  holding(value: string): readonly Variable[] {
    return this.#byValue.get(value) ?? [];
  }

  /** Returns the variable that holds what an extraction of a step finds. */
  extracted(step: DraftStep, extraction: Locator['extraction'], hint: string, comment?: string): string {
    return this.#once(step, JSON.stringify(extraction), hint, (name) => {
      const { type = '', ...rest } = extraction;
      step.extract.push({ value: { type, name, ...rest }, ...(comment !== undefined && { comment }) });
    });
  }

  /** Adds what takes a value from its source to the step of that response. `usedBy` names the step that sends it first. */
  add(choice: Choice, usedBy: string): Variable {
    const { source } = choice;
    const { step } = source.giver;
    const { uniqueTexts, omissions } = this.#parts;
    const { extraction, narrow } =
      'locator' in choice
        ? choice.locator
        : choice.locatorFor(
            uniqueTexts.add(choice.text.text, choice.text.field, 'so that each user finds its own in a list'),
          );
    const isShared = 'isFromSharedList' in choice;
    const hint = hintOf(source);
    const comment = `"${usedBy}" sent the value that stood here.${isShared ? " Under load, it may be another user's." : ''}`;
    const wholeName = narrow === undefined ? hint : wholeHint(extraction, hint);
    const extracted = this.extracted(step, extraction, wholeName, comment);
    const expression = narrow?.(extracted);
    const setAfter = (variable: string): void => void step.setAfter.set(variable, placeholder(expression!));
    const name = expression === undefined ? extracted : this.#once(step, expression, hint, setAfter);
    if (isShared)
      omissions.note("ids that only a list shows, where they may be another user's", `${name} in ${step.name}`);
    const variable = { name, source };
    this.#byValue.set(source.value, [...this.holding(source.value), variable]);
    return variable;
  }

  #once(step: DraftStep, key: string, hint: string, add: (variable: string) => void): string {
    return this.#names.variableFor(
      `${getOrAdd(this.#stepNumbers, step, () => this.#stepNumbers.size)} ${key}`,
      hint,
      add,
    );
  }
}

/** A bare `id` is named after its thing, and so is the `7` of `/issues/7`. */
function hintOf({ name, subject, kind, role }: Source): string {
  if (/^(?:_?id|uu?id|slug|key|number|pk)$/i.test(name)) return `${subject} ${name}`;
  return kind === 'link' && role === 'id' && !/id$|^(?:code|state)$|token/i.test(name) ? `${subject} id` : name;
}

const wholeHint = ({ type, header, cookie }: Locator['extraction'], hint: string): string =>
  header ?? (type === 'cookie' ? `${cookie!} cookie` : `${hint.replace(/ id$/, '')} link`);
