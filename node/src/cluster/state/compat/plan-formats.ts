import { jsonPathsOf, nodesOf, sequencesOf } from '../../../load/plan/flow.ts';
import type { Plan, Scenario } from '../../../load/plan/plan.ts';
import { strictOnlyFunctions } from '../../../load/syntax/expression-text.ts';
import { functionsCalledIn, messageFieldsReadIn, responseFieldsReadIn } from '../../../load/plan/steps.ts';
import type { Threshold } from '../../../load/plan/thresholds.ts';
import { formatOfKeys } from '../../../load/plan/stored.ts';
import { hasVariablePosition } from '../../../load/syntax/values/css-selector.ts';
import { commonMethods, hasVariableMethod } from '../../../load/syntax/values/methods.ts';

/**
 * Returns the log format that a plan needs, or 0 if every version can read it. Each key has its format in
 * load/plan/shape. This adds the newer uses of older keys.
 */
export function formatOfPlan(plan: Plan): number {
  return Math.max(
    formatOfKeys(plan),
    plan.thresholds?.some(hasTimesByStatus) ? 18 : 0,
    sequencesOf(plan).some(hasNestedScopes) ? 23 : 0,
    plan.connections === 'perIteration' || sequencesOf(plan).some(hasOtherMethod) ? 24 : 0,
    functionsCalledIn(plan).some((name) => functionsOfFormat24.includes(name)) ? 24 : 0,
    sequencesOf(plan).some(({ steps }) => steps.flatMap(jsonPathsOf).some(isNewerJsonPath)) ? 25 : 0,
    sequencesOf(plan).some(selectsByVariablePosition) ? 27 : 0,
    responseFieldsReadIn(plan).includes('bodyBytes') ? 28 : 0,
    sequencesOf(plan).some(({ steps }) => steps.some((step) => 'method' in step && hasVariableMethod(step))) ? 28 : 0,
  );
}

/** Older generators would throw if the value is not a position. */
const selectsByVariablePosition = ({ steps }: Scenario): boolean =>
  steps.flatMap(({ extract }) => extract).some((each) => each.type === 'css' && hasVariablePosition(each.css));

/** Older nodes would ignore the status, and judge the times of all requests. */
const hasTimesByStatus = ({ metric, status }: Threshold): boolean => status !== undefined && metric !== 'requests';

/** On older nodes, `match` and `search` find nothing, and parsing many parentheses can take minutes. */
function isNewerJsonPath(path: string): boolean {
  const unquoted = path.replace(/\$\{[^}]*\}|'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"/g, '');
  return /\b(?:match|search)\(/.test(unquoted) || unquoted.split('(').length - 1 > 8;
}

const functionsOfFormat24: readonly string[] = ['randomNormal', 'resolveUrl', 'xmlEscape'];

const hasOtherMethod = ({ steps }: Scenario): boolean =>
  steps.some((step) => step.kind === 'request' && !commonMethods.includes(step.method));

const hasNestedScopes = ({ flow = [] }: Scenario): boolean =>
  nodesOf(flow).some((node) => node.type === 'scope' && nodesOf(node.steps).some(({ type }) => type === 'scope'));

const firstResponseFields: readonly string[] = ['status', 'headers', 'body', 'json', 'timeMs'];

/** Returns whether an expression of the plan uses a function or a field that version 0.3.0 lacks. */
export const hasNewerExpressions = (plan: Plan): boolean =>
  functionsCalledIn(plan).some((name) => strictOnlyFunctions.includes(name)) ||
  messageFieldsReadIn(plan).includes('bytes') ||
  responseFieldsReadIn(plan).some((field) => !firstResponseFields.includes(field));
