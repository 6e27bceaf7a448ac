import { type Violation, type Path, atKey } from '../../problems.ts';
import { type PlacedStep, refuseKey } from '../../draft/steps.ts';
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
import { type StepDraft, notAMapping, type Placed, keysIn } from '../../draft/draft.ts';
import type { StepInput } from '../../schema/step.ts';

export function messageViolations({ value, path }: Placed<StepDraft['send']>): readonly Violation[] {
  if (value == null || value === notAMapping || keysIn(value, ['text', 'json', 'base64', 'file']).length === 1)
    return [];
  return [atKey(path, 'needs exactly one of text, json, base64 and file')];
}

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

export const send: StepSyntax<SendStep> = {
  otherKeys: ['onFailure'],
  violations: (placed, scope) => [
    ...scopeViolations(placed, 'send', scope),
    ...messageViolations({ value: placed.step.send, path: [...placed.path, 'send'] }),
  ],
  statusProblem: () => null,
  build: (input, place) => ({ kind: 'send', ...buildMessage(input.send!, [...place.path, 'send'], place) }),
};

const needsResponse =
  'cannot be checked, because a message has no status and no headers; move it to the step that opens the socket or stream';

export const receive: StepSyntax<ReceiveStep> = {
  otherKeys: receivingKeys,
  violations: (placed, scope) => [
    ...scopeViolations(placed, 'receive', scope),
    ...headViolations(placed, needsResponse),
  ],
  statusProblem: () => null,
  build: ({ receive: input }, place) => ({
    kind: 'receive',
    until: input?.until,
    since: input?.since === undefined ? undefined : place.rowOf(input.since),
    takesEvents: bindingIn(place.opener) === 'event' || undefined,
  }),
};
