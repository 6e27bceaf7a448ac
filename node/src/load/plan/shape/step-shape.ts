import * as z from 'zod';
import { pause } from './load-shape.ts';
import { since, optionalSince } from './log-format.ts';

const nameValue = z.strictObject({ name: z.string(), value: z.string() });
export const nameValues = z.array(nameValue);
/** A field of a query or a form. With `each`, the value is a single `${...}`, and the name repeats for each element. */
const field = nameValue.extend({ each: optionalSince(25, z.literal(true)) });
export const fields = z.array(field);
export const textOrNone = z.string().nullable();

const statusRanges = z.array(z.strictObject({ from: z.number(), to: z.number() }));
export const expectedStatus = z.union([z.number(), since(10, statusRanges)]);

const negatable = { not: optionalSince(20, z.literal(true)) };

const onPath = {
  path: z.string(),
  expected: textOrNone,
  /**
   * The plan's text has `jsonPath` or `xpath` in place of `path`. Older nodes must not get such a text, because they
   * would not mask an expected password in it.
   */
  hasKeyOfType: optionalSince(25, z.literal(true)),
};

/** Texts other than the names of headers are templates (for `regex`, see `scanRegexTemplate`). */
const assertion = z.discriminatedUnion('type', [
  z.strictObject({
    type: z.literal('statusCode'),
    expected: expectedStatus,
    logged: optionalSince(27, z.string()),
    ...negatable,
  }),
  z.strictObject({ type: z.literal('responseTime'), maxMs: z.number(), ...negatable }),
  // Without `expected`, the path or the header only has to exist.
  z.strictObject({ type: z.literal('jsonPath'), ...onPath, ...negatable }),
  z.strictObject({ type: since(24, z.literal('xpath')), ...onPath, ...negatable }),
  z.strictObject({ type: z.literal('bodyContains'), text: z.string(), ...negatable }),
  z.strictObject({ type: z.literal('bodyMatches'), regex: z.string(), ...negatable }),
  z.strictObject({
    type: z.literal('headerExists'),
    header: z.string(),
    expected: optionalSince(10, z.string()),
    ...negatable,
  }),
  // A condition in CEL.
  z.strictObject({ type: since(20, z.literal('expression')), expect: z.string(), ...negatable }),
]);

/** The value if the response has none: a template of JSON, like that of a body. */
const withDefault = { default: optionalSince(20, z.string()) };
/** Which of several matches is taken. */
const withChoice = { ...withDefault, pick: optionalSince(20, z.enum(['first', 'last', 'random', 'all'])) };

/** Takes a value from a response and sets the variable `name`. The expressions may contain variables themselves. */
const extraction = z.discriminatedUnion('type', [
  // RFC 9535. Without `pick`, it must match exactly one node.
  z.strictObject({ type: z.literal('jsonPath'), name: z.string(), jsonPath: z.string(), ...withChoice }),
  // The first match in the body: its first group, or all of it if there are no groups.
  z.strictObject({ type: since(10, z.literal('regex')), name: z.string(), regex: z.string(), ...withChoice }),
  // An attribute, or else the text, of the first element that matches.
  z.strictObject({
    type: since(10, z.literal('css')),
    name: z.string(),
    css: z.string(),
    attribute: textOrNone,
    ...withChoice,
  }),
  z.strictObject({ type: since(24, z.literal('xpath')), name: z.string(), xpath: z.string(), ...withChoice }),
  z.strictObject({ type: since(10, z.literal('header')), name: z.string(), header: z.string(), ...withChoice }),
  z.strictObject({ type: since(10, z.literal('cookie')), name: z.string(), cookie: z.string(), ...withDefault }),
  // The URL where the redirects ended.
  z.strictObject({ type: since(24, z.literal('url')), name: z.string(), ...withDefault }),
]);

/** A part of a multipart form. All texts but the content type are templates. */
const part = field.extend({
  /** Makes the part a file. */
  filename: optionalSince(10, z.string()),
  contentType: optionalSince(10, z.string()),
  /** Sends this file instead of `value`: its position in `files` of the plan. */
  file: optionalSince(14, z.number()),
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
  content: optionalSince(10, content),
  binary: optionalSince(22, z.literal(true)),
});

export const call = z.strictObject({ function: z.string(), with: z.string(), as: optionalSince(24, z.string()) });

/** Every kind of step is stored with the keys of a request; stored-plan.ts converts between that form and `Step`. */
export const step = z.strictObject({
  name: z.string(),
  /** A template since log format 28. */
  method: z.string(),
  /** A template. Either relative to baseUrl or a complete http(s) URL. */
  path: z.string(),
  rawPath: optionalSince(27, z.literal(true)),
  /** Values are templates, percent-encoded after substitution. */
  queryParams: fields,
  /** Values are templates. */
  headers: nameValues,
  /** General and default headers that the step does not send, in lower case. */
  withoutHeaders: optionalSince(18, z.array(z.string())),
  /** A template. */
  body: textOrNone,
  /** The size of a body of random letters and digits, new for each request. Never combined with `body`. */
  bodyBytes: z.number().nullable(),
  /** Any other kind of body. Never combined with `body` or `bodyBytes`. */
  content: optionalSince(10, content),
  extract: z.array(extraction),
  assertions: z.array(assertion),
  /** The pause after the step succeeds. */
  thinkTime: pause.nullable(),
  followRedirects: optionalSince(10, z.literal(false)),
  /** How long a user reuses the result of the step instead of sending it again. */
  cacheMs: optionalSince(10, z.number()),
  /** The name that the plan gives to the session of a cached login. */
  session: optionalSince(25, z.string()),
  /** From the step or its scenario. Absent if the timeout of the plan applies. */
  timeoutMs: optionalSince(20, z.number()),
  onFailure: optionalSince(20, z.literal('continue')),
  /** Absent for a request. */
  kind: optionalSince(22, z.enum(['grpc', 'websocket', 'send', 'receive', 'call', 'resources'])),
  resources: optionalSince(25, z.strictObject({ hosts: z.array(z.string()) })),
  stream: optionalSince(22, z.enum(['sse', 'lines'])),
  until: optionalSince(22, z.string()),
  subprotocols: optionalSince(22, z.array(z.string())),
  binary: optionalSince(22, z.literal(true)),
  proto: optionalSince(22, z.number()),
  reflection: optionalSince(
    25,
    z.strictObject({ headers: nameValues, withoutHeaders: optionalSince(25, z.array(z.string())) }),
  ),
  hasSteps: optionalSince(23, z.literal(true)),
  where: optionalSince(23, z.string()),
  since: optionalSince(23, z.number()),
  takesEvents: optionalSince(23, z.literal(true)),
  replies: optionalSince(23, z.array(automaticMessage.extend({ when: z.string() }))),
  heartbeat: optionalSince(23, automaticMessage.extend({ everyMs: z.number() })),
  onClose: optionalSince(23, z.enum(['fail', 'allow'])),
  call: optionalSince(24, call),
  /** The names of metrics, each with an expression. */
  record: optionalSince(24, nameValues),
  onMessage: optionalSince(
    24,
    z.array(
      z.strictObject({
        when: optionalSince(24, z.string()),
        record: optionalSince(24, nameValues),
        fail: optionalSince(24, z.string()),
      }),
    ),
  ),
});
