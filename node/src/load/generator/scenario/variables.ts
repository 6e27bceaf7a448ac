import { hideSecrets, type SecretValues } from '../../plan/secrets.ts';
import type { Template } from '../../plan/template.ts';

/** Supplies the values that change from call to call. Tests replace this. */
export interface VariableSources {
  readonly unixMs: () => number;
  readonly uuid: () => string;
  /** What the plan reads from this machine. Absent if that is nothing. */
  readonly secrets?: SecretValues;
}

/**
 * The variables of an iteration. The built-in ones are `timestamp` (Unix time in milliseconds, at each use),
 * `iteration` (a number that no other iteration of the run has), `user` (the number of the virtual user; in open models,
 * each arrival is a separate user), and `uuid` and `newUuid` (a new one at each use). Extracted variables take
 * precedence.
 */
export class Variables {
  iteration = 0;
  user = 0;
  readonly #sources: VariableSources;
  readonly #extracted = new Map<string, string>();
  /** The variables whose value is JSON, such as a number, and not a text of its own. */
  readonly #fromJson = new Set<string>();
  /** What was found instead of the values that could not be extracted, where that is known. */
  readonly #problems = new Map<string, string>();
  #lastUnset: string | null = null;

  constructor(sources: VariableSources) {
    this.#sources = sources;
  }

  begin(iteration: number, user: number): void {
    this.iteration = iteration;
    this.user = user;
    if (this.#extracted.size > 0) this.#extracted.clear();
    if (this.#fromJson.size > 0) this.#fromJson.clear();
    if (this.#problems.size > 0) this.#problems.clear();
  }

  noteProblem(name: string, found: string): void {
    this.#problems.set(name, found);
  }

  /** Names the variable that `use` asks for in vain, and why it is not set if that is known. Empty if there is none. */
  whyUnset(use: () => unknown): string {
    this.#lastUnset = null;
    use();
    const name = this.#lastUnset as string | null;
    if (name === null) return '';
    const found = this.#problems.get(name);
    return `\${${name}} is not set${found === undefined ? '' : `, because its extraction found ${found}`}`;
  }

  /** `isJson` means that the value is a number, true, false, null, a list or an object of a JSON document. */
  set(name: string, value: string, isJson = false): void {
    this.#extracted.set(name, value);
    if (isJson) this.#fromJson.add(name);
    else if (this.#fromJson.size > 0) this.#fromJson.delete(name);
  }

  /** Returns the given variables as `set` takes them. Leaves out those that are not set. */
  extractedBy(
    names: readonly string[],
  ): readonly { readonly name: string; readonly value: string; readonly isJson: boolean }[] {
    return names.flatMap((name) => {
      const value = this.#extracted.get(name);
      return value === undefined ? [] : [{ name, value, isJson: this.#fromJson.has(name) }];
    });
  }

  isJson(name: string): boolean {
    return this.#fromJson.has(name);
  }

  /** Returns undefined if no step has set the variable. */
  get(name: string): string | undefined {
    const value = this.#extracted.get(name) ?? this.#builtin(name);
    if (value === undefined) this.#lastUnset = name;
    return value;
  }

  /** Renders a template. Returns null if one of its variables is not set. `write` changes the values on the way. */
  render(template: Template, write?: (value: string) => string): string | null {
    let text = '';
    for (const part of template) {
      const value = typeof part === 'string' ? part : this.get(part.variable);
      if (value === undefined) return null;
      text += write === undefined || typeof part === 'string' ? value : write(value);
    }
    return text;
  }

  /** Hides the secrets of this machine in a text that is shown to people. */
  withoutSecrets(text: string): string {
    const { secrets } = this.#sources;
    return secrets === undefined ? text : hideSecrets(text, secrets);
  }

  #builtin(name: string): string | undefined {
    switch (name) {
      case 'timestamp':
        return String(this.#sources.unixMs());
      case 'iteration':
        return String(this.iteration);
      case 'user':
        return String(this.user);
      case 'uuid':
      case 'newUuid':
        return this.#sources.uuid();
      default:
        return this.#sources.secrets?.[name];
    }
  }
}

export function isStatic(template: Template): boolean {
  return template.every((part) => typeof part === 'string');
}
