import type { Method, Type } from 'protobufjs';
import { nearest } from '../../../lib/text/nearest.ts';
import { LimitExceeded, withWorkLimit } from '../../../lib/work-limit.ts';
import { stepsInScope, type PlacedStep, refuseKey, type KeyInStep } from '../draft/steps.ts';
import { type Violation, type Path, atKey } from '../problems.ts';
import { messageViolations, type Spellings } from '../grpc-messages.ts';
import { nameOf } from '../../syntax/protobuf/protobuf.ts';

/** Checks the messages and the inner steps of a gRPC step against its method. */
export function callViolations(method: Method, placed: PlacedStep, document: Spellings): readonly Violation[] {
  const [value, path] = [placed.step.grpc, [...placed.path, 'grpc']];
  const name = `${nameOf(method.parent!)}/${method.name}`;
  const check = (message: unknown, place: Path): readonly Violation[] =>
    message == null ? [] : limitedViolations(method.resolvedRequestType!, message, place, document);
  const inner = stepsInScope(placed);
  const violations = [
    ...check(value?.message, [...path, 'message']),
    ...inner.flatMap((each) => check(each.step.send?.json, [...each.path, 'send', 'json'])),
  ];
  const refuse = (step: PlacedStep, key: KeyInStep, why: string): number =>
    violations.push(...refuseKey(step, key, why));
  const [takesStream, returnsStream] = [method.requestStream === true, method.responseStream === true];
  if (!returnsStream) refuse(placed, ['grpc', 'until'], `${name} returns no stream; remove "until"`);
  if (takesStream)
    refuse(placed, ['grpc', 'message'], `${name} takes a stream; send each message in "steps", with "send"`);
  if (placed.step.steps === undefined) {
    if (takesStream)
      refuse(placed, ['grpc', 'method'], 'takes a stream of messages; add "steps" with a "send" for each');
    return violations;
  }
  if (!takesStream && !returnsStream) refuse(placed, 'steps', `${name} has no stream; move these steps after the call`);
  for (const key of returnsStream && !takesStream ? (['extract', 'assertions'] as const) : [])
    refuse(placed, key, 'has no response to look at while the call stays open; move it to a step with "receive"');
  for (const each of inner) {
    if (!takesStream) refuse(each, 'send', `${name} takes no stream; write its one message under "message"`);
    if (!returnsStream)
      refuse(each, 'receive', `${name} returns no stream; check its response with the assertions of the call`);
    for (const key of ['text', 'base64', 'file'] as const)
      refuse(each, ['send', key], 'is not a gRPC message; write "json"');
  }
  return violations;
}

/** Each value is checked as part of its message, so the work is the number of values times the number of fields. */
const maxCheckUnits = 30_000_000;

function limitedViolations(type: Type, message: unknown, path: Path, document: Spellings): readonly Violation[] {
  try {
    return withWorkLimit(() => messageViolations(type, message, path, document), maxCheckUnits);
  } catch (error) {
    if (!(error instanceof LimitExceeded)) throw error;
    return [atKey(path, 'has too many values for a type with so many fields; set fewer of them')];
  }
}

/** Returns the method that an unknown name probably means, or null. */
export const similarMethod = (name: string, known: readonly string[]): string | null =>
  known.find((each) => each.endsWith(`.${name}`)) ?? nearest(name, known);
