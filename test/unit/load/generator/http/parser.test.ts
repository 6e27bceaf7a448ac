import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { HeaderSelection } from '../../../../../node/src/load/generator/http/header-selection.ts';
import { httpLimits } from '../../../../../node/src/load/generator/http/limits.ts';
import { keptBodyBytes } from '../../../../../node/src/load/generator/response.ts';
import { ResponseParser } from '../../../../../node/src/load/generator/http/http1/parser.ts';

interface Seen {
  readonly status: number;
  readonly body: string;
  readonly reusable: boolean;
}

/**
 * Parses a text that arrives split at `cuts`, followed by the end of the connection. Returns null if the parser refuses
 * it or it is incomplete.
 */
function parse(text: string, cuts: readonly number[] = [], isHead = false): Seen | null {
  const bytes = Buffer.from(text, 'latin1');
  const parser = new ResponseParser();
  parser.begin({ isHead, keepBody: true, keepHeaders: HeaderSelection.all });
  const edges = [...new Set([0, ...cuts.filter((cut) => cut < bytes.length), bytes.length])].sort((a, b) => a - b);
  for (let at = 1; at < edges.length; at++) {
    if (parser.isDone) return null;
    if (parser.push(bytes, edges[at - 1]!, edges[at]!) === -1) return null;
  }
  const reusable = parser.isDone && parser.framing.persistent;
  return parser.finish() ? { status: parser.status, body: parser.bodyText(), reusable } : null;
}

const everySplit = (text: string): (Seen | null)[] =>
  Array.from({ length: text.length - 1 }, (_, at) => parse(text, [at + 1]));
const byteByByte = (text: string): Seen | null =>
  parse(
    text,
    Array.from({ length: text.length }, (_, at) => at),
  );

const responses: Record<string, [text: string, seen: Seen | null]> = {
  'Content-Length': [
    'HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello',
    { status: 200, body: 'hello', reusable: true },
  ],
  'an empty body': ['HTTP/1.1 200 OK\r\ncontent-length:0\r\n\r\n', { status: 200, body: '', reusable: true }],
  'no reason phrase': ['HTTP/1.1 404\r\nContent-Length: 0\r\n\r\n', { status: 404, body: '', reusable: true }],
  'chunks, extension and trailer': [
    'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5;a=b\r\nhello\r\n1\r\n!\r\n0\r\nX: y\r\n\r\n',
    { status: 200, body: 'hello!', reusable: true },
  ],
  'interim responses': [
    'HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nContent-Length: 9\r\n\r\nHTTP/1.1 201 Created\r\nContent-Length: 1\r\n\r\nx',
    { status: 201, body: 'x', reusable: true },
  ],
  '204 with a Content-Length': [
    'HTTP/1.1 204 No Content\r\nContent-Length: 7\r\n\r\n',
    { status: 204, body: '', reusable: true },
  ],
  '304 with a Content-Length': [
    'HTTP/1.1 304 Not Modified\r\nContent-Length: 7\r\n\r\n',
    { status: 304, body: '', reusable: true },
  ],
  'until the connection closes': [
    'HTTP/1.1 200 OK\r\n\r\nall of it',
    { status: 200, body: 'all of it', reusable: false },
  ],
  'HTTP/1.0': ['HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\nok', { status: 200, body: 'ok', reusable: false }],
  'HTTP/1.0 keep-alive': [
    'HTTP/1.0 200 OK\r\nConnection: Keep-Alive\r\nContent-Length: 2\r\n\r\nok',
    { status: 200, body: 'ok', reusable: true },
  ],
  'Connection: close': [
    'HTTP/1.1 200 OK\r\nConnection: foo, Close\r\nContent-Length: 2\r\n\r\nok',
    { status: 200, body: 'ok', reusable: false },
  ],
  'chunked beside Content-Length (RFC 9112 6.1: not reused)': [
    'HTTP/1.1 200 OK\r\nContent-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n',
    { status: 200, body: 'ok', reusable: false },
  ],
  'bare line feeds': ['HTTP/1.1 200 OK\nContent-Length: 2\n\nok', { status: 200, body: 'ok', reusable: true }],
  'a folded header': [
    'HTTP/1.1 200 OK\r\nX: a\r\n b: c\r\nContent-Length: 2\r\n\r\nok',
    { status: 200, body: 'ok', reusable: true },
  ],
  'a folded Transfer-Encoding': [
    'HTTP/1.1 200 OK\r\nTransfer-Encoding:\r\n chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n',
    { status: 200, body: 'ok', reusable: true },
  ],
  'a folded Content-Length': [
    'HTTP/1.1 200 OK\r\nContent-Length:\r\n 2\r\n\r\nok',
    { status: 200, body: 'ok', reusable: true },
  ],
  'a folded Connection': [
    'HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: x,\r\n\tclose\r\n\r\nok',
    { status: 200, body: 'ok', reusable: false },
  ],
  'a folded length that is not a number': ['HTTP/1.1 200 OK\r\nContent-Length: 2\r\n 0\r\n\r\nok', null],
  'HTTP/1.0 with chunks (RFC 9112 6.1: not reused)': [
    'HTTP/1.0 200 OK\r\nConnection: keep-alive\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n',
    { status: 200, body: 'ok', reusable: false },
  ],
  'an end inside the body': ['HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhell', null],
  'an end inside the chunks': ['HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n', null],
  'an end inside the head': ['HTTP/1.1 200 OK\r\nContent-Le', null],
  'another protocol': ['SSH-2.0-OpenSSH_9.6\r\n', null],
  'HTTP/2': ['HTTP/2 200\r\n\r\n', null],
  'contradicting lengths': ['HTTP/1.1 200 OK\r\nContent-Length: 2\r\nContent-Length: 3\r\n\r\nokk', null],
  'an invalid length': ['HTTP/1.1 200 OK\r\nContent-Length: 2x\r\n\r\nok', null],
  'a space before the colon': ['HTTP/1.1 200 OK\r\nContent-Length : 2\r\n\r\nok', null],
  'an invalid chunk size': ['HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n', null],
  'a chunk longer than its size': ['HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nokk\r\n0\r\n\r\n', null],
  'an unrequested switch of protocols': ['HTTP/1.1 101 Switching Protocols\r\nUpgrade: x\r\n\r\n', null],
};

