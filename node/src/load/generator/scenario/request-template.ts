import type { Plan, Step } from '../../plan/plan.ts';
import type { Origin } from '../http/origin.ts';
import type { ParseOptions } from '../http/parser.ts';
import type { Random } from './random.ts';
import type { RenderedRequest } from './rendered-request.ts';
import { compileBody, renderWith, type RequestBody } from './request-body.ts';
import { compileHeaders, type HeaderTemplate } from './request-headers.ts';
import { compileTarget, type OriginOf, type Target } from './target.ts';
import { isStatic, type Variables } from './variables.ts';

const idempotent: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS', 'PUT', 'DELETE']);

/** The request of a step. A request without variables is rendered only once, when the plan is compiled. */
export class RequestTemplate {
  readonly #method: string;
  readonly #target: Target;
  readonly #headers: readonly HeaderTemplate[];
  readonly #hasHost: boolean;
  readonly #body: RequestBody | null;
  readonly #sendsLength: boolean;
  readonly #parseOptions: ParseOptions;
  readonly #fixed: RenderedRequest | null;

  constructor(plan: Plan, step: Step, parseOptions: ParseOptions, originOf: OriginOf) {
    this.#method = step.method;
    this.#parseOptions = parseOptions;
    this.#target = compileTarget(plan.baseUrl, step, originOf);
    this.#body = compileBody(step, plan);
    this.#headers = compileHeaders(plan, step, this.#body);
    this.#hasHost = this.#headers.some(({ name }) => name.toLowerCase() === 'host');
    // Methods that expect a body send Content-Length even if the body is empty (RFC 9110, section 8.6).
    this.#sendsLength = this.#body !== null || ['POST', 'PUT', 'PATCH'].includes(step.method);
    const isFixed =
      this.#target.isFixed && this.#body?.isFixed !== false && this.#headers.every(({ value }) => isStatic(value));
    this.#fixed = isFixed ? this.#render(null, null) : null;
  }

  /** Returns null if a variable is not set, or if its value is not allowed where the template uses it. */
  render(variables: Variables, random: Random): RenderedRequest | null {
    return this.#fixed ?? this.#render(variables, random);
  }

  #render(variables: Variables | null, random: Random | null): RenderedRequest | null {
    const target = this.#target.render(variables);
    const headers = target === null ? null : this.#head(target.origin, target.path, variables);
    if (target === null || headers === null) return null;
    const body = this.#body === null ? noBody : this.#body.render(variables, random);
    if (body === null) return null;
    const head = this.#sendsLength ? `${headers}Content-Length: ${body.length}\r\n\r\n` : `${headers}\r\n`;
    const isInMemory = Buffer.isBuffer(body);
    const bytes = Buffer.allocUnsafe(head.length + (isInMemory ? body.length : 0));
    bytes.write(head, 0, 'latin1');
    if (isInMemory) bytes.set(body, head.length);
    const request = {
      method: this.#method,
      origin: target.origin,
      path: target.path,
      bytes,
      parseOptions: this.#parseOptions,
      isIdempotent: idempotent.has(this.#method),
    };
    return isInMemory ? request : { ...request, streamed: body };
  }

  #head(origin: Origin, path: string, variables: Variables | null): string | null {
    let head = `${this.#method} ${path} HTTP/1.1\r\n`;
    if (!this.#hasHost) head += `Host: ${origin.authority}\r\n`;
    for (const { name, value } of this.#headers) {
      const text = renderWith(variables, value);
      // A line break in a variable could add headers or whole requests. Characters outside Latin-1 have no defined
      // encoding in headers.
      if (text === null || unsendable.test(text)) return null;
      head += `${name}: ${text}\r\n`;
    }
    return head;
  }
}

const noBody = Buffer.alloc(0);
const unsendable = /[\u0000-\u0008\u000a-\u001f\u007f]|[^\u0000-\u00ff]/;
