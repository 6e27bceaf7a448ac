import { createServer } from 'node:tls';
import { listen } from '../a-client.ts';
import { selfSigned } from '../self-signed.ts';
import { serveHttp1, serveHttp2, type Script } from './scripted-server.ts';

/**
 * What a client reads: the status, the body, the header X-A, and the cookies of its next request, as far as there are
 * any. A pair is for HTTP/1.1 and HTTP/2, and null means that a version cannot express the response.
 */
type Read = string | readonly [string | null, string | null];
/** Without the last entry, Chromium reads the same as tutti, and fails where tutti does. */
type Case = readonly [name: string, script: Script, tutti: Read, chromium?: Read];

const headers = (...lines: string[]): Script => ({ headers: lines, body: 'ok' });
const trailers = (...lines: string[]): Script => ({ trailers: lines, body: 'ok' });
const lengths = (...values: string[]): Script => headers(...values.map((value) => `content-length:${value}`));
const refused = (reason: string): string => `protocol_error: ${reason}`;
const ok = '200 ok';
/** Its last byte is a no-break space in Latin-1. */
const voila = Buffer.from('voilà').toString('latin1');
const tooLong = 'the headers of the response are longer than 64 KiB';

const asInChromium: readonly Case[] = [
  ['a space after a cookie', headers('set-cookie:id=1; Path=/; '), '200 ok id=1'],
  ['a space before a cookie', headers('set-cookie: id=1'), '200 ok id=1'],
  ['a cookie in UTF-8', headers(`set-cookie:id=${voila}`), '200 ok id=voilà'],
  ['white space around a value', headers('x-a:\ta b '), '200 ok a b'],
  ['a value in UTF-8', headers(`x-a:${voila}`), `200 ok ${voila}`],
  ['a space after Location', { status: '302', headers: ['location:/moved '] }, '200 page'],
  ['Upgrade', headers('upgrade:h2,h2c', 'connection:Upgrade'), ok],
  ['Keep-Alive', headers('keep-alive:timeout=5'), ok],
  ['Proxy-Connection and TE', headers('proxy-connection:close', 'te:gzip'), ok],
  [
    'Transfer-Encoding',
    headers('transfer-encoding:identity'),
    [ok, refused('HTTP/2 forbids the header "transfer-encoding" in a response')],
  ],
  [
    'capital letters',
    headers('X-A:a'),
    ['200 ok a', refused('the header "X-A" of the response has capital letters, which HTTP/2 forbids')],
  ],
  ['two statuses', headers(':status:200'), [null, refused('the header ":status" is out of place in the response')]],
  ['a space after a length', lengths('2 '), ok],
  ['a zero before a length', lengths('02'), ok],
  ['a repeated length', lengths('2', '2'), ok],
  ['a list of equal lengths', lengths('2, 2'), ok],
  ['status 204 with a length', { status: '204', headers: ['content-length:2'] }, '204'],
  ['status 304 with a length', { status: '304', headers: ['content-length:2'] }, '304'],
  ['a reason phrase', { status: '200 OK', body: 'ok' }, [ok, refused('the status is not a number of three digits')]],
  ['early hints', { hints: ['set-cookie:id=1', 'x-a:a'], body: 'ok' }, ok],
  ['a cookie as a trailer', trailers('set-cookie:id=1'), ok],
  ['a coding as a trailer', trailers('content-encoding:gzip'), ok],
  ['a type as a trailer', trailers('content-type:text/plain; charset=utf-16le'), ok],
  ['framing as trailers', trailers('content-length:9', 'transfer-encoding:chunked'), ok],
  ['a reset', { body: 'ok', end: 8 }, [null, 'reset_error: the target reset the stream (CANCEL)']],
  ['a refused request', { status: null, end: 1 }, [null, refused('the target reset the stream (PROTOCOL_ERROR)')]],
];

/** A load test must notice a response that may be cut off or misread, even if a browser shows it. */
const stricter: readonly Case[] = [
  [
    'a short body',
    lengths('5'),
    ['reset_error', refused('the body is shorter than its Content-Length')],
    ['fails', ok],
  ],
  ['a long body', lengths('1'), ['200 o', refused('the body is longer than its Content-Length')], ['200 o', ok]],
  ['different lengths', lengths('2', '3'), refused('there are two different Content-Lengths'), ['fails', ok]],
  ['a list of different lengths', lengths('2, 22'), refused('Content-Length is not a number'), ['fails', ok]],
  ['a negative length', lengths('-1'), refused('Content-Length is not a number'), ok],
  [
    'status 204 with a body',
    { status: '204', body: 'ok' },
    ['204', refused('a response with status 204 must not have a body')],
    ['204', '204 ok'],
  ],
  [
    'a reset in place of the end',
    { body: 'ok', end: 0 },
    [null, 'reset_error: the target reset the stream (NO_ERROR)'],
    ok,
  ],
  [
    'a redirect to nowhere',
    { ...trailers('location:/moved'), status: '302' },
    refused('status 302 without a Location header'),
    '302 ok',
  ],
  ['a line without a colon', headers('x-a'), [refused('a header line has no colon'), null], ok],
  ['a space in a name', headers('x a:a'), [refused('the header "x a" has an invalid name'), ok], [ok, 'fails']],
  [
    '90 KB of headers',
    headers(...Array<string>(100).fill(`x-b:${'e'.repeat(900)}`)),
    [refused(tooLong), `reset_error: ${tooLong}`],
    ok,
  ],
];

const moreLenient: readonly Case[] = [
  ['a trailer', trailers('x-a: a '), '200 ok a', ok],
  ['a folded trailer', trailers('x-a:a\r\n b', 'set-cookie:id\r\n =1'), '200 ok a b', [ok, 'fails']],
  ['a malformed trailer', trailers('x a:a'), ok, [ok, 'fails']],
  ['a folded value', headers('x-a:a\r\n b'), '200 ok a b', ['200 ok a b', 'fails']],
  ['a control character', headers('x-a:a\u0001b'), '200 ok a\u0001b', ['200 ok a\u0001b', 'fails']],
  ['two Locations', { status: '302', headers: ['location:/moved', 'location:/cookies'] }, '200 page', 'fails'],
];

const cases = [...asInChromium, ...stricter, ...moreLenient];

export const protocols = ['http/1.1', 'h2'] as const;
type Protocol = (typeof protocols)[number];

export function casesOf(protocol: Protocol): readonly Record<'name' | 'path' | 'tutti' | 'chromium', string>[] {
  const pick = (read: Read): string | null => (typeof read === 'string' ? read : read[protocol === 'h2' ? 1 : 0]);
  return cases.flatMap(([name, , ours, theirs], at) => {
    const tutti = pick(ours);
    if (tutti === null) return [];
    return [{ name, path: `/${at}`, tutti, chromium: pick(theirs ?? tutti.replace(/^\w+_error.*/, 'fails'))! }];
  });
}

/** Serves each case at its path, and echoes the cookies at /cookies. Returns the URL. */
export async function serveCases(protocol: Protocol): Promise<string> {
  const serve = protocol === 'h2' ? serveHttp2 : serveHttp1;
  const scriptOf = (path: string, cookie: string): Script =>
    cases[Number(path.slice(1))]?.[1] ?? { body: path === '/cookies' ? cookie : 'page' };
  const server = createServer({ ...selfSigned, ALPNProtocols: [protocol], noDelay: true }, (socket) => {
    socket.on('error', () => undefined);
    serve(socket, scriptOf);
  });
  return `https://127.0.0.1:${await listen(server)}`;
}
