import type { PlanFiles } from '../plan-files.ts';
import type { Plan } from '../plan.ts';
import { fieldOf, type Violation, type Path } from '../problems.ts';
import type { PlanDocument } from '../yaml/document.ts';
import { Expander } from './expand.ts';
import { type Container, isContainer, isMapping } from './fields.ts';
import { FigureFiller } from './figures.ts';
import { fieldSeenFrom, type Origin, Origins, placedAt } from './origins.ts';
import { withoutLocalNames, withWrittenNames } from '../../syntax/local-names.ts';
import { applyProfile, profileViolations, unusedInProfiles } from './profiles.ts';
import { TextFiles } from './text-files.ts';
import type { PlanDraft, DraftedDocument } from '../draft/draft.ts';
import { draftOf } from '../draft/read-draft.ts';
import { valueAt } from '../raw-values.ts';

/**
 * A plan as if its author had written everything out: with the values of its profile, the steps and bodies of other
 * files, and figures in place of variables. The schema, the rules and the builder see only this document.
 */
export class ResolvedDocument implements DraftedDocument {
  readonly value: unknown;
  draft: PlanDraft;
  readonly files: TextFiles;
  readonly #written: PlanDocument;
  readonly #origins: Origins;
  /** Null if the plan has nothing to resolve, which saves the time to prepare the schema. */
  readonly #expander: Expander | null;
  #figures: FigureFiller | null = null;

  /** Includes the files and applies the profile. Never throws. */
  constructor(written: PlanDocument, files: PlanFiles, isPasted = false) {
    const source = { document: written };
    this.#written = written;
    this.#origins = new Origins(source);
    this.files = new TextFiles(files, isPasted);
    const isNeeded = isMapping(written.value) && mayNeedResolving(written.value);
    this.#expander = isNeeded ? new Expander(source, this.files, this.#origins) : null;
    this.value = this.#expander?.expand() ?? written.value;
    if (isNeeded && isMapping(this.value)) applyProfile(this.value, this.#origins);
    this.draft = draftOf(this.isTooLarge ? written.value : this.value);
  }

  /** Whether the plan exceeds its limits with the files so far. It is then refused without reading the others. */
  get isTooLarge(): boolean {
    return this.#expander?.isTooLarge === true;
  }

  /** Says why files could not be included. These violations have their places already. */
  get inclusionViolations(): readonly Violation[] {
    const ofFiles = this.files.violations.filter(({ code }) => !this.isTooLarge || code !== 'missingFile');
    return [...ofFiles, ...(this.#expander?.violations ?? [])];
  }

  /** Fills in the figures. `columns` are those of the scenarios' data, which hide variables of the same name. */
  fillFigures(columns: readonly string[]): void {
    if (this.#expander === null) return;
    this.#figures = new FigureFiller(this, this.#expander.early, this.#expander.arguments, columns);
    this.#figures.fill();
    this.draft = draftOf(this.value);
  }

  /** Sets keys whose values follow from the plan's data. The mappings that get them must exist. */
  fillIn(keys: readonly { readonly path: Path; readonly value: string }[]): void {
    for (const { path, value } of keys) (valueAt(this.value, path.slice(0, -1)) as Container)[path.at(-1)!] = value;
    if (keys.length > 0) this.draft = draftOf(this.value);
  }

  /** Adds the violations of profiles and figures to those of the resolved plan, and places all where they were written. */
  place(violations: readonly Violation[]): readonly Violation[] {
    if (this.#figures === null) return violations;
    const own = [...profileViolations(this.#written.value, this.#figures.uses), ...this.#figures.violations];
    // A figure without a value does not fit the schema either, which need not be said as well.
    const explained = new Set(own.map(({ path }) => fieldOf(path)));
    const { remainders } = this.#figures;
    return [...own, ...violations.filter(({ path }) => !explained.has(fieldOf(path)))].map((each) => {
      const hint = remainders.get(fieldOf(each.path));
      return this.#placed(hint === undefined ? each : { ...each, message: `${each.message}; ${hint.message}` });
    });
  }

  /** Does the same for the mistakes of a plan that could run. */
  placeMistakes(violations: readonly Violation[]): readonly Violation[] {
    const figures = this.#figures;
    if (figures === null) return violations;
    const own = [...unusedInProfiles(this.#written.value, figures.uses), ...figures.mistakes];
    return [...own, ...violations].map((each) => this.#placed(each));
  }

  /**
   * Names the profile in the built plan, and leaves out the variables that only figures use. So a reload that changes
   * such a variable of the load yields a plan that differs in its load alone.
   */
  finish(built: Plan): Plan {
    const figures = this.#figures;
    if (figures === null) return built;
    const { profile } = this.draft;
    const plan = { ...built, ...(typeof profile === 'string' && { profile }) };
    const { variables: all = [], ...rest } = plan;
    const variables = all.filter(({ name }) => figures.usedInRun.has(name) || !figures.usedBeforeRun.has(name));
    return variables.length === 0 ? rest : { ...plan, variables };
  }

  readonly offsetOf = (violation: Violation): number => this.#placed(violation).offset!;

  sourceOf(path: Path): string | null {
    const origin = this.#originOf(path);
    return origin.source.document.sourceOf(origin.path);
  }

  isPlain(path: Path): boolean {
    const origin = this.#originOf(path);
    return origin.source.document.isPlain(origin.path);
  }

  #originOf(path: Path): Origin {
    return this.#origins.of(this.value, path);
  }

  #placed(violation: Violation): Violation {
    const { path, shownPath, mentions, fragment } = violation;
    const origin = this.#originOf(path);
    const message =
      mentions === undefined
        ? violation.message
        : violation.message.replace(fieldOf(mentions), () => fieldSeenFrom(origin.source, this.#originOf(mentions)));
    return placedAt(origin, {
      ...violation,
      message: withWrittenNames(origin.source.file === undefined ? withoutLocalNames(message) : message),
      ...(fragment !== undefined && { fragment: withWrittenNames(fragment) }),
      ...(shownPath !== undefined && { shownPath: this.#originOf(shownPath).path }),
    });
  }
}

const resolvedKeys = new Set(['profile', 'profiles', 'include', 'with', 'bodyTemplate']);

function mayNeedResolving(value: unknown): boolean {
  if (!isContainer(value)) return typeof value === 'string' && value.includes('${');
  return Object.entries(value).some(([key, child]) => resolvedKeys.has(key) || mayNeedResolving(child));
}
