import type { PlanData } from '../files/read-plan-data.ts';
import type { Finding, Path } from '../problems.ts';
import type { RawStep } from '../raw-steps.ts';
import type { PlacedTemplate } from '../raw-values.ts';
import type { ExpectedStatus } from '../values/statuses.ts';
import type { PlanDocument } from '../yaml/document.ts';
import type { Binding, StepBase } from './kind.ts';

/** Where a step stands: outside any scope, inside one, or in a branch of a `parallel` block inside one. */
export type ScopePosition = 'outside' | 'inside' | 'parallel';

/** What building a step needs besides its keys. `path` leads to the step. */
export interface StepPlace {
  readonly path: Path;
  readonly document: PlanDocument;
  readonly data: PlanData;
}

/** How a plan spells one kind of step. The checks read the raw document, which may not fit the schema. */
export interface StepSyntax<Input, Step> {
  /** The other keys of a step that have an effect with this kind. */
  readonly otherKeys: readonly string[];
  /** The key of the step whose `until` ends it, and what that condition sees. */
  readonly until?: readonly [key: string, binding: Binding];
  /** `generalHeaders` are the names of the headers that `config` adds to each request, in lower case. */
  findings(raw: RawStep, position: ScopePosition, generalHeaders: readonly string[]): readonly Finding[];
  /** Returns why a step of this kind can never have the expected status, or null. */
  statusProblem(expected: ExpectedStatus): string | null;
  /** Lists the texts under the kind's own key that can contain variables. */
  templates(value: unknown, path: Path): readonly PlacedTemplate[];
  build(input: Input, place: StepPlace): Omit<Step, keyof StepBase>;
}

/** The keys that go with every kind of step that receives something. */
export const receivingKeys = ['extract', 'assertions', 'timeout', 'onFailure'];
