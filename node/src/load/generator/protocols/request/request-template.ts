import type { NameValue, Plan, Step } from '../../../plan/plan.ts';
import { isClientHeader, withClientBehaviour } from '../../http/client-headers.ts';
import type { HttpRequest, ParseOptions } from '../../http/request.ts';
import { renderWith } from '../../scenario/values/field-values.ts';
import {
  headerOf,
  requestOf,
  strayCredentials,
  textValuesAt,
  trustedOrigins,
  type HeaderTemplate,
  generalHeaders,
} from '../../../plan/steps.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';
import type { Random } from '../../scenario/values/random.ts';
import { compileBody, type RequestBody } from './request-body.ts';
import { compileHeaders } from './request-headers.ts';
import { compileMethod } from './request-method.ts';
import { hasVariableMethod } from '../../../syntax/values/methods.ts';
import { compileTarget, namesOrigin, type Target } from './target.ts';
import type { OriginOf } from '../../http/origin.ts';
import { checkLength, maxTextLength, type Variables } from '../../scenario/values/variables.ts';
import { isCredential } from '../../../syntax/values/headers.ts';

/** The request of a step. A request without variables is rendered only once, when the plan is compiled. */
export class RequestTemplate {
  readonly #method: ReturnType<typeof compileMethod>;
  readonly #target: Target;
  /** Null if the address has variables. */
  readonly #fixedTarget: ReturnType<Target['render']>;
  /** Headers without variables are already rendered. */
  readonly #headers: readonly (HeaderTemplate | NameValue)[];
  /** The Content-Type that describes the body, unless the plan has its own. */
  readonly #typeOfBody: HeaderTemplate | NameValue | undefined;
  readonly #trusted: readonly (string | null)[];
  /** The credentials that the step has from `customHeaders`, which only the trusted origins get. */
  readonly #credentials: readonly (HeaderTemplate | NameValue)[];
  /** Whether the plan or the machine chooses the origin, and not a response or a row. */
  readonly #namesOrigin: boolean;
  readonly #hasHost: boolean;
  readonly #hasClientHeader: boolean;
  readonly #body: RequestBody | null;
  readonly #parseOptions: ParseOptions;
  readonly #parseOptionsOfHead: ParseOptions;
  /** The `${...}` that are sent as text. */
  readonly #textValues: readonly string[];
  readonly #fixed: HttpRequest | null;

  /** The step must be one that sends a request. `body` replaces its own body. */
  constructor(plan: Plan, step: Step, parseOptions: ParseOptions, originOf: OriginOf, body?: RequestBody) {
    const request = requestOf(step)!;
    this.#method = compileMethod(request.method);
    this.#parseOptions = parseOptions;
    this.#parseOptionsOfHead = forHead(parseOptions);
    this.#target = compileTarget(plan.baseUrl, request, originOf);
    this.#fixedTarget = this.#target.isFixed ? this.#target.render(null) : null;
    const type = headerOf(plan, step, 'content-type');
    this.#body = body ?? compileBody(request, plan, type);
    this.#headers = compileHeaders(plan, step, this.#body).map((header) => renderHeader(header, null) ?? header);
    this.#typeOfBody = type === '' ? this.#headers.find(isContentType) : undefined;
    this.#hasHost = this.#headers.some(({ name }) => name.toLowerCase() === 'host');
    this.#hasClientHeader = this.#headers.some(isClientHeader);
    const sentNames = new Set(generalHeaders(plan, step).map(({ name }) => name));
    const sentHeaders = plan.headers.filter(({ name }) => sentNames.has(name));
    this.#trusted = trustedOrigins(plan);
    const credentials = sentHeaders.filter(isCredential).map(({ name }) => name);
    this.#credentials = this.#headers.filter(({ name }) => credentials.includes(name));
    this.#namesOrigin = this.#credentials.length > 0 && namesOrigin(plan, request.path);
    this.#textValues = textValuesAt(step, sentHeaders);
    const isFixed = this.#target.isFixed && this.#body?.isFixed !== false && this.#headers.every(isRendered);
    this.#fixed = isFixed && !hasVariableMethod(request) ? this.#render(null, null) : null;
  }

