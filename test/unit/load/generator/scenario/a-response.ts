import { HeaderSelection } from '../../../../../node/src/load/generator/http/header-selection.ts';
import { ResponseParser } from '../../../../../node/src/load/generator/http/http1/parser.ts';
import { ResponseView } from '../../../../../node/src/load/generator/scenario/response/response-view.ts';
import { Variables } from '../../../../../node/src/load/generator/scenario/values/variables.ts';

export function someVariables(values: Readonly<Record<string, string>> = {}): Variables {
  let uuids = 0;
  const variables = new Variables({ unixMs: () => 1_700_000_000_123, uuid: () => `uuid-${++uuids}` });
  variables.begin(17, 4);
  for (const [name, value] of Object.entries(values)) variables.set(name, value);
  return variables;
}

interface Response {
  readonly status?: number;
  readonly headers?: readonly string[];
  readonly body?: string;
  readonly responseMs?: number;
  readonly variables?: Variables;
}

/** A response with all of its headers and its body, as extractions and assertions see it. */
export function aResponse({
  status = 200,
  headers = [],
  body = '',
  responseMs = 5,
  variables,
}: Response): ResponseView {
  const parser = new ResponseParser();
  parser.begin({ isHead: false, keepBody: true, keepHeaders: HeaderSelection.all });
  const head = [`HTTP/1.1 ${status} X`, ...headers, `Content-Length: ${Buffer.byteLength(body)}`, '', ''].join('\r\n');
  const bytes = Buffer.from(head + body);
  parser.push(bytes, 0, bytes.length);
  return new ResponseView(parser, responseMs, variables ?? someVariables());
}
