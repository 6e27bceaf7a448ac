import { type Violation, type Path, atKey } from '../../problems.ts';
import { type PlacedStep, refuseKey } from '../../draft/steps.ts';
import type { PlacedTemplate } from '../../raw-values.ts';
import type { MessageSpec } from '../kind.ts';
import { buildBody } from '../request/build.ts';
import {
  bindingIn,
  receivingKeys,
  type OpenScope,
  type StepPlace,
  type StepSyntax,
  headViolations,
} from '../step-syntax.ts';
import type { ReceiveStep, SendStep } from './message-step.ts';
import { type StepDraft, notAMapping, type Placed, keysIn, textsAt } from '../../draft/draft.ts';
import type { StepInput } from '../../schema/step.ts';

export function messageViolations({ value, path }: Placed<StepDraft['send']>): readonly Violation[] {
  if (value == null || value === notAMapping || keysIn(value, ['text', 'json', 'base64', 'file']).length === 1)
    return [];
  return [atKey(path, 'needs exactly one of text, json, base64 and file')];
}

export const messageTemplates = ({ value, path }: Placed<StepDraft['send']>): readonly PlacedTemplate[] => [
  ...textsAt(value, path, ['text', 'base64']),
  ...textsAt(value, path, ['json'], true),
];

export function buildMessage(
  { text, json, base64, file }: NonNullable<StepInput['send']>,
  path: Path,
  place: StepPlace,
): MessageSpec {
  return {
    ...buildBody({ body: text ?? base64, json, bodyFile: file }, path, place),
    ...((base64 ?? file) !== undefined && { binary: true }),
  };
}

function scopeViolations(placed: PlacedStep, key: 'send' | 'receive', scope: OpenScope | null): readonly Violation[] {
  const refuse = (message: string): readonly Violation[] => refuseKey(placed, key, message);
  if (scope === null)
    return refuse('needs an open socket, stream or gRPC call; put it into the "steps" of the step that opens one');
  if (scope.isBranch) return refuse('cannot run in "parallel", because messages have one order; move it out');
  const isOneWay = key === 'send' && bindingIn(scope.opener) === 'event';
  return isOneWay ? refuse('cannot send on a stream of events; write a "request" instead') : [];
}

const messageOf = ({ step, path }: PlacedStep): Placed<StepDraft['send']> => ({
  value: step.send,
  path: [...path, 'send'],
});

export const send: StepSyntax<SendStep> = {
  otherKeys: ['onFailure'],
  conditions: () => [],
  violations: (placed, scope) => [...scopeViolations(placed, 'send', scope), ...messageViolations(messageOf(placed))],
  statusProblem: () => null,
  templates: (placed) => messageTemplates(messageOf(placed)),
  build: (input, place) => ({ kind: 'send', ...buildMessage(input.send!, [...place.path, 'send'], place) }),
};

const needsResponse =
  'cannot be checked, because a message has no status and no headers; move it to the step that opens the socket or stream';

export const receive: StepSyntax<ReceiveStep> = {
  otherKeys: receivingKeys,
  conditions: ({ step, path }) => textsAt(step.receive, [...path, 'receive'], ['until']),
  violations: (placed, scope) => [
    ...scopeViolations(placed, 'receive', scope),
    ...headViolations(placed, needsResponse),
  ],
  statusProblem: () => null,
  templates: () => [],
  build: ({ receive: input }, place) => ({
    kind: 'receive',
    ...(input?.until !== undefined && { until: input.until }),
    ...(input?.since !== undefined && { since: place.rowOf(input.since) }),
    ...(bindingIn(place.opener) === 'event' && { takesEvents: true }),
  }),
};
