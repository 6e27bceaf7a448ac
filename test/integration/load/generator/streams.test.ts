import { once } from 'node:events';
import { createServer as createHttp1 } from 'node:http';
import { createServer as createHttp2 } from 'node:http2';
import { Readable, type Writable } from 'node:stream';
import * as zlib from 'node:zlib';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { zstdInParts } from '../../../../node/src/load/generator/http/body/zstd.ts';
import { PacedBody } from '../../../../node/src/load/generator/http/http2/paced-body.ts';
import { parserFor } from '../../../../node/src/load/generator/protocols/stream/event-parsers.ts';
import { TextStream } from '../../../../node/src/load/generator/protocols/stream/text-stream.ts';
import { extraCount, extraCounts, extraTimes } from '../../../../node/src/load/measure/extras.ts';
import { closeAll, listen } from './a-client.ts';
import { runIterations } from './run-iterations.ts';

afterEach(closeAll);

type Reply = Writable & { writeHead(status: number, headers: Record<string, string>): unknown };
const eventStream = { 'content-type': 'text/event-stream' };

/** Writes the text again and again, as fast as the client reads it, up to 64 MB. */
function flood(reply: Reply, text: string, left = 64e6): void {
  if (left > 0) reply.write(text, (error) => error == null && flood(reply, text, left - text.length));
}

describe.each(['1.1', '2'])('over HTTP/%s', (version) => {
  /** Runs iterations of one step, one after the other. */
  async function run(keys: string, respond: (reply: Reply) => void, iterations = 1, nowMs?: () => number) {
    const server = version === '2' ? createHttp2() : createHttp1();
    server.on('request', (_: unknown, reply: Reply) => respond(reply.on('error', () => undefined)));
    const { steps } = await runIterations(
      `version: '1.0'
config: { baseUrl: 'http://127.0.0.1:${await listen(server)}', duration: 1s, timeout: 10m, httpVersion: '${version}' }
load: { model: rps, target: 1 }
scenarios: [{ name: s, steps: [{ request: { method: GET, path: / }, ${keys} }] }]`,
      Array.from({ length: iterations }, () => [0]),
      nowMs,
    );
    return { step: steps[0]!, failure: [...steps[0]!.errors.keys(), ...steps[0]!.errorReasons.values()].join(': ') };
  }

  it('a step leaves an endless, compressed stream at the event of until, and checks what it has read', async () => {
    const closed: Promise<unknown>[] = [];
    const { step, failure } = await run(
      `stream: { format: sse, until: 'event.json.word == "two"' },
       assertions: [{ type: jsonPath, path: $.word, expected: two }, { type: bodyMatches, regex: '^ping\\n.*één.*\\n.*two"}$' }]`,
      (reply) => {
        closed.push(once(reply, 'close'));
        reply.writeHead(200, { ...eventStream, 'content-encoding': 'gzip' });
        const gzip = zlib.createGzip({ flush: zlib.constants.Z_SYNC_FLUSH });
        gzip.pipe(reply);
        for (const data of ['ping', '{"word":"één"}', '{"word":"two"}', '{"word":"three"}'])
          gzip.write(`data: ${data}\n\n`);
      },
      2,
    );
    await Promise.all(closed);
    expect(failure).toBe('');
    expect([step.requests, step.assertionsPassed, extraCount(step, 'events')]).toEqual([2, 4, 6]);
    expect([extraTimes(step, 'firstEvent').count, extraTimes(step, 'eventGap').count]).toEqual([2, 4]);
    expect(extraCounts(step, 'httpVersions')).toEqual(version === '2' ? [[2, 2]] : []);
  });

  it('the first event counts from the planned start, and a head or a comment is none', async () => {
    let nowMs = 0;
    const respond = (reply: Reply): void => {
      reply.writeHead(200, eventStream);
      reply.write(': wait\n\n', () => {
        nowMs = 900;
        reply.end('data: a\n\n');
      });
    };
    const { step } = await run('stream: { format: sse }', respond, 1, () => nowMs);
    expect([extraCount(step, 'events'), extraTimes(step, 'firstEvent').sum]).toEqual([1, 900_000]);
  });

  it.each<[string, string, number, Record<string, string>, string]>([
    [
      'assertion_failed: the stream ended, and no event met until',
      'sse, until: \'event.data == "b"\'',
      200,
      eventStream,
      'data: a\n\n',
    ],
    ['server_error', "sse, until: 'true'", 503, eventStream, 'data: a\n\n'],
    [
      'protocol_error: the response has no server-sent events; its Content-Type is application/json',
      'sse',
      200,
      { 'content-type': 'application/json' },
      '{}',
    ],
    ['protocol_error: the stream is not valid gzip', 'lines', 200, { 'content-encoding': 'gzip' }, 'plain text'],
    ['', "lines, until: 'event.json.done'", 200, {}, '{"done":false}\n{"done":true}'],
  ])('ends with "%s"', async (expected, format, status, headers, body) => {
    const { failure } = await run(`stream: { format: ${format} }`, (reply) => {
      reply.writeHead(status, headers);
      reply.end(body);
    });
    expect(failure).toBe(expected);
  });

  it('a stream that floods is read in turns with other work, and loses no event', async () => {
    // On this clock, each piece of the stream uses up a slice of time.
    let nowMs = 0;
    const source: { pause(): unknown } = version === '2' ? PacedBody.prototype : Readable.prototype;
    const pause = vi.spyOn(source, 'pause');
    onTestFinished(() => pause.mockRestore());
    const respond = (reply: Reply): void => void reply.end('x\n'.repeat(200_000));
    const { step, failure } = await run('stream: { format: lines }', respond, 2, () => nowMs++);
    expect([failure, extraCount(step, 'events')]).toEqual(['', 400_000]);
    expect(pause).toHaveBeenCalled();
  });

  it.each(['sse', 'lines'])('an endless line of %s fails its step', async (format) => {
    const { failure } = await run(`stream: { format: ${format} }`, (reply) => flood(reply, 'data: '.repeat(20_000)));
    expect(failure).toBe('protocol_error: an event is longer than 10 MiB');
  });
});

