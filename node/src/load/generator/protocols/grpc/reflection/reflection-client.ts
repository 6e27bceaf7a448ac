import { orNull } from '../../../../../lib/or-null.ts';
import { clip } from '../../../../../lib/text/clip.ts';
import type { ErrorCategory } from '../../../../measure/measurements.ts';
import { noStatus, statusName } from '../../../../measure/statuses.ts';
import { protobuf } from '../../../../syntax/protobuf/protobuf.ts';
import type { TrafficMask } from '../../../../secrets/traffic-mask.ts';
import type { HttpClient } from '../../../http/client.ts';
import { Exchange } from '../../../http/exchange.ts';
import type { HttpRequest } from '../../../http/request.ts';
import type { Response } from '../../../response.ts';
import { isGrpc, statusMessageOf, statusOf } from '../call-status.ts';
import { decompress } from '../decode.ts';
import { type Frame, frameOf, FrameSplitter } from '../framing.ts';

/** A step's own timeout may be too short for a first connection. A leader waits 10 s for a node to be prepared. */
export const reflectionTimeoutMs = 8_000;
export const addProto = 'name the .proto file ("proto" in the step, or --proto with a URL)';

/** The fields of grpc/reflection/v1/reflection.proto that are needed here. They have the same numbers in v1alpha. */
const { root } = protobuf().parse(`syntax = "proto3";
  message Question { oneof kind { string fileName = 3; string symbol = 4; string listServices = 7; } }
  message Answer { Files files = 4; Services services = 6; Refusal refusal = 7; }
  message Files { repeated bytes list = 1; }
  message Services { repeated Service list = 1; }
  message Service { string name = 1; }
  message Refusal { int32 code = 1; string message = 2; }`);

type FileQuestion = { readonly fileName: string } | { readonly symbol: string };
type Question = FileQuestion | { readonly listServices: '*' };

interface Answer {
  readonly files?: { readonly list: readonly Uint8Array[] } | null;
  readonly services?: { readonly list: readonly { readonly name: string }[] } | null;
  readonly refusal?: { readonly code: number; readonly message: string } | null;
}

interface Failure {
  /** The name of a gRPC status, or the category of an error. */
  readonly cause: string;
  readonly detail: string;
}

export interface ReflectionRequest {
  /** Each question replaces its path and its body. */
  readonly request: HttpRequest;
  /** Knows the credentials of the request, which the server may repeat. */
  readonly mask: TrafficMask;
  /** Why the request lacks the header of `auth`. That matters only if the server refuses it. */
  readonly authProblem: string | null;
}

/** After these errors, the other version of the protocol would fail in the same way. */
const unreachable = new Set<string>([
  'dns_error',
  'connect_error',
  'tls_error',
  'timeout_error',
] satisfies ErrorCategory[]);

/** Asks a server's reflection service, with one call for each question. Its methods reject with the cause and a remedy. */
export class ReflectionClient {
  readonly #http: HttpClient;
  readonly #template: ReflectionRequest;
  #versions: readonly string[] = ['v1', 'v1alpha'];

  /** The caller enforces the timeouts of `http`. */
  constructor(http: HttpClient, template: ReflectionRequest) {
    this.#http = http;
    this.#template = template;
  }

  /** Returns encoded file descriptors, or none if the server does not know the name. */
  async files(question: FileQuestion): Promise<readonly Uint8Array[]> {
    return (await this.#ask(question)).files?.list ?? [];
  }

  async services(): Promise<readonly string[]> {
    return (await this.#ask({ listServices: '*' })).services?.list.map(({ name }) => name) ?? [];
  }

  async #ask(question: Question): Promise<Answer> {
    const failures: Failure[] = [];
    // A gateway may refuse a version that it does not know with any status, not only with UNIMPLEMENTED.
    for (const version of this.#versions) {
      const outcome = await this.#call(version, question);
      if (!('cause' in outcome)) {
        this.#versions = [version];
        return outcome;
      }
      failures.push(outcome);
      if (unreachable.has(outcome.cause)) break;
    }
    const failure = failures.find(({ cause }) => cause !== 'UNIMPLEMENTED') ?? failures[0]!;
    // Some servers end the call with this status instead of sending it in a message.
    if (failure.cause === 'NOT_FOUND') return {};
    throw new Error(explain(failure, this.#template));
  }

  #call(version: string, question: Question): Promise<Answer | Failure> {
    return new Promise((resolve) => {
      const frames = new FrameSplitter();
      let frame: Frame | null = null;
      const exchange = new Exchange({
        onResponse: (_, response) => resolve(frame === null ? failureOf(response) : answerOf(frame, response)),
        onError: ({ failureReason }, cause) => resolve({ cause, detail: failureReason }),
      });
      exchange.timeoutMs = reflectionTimeoutMs;
      exchange.bodyReader = {
        onData(bytes, response) {
          if (!isGrpc(response)) return false;
          frames.push(bytes);
          frame = frames.next();
          return frame === null && frames.problem === null;
        },
      };
      const path = `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`;
      const body = frameOf(root.lookupType('Question').encode(question).finish());
      this.#http.send(exchange, { ...this.#template.request, path, body });
    });
  }
}

function failureOf(response: Response): Failure {
  const { status, reason = statusMessageOf(response) } = statusOf(response);
  const cause = status === noStatus ? 'protocol_error' : String(statusName(status));
  return cause === 'OK' ? { cause: 'INTERNAL', detail: 'the response has no message' } : { cause, detail: reason };
}

function answerOf(frame: Frame, response: Response): Answer | Failure {
  const bytes = frame.isCompressed ? decompress(frame.bytes, response.headers('grpc-encoding')[0]) : frame.bytes;
  if (!Buffer.isBuffer(bytes)) return { cause: 'INTERNAL', detail: bytes ?? 'the response is too large' };
  const answer = orNull(() => root.lookupType('Answer').decode(bytes) as Answer);
  if (answer === null) return { cause: 'INTERNAL', detail: 'the response cannot be decoded' };
  if (answer.refusal == null) return answer;
  const cause = String(statusName(answer.refusal.code));
  return cause === 'NOT_FOUND' ? {} : { cause, detail: answer.refusal.message };
}

function explain({ cause, detail }: Failure, { request: { origin }, mask, authProblem }: ReflectionRequest): string {
  const shown = (text: string): string => clip(mask.excerpt(text), 300);
  const server = shown(origin.id);
  const why = detail === '' ? cause : `${cause}, ${shown(detail)}`;
  if (cause === 'UNIMPLEMENTED') return `${server} does not offer reflection; turn it on in the server, or ${addProto}`;
  if (cause === 'UNAUTHENTICATED' || cause === 'PERMISSION_DENIED') {
    const withoutAuth = authProblem === null ? '' : `, which was sent without "auth" (${shown(authProblem)})`;
    const remedy =
      'send credentials that are known before the run ("auth", "metadata" or "reflectMetadata", or -H with a URL)';
    return `${server} refused the request (${why})${withoutAuth}; ${remedy}, or ${addProto}`;
  }
  if (!cause.endsWith('_error')) return `${server} sent no definitions (${why}); check the server, or ${addProto}`;
  const scheme = origin.secure ? 'without TLS needs http://' : 'with TLS needs https://';
  const mayBeScheme = cause !== 'dns_error' && cause !== 'connect_error' && !/certificate|write http/.test(detail);
  return `no gRPC response from ${server} (${why})${mayBeScheme ? `; a server ${scheme}` : ''}`;
}
