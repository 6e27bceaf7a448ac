import type { Method } from 'protobufjs';
import { methodsOf, unpackDefinitions } from '../../syntax/protobuf/protobuf.ts';
import { assumedResources, bodyOf, plainGet } from '../../plan/steps.ts';
import type { Plan, Scenario, Step } from '../../plan/plan.ts';
import { closesConnection } from '../connection-needs.ts';
import { HpackEncoder, maxBlockBytes } from '../http/http2/hpack/encoder.ts';
import { fieldsOf } from '../http/http2/request-fields.ts';
import { type HttpRequest, toHttp1 } from '../http/request.ts';
import { encode } from '../protocols/grpc/encode.ts';
import { asCall } from '../protocols/grpc/grpc-protocol.ts';
import { withUpgrade } from '../protocols/websocket/handshake.ts';
import { type BodySample, BodySizes } from './body-size.ts';
import { compileHead } from './sample-request.ts';
import type { SampleVariables } from './sample-variables.ts';
import {
  http2FrameBytes,
  inHttp2Frames,
  inWebSocketFrame,
  newConnection,
  noTraffic,
  sumOf,
  times,
  type Traffic,
  written,
} from './traffic.ts';

/** What one run of a step sends. */
export interface StepSample {
  readonly traffic: Traffic;
  /** Returns the traffic of a message on the socket or call that the step opens. */
  readonly send?: (message: BodySample) => Traffic;
  /** The traffic of its heartbeat for each millisecond that the socket is open. */
  readonly heartbeatPerMs?: Traffic;
}

/** `scope` is the innermost open conversation. */
export type SampleStep = (variables: SampleVariables, scope: StepSample | undefined) => StepSample;

/** The packets that acknowledge a typical response of a few packets. */
const responseAcks = 2;
const closeCodeBytes = 2;
/** The request for a typical resource. Its headers cost little over HTTP/2, because they repeat. */
const resourcePath = '/'.padEnd(50, 'x');
const resourceHeaders = [
  { name: 'Accept', value: 'x'.repeat(65) },
  { name: 'Referer', value: 'x'.repeat(30) },
];

/** Measures the steps of a plan with the encoders that a run uses. */
export class StepTraffic {
  readonly #plan: Plan;
  readonly #bodies: BodySizes;
  readonly #methods: readonly ReadonlyMap<string, Method>[];
  #hpack = new HpackEncoder();

  constructor(plan: Plan) {
    this.#plan = plan;
    this.#bodies = new BodySizes(plan);
    this.#methods = (plan.protos ?? []).map((packed) => methodsOf(unpackDefinitions(packed)));
  }

  /** Makes the next request the first on its connection, so that HTTP/2 sends its headers in full. */
  reconnect(): void {
    this.#hpack = new HpackEncoder();
  }

  compile(scenario: Scenario, step: Step): SampleStep {
    switch (step.kind) {
      case 'request':
        return step.resources ? this.#page(scenario, step) : this.#request(scenario, step);
      case 'grpc':
        return this.#grpc(scenario, step);
      case 'websocket':
        return this.#websocket(scenario, step);
      case 'send': {
        const message = this.#bodies.compile(step);
        return (variables, scope) => ({ traffic: sumOf([{ requests: 1 }, scope!.send!(message.sample(variables))]) });
      }
      case 'receive':
        return () => ({ traffic: { ...noTraffic, packets: 1 } });
      case 'call':
      case 'resources':
        return () => ({ traffic: noTraffic });
    }
  }

