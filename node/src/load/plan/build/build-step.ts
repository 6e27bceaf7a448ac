import { asHttpUrl } from '../values/addresses.ts';
import { buildContent, jsonOf, pairs, textOf } from '../kinds/request/build.ts';
import type { PlanData } from '../files/read-plan-data.ts';
import type { Assertion, Extraction, Step } from '../plan.ts';
import type { Path } from '../problems.ts';
import type { StepInput } from '../schema/step.ts';
import type { PlanDocument } from '../yaml/document.ts';

/** What a step takes from its place in the plan. */
export interface StepPlace {
  readonly path: Path;
  readonly document: PlanDocument;
  readonly data: PlanData;
  readonly defaultName: string;
  /** That of the scenario. */
  readonly timeoutMs: number | undefined;
  /** The path of the WebSocket that is open here. */
  readonly socketPath: string;
}

/** Builds the row of a step that sends or receives something. */
export function buildStep(input: StepInput, place: StepPlace): Step {
  const { path, document } = place;
  const timeoutMs = input.timeout ?? place.timeoutMs;
  return {
    name: input.name ?? place.defaultName,
    ...buildExchange(input, place),
    extract: input.extract.map((each, at) => buildExtraction(each, [...path, 'extract', at], document)),
    assertions: input.assertions.map(({ not, ...each }, at) => ({
      ...buildAssertion(each, [...path, 'assertions', at], document),
      ...(not === true && { not }),
    })),
    thinkTime: buildThinkTime(input),
    ...(input.followRedirects ? {} : { followRedirects: false }),
    ...(input.cache === undefined ? {} : { cacheMs: input.cache.ttl }),
    ...(timeoutMs !== undefined && { timeoutMs }),
    ...(input.onFailure === 'continue' && { onFailure: 'continue' }),
  };
}

export function buildThinkTime({ thinkTime }: StepInput): Step['thinkTime'] {
  if (thinkTime === undefined) return null;
  if (typeof thinkTime === 'number') return { minMs: thinkTime, maxMs: thinkTime };
  return { minMs: thinkTime.min, maxMs: thinkTime.max };
}

type Exchange = Omit<Step, 'name' | 'extract' | 'assertions' | 'thinkTime'>;
type RequestInput = NonNullable<StepInput['request']>;

/** Each kind of step is described as a request, plus the keys of its own. */
function buildExchange(input: StepInput, place: StepPlace): Exchange {
  const { request, stream, grpc, websocket, send, receive } = input;
  const { path, document, data, socketPath } = place;
  const asRequest = (key: string, written: RequestInput, headersKey = 'headers'): Exchange =>
    buildRequest(written, [...path, key], headersKey, place);
  const until = (stream ?? grpc ?? receive)?.until;
  const ending = until === undefined ? {} : { until };
  if (request !== undefined)
    return { ...asRequest('request', request), ...(stream && { stream: stream.format }), ...ending };
  if (grpc !== undefined) {
    const origin = grpc.url?.trim().replace(/\/+$/, '') ?? '';
    const call = { method: 'POST', path: `${origin}/${grpc.method}`, headers: grpc.metadata } as const;
    return {
      ...asRequest('grpc', call, 'metadata'),
      content: { type: 'json', text: jsonOf(grpc.message ?? {}, [...path, 'grpc', 'message'], document) },
      kind: 'grpc',
      proto: data.protos.positionOf(grpc),
      ...ending,
    };
  }
  if (websocket !== undefined) {
    const { subprotocols } = websocket;
    const opening = asRequest('websocket', { ...websocket, method: 'GET', path: asHttpUrl(websocket.path) });
    return { ...opening, kind: 'websocket', ...(subprotocols && { subprotocols }) };
  }
  const socket = { method: 'GET', path: socketPath } as const;
  if (send === undefined) return { ...asRequest('receive', socket), kind: 'receive', ...ending };
  return {
    ...asRequest('send', { ...socket, body: send.text ?? send.base64, json: send.json, bodyFile: send.file }),
    kind: 'send',
    ...((send.base64 ?? send.file) !== undefined && { binary: true }),
  };
}

function buildRequest(request: RequestInput, path: Path, headersKey: string, { document, data }: StepPlace): Exchange {
  const withoutHeaders = Object.entries(request.headers ?? {}).flatMap(([name, value]) =>
    value === null ? [name.toLowerCase()] : [],
  );
  return {
    method: request.method,
    path: request.path,
    queryParams: pairs(request.queryParams, [...path, 'queryParams'], document),
    headers: pairs(request.headers, [...path, headersKey], document),
    ...(withoutHeaders.length > 0 && { withoutHeaders }),
    body: request.body ?? null,
    bodyBytes: request.bodySize ?? null,
    ...buildContent(request, path, document, data.bodies),
  };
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
  if (input.type !== 'jsonPath' && input.type !== 'headerExists') return input;
  const { expected } = input;
  const isAny = expected === undefined || expected === '*';
  const text = isAny ? null : textOf(expected, [...path, 'expected'], document);
  if (input.type === 'jsonPath') return { type: 'jsonPath', path: input.path, expected: text };
  return { type: 'headerExists', header: input.header, ...(text === null ? {} : { expected: text }) };
}
