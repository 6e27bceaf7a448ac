import * as z from 'zod';
import { pause } from './load-shape.ts';

const nameValue = z.strictObject({ name: z.string(), value: z.string() });
export const nameValues = z.array(nameValue);
/** A field of a query or a form. With `each`, the value is a single `${...}`, and the name repeats for each element. */
const field = nameValue.extend({ each: z.literal(true).exactOptional() });
export const fields = z.array(field);
export const textOrNone = z.string().nullable();

const statusRanges = z.array(z.strictObject({ from: z.number(), to: z.number() }));
export const expectedStatus = z.union([z.number(), statusRanges]);

const negatable = { not: z.literal(true).exactOptional() };

const onPath = {
  path: z.string(),
  expected: textOrNone,
  /** Only the plans that 0.6.0 to 0.9.0 stored have it, and it has no effect. */
  hasKeyOfType: z.literal(true).exactOptional(),
};

/** Texts other than the names of headers are templates (for `regex`, see `scanRegexTemplate`). */
const assertion = z.discriminatedUnion('type', [
  z.strictObject({
    type: z.literal('statusCode'),
    expected: expectedStatus,
    logged: z.string().exactOptional(),
    ...negatable,
  }),
  z.strictObject({ type: z.literal('responseTime'), maxMs: z.number(), ...negatable }),
  // Without `expected`, the path or the header only has to exist.
  z.strictObject({ type: z.literal('jsonPath'), ...onPath, ...negatable }),
  z.strictObject({ type: z.literal('xpath'), ...onPath, ...negatable }),
  z.strictObject({ type: z.literal('bodyContains'), text: z.string(), ...negatable }),
  z.strictObject({ type: z.literal('bodyMatches'), regex: z.string(), ...negatable }),
  z.strictObject({
    type: z.literal('headerExists'),
    header: z.string(),
    expected: z.string().exactOptional(),
    ...negatable,
  }),
  // A condition in CEL.
  z.strictObject({ type: z.literal('expression'), expect: z.string(), ...negatable }),
]);

/** If the response has no value, `default` gives one: a template of JSON, like that of a body. Or `keep` leaves the old one. */
const withDefault = { default: z.string().exactOptional(), keep: z.boolean().exactOptional() };
/** Which of several matches is taken. */
const withChoice = { ...withDefault, pick: z.enum(['first', 'last', 'random', 'all']).exactOptional() };

/** Takes a value from a response and sets the variable `name`. The expressions may contain variables themselves. */
const extraction = z.discriminatedUnion('type', [
  // RFC 9535. Without `pick`, it must match exactly one node.
  z.strictObject({ type: z.literal('jsonPath'), name: z.string(), jsonPath: z.string(), ...withChoice }),
  // The first match in the body: its first group, or all of it if there are no groups.
  z.strictObject({ type: z.literal('regex'), name: z.string(), regex: z.string(), ...withChoice }),
  // An attribute, or else the text, of the first element that matches.
  z.strictObject({
    type: z.literal('css'),
    name: z.string(),
    css: z.string(),
    attribute: textOrNone,
    ...withChoice,
  }),
  z.strictObject({ type: z.literal('xpath'), name: z.string(), xpath: z.string(), ...withChoice }),
  z.strictObject({ type: z.literal('header'), name: z.string(), header: z.string(), ...withChoice }),
  z.strictObject({ type: z.literal('cookie'), name: z.string(), cookie: z.string(), ...withDefault }),
  // The URL where the redirects ended.
  z.strictObject({ type: z.literal('url'), name: z.string(), ...withDefault }),
]);

/** A part of a multipart form. All texts but the content type are templates. */
const part = field.extend({
  /** Makes the part a file. */
  filename: z.string().exactOptional(),
  contentType: z.string().exactOptional(),
  /** Sends this file instead of `value`: its position in `files` of the plan. */
  file: z.number().exactOptional(),
});

const content = z.discriminatedUnion('type', [
  // Its texts are templates, and `${name}` can also stand in place of a value, without quotes.
  z.strictObject({ type: z.literal('json'), text: z.string() }),
  // URL-encoded. Names and values are templates.
  z.strictObject({ type: z.literal('form'), fields }),
  z.strictObject({ type: z.literal('multipart'), parts: z.array(part) }),
  // The position of the file in `files` of the plan.
  z.strictObject({ type: z.literal('file'), file: z.number() }),
]);

/** A message that a conversation sends by itself. It has the same keys as a `send` step. */
const automaticMessage = z.strictObject({
  body: textOrNone,
  bodyBytes: z.number().nullable(),
  content: content.exactOptional(),
  binary: z.literal(true).exactOptional(),
});

export const call = z.strictObject({ function: z.string(), with: z.string(), as: z.string().exactOptional() });

/** Every kind of step is stored with the keys of a request; stored-plan.ts converts between that form and `Step`. */
export const step = z.strictObject({
  name: z.string(),
  /** A template since log format 28. */
  method: z.string(),
  /** A template. Either relative to baseUrl or a complete http(s) URL. */
  path: z.string(),
  rawPath: z.literal(true).exactOptional(),
  /** Values are templates, percent-encoded after substitution. */
  queryParams: fields,
  /** Values are templates. */
  headers: nameValues,
  /** General and default headers that the step does not send, in lower case. */
  withoutHeaders: z.array(z.string()).exactOptional(),
  /** A template. */
  body: textOrNone,
  /** The size of a body of random letters and digits, new for each request. Never combined with `body`. */
  bodyBytes: z.number().nullable(),
  /** Any other kind of body. Never combined with `body` or `bodyBytes`. */
  content: content.exactOptional(),
  extract: z.array(extraction),
  assertions: z.array(assertion),
  /** The pause after the step succeeds. */
  thinkTime: pause.nullable(),
  followRedirects: z.literal(false).exactOptional(),
  /** How long a user reuses the result of the step instead of sending it again. */
  cacheMs: z.number().exactOptional(),
  /** The name that the plan gives to the session of a cached login. */
  session: z.string().exactOptional(),
  /** From the step or its scenario. Absent if the timeout of the plan applies. */
  timeoutMs: z.number().exactOptional(),
  onFailure: z.literal('continue').exactOptional(),
  /** Absent for a request. */
  kind: z.enum(['grpc', 'websocket', 'send', 'receive', 'call', 'resources']).exactOptional(),
  resources: z.strictObject({ hosts: z.array(z.string()) }).exactOptional(),
  stream: z.enum(['sse', 'lines']).exactOptional(),
  until: z.string().exactOptional(),
  subprotocols: z.array(z.string()).exactOptional(),
  binary: z.literal(true).exactOptional(),
  proto: z.number().exactOptional(),
  reflection: z
    .strictObject({ headers: nameValues, withoutHeaders: z.array(z.string()).exactOptional() })
    .exactOptional(),
  hasSteps: z.literal(true).exactOptional(),
  where: z.string().exactOptional(),
  since: z.number().exactOptional(),
  takesEvents: z.literal(true).exactOptional(),
  replies: z.array(automaticMessage.extend({ when: z.string() })).exactOptional(),
  heartbeat: automaticMessage.extend({ everyMs: z.number() }).exactOptional(),
  onClose: z.enum(['fail', 'allow']).exactOptional(),
  call: call.exactOptional(),
  /** The names of metrics, each with an expression. */
  record: nameValues.exactOptional(),
  onMessage: z
    .array(
      z.strictObject({
        when: z.string().exactOptional(),
        record: nameValues.exactOptional(),
        fail: z.string().exactOptional(),
      }),
    )
    .exactOptional(),
});