describe('a stream may be cut anywhere', () => {
  const texts = {
    sse: '\ufeffdata: 日本\r\n\r\n: comment\nevent: word\ndata: 🎻\ndata: b\n\ndata: c\r\r',
    lines: '\ufeff日本\r\n\n🎻\nc',
  };
  const codings = {
    identity: (bytes: Buffer) => bytes,
    gzip: zlib.gzipSync,
    deflate: zlib.deflateSync,
    br: zlib.brotliCompressSync,
    zstd: zlib.zstdCompressSync,
    'deflate, gzip': (bytes: Buffer) => zlib.gzipSync(zlib.deflateRawSync(bytes)),
  };

  it.each(Object.entries(codings))('with the coding %s', (coding, encode) => {
    const read = (format: keyof typeof texts): string[] => {
      const events: string[] = [];
      const parser = parserFor(format)({ onEvent: (data) => events.push(data), onTooLong: () => undefined });
      const text = new TextStream([coding], (part) => parser.write(part));
      for (const byte of encode(Buffer.from(texts[format]))) expect(text.write(Buffer.of(byte))).toBeNull();
      parser.end();
      return events;
    };
    expect(read('sse')).toEqual(['日本', '🎻\nb', 'c']);
    expect(read('lines')).toEqual(['日本', '🎻', 'c']);
  });

  it('with zstd in a Node.js that lacks it', () => {
    const parts: Buffer[] = [];
    const write = zstdInParts(1e6, (part) => parts.push(Buffer.from(part)));
    for (const byte of zlib.zstdCompressSync(texts.sse)) write(Buffer.of(byte));
    expect(Buffer.concat(parts).toString()).toBe(texts.sse);
  });
});
