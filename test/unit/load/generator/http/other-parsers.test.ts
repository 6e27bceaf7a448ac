import fc from 'fast-check';
import { request, type IncomingMessage } from 'node:http';
import { createServer, type AddressInfo } from 'node:net';
import { Client } from 'undici';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { HeaderSelection } from '../../../../../node/src/load/generator/http/header-selection.ts';
import { ResponseParser } from '../../../../../node/src/load/generator/http/http1/parser.ts';
import { byDepth } from '../../../../support/depth.ts';

/** The same responses in every run, so that a failure can be repeated. */
const seed = 20_26;

interface Seen {
  readonly status: number;
  readonly body: string;
  /** The values of X-A, in order. */
  readonly values: readonly string[];
}

interface Response {
  readonly text: string;
  readonly method: 'GET' | 'HEAD';
}

/** Parses a response that arrives split at `cuts`. Returns null if it is refused or incomplete. */
function parse({ text, method }: Response, cuts: readonly number[]): Seen | null {
  const bytes = Buffer.from(text, 'latin1');
  const parser = new ResponseParser();
  parser.begin({ isHead: method === 'HEAD', keepBody: true, keepHeaders: HeaderSelection.of(['X-A']) });
  const edges = [...new Set([0, ...cuts.filter((cut) => cut < bytes.length), bytes.length])].sort((a, b) => a - b);
  for (let at = 1; at < edges.length && !parser.isDone; at++)
    if (parser.push(bytes, edges[at - 1]!, edges[at]!) === -1) return null;
  return parser.finish() ? { status: parser.status, body: parser.bodyText(), values: parser.headers('x-a') } : null;
}

describe('the parser agrees with others', () => {
  let answer = '';
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.once('data', () => socket.end(answer, 'latin1'));
  });
  beforeAll(() => new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve)));
  afterAll(() => new Promise<void>((resolve) => void server.close(() => resolve())));
  const port = (): number => (server.address() as AddressInfo).port;

  /** What node:http makes of a response, or null if it refuses it. */
  const viaNode = ({ method }: Response): Promise<Seen | null> =>
    new Promise((resolve) => {
      const read = (response: IncomingMessage): void => {
        const parts: Buffer[] = [];
        response.on('data', (part: Buffer) => parts.push(part));
        response.on('error', () => resolve(null));
        response.on('end', () => {
          const values = response.rawHeaders.filter((_, at) => response.rawHeaders[at - 1]?.toLowerCase() === 'x-a');
          resolve({ status: response.statusCode!, body: Buffer.concat(parts).toString('utf8'), values });
        });
      };
      request({ port: port(), host: '127.0.0.1', method, agent: false }, read)
        .on('error', () => resolve(null))
        .end();
    });

  const viaUndici = async ({ method }: Response): Promise<Seen | null> => {
    const client = new Client(`http://127.0.0.1:${port()}`);
    try {
      // undici keeps the blanks after a value, which are no part of it (RFC 9110, section 5.5).
      const { statusCode, body, headers } = await client.request({ method, path: '/' });
      return {
        status: statusCode,
        body: await body.text(),
        values: [headers['x-a'] ?? []].flat().map((text) => text.trim()),
      };
    } catch {
      return null;
    } finally {
      await client.destroy();
    }
  };

  const value = fc.stringMatching(/^[!-~]([ -~]{0,20}[!-~])?$/);
  const names = fc.constantFrom('X-A', 'x-a', 'X-a', 'X-B', 'Server', 'Date', 'X-Content-Length');
  const blank = fc.constantFrom('', ' ', '  ', '\t');
  const header = fc
    .tuple(names, blank, value, blank)
    .map(([name, before, text, after]) => `${name}:${before}${text}${after}`);
  const body = fc.stringMatching(/^[ -~\r\n]{0,60}$/);
  const chunk = fc
    .tuple(
      fc.stringMatching(/^[ -~\r\n]{1,40}$/),
      fc.constantFrom('', '0', '00'),
      fc.constantFrom('', ';a', ';a=b', ';a="b c"'),
    )
    .map(([text, zeros, extension]) => `${zeros}${text.length.toString(16)}${extension}\r\n${text}\r\n`);
  /** The header that says where the body ends, and the body. */
  const framed = fc.oneof(
    body.map((text) => [`Content-Length: ${text.length}`, text]),
    fc
      .tuple(
        fc.constantFrom('chunked', 'Chunked', ' chunked '),
        fc.array(chunk, { maxLength: 4 }),
        fc.array(header, { maxLength: 2 }),
      )
      .map(([coding, chunks, trailers]) => [
        `transfer-Encoding:${coding}`,
        `${chunks.join('')}0\r\n${trailers.map((line) => `${line.replace(/^x-a/i, 'X-C')}\r\n`).join('')}\r\n`,
      ]),
    body.map((text) => ['Connection: close', text]),
  );
  const responses: fc.Arbitrary<Response> = fc
    .record({
      interim: fc.array(
        fc.constantFrom('HTTP/1.1 102 Processing\r\n\r\n', 'HTTP/1.1 103 Early Hints\r\nX-A: early\r\n\r\n'),
        { maxLength: 2 },
      ),
      status: fc.constantFrom(
        '200 OK',
        '200 ',
        '201 Created',
        '204 No Content',
        '302 Found',
        '304 Not Modified',
        '404 Not Found',
        '599 x y z',
      ),
      before: fc.array(header, { maxLength: 3 }),
      framed,
      after: fc.array(header, { maxLength: 3 }),
      method: fc.constantFrom('GET', 'GET', 'GET', 'HEAD'),
    })
    .map(({ interim, status, before, framed: [length, rest], after, method }) => {
      const isEmpty = method === 'HEAD' || /^(204|304)/.test(status);
      const head = [`HTTP/1.1 ${status}`, ...before, length, ...after, '', ''].join('\r\n');
      return { text: `${interim.join('')}${head}${isEmpty ? '' : rest}`, method };
    });
  const cuts = fc.array(fc.integer({ min: 1, max: 300 }), { maxLength: 6 });

  it('node:http and undici on every valid response, wherever it is split', async () => {
    await fc.assert(
      fc.asyncProperty(responses, cuts, async (response, split) => {
        answer = response.text;
        const seen = parse(response, split);
        expect(seen).not.toBeNull();
        expect(await viaNode(response)).toEqual(seen);
        expect(await viaUndici(response)).toEqual(seen);
      }),
      { numRuns: byDepth({ quick: 60, all: 400 }), seed },
    );
  });

  it('node:http and undici on damaged responses that all of them accept', async () => {
    let accepted = 0;
    const damage = fc.tuple(fc.nat(200), fc.nat(2), fc.constantFrom('', ' ', '0', ':', '\r', '\n', '\r\n', 'x', '\0'));
    await fc.assert(
      fc.asyncProperty(responses, damage, cuts, async (response, [at, removed, inserted], split) => {
        const text = response.text.slice(0, at) + inserted + response.text.slice(at + removed);
        answer = text;
        const damaged = { ...response, text };
        const [seen, node, undici] = [parse(damaged, split), await viaNode(damaged), await viaUndici(damaged)];
        if (seen === null || node === null || undici === null) return;
        accepted++;
        expect([node, undici]).toEqual([seen, seen]);
      }),
      { numRuns: byDepth({ quick: 60, all: 400 }), seed },
    );
    expect(accepted).toBeGreaterThan(byDepth({ quick: 7, all: 50 }));
  });
});
