import { mapValues } from '../http/request.ts';
import type { Omissions } from '../omissions.ts';
import type { Commented, DraftStep } from '../plan/draft-plan.ts';
import { Names } from '../text/names.ts';
import { placeholder } from '../text/templates.ts';
import type { Operation } from './document.ts';
import type { IdSource } from './id-sources.ts';
import { tokenVariable } from './security.ts';

/** A path parameter for which no step provides a value. */
interface Guess {
  readonly name: string;
  readonly hint: string;
  readonly example: string;
  readonly operation: Operation;
  /** The operation that would provide the value if the user included it. */
  readonly creator: Operation | undefined;
}

/** Names the variables for ids, and makes steps set them. */
export class IdVariables {
  /** The variables that the plan declares, because no step sets them. */
  readonly guessed = new Map<string, Commented<string>>();
  readonly #names = new Names();
  readonly #omissions: Omissions;

  constructor(omissions: Omissions) {
    this.#omissions = omissions;
    this.#names.variable(tokenVariable);
  }

  /** Makes the step of a source set a variable, and returns its name. Returns null if the step lacks the value. */
  take(source: IdSource, step: DraftStep, hint: string, comment: string): string | null {
    const key = `${source.producer.source} ${source.in} ${source.in === 'response' ? source.jsonPath : source.key}`;
    const name = this.#names.variableFor(key, hint);
    const extract = (value: Readonly<Record<string, string>>): void => {
      if (!step.extract.some((each) => each.value.name === value.name)) step.extract.push({ value, comment });
    };
    if (source.in === 'response') extract({ type: 'jsonPath', name, jsonPath: source.jsonPath });
    else if (source.in === 'header') extract({ type: 'header', name, header: source.key });
    else if (source.in === 'headerEnd') {
      const address = this.#names.variableFor(`${key} url`, `${hint} url`);
      const segments = this.#names.variableFor(`${key} segments`, `${hint} segments`);
      extract({ type: 'header', name: address, header: source.key });
      step.setAfter.set(segments, placeholder(`${address}.split("?")[0].split("/").filter(part, part != "")`));
      step.setAfter.set(name, placeholder(`${segments}[size(${segments}) - 1]`));
    } else if (!step.setBefore.has(name)) {
      step.request = mapValues(step.request, (value, place) => {
        if (place.name !== source.key || place.in === 'path' || step.setBefore.has(name)) return value;
        step.setBefore.set(name, value);
        return placeholder(name);
      });
      if (!step.setBefore.has(name)) return null;
    }
    return name;
  }

  /** Declares a variable with a made-up value, lists it for the user, and returns its name. */
  guess({ name, hint, example, operation, creator }: Guess): string {
    const variable = this.#names.variableFor(`${hint} = ${example}`, hint);
    if (this.guessed.has(variable)) return variable;
    this.guessed.set(variable, {
      value: encodeURIComponent(example.toWellFormed()),
      comment: `a guessed value for ${operation.path}`,
    });
    const remedy = creator === undefined ? '' : ` (--path ${creator.path} includes the operation that creates it)`;
    this.#omissions.fixed.add(`{${name}} = ${example} in ${operation.source}${remedy}`);
    return variable;
  }
}
