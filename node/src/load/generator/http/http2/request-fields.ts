import { trimValue } from '../../../syntax/values/headers.ts';
import type { HttpRequest } from '../request.ts';
import type { Field } from './hpack/tables.ts';

/** These headers apply to an HTTP/1.1 connection, and make an HTTP/2 request malformed (RFC 9113, section 8.2.2). */
const connectionHeaders = new Set(['connection', 'keep-alive', 'proxy-connection', 'transfer-encoding', 'upgrade']);

const isConnectionHeader = ({ name, value }: Field): boolean =>
  connectionHeaders.has(name) || (name === 'te' && value !== 'trailers');

/** A step without variables sends the same request again and again. */
let last: { readonly request: HttpRequest; readonly fields: readonly Field[] } | null = null;

/** Returns the headers of a request as HTTP/2 sends them. The values of a repeated header are joined. */
export function fieldsOf(request: HttpRequest): readonly Field[] {
  if (last?.request === request) return last.fields;
  const { origin, method, path, headers } = request;
  const authority = { name: ':authority', value: origin.authority };
  const fields = [
    { name: ':method', value: method },
    { name: ':scheme', value: origin.secure ? 'https' : 'http' },
    authority,
    { name: ':path', value: path },
  ];
  for (const header of headers) {
    const name = header.name.toLowerCase();
    const field = { name, value: trimValue(header.value) };
    if (isConnectionHeader(field) || name === 'http2-settings') continue;
    const earlier = fields.find((each) => each.name === name);
    if (name === 'host') authority.value = field.value;
    else if (earlier === undefined) fields.push(field);
    else earlier.value += `${name === 'cookie' ? ';' : ','} ${field.value}`;
  }
  last = { request, fields };
  return fields;
}