describe('response parser (RFC 9112), wherever the bytes are split', () => {
  for (const [name, [text, seen]] of Object.entries(responses)) {
    it(name, () => {
      expect(parse(text)).toEqual(seen);
      expect(byteByByte(text)).toEqual(seen);
      for (const split of everySplit(text)) expect(split).toEqual(seen);
    });
  }

  it('a response to HEAD has no body, whatever its headers say', () => {
    const text = 'HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n';
    expect(parse(text, [], true)).toEqual({ status: 200, body: '', reusable: true });
  });

  it('stops after the response and ignores what follows', () => {
    const parser = new ResponseParser();
    parser.begin({ isHead: false, keepBody: true, keepHeaders: HeaderSelection.none });
    const bytes = Buffer.from('HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nokHTTP/1.1 500');
    expect(bytes.subarray(parser.push(bytes, 0, bytes.length)).toString()).toBe('HTTP/1.1 500');
    expect(parser.isDone).toBe(true);
  });

  it.each([
    ['all headers', HeaderSelection.all, ['a=1; Path=/', 'b=\u00e9 c'], ['/next']],
    ['selected headers', HeaderSelection.of(['Set-Cookie']), ['a=1; Path=/', 'b=\u00e9 c'], []],
    ['no headers', HeaderSelection.none, [], []],
  ])('keeps %s by name, in any case, and forgets those of an interim response', (_, selection, cookies, locations) => {
    const text = [
      'HTTP/1.1 103 X',
      'Set-Cookie: early=1',
      '',
      'HTTP/1.1 302 Found',
      'SET-COOKIE:a=1; Path=/ ',
      'Set-Cookiex: 1',
      'Location:',
      ' /next',
      'Sat-Cookie: 1',
      'set-cookie: b=\u00e9',
      '\t c',
      'Content-Length: 0',
      '',
      '',
    ].join('\r\n');
    const parser = new ResponseParser();
    for (const bytesAtOnce of [1000, 1]) {
      parser.begin({ isHead: false, keepBody: false, keepHeaders: selection });
      const bytes = Buffer.from(text, 'latin1');
      for (let at = 0; at < bytes.length; at += bytesAtOnce)
        parser.push(bytes, at, Math.min(bytes.length, at + bytesAtOnce));
      expect([parser.headers('set-cookie'), parser.headers('location')]).toEqual([cookies, locations]);
    }
  });

  it('keeps trailers, and tells `tutti try` which ones it ignores', () => {
    const parser = new ResponseParser();
    parser.begin({ isHead: false, keepBody: false, keepHeaders: HeaderSelection.all });
    const bytes = Buffer.from('HTTP/1.1 200\nTransfer-Encoding: chunked\n\n0\nX-Sum: 1\nSet-Cookie: id=1\nnoise\n\n');
    for (const at of bytes.keys()) parser.push(bytes, at, at + 1);
    expect(parser.headerLines().slice(1)).toEqual([
      'x-sum: 1',
      '(ignored trailer): set-cookie',
      '(ignored trailer): a header line has no colon',
    ]);
  });

  it('refuses a head beyond the limit, in one line, many lines or many interim responses', () => {
    const long = 'x'.repeat(httpLimits.headBytes);
    expect(parse(`HTTP/1.1 200 OK\r\nX: ${long}`, [1000, 2000, 30_000])).toBeNull();
    expect(parse(`HTTP/1.1 200 OK\r\n${'A: b\r\n'.repeat(20_000)}Content-Length: 0\r\n\r\n`)).toBeNull();
    expect(parse(`${'HTTP/1.1 100 C\r\n\r\n'.repeat(10_000)}HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n`)).toBeNull();
  });

  it('accepts a long chunked body despite the limit of the head', () => {
    const text = `HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n${'1\r\nx\r\n'.repeat(40_000)}0\r\n\r\n`;
    expect(parse(text)?.body.length).toBe(40_000);
  });

  it('keeps 1 MiB of a body and reports that it was truncated', () => {
    const parser = new ResponseParser();
    parser.begin({ isHead: false, keepBody: true, keepHeaders: HeaderSelection.none });
    const size = keptBodyBytes + 10;
    const bytes = Buffer.from(`HTTP/1.1 200 OK\r\nContent-Length: ${size}\r\n\r\n${'x'.repeat(size)}`);
    for (let at = 0; at < bytes.length; at += 65_536) parser.push(bytes, at, Math.min(bytes.length, at + 65_536));
    expect([parser.isDone, parser.isBodyCut, parser.bodyText().length]).toEqual([true, true, keptBodyBytes]);
  });
});

it('random bytes neither throw nor hang', { tags: 'long' }, () => {
  fc.assert(
    fc.property(fc.string({ unit: 'binary', maxLength: 200 }), fc.array(fc.nat(300)), (noise, cuts) => {
      expect(() => parse(`HTTP/1.1 200 OK\r\n${noise}`, cuts)).not.toThrow();
      expect(() => parse(noise, cuts)).not.toThrow();
    }),
  );
});
