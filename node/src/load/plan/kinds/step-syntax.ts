import type { PlanData } from '../files/read-plan-data.ts';
import type { Finding, Path } from '../problems.ts';
import { type RawStep, atKey } from '../raw-steps.ts';
import { type PlacedTemplate, at, type PlacedValue } from '../raw-values.ts';
import type { ExpectedStatus } from '../values/statuses.ts';
import type { PlanDocument } from '../yaml/document.ts';
import type { Binding, StepBase } from './kind.ts';

/** The innermost conversation around a step. */
export interface OpenScope {
  /** The step that opens it. */
  readonly opener: unknown;
  /** Whether the step is in a branch of a `parallel` block inside it. */
  readonly isBranch: boolean;
}

/** What building a step needs besides its keys. `path` leads to the step. */
export interface StepPlace {
  readonly path: Path;
  readonly document: PlanDocument;
  readonly data: PlanData;
  /** The step that opens the innermost conversation around it, if there is one. */
  readonly opener: unknown;
  /** Returns the position of an earlier step of the scenario. */
  rowOf(name: string): number;
}

/** How a plan spells one kind of step. The checks read the raw document, which may not fit the schema. */
export interface StepSyntax<Input, Step> {
  /** The other keys of a step that have an effect with this kind. */
  readonly otherKeys: readonly string[];
  /** Lists the conditions of a step, apart from its assertions. They see the events or messages that it gets. */
  conditions(raw: RawStep): readonly PlacedValue[];
  /** `generalHeaders` are the names of the headers that `config` adds to each request, in lower case. */
  findings(raw: RawStep, scope: OpenScope | null, generalHeaders: readonly string[]): readonly Finding[];
  /** Returns why a step of this kind can never have the expected status, or null. */
  statusProblem(expected: ExpectedStatus): string | null;
  /** Lists the texts under the kind's own key that can contain variables. */
  templates(value: unknown, path: Path): readonly PlacedTemplate[];
  build(input: Input, place: StepPlace): Omit<Step, keyof StepBase>;
}

/** The keys that go with every kind of step that receives something. */
export const receivingKeys = ['extract', 'assertions', 'timeout', 'onFailure'];

/** Returns the value under these keys of a step. */
export const placed = ({ step, path }: RawStep, ...keys: readonly string[]): PlacedValue => ({
  value: keys.reduce(at, step),
  path: [...path, ...keys],
});

/** Returns the name under which conditions see what arrives in the stream or the conversation of a step. */
export const bindingIn = (opener: unknown): Binding => (at(opener, 'request') === undefined ? 'message' : 'event');

/** Finds the keys of a step that have no meaning if its stream or call stays open for inner steps. */
export function withStepsFindings(raw: RawStep, keyOfUntil: string): readonly Finding[] {
  if (at(raw.step, 'steps') === undefined) return [];
  const problems = [
    [[keyOfUntil, 'until'], 'cannot be combined with "steps"; wait in one of them, with "receive"'],
    [['cache'], 'cannot be combined with "steps", which need the step to be sent; remove it'],
    [['onFailure'], 'cannot be combined with "steps"; move it to those that may fail'],
  ] as const;
  return problems.flatMap(([keys, message]) =>
    placed(raw, ...keys).value === undefined ? [] : [atKey(raw, keys, message)],
  );
}
