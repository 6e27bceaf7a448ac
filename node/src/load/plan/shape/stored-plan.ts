import type { FlowNode } from '../flow-node.ts';
import { flowKeys, mapSequences } from '../flow.ts';
import type { KeyOfAny } from '../kinds/declare.ts';
import { noBody } from '../kinds/kind.ts';
import { kindOf, requestOf } from '../kinds/kinds.ts';
import type { StoredPlan, StoredStep } from './plan-shape.ts';
import type { FlowKey, Plan, Scenario, Step } from '../plan.ts';
import type { StoredFlowNode } from './scenario-shape.ts';
import { step as stepShape } from './step-shape.ts';
import { withGuessedCode } from '../compat/warning-texts.ts';
import type { WarningCode } from '../warning.ts';

type StoredScenario = StoredPlan['scenarios'][number];

/** Returns a plan in the form that the log stores, and that `tutti validate --json` prints. */
export const toStoredPlan = (plan: Plan): StoredPlan => ({
  ...(mapSequences(plan, storeScenario) as Omit<StoredPlan, 'warnings'>),
  ...(plan.warnings && {
    warnings: plan.warnings.map(({ text }) => text),
    warningCodes: plan.warnings.map(({ code, subject, figures }) => ({ code, subject, figures })),
  }),
});

/** The inverse of `toStoredPlan`. The code of a warning passes through, also if this release does not have it. */
export const fromStoredPlan = ({ warningCodes, ...plan }: StoredPlan): Plan => ({
  ...(mapSequences(plan, restoreScenario) as Omit<Plan, 'warnings'>),
  ...(plan.warnings && {
    warnings: plan.warnings.map((text, at) => {
      const stored = warningCodes?.[at];
      return stored ? { ...stored, code: stored.code as WarningCode, text } : withGuessedCode(text, at);
    }),
  }),
});

function storeScenario(scenario: Scenario): StoredScenario {
  let scopePath = '';
  const steps = scenario.steps.map((step) => {
    if (kindOf(step).opensScope === 'always') scopePath = requestOf(step)!.path;
    return storeStep(step, scopePath);
  });
  // A scope is stored under the kind of the step that opens it.
  const flows = convertFlows<StoredFlowNode>(scenario, (step) => scenario.steps[step]!.kind);
  return { ...(scenario as Omit<Scenario, FlowKey>), steps, ...flows };
}

const storedKeys = stepShape.keyof().options;

/** Makes the compiler demand a stored form for each key of a kind. A gRPC call is stored as its request. */
type StoredValues = {
  [Key in KeyOfAny<Step | StoredStep>]?: Key extends keyof StoredStep | 'url' | 'rpc' | 'message'
    ? unknown
    : 'add it to step-shape.ts';
};

/** A message is stored as if it were a GET of the path of its scope. */
function storeStep(step: Step, scopePath: string): StoredStep {
  const request = requestOf(step) ?? { method: 'GET', path: scopePath, queryParams: [], headers: [] };
  const kind = step.kind === 'request' ? undefined : step.kind;
  const values: StoredValues = { ...noBody, ...step, ...request, kind };
  const keys = storedKeys.filter((key) => values[key] !== undefined);
  return Object.fromEntries(keys.map((key) => [key, values[key]])) as StoredStep;
}

function restoreScenario(scenario: StoredScenario): Scenario {
  return {
    ...(scenario as Omit<StoredScenario, FlowKey>),
    steps: scenario.steps.map((step) => kindOf({ kind: step.kind ?? 'request' }).restore(step)),
    ...convertFlows<FlowNode>(scenario, () => 'scope'),
  };
}

function convertFlows<Node>(
  scenario: Scenario | StoredScenario,
  typeOf: (step: number) => string,
): Partial<Record<FlowKey, readonly Node[]>> {
  return Object.fromEntries(
    flowKeys.flatMap((key) => (scenario[key] ? [[key, withScopeType(scenario[key], typeOf)]] : [])),
  );
}

function withScopeType(flow: readonly object[], typeOf: (step: number) => string): readonly object[] {
  return flow.map((node: { step?: number; steps?: readonly object[]; else?: readonly object[] }) => ({
    ...node,
    ...(node.steps && { steps: withScopeType(node.steps, typeOf) }),
    ...(node.else && { else: withScopeType(node.else, typeOf) }),
    ...(node.steps && node.step !== undefined && { type: typeOf(node.step) }),
  }));
}
