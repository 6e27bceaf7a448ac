import { methodsOf, protoJson, unpackDefinitions } from '../../../syntax/protobuf/protobuf.ts';
import { HeaderSelection } from '../../http/header-selection.ts';
import type { HttpRequest } from '../../http/request.ts';
import type { ProtocolParts } from '../protocol-parts.ts';
import { RequestSender } from '../request/request-sender.ts';
import { RequestTemplate } from '../request/request-template.ts';
import { compileCondition } from '../../scenario/values/expressions.ts';
import type { Protocol, StartStep, StepNeeds } from '../../scenario/step-protocol.ts';
import { CallReader, grpcHeaders } from './call-reader.ts';
import { acceptedEncodings, countDecoding } from './decode.ts';
import { createEncoder } from './encode.ts';
import { JsonTemplate } from '../../scenario/values/json-template.ts';
import { JsonPayload, type Payload } from '../conversation/message-text.ts';
import type { RequestBody } from '../request/request-body.ts';
import type { GrpcStep } from '../../../plan/steps.ts';
import { ConversationProtocol } from '../conversation/conversation-protocol.ts';
import { closingMs, compileCallEnd, openCallReader } from './open-call.ts';
import type { ReplayTotals } from './replay-buffer.ts';

export const createProtocol = (parts: ProtocolParts): Protocol => new GrpcProtocol(parts);

const noBytes = Buffer.alloc(0);

interface BuiltCall extends Pick<Payload, 'data'> {
  readonly request: HttpRequest;
}

/** Runs the `grpc` steps. A call is an HTTP/2 request, so the request protocol enforces its timeout. */
class GrpcProtocol extends ConversationProtocol {
  readonly #sender = new RequestSender(this.parts.plan, this.parts.client, this.parts.examples);
  readonly #roots = this.parts.plan.protos!.map(unpackDefinitions);
  readonly #replayTotals: ReplayTotals = { buffers: new Set(), bytes: 0 };

  constructor(parts: ProtocolParts) {
    super(parts);
    this.#roots.forEach(countDecoding);
  }

  compile(step: GrpcStep, _checker: unknown, _extractor: unknown, needs: StepNeeds): StartStep {
    const { plan, client, transcript } = this.parts;
    const method = methodsOf(this.#roots[step.proto]!).get(step.rpc)!;
    // Otherwise the first call would wait for the library to load, and to generate the code for these types.
    protoJson();
    for (const type of [method.resolvedRequestType!, method.resolvedResponseType!]) type.setup();
    const call = {
      responseType: method.resolvedResponseType!,
      isStream: method.responseStream === true,
      until: step.until === undefined ? null : compileCondition(step.until, 'message'),
      transcript,
      takesStream: method.requestStream === true,
      replayTotals: this.#replayTotals,
      encode: createEncoder(method.resolvedRequestType!),
    };
    const keepHeaders = HeaderSelection.of([...grpcHeaders, 'set-cookie', ...needs.headers]);
    const json = new JsonTemplate(step.message);
    // The message is rendered with its request, but encoded afterwards, because a header chooses the compression.
    let message: Payload | null = null;
    const pendingBody: RequestBody = {
      isFixed: json.isFixed,
      contentType: null,
      render: (variables) => (message = JsonPayload.render(json, variables)) && noBytes,
    };
    const template = new RequestTemplate(
      plan,
      step,
      { isHead: false, keepBody: false, keepHeaders },
      (url, dynamic) => client.origin(url, dynamic, 'http2'),
      pendingBody,
    );
    const toCall = (request: HttpRequest): HttpRequest | string => {
      const body = call.takesStream ? message!.data : call.encode(message!, request);
      return typeof body === 'string' ? body : { ...asCall(request, step, needs.timeoutMs), body };
    };
    const send = this.#sender.compile(step, { timeoutMs: needs.timeoutMs, followedStatuses: [], iap: null });
    // A step without variables always renders the same request, which is then encoded only once.
    let last: { readonly rendered: HttpRequest; readonly request: HttpRequest | string } | null = null;
    return (context, nowMs) => {
      if (context.retries === 0) {
        const rendered = template.render(context.variables, context.random);
        if (rendered === null) return context.end('template_error', context.variables.problem, nowMs);
        if (last?.rendered !== rendered) last = { rendered, request: toCall(rendered) };
        if (typeof last.request === 'string') return context.end('template_error', last.request, nowMs);
        context.built = { request: last.request, data: message!.data } satisfies BuiltCall;
      }
      const { request, data } = context.built as BuiltCall;
      if (!call.takesStream) transcript?.(context, { direction: 'sent', title: 'message', body: data.toString() });
      const attempt = context.retries === 0 ? request : asRetry(request, context.retries);
      send(context, attempt, step.hasSteps ? openCallReader(call, this.parts, context) : new CallReader(call, context));
    };
  }

  compileEnd(step: GrpcStep, { timeoutMs }: StepNeeds): StartStep | null {
    const { requestStream, responseStream } = methodsOf(this.#roots[step.proto]!).get(step.rpc)!;
    if (requestStream !== true) return null;
    // Assertions, extractions and metrics need the end of the call, so a step that has any must not pass without it.
    const needsEnd =
      responseStream !== true || step.assertions.length + step.extract.length > 0 || step.record !== undefined;
    return compileCallEnd(this.optionsFor(needsEnd ? timeoutMs : Math.min(timeoutMs, closingMs)), needsEnd, this.parts);
  }
}

/** The headers of an ordinary HTTP request that do not apply to a call. */
const httpOnly = /^(?:accept|accept-encoding|content-type|content-length|expect|te|grpc-timeout)$/i;

/** Gives a request the path and the headers of a call. */
export function asCall(request: HttpRequest, step: GrpcStep, timeoutMs: number): HttpRequest {
  const headers = [
    ...request.headers.filter((header) => !httpOnly.test(header.name)),
    { name: 'content-type', value: 'application/grpc' },
    { name: 'te', value: 'trailers' },
    // With inner steps, the timeout covers only the opening, so the call has no deadline.
    ...(step.hasSteps ? [] : [{ name: 'grpc-timeout', value: `${Math.ceil(timeoutMs)}m` }]),
  ];
  if (!headers.some(({ name }) => name.toLowerCase() === 'grpc-accept-encoding'))
    headers.push({ name: 'grpc-accept-encoding', value: acceptedEncodings });
  // The path of baseUrl does not apply.
  return { ...request, path: `/${step.rpc}`, headers, expectsContinue: false, http1: null };
}

/** Tells the target how many attempts came before this one (gRPC's proposal A6). */
function asRetry(request: HttpRequest, retries: number): HttpRequest {
  const name = 'grpc-previous-rpc-attempts';
  const others = request.headers.filter((header) => header.name.toLowerCase() !== name);
  return { ...request, headers: [...others, { name, value: String(retries) }] };
}
