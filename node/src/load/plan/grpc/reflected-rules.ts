import { parse } from 'lossless-json';
import type { Method } from 'protobufjs';
import type { StepDraft } from '../draft/draft.ts';
import { childrenOf, nodesOf, wholeFlowOf } from '../flow.ts';
import { bodyOf } from '../kinds/kinds.ts';
import type { FlowNode, Step } from '../plan.ts';
import { fieldOf } from '../problems.ts';
import { withQuotedVariables } from '../template/fields.ts';
import { callViolations } from './call-rules.ts';
import { isJsonObject } from '../../syntax/protobuf/json-mapping.ts';
import type { ReflectedCall } from './reflected-calls.ts';

/**
 * Checks a call by the rules that validation applies if there is a .proto file. The text of the plan is gone by now, so
 * each problem names its step instead of a line.
 */
export function callProblems(method: Method, call: ReflectedCall): readonly string[] {
  const { step } = call;
  const inner = messageStepsOf(call);
  const draft: StepDraft = {
    grpc: { method: step.rpc, until: step.until, message: step.message === '{}' ? undefined : messageOf(step) },
    ...(step.hasSteps && { steps: inner.map(draftOf) }),
    ...(step.extract.length > 0 && { extract: [] }),
    ...(step.assertions.length > 0 && { assertions: [] }),
  };
  return callViolations(method, { step: draft, path: [] }, { sourceOf: () => null }).map(({ path, message }) => {
    const owner = path[0] === 'steps' ? inner[path[1] as number] : undefined;
    return `step "${(owner ?? step).name}", ${fieldOf(owner ? path.slice(2) : path)}: ${message}`;
  });
}

/** Lists the types that the messages of a call put into an Any. The service's own files need not import them. */
export const typesInAnyOf = (call: ReflectedCall): readonly string[] =>
  typesIn([call.step, ...messageStepsOf(call)].map(messageOf));

function typesIn(json: unknown): readonly string[] {
  if (Array.isArray(json)) return json.flatMap(typesIn);
  if (!isJsonObject(json)) return [];
  const name = typeof json['@type'] === 'string' ? json['@type'].split('/').at(-1)! : '';
  return [...(/^[\w.]+$/.test(name) ? [name] : []), ...typesIn(Object.values(json))];
}

/** Lists the steps that send and receive the messages of a call. */
function messageStepsOf({ scenario, step }: ReflectedCall): readonly Step[] {
  const inside = (node: FlowNode): readonly Step[] =>
    childrenOf(node).flatMap((child) => ('step' in child ? scenario.steps[child.step]! : inside(child)));
  const own = nodesOf(wholeFlowOf(scenario)).find((node) => 'step' in node && scenario.steps[node.step] === step)!;
  return inside(own).filter(({ kind }) => kind === 'send' || kind === 'receive');
}

function draftOf(step: Step): StepDraft {
  if (step.kind !== 'send') return { receive: {} };
  if (step.content === undefined) return { send: step.binary ? { base64: '' } : { text: '' } };
  return { send: step.content.type === 'json' ? { json: messageOf(step) } : { file: '' } };
}

/** Returns the JSON that a step sends, with each variable as a text. */
function messageOf(step: Step): unknown {
  const { content } = bodyOf(step);
  return content?.type === 'json' ? parse(withQuotedVariables(content.text)) : undefined;
}
