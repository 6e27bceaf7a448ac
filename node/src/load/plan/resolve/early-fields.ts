import { clip } from '../../../lib/text/clip.ts';
import { type ParseResult, refused } from '../../../lib/text/units.ts';
import { variableValue } from '../build/values.ts';
import type { Path } from '../problems.ts';
import { at, entriesAt, valueAt } from '../raw-values.ts';
import type { JsonSchema } from '../schema/json-schema.ts';
import type { PlanDocument } from '../yaml/document.ts';
import { Constants } from './constants.ts';
import { variablesIn } from '../../syntax/local-names.ts';
import { holdsContainer } from '../../syntax/values/spelling.ts';

interface Filled {
  readonly value: unknown;
  /** Where the plan has this very value, unless it was computed. */
  readonly writtenAt: Path | null;
}

/**
 * Fills the plan's variables into paths of files, and into the lists and mappings that a variable can stand for. These
 * fields say which files and rows a plan has, so they get their values before all others.
 */
export class EarlyFields {
  readonly constants: Constants;
  readonly usedVariables = new Set<string>();
  readonly usedInPaths = new Set<string>();
  readonly #root: unknown;
  /** Where each variable has its value: in the chosen profile, or else in `variables`. */
  readonly #places: ReadonlyMap<string, Path>;

  constructor(written: PlanDocument) {
    const root = (this.#root = written.value);
    const [profile, profiles] = [at(root, 'profile'), at(root, 'profiles')];
    const placesIn = (...path: readonly string[]): (readonly [string, Path])[] =>
      entriesAt(valueAt(root, path.slice(0, -1)), path.at(-1)!).map(([name]) => [name, [...path, name]]);
    this.#places = new Map([
      ...placesIn('variables'),
      ...(typeof profile === 'string' ? placesIn('profiles', profile) : []),
    ]);
    const ofProfiles = entriesAt(root, 'profiles').flatMap(([name]) => entriesAt(profiles, name));
    this.constants = new Constants(new Set(ofProfiles.map(([name]) => name)));
    for (const [name, path] of this.#places)
      this.constants.values.set(name, variableValue(valueAt(root, path), path, written));
  }

  /** Returns the value of a template in such a field. `ofWith` are the names that an `include` has given other values. */
  fill(template: string, { namesFile, title }: JsonSchema, ofWith: ReadonlyMap<string, unknown>): ParseResult<Filled> {
    const names = variablesIn(template);
    const local = names.find((name) => ofWith.has(name));
    if (local !== undefined) return refused(`\${${clip(local)}} comes from "with"; ${pathRule}`);
    for (const name of names) this.usedVariables.add(name);
    if (namesFile) for (const name of names) this.usedInPaths.add(name);
    const computed = this.constants.render(template);
    if (!computed.ok)
      return refused(namesFile && computed.needsRun ? `${computed.message} (${pathRule})` : computed.message);
    const { text } = computed.value;
    if (holdsContainer(computed.value) === (namesFile === true))
      return refused(
        `expected ${title!}, but ${clip(template)} is ${namesFile ? 'a list or a mapping' : 'a single value'}; check the variable`,
      );
    const writtenAt = this.#placeOf(template);
    if (namesFile) return { ok: true, value: { value: text, writtenAt } };
    return {
      ok: true,
      value: { value: writtenAt === null ? JSON.parse(text) : valueAt(this.#root, writtenAt), writtenAt },
    };
  }

  /** Finds the value of a template such as `${stages}` or `${site.stages}` in the document. */
  #placeOf(template: string): Path | null {
    const [name = '', ...keys] = /^\$\{([\w.-]+)\}$/.exec(template)?.[1]!.split('.') ?? [];
    const place = this.#places.get(name);
    return place === undefined || valueAt(this.#root, [...place, ...keys]) === undefined ? null : [...place, ...keys];
  }
}

const pathRule =
  'a path takes only the plan\'s variables, so choose between files with "if" during the run; if the name has ${ in it, write $${';
