import { getOrAdd } from '../../../lib/collections.ts';
import type { DraftStep } from '../../plan/draft-plan.ts';
import type { ReaderParts } from '../../reader.ts';
import type { Names } from '../../text/names.ts';
import { placeholder } from '../../text/templates.ts';
import { agrees, type Choice, isOnlyRow, type Source, type Use } from './choose-source.ts';
import type { Locator } from './locators.ts';

export interface Variable extends Choice {
  readonly name: string;
  /** Whether the value comes from a position in a list, to which other users may add too. */
  readonly isShared: boolean;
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

  /** Returns the variable that already holds the value of a use. `sources` are the mentions of that value. */
  find(use: Use, sources: readonly Source[], isRandom: boolean): Variable | undefined {
    const { name } = use.place;
    // Two hidden inputs may have had the same value by chance.
    const hasOwnInput = sources.some((source) => source.isHidden && source.name === name);
    return this.holding(use.value)
      .filter(({ source }) => !(hasOwnInput && source.isHidden && source.name !== name))
      .find(({ source }) => isRandom || (use.role !== 'state' && agrees(source, use)));
  }

  /** Returns the variable that holds what an extraction of a step finds. */
  extracted(step: DraftStep, extraction: Locator['extraction'], hint: string, comment?: string): string {
    return this.#once(step, JSON.stringify(extraction), hint, (name) => {
      const { type = '', ...rest } = extraction;
      step.extract.push({ value: { type, name, ...rest }, ...(comment !== undefined && { comment }) });
    });
  }

  /** Adds the extraction of a value to the step that receives it. `usedBy` names the first step that sends it. */
  add(choice: Choice, usedBy: string): Variable {
    const { source } = choice;
    const { step } = source.producer;
    const { omissions } = this.#parts;
    const { extraction, narrow, mark } = choice.locator;
    if (mark !== undefined) mark.isOn = true;
    const isShared = source.isListed && mark === undefined && source.producer.change !== null && !isOnlyRow(source);
    const hint = hintOf(source);
    const comment = `"${usedBy}" sends this value.${isShared ? ' Under load, it may belong to another user.' : ''}`;
    const wholeName = narrow === undefined ? hint : wholeHint(extraction, hint);
    const extracted = this.extracted(step, extraction, wholeName, comment);
    const expression = narrow?.(extracted);
    const setAfter = (variable: string): void => void step.setAfter.set(variable, placeholder(expression!));
    const name = expression === undefined ? extracted : this.#once(step, expression, hint, setAfter);
    if (isShared) omissions.note('ids taken from a list, which may belong to another user', `${name} in ${step.name}`);
    const variable = { name, isShared, ...choice };
    this.#byValue.set(source.value, [...this.holding(source.value), variable]);
    return variable;
  }

  #once(step: DraftStep, key: string, hint: string, add: (variable: string) => void): string {
    const stepNumber = getOrAdd(this.#stepNumbers, step, () => this.#stepNumbers.size);
    return this.#names.variableFor(`${stepNumber} ${key}`, hint, add);
  }
}

/** Suggests a variable name. A bare `id`, or the `7` of `/issues/7`, is named after its subject: `issue id`. */
function hintOf({ name, subject, kind, role }: Source): string {
  if (/^(?:_?id|uu?id|slug|key|number|pk|result)$/i.test(name)) return `${subject} ${name}`;
  return kind === 'link' && role === 'id' && !/id$|^(?:code|state)$|token/i.test(name) ? `${subject} id` : name;
}

const wholeHint = ({ type, header, cookie }: Locator['extraction'], hint: string): string =>
  header ?? (type === 'cookie' ? `${cookie!} cookie` : `${hint.replace(/ id$/, '')} link`);