  /** Like `render`, but a retry gets the request of the first attempt, so that the target can recognize it. */
  forAttempt(context: StepContext): HttpRequest | null {
    if (context.retries === 0) context.built = this.render(context.variables, context.random);
    return context.built as HttpRequest | null;
  }

  /** Returns null if a value is missing or not allowed in its place, or exceeds a limit. `variables.problem` says why. */
  render(variables: Variables, random: Random): HttpRequest | null {
    if (this.#fixed !== null) return this.#fixed;
    variables.listsAndNulls = null;
    const request = variables.bounded(() => this.#render(variables, random));
    return request === null || variables.refusesAsText(this.#textValues) ? null : request;
  }

  #render(variables: Variables | null, random: Random | null): HttpRequest | null {
    const method = this.#method(variables);
    if (method === null) return null;
    const target = this.#fixedTarget ?? this.#target.render(variables);
    if (target === null) return null;
    const { origin, path } = target;
    let headers = this.#hasHost ? [] : [{ name: 'Host', value: origin.authority }];
    let length = path.length;
    const withholds = this.#credentials.length > 0 && !this.#trusted.includes(origin.id);
    if (withholds && this.#namesOrigin) {
      // Validation refuses such a step, unless only this machine knows its origin.
      const names = this.#credentials.map(({ name }) => name);
      if (variables !== null) variables.problem = `it ${strayCredentials(names, origin.id)}`;
      return null;
    }
    for (const header of this.#headers) {
      if (withholds && this.#credentials.includes(header)) continue;
      const rendered = isRendered(header) ? header : renderHeader(header, variables);
      if (rendered === null) return null;
      checkLength((length += rendered.value.length), maxTextLength);
      headers.push(rendered);
    }
    let body = this.#body?.render(variables, random) ?? null;
    if (body === null && this.#body !== null) return null;
    if (this.#body?.isOneValue === true && !expectsBody(method) && isNothing(body)) {
      body = null;
      headers = headers.filter((header) => header !== this.#typeOfBody);
    }
    if (body !== null || expectsBody(method))
      headers.push({ name: 'Content-Length', value: String(body?.length ?? 0) });
    const parseOptions = method === 'HEAD' ? this.#parseOptionsOfHead : this.#parseOptions;
    const request = { origin, method, path, headers, body, parseOptions, http1: null };
    return this.#hasClientHeader ? withClientBehaviour(request) : request;
  }
}

/** Methods that may expect a body send Content-Length even if the body is empty (RFC 9110, section 8.6). */
export const expectsBody = (method: string): boolean => !withoutBody.has(method);

const withoutBody = new Set(['GET', 'HEAD', 'DELETE', 'OPTIONS', 'TRACE']);

/** Recognizes the body that a row without one gives: null, or an empty text with or without the quotes of JSON. */
const isNothing = (body: HttpRequest['body']): boolean =>
  Buffer.isBuffer(body) && body.length <= 4 && /^(?:null|""|)$/.test(body.toString());

const isContentType = ({ name }: Pick<NameValue, 'name'>): boolean => name.toLowerCase() === 'content-type';

/** A redirect never changes the method HEAD. */
const forHead = (options: ParseOptions): ParseOptions => ({
  ...options,
  isHead: true,
  ...(options.afterRedirect && { afterRedirect: forHead(options.afterRedirect) }),
});

const isRendered = (header: HeaderTemplate | NameValue): header is NameValue => typeof header.value === 'string';

function renderHeader({ name, value }: HeaderTemplate, variables: Variables | null): NameValue | null {
  const text = renderWith(variables, value);
  // A line break in a variable could add headers or whole requests. Characters outside Latin-1 have no defined encoding
  // in headers.
  if (text === null) return null;
  if (!unsendable.test(text)) return { name, value: text };
  return variables === null
    ? null
    : variables.refuse(value, `has a line break or another character that the header ${name} cannot have`);
}

const unsendable = /[^\t -~\u0080-\u00ff]/;
