import type { PlanData } from '../files/read-plan-data.ts';
import type { Violation, Path } from '../problems.ts';
import { type PlacedStep, refuseKey } from '../draft/steps.ts';
import type { ExpectedStatus } from './expected-status.ts';
import type { PlanDocument } from '../yaml/document.ts';
import type { Binding } from '../../syntax/expression/subject.ts';
import type { StepBase } from './kind.ts';
import type { StepDraft, StepKey } from '../draft/draft.ts';
import type { StepInput } from '../schema/step.ts';

/** The innermost conversation around a step. */
export interface OpenScope {
  /** The step that opens it. */
  readonly opener: StepDraft;
  /** Whether the step is in a branch of a `parallel` block inside it. */
  readonly isBranch: boolean;
}

/** What building a step needs besides its keys. `path` leads to the step. */
export interface StepPlace {
  readonly path: Path;
  readonly document: PlanDocument;
  readonly data: PlanData;
  /** The step that opens the innermost conversation around it, if there is one. */
  readonly opener: StepDraft | undefined;
  /** Returns the position of an earlier step of the scenario. */
  rowOf(name: string): number;
}

/** How a plan spells one kind of step. */
export interface StepSyntax<Step> {
  /** The other keys of a step that have an effect with this kind. */
  readonly otherKeys: readonly StepKey[];
  /** `generalHeaders` are the names of the headers that `config` adds to each request, in lower case. */
  violations(placed: PlacedStep, scope: OpenScope | null, generalHeaders: readonly string[]): readonly Violation[];
  /** Returns why a step of this kind can never have the expected status, or null. */
  statusProblem(expected: ExpectedStatus): string | null;
  build(input: StepInput, place: StepPlace): Built<Omit<Step, keyof StepBase>>;
}

/** Demands every key, with undefined for an unused one, apart from those that the builders of headers and bodies add. */
type Built<Own> = { [Key in Exclude<keyof Own, Added>]: Own[Key] } & Pick<Own, Added & keyof Own>;
type Added = 'withoutHeaders' | 'content' | 'binary';

/** The keys that go with every kind of step that receives something. */
export const receivingKeys: readonly StepKey[] = ['extract', 'assertions', 'timeout', 'onFailure'];

/** Returns the name under which conditions see what arrives in the stream or the conversation of a step. */
export const bindingIn = (opener: StepDraft | undefined): Binding =>
  opener?.request === undefined && opener?.stream === undefined ? 'message' : 'event';

/** Finds the keys of a step that have no meaning if its stream or call stays open for inner steps. */
export function withStepsViolations(placed: PlacedStep, keyOfUntil: 'stream' | 'grpc'): readonly Violation[] {
  if (placed.step.steps === undefined) return [];
  return [
    ...refuseKey(placed, [keyOfUntil, 'until'], 'cannot be combined with "steps"; wait in one of them, with "receive"'),
    ...refuseKey(placed, 'cache', 'cannot be combined with "steps", which need the step to be sent; remove it'),
    ...refuseKey(placed, 'onFailure', 'cannot be combined with "steps"; move it to those that may fail'),
  ];
}

/** Refuses the assertions on a status or a header, for a step that gets neither. */
export const headViolations = ({ step, path }: PlacedStep, message: string): readonly Violation[] =>
  (step.assertions ?? []).flatMap(({ type }, index) =>
    type === 'statusCode' || type === 'headerExists' ? [{ path: [...path, 'assertions', index], message }] : [],
  );
