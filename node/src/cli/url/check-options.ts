import { has, matching, type Option } from '../../import/curl/options.ts';
import { headersOf } from '../../import/curl/request-parts.ts';
import { parseJson } from '../../import/text/json.ts';
import { TuttiError } from '../../lib/errors.ts';
import { scanTemplate } from '../../load/syntax/template.ts';
import { headerProblem } from '../../load/syntax/values/headers.ts';
import type { GivenBody } from './read-body.ts';
import { flagOf } from './request-options.ts';

/** Throws SETTINGS_INVALID with all problems of a request's options. It quotes no value, which may be a secret. */
export function checkOptions(options: readonly Option[]): void {
  const problems = options.flatMap(([name, value]) => {
    const problem = problemOf([name, value], has(options, 'call')) ?? scanTemplate(value).problems[0]?.message;
    return problem === undefined ? [] : `${flagOf(name)}: ${problem}`;
  });
  if (problems.length > 0) throw new TuttiError('SETTINGS_INVALID', problems.join('\n'));
}

function problemOf([name, value]: Option, isCall: boolean): string | null {
  if (name === 'header') return problemOfHeader(value);
  if (name === 'proto' && !isCall) return 'needs the method to call; add --call SERVICE/METHOD';
  if (isCall && /^(?:request|http2)/.test(name)) return 'a gRPC call is always a POST over HTTP/2; remove the option';
  if (name === 'user' && !value.includes(':')) return 'expected NAME:PASSWORD; for a number of users, use --users';
  // In wrk and k6, -d is the duration. The -duration of vegeta and the -disable-... of hey also begin with it.
  if (name === 'data' && /^(?:(?:\d+[hms])+$|uration\b|isable-)/.test(value))
    return 'is the body, as in curl; use --duration for the length of the run, or --data-raw to send this text';
  return null;
}

function problemOfHeader(text: string): string | null {
  if (!/^[^:;]+(?::(?!\/\/)|;\s*$)/.test(text)) return "expected 'Name: value', in quotes";
  const [header] = headersOf([['header', text]], false);
  return header === undefined ? null : headerProblem(header.name, asUtf8Bytes(header.value));
}

/** A plan sends each character of a header as one byte, whereas curl sends the UTF-8 that it gets from the shell. */
export const asUtf8Bytes = (text: string): string => Buffer.from(text).toString('latin1');

/** Returns warnings about options that work, but probably not as the user expects. */
export function warningsOf(url: string, options: readonly Option[], { template = '' }: GivenBody): readonly string[] {
  const hasHeader = (pattern: RegExp): boolean => matching(options, /^header$/).some(([, text]) => pattern.test(text));
  const isForm = !has(options, 'call') && !hasHeader(/^content-type[:;]/i);
  const staysOnHttp1 = /^http:/i.test(url) && !has(options, 'http2-prior-knowledge');
  return [
    isForm &&
      parseJson(template) !== undefined &&
      "the body is JSON, but is labelled as a form, as in curl; add -H 'Content-Type: application/json'",
    staysOnHttp1 &&
      has(options, 'http2') &&
      '--http2 needs https://, so the requests use HTTP/1.1; for HTTP/2 without TLS, use --http2-prior-knowledge',
    hasHeader(/^authorization:\s*bearer\s*(?:\$\w+)?$/i) &&
      'the header Authorization has no token; set the variable in your shell, and use double quotes around the header',
  ].filter((warning) => warning !== false);
}