  /** Only the target knows the resources of a page, so this assumes a typical number, none of them cached. */
  #page(scenario: Scenario, step: Extract<Step, { kind: 'request' }>): SampleStep {
    const page = this.#request(scenario, step);
    const resource = this.#request(scenario, { ...plainGet(step.name, resourcePath), headers: resourceHeaders });
    return (variables, scope) => ({
      traffic: sumOf([page(variables, scope).traffic, times(assumedResources, resource(variables, scope).traffic)]),
    });
  }

  #request(scenario: Scenario, step: Extract<Step, { kind: 'request' }>): SampleStep {
    const sized = this.#bodies.compile(step);
    const head = compileHead(this.#plan, scenario, step, sized.body);
    // With `auto` the target decides, and HTTP/1.1 sends more.
    const isHttp2 = this.#plan.httpVersion === '2';
    // HTTP/1.1 can leave a stream only by closing its connection.
    const leavesStream = !isHttp2 && (step.until !== undefined || step.hasSteps === true);
    const connects = leavesStream || closesConnection(this.#plan, step);
    return (variables) => {
      const { bytes } = sized.sample(variables);
      return { traffic: this.#exchange(head(variables, bytes), bytes, { isHttp2, connects }) };
    };
  }

  #grpc(scenario: Scenario, step: Extract<Step, { kind: 'grpc' }>): SampleStep {
    const first = this.#bodies.compile(bodyOf(step));
    const head = compileHead(this.#plan, scenario, step, null);
    const { resolvedRequestType, requestStream } = this.#methods[step.proto]!.get(step.rpc) ?? {};
    const connects = closesConnection(this.#plan, step);
    return (variables) => {
      const request = asCall(head(variables, 0), step, step.timeoutMs ?? this.#plan.timeoutMs);
      const encodedBytes = ({ text, bytes }: BodySample): number => {
        const value = resolvedRequestType && variables.attempt(() => encode(resolvedRequestType, text, request));
        // The size of the JSON is the best guess if a stand-in does not fit its field, or only the server knows the type.
        return Buffer.isBuffer(value) ? value.length : bytes;
      };
      const bodyBytes = requestStream ? 0 : encodedBytes(first.sample(variables));
      const end = requestStream ? written(http2FrameBytes, request.origin.secure) : noTraffic;
      return {
        traffic: sumOf([this.#exchange(request, bodyBytes, { isHttp2: true, connects }), end]),
        send: (message) => written(inHttp2Frames(encodedBytes(message)), request.origin.secure),
      };
    };
  }

  #websocket(scenario: Scenario, step: Extract<Step, { kind: 'websocket' }>): SampleStep {
    const head = compileHead(this.#plan, scenario, step, null);
    const replies = (step.replies ?? []).map((reply) => this.#bodies.compile(reply));
    const heartbeat = step.heartbeat && { ...step.heartbeat, message: this.#bodies.compile(step.heartbeat) };
    return (variables) => {
      const request = withUpgrade(head(variables, 0), step.subprotocols ?? []);
      const send = ({ bytes }: Pick<BodySample, 'bytes'>): Traffic =>
        written(inWebSocketFrame(bytes), request.origin.secure);
      const traffic = sumOf([
        this.#exchange(request, 0, { isHttp2: false, connects: true }),
        // Only the target knows how often it asks for a reply, so each counts once.
        ...replies.map((reply) => send(reply.sample(variables))),
        send({ bytes: closeCodeBytes }),
      ]);
      if (heartbeat === undefined) return { traffic, send };
      return { traffic, send, heartbeatPerMs: times(1 / heartbeat.everyMs, send(heartbeat.message.sample(variables))) };
    };
  }

  #exchange(
    request: HttpRequest,
    bodyBytes: number,
    { isHttp2, connects }: Readonly<Record<'isHttp2' | 'connects', boolean>>,
  ): Traffic {
    const { secure } = request.origin;
    const bytes = isHttp2
      ? headerBlockBytes(request, connects ? new HpackEncoder() : this.#hpack) + inHttp2Frames(bodyBytes)
      : toHttp1(request).length + bodyBytes;
    const connection = connects ? newConnection(this.#plan, secure, isHttp2) : noTraffic;
    return sumOf([{ requests: 1, packets: responseAcks }, written(bytes, secure), connection]);
  }
}

function headerBlockBytes(request: HttpRequest, hpack: HpackEncoder): number {
  const fields = fieldsOf(request);
  return inHttp2Frames(hpack.encode(fields, Buffer.allocUnsafe(maxBlockBytes(fields)), 0));
}
