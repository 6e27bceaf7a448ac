import type { StepPlace } from '../kinds/step-syntax.ts';
import { syntaxes } from '../kinds/syntaxes.ts';
import type { Assertion, Extraction, Step } from '../plan.ts';
import type { Path } from '../problems.ts';
import { kindsIn } from '../draft/steps.ts';
import type { StepInput } from '../schema/step.ts';
import { isIdentifier, termsOf } from '../../syntax/expression-text.ts';
import { isExpression } from '../../syntax/template.ts';
import type { PlanDocument } from '../yaml/document.ts';
import { jsonOf, textOf } from './values.ts';
import { buildOnMessage, buildRecord } from '../schema/metrics.ts';

/** Builds a step that sends or receives something. Its own timeout takes precedence over the given one. */
export function buildStep(
  input: StepInput,
  place: StepPlace,
  given: { readonly name: string; readonly timeoutMs: number | undefined },
): Step {
  const { path, document } = place;
  const timeoutMs = input.timeout ?? given.timeoutMs;
  const own = syntaxes[kindsIn(input)[0]!].build(input, place);
  return {
    name: given.name,
    ...(Object.fromEntries(Object.entries<unknown>(own).filter(([, value]) => value !== undefined)) as typeof own),
    extract: input.extract.map((each, at) => buildExtraction(each, [...path, 'extract', at], document)),
    assertions: input.assertions.map(({ not, ...each }, at) => ({
      ...buildAssertion(each, [...path, 'assertions', at], document),
      ...(not === true && { not }),
    })),
    thinkTime: buildThinkTime(input),
    ...(input.cache === undefined ? {} : { cacheMs: input.cache.ttl }),
    ...(input.cache?.session !== undefined && { session: input.cache.session }),
    ...(timeoutMs !== undefined && { timeoutMs }),
    ...(input.onFailure === 'continue' && { onFailure: 'continue' }),
    ...buildRecord(input.record),
    ...buildOnMessage((input.websocket ?? input.stream ?? input.grpc)?.onMessage),
  } as Step;
}

/** Builds a `thinkTime` or a `pacing`. The number that a stored expression computes is in seconds. */
export function buildThinkTime({ thinkTime }: Pick<StepInput, 'thinkTime'>): Step['thinkTime'] {
  if (thinkTime === undefined) return null;
  if (typeof thinkTime === 'number') return { minMs: thinkTime, maxMs: thinkTime };
  if ('min' in thinkTime) return { minMs: thinkTime.min, maxMs: thinkTime.max };
  const { placeholder, unitMs } = thinkTime;
  const [least, most] = estimate(placeholder).map((amount) => Math.round(amount * (unitMs ?? 1000)));
  const value = asExpression(placeholder);
  const expression = unitMs === null ? value : `double(${value}) * ${unitMs / 1000}`;
  return { minMs: least!, maxMs: most!, expression };
}

/** Rewrites a name that CEL would misread, such as `wait-time`. */
function asExpression(placeholder: string): string {
  const parts = placeholder.split('.');
  if (isExpression(placeholder) || parts.every(isIdentifier)) return placeholder;
  return parts.length === 1 ? `vars['${placeholder}']` : `${parts[0]!}['${parts[1]!}']`;
}

/**
 * Returns the usual range of a random function with plain decimal arguments, and zeros for any other expression. The range
 * is part of the digest by which a stack finds its baseline.
 */
function estimate(expression: string): readonly [number, number] {
  const [call, ...rest] = termsOf(expression);
  if (call?.kind !== 'call' || rest.length > 0 || call.inside.length !== 3) return [0, 0];
  const given = [call.inside[0]!.text, call.inside[2]!.text];
  if (!given.every((text) => /^[\d.]+$/.test(text))) return [0, 0];
  const [a, b] = [Number(given[0]), Number(given[1])];
  if (call.text !== 'randomNormal') return call.text === 'randomInt' ? [a, b] : [0, 0];
  // The range is symmetric, because warnings take its middle for the mean.
  const spread = Math.min(a, 2 * b);
  return [a - spread, a + spread];
}

function buildExtraction(input: StepInput['extract'][number], path: Path, document: PlanDocument): Extraction {
  return {
    ...input,
    ...(input.type === 'css' && { attribute: input.attribute ?? null }),
    ...(input.default !== undefined && { default: jsonOf(input.default, [...path, 'default'], document) }),
  } as Extraction;
}

type WithoutNot<Each> = Each extends unknown ? Omit<Each, 'not'> : never;

function buildAssertion(
  input: WithoutNot<StepInput['assertions'][number]>,
  path: Path,
  document: PlanDocument,
): Assertion {
  if (input.type === 'responseTime') return { type: 'responseTime', maxMs: input.max };
  if (input.type === 'statusCode') {
    const { logged, ...rest } = input;
    return logged === undefined ? rest : { ...rest, logged };
  }
  if (input.type !== 'jsonPath' && input.type !== 'xpath' && input.type !== 'headerExists') return input;
  const { expected } = input;
  const isAny = expected === undefined || expected === '*';
  const text = isAny ? null : textOf(expected, [...path, 'expected'], document);
  if (input.type === 'headerExists')
    return { type: 'headerExists', header: input.header, ...(text === null ? {} : { expected: text }) };
  const written = input.path ?? (input.type === 'xpath' ? input.xpath : input.jsonPath);
  return { type: input.type, path: written!, expected: text };
}
