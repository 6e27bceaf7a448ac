import { parse, stringify } from 'lossless-json';
import { isNestedDeeper } from '../../../../lib/text/json-depth.ts';
import { ExpressionFailure, spend } from '../../../syntax/expression/budget.ts';
import { isList } from '../../../syntax/expression/values.ts';
import { planLimits } from '../../../plan/limits.ts';
import type { Field } from '../../../plan/plan.ts';
import { parseTemplate, solePlaceholder, type Template } from '../../../syntax/template.ts';
import type { Variables } from './variables.ts';

/** The values that a query or a form sends under one name: a single value, or with `each` the elements of a list. */
export class FieldValues {
  readonly template: Template;
  readonly #list: string | null;

  constructor({ value, each }: Field) {
    this.template = parseTemplate(value);
    this.#list = each ? solePlaceholder(this.template) : null;
  }

  /** Returns null if a value is missing or unusable. `variables` may be null if the template has none. */
  render(variables: Variables | null, maxLength?: number): readonly string[] | null {
    if (this.#list !== null) return variables!.bounded(() => this.#elements(variables!));
    const text = renderWith(variables, this.template, maxLength);
    return text === null ? null : [text];
  }

  #elements(variables: Variables): readonly string[] | null {
    const reads = variables.secretReads;
    const list = variables.lookUp(this.#list!);
    if (list === undefined) return null;
    if (list.isStandIn) return [list.text];
    if (!isList(list)) return variables.refuse(this.template, notAList);
    const texts = elementsOf(list.text);
    if (texts.length > maxElements)
      return variables.refuse(this.template, `has more than ${maxElements} elements; give "each" a shorter list`);
    if (reads !== variables.secretReads) hideAll(texts, variables);
    return texts;
  }
}

/** Sending this many takes a few tenths of a second, in which the generator does nothing else. */
const maxElements = 100_000;

/** An iteration remembers only a few secrets, but the mask finds all texts of a list that JSON does not escape. */
function hideAll(texts: readonly string[], variables: Variables): void {
  for (const text of texts) if (JSON.stringify(text) !== `"${text}"`) variables.hide(text);
  variables.hide(JSON.stringify(texts));
}

const notAList = 'is not a list, which "each" needs; extract it with "pick: all", or use split() or parseJson()';

/** Numbers keep their digits, and inner lists and maps stay JSON. */
function elementsOf(json: string): readonly string[] {
  // An element can take as few as two characters, and each is parsed, encoded and given a name.
  spend(500 * json.length);
  if (isNestedDeeper(json, planLimits.jsonDepth)) throw new ExpressionFailure('its list is nested too deeply');
  const elements = parse(json, null, { onDuplicateKey: ({ newValue }) => newValue }) as readonly unknown[];
  return elements.map((each) => (typeof each === 'string' ? each : stringify(each)!));
}

/** Renders a template. `variables` may be null if it has none. */
export function renderWith(variables: Variables | null, template: Template, maxLength?: number): string | null {
  if (template.length === 0) return '';
  const [first] = template;
  if (template.length === 1 && typeof first === 'string') return first;
  return variables === null ? null : variables.render(template, undefined, maxLength);
}
