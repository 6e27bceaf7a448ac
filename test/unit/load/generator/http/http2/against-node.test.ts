import { connect, constants, performServerHandshake, type ServerHttp2Stream } from 'node:http2';
import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { HpackDecoder } from '../../../../../../node/src/load/generator/http/http2/hpack/decoder.ts';
import { byDepth } from '../../../../../support/depth.ts';
import { damaged, encodeBlock, rarely, responseFrames, validHeader } from './generated.ts';
import {
  byteByByte,
  frame,
  frames,
  nothingSeen,
  pseudoHeaders,
  RecordedSession,
  replay,
  type Pair,
  type Seen,
} from './wire.ts';

const numRuns = byDepth({ quick: 40, all: 500, soak: 5_000 });
const timeoutMs = 600_000;

const withoutPseudo = (flat: readonly string[] = []): Pair[] =>
  flat.flatMap((name, at): Pair[] => (at % 2 === 0 && !name.startsWith(':') ? [[name, flat[at + 1]!]] : []));

/** Without a real socket, Node.js has handled its input after a fixed number of turns, however busy the machine is. */
function socketInMemory(onWrite: (bytes: Buffer) => unknown): Duplex {
  return new Duplex({
    read: () => undefined,
    write(bytes: Buffer, _encoding, done) {
      onWrite(Buffer.from(bytes));
      done();
    },
  });
}

async function settle(): Promise<void> {
  for (let turn = 0; turn < 4; turn++) await setImmediate();
}

/** Returns the response that Node's client reads from the frames, or null if it gets no complete one. */
async function readByNode(method: string, pieces: readonly Buffer[]): Promise<Seen | null> {
  const socket = socketInMemory(() => undefined);
  const session = connect('http://shop.test', { createConnection: () => socket }).on('error', () => undefined);
  const stream = session.request({ ':method': method }).on('error', () => undefined);
  const seen = nothingSeen();
  for (const event of ['headers', 'response'])
    stream.on(event, (headers: { ':status': number }, _flags: number, flat: string[]) => {
      seen.statuses.push(headers[':status']);
      seen.headers = withoutPseudo(flat);
    });
  stream.on('trailers', (_headers, _flags, flat?: string[]) => (seen.trailers = withoutPseudo(flat)));
  stream.on('data', (bytes: Buffer) => (seen.body += bytes.toString('latin1')));
  stream.on('close', () => (seen.end = stream.rstCode === 0 && !session.destroyed ? 'complete' : 'open'));
  await settle();
  for (const piece of pieces) {
    socket.push(piece);
    await settle();
  }
  const result = seen.end === 'complete' ? { ...seen } : null;
  session.destroy();
  return result;
}

/** Returns whether the response is complete. */
async function expectSameAsNode(method: string, pieces: readonly Buffer[]): Promise<boolean> {
  const ours = replay([method], pieces).responses[0]!;
  expect(ours.end === 'complete' ? ours : null, pieces.map((piece) => piece.toString('hex')).join(' ')).toEqual(
    await readByNode(method, pieces),
  );
  return ours.end === 'complete';
}

/** Node.js drops a header with an invalid character or with spaces around its value, so only the others are compared. */
async function expectSameHead(block: readonly number[]): Promise<void> {
  const pieces = [frames.settings(), frame(1, 5, 1, block)];
  const ours = replay(['GET'], pieces).responses[0]!;
  const fields = ours.end === 'complete' ? new HpackDecoder(Infinity).decode(Buffer.from(block), 0, block.length)! : [];
  const isValid = fields.map(
    ({ name, value }) => /^[\w!#$%&'*+.^`|~-]+$/.test(name) && !/^[ \t]|[ \t]$|[^\t -~\u0080-\u00ff]/.test(value),
  );
  ours.headers = ours.headers.filter((_, at) => isValid[at + 1]);
  expect(ours.end === 'complete' ? ours : null, Buffer.from(block).toString('hex')).toEqual(
    await readByNode('GET', pieces),
  );
}

it(
  "accepts the same responses as Node's client, and reads the same from them wherever they are cut",
  async () => {
    let accepted = 0;
    const methods = rarely(fc.constant('GET'), fc.constant('HEAD'));
    const property = fc.asyncProperty(methods, responseFrames, async (method, pieces) => {
      if (await expectSameAsNode(method, pieces)) accepted++;
      const read = (cut: readonly Buffer[]): unknown =>
        replay([method], cut).responses.find(({ end }) => end === 'complete');
      const [bytes, whole] = [Buffer.concat(pieces), read(pieces)];
      const differs = (at: number): boolean =>
        !isDeepStrictEqual(read([bytes.subarray(0, at), bytes.subarray(at)]), whole);
      expect([...bytes.keys()].filter(differs)).toEqual([]);
    });
    await fc.assert(property, { numRuns });
    expect(Math.min(accepted, numRuns - accepted)).toBeGreaterThan(numRuns / 5);
  },
  timeoutMs,
);

it(
  'has the same static table and Huffman code as Node.js',
  async () => {
    const indexed = Array.from({ length: 61 }, (_, at) => (at < 14 ? [0x81 + at] : [0x88, 0x81 + at]));
    const coded = Array.from({ length: 256 }, (_, byte) =>
      [0x88].concat(...encodeBlock([['via', `e${String.fromCharCode(byte)}eeeeeeeee`]])),
    );
    for (const block of [...indexed, ...coded]) await expectSameHead(block);
  },
  timeoutMs,
);

it(
  "accepts the same damaged header blocks as Node's client",
  async () => {
    const blocks = damaged(fc.array(validHeader, { maxLength: 4 }).map((pairs) => encodeBlock([...pairs, ...pairs])));
    const property = fc.asyncProperty(blocks, async (block) => {
      await expectSameHead([0x88, ...block]);
    });
    await fc.assert(property, { numRuns: 2 * numRuns });
  },
  timeoutMs,
);

const headers = fc.uniqueArray(rarely(validHeader, fc.constant<Pair>(['x-large', 'Zq'.repeat(10_000)])), {
  selector: ([name]) => name,
  maxLength: 6,
});
const body = rarely(fc.nat(300), fc.constantFrom(16_384, 16_385, 70_000)).map((length) =>
  ''.padEnd(length, 'a body é'),
);
const exchange = fc.record({
  request: fc.record({ headers, body }),
  response: fc.record({ statuses: fc.constantFrom([200], [103, 503]), headers, body, trailers: headers }),
});
const settings = fc.record({
  headerTableSize: fc.constantFrom(0, 100, 4096, 65_536),
  initialWindowSize: fc.constantFrom(1000, 65_535, 1_000_000),
});

function respond(
  stream: ServerHttp2Stream,
  response: Omit<Seen, 'end' | 'statuses'>,
  statuses: readonly number[],
): void {
  for (const status of statuses.slice(0, -1)) stream.additionalHeaders({ ':status': status });
  const options = { waitForTrailers: true, sendDate: false };
  stream.respond({ ':status': statuses.at(-1), ...Object.fromEntries(response.headers) }, options);
  stream.on('wantTrailers', () => stream.sendTrailers(Object.fromEntries(response.trailers)));
  stream.end(response.body, 'latin1');
}

it(
  "exchanges concurrent requests with Node's server byte by byte, while the server changes its settings",
  async () => {
    const rounds = fc.array(fc.tuple(settings, fc.array(exchange, { minLength: 1, maxLength: 4 })), {
      minLength: 1,
      maxLength: 3,
    });
    const property = fc.asyncProperty(rounds, fc.boolean(), async (all, pads) => {
      const exchanges = all.flatMap(([, each]) => each);
      const client = new RecordedSession();
      const wire = { bytesSent: 0, bytesReceived: 0 };
      const socket = socketInMemory((bytes) => {
        wire.bytesReceived += bytes.length;
        client.receive(byteByByte(bytes));
      });
      const server = performServerHandshake(socket, pads ? { paddingStrategy: constants.PADDING_STRATEGY_MAX } : {});
      const requests: unknown[] = [];
      server.on('stream', (stream: ServerHttp2Stream, _headers, _flags, flat?: string[]) => {
        const request = { headers: withoutPseudo(flat), body: '' };
        const { response } = exchanges[requests.push(request) - 1]!;
        stream.on('data', (bytes: Buffer) => (request.body += bytes.toString('latin1')));
        stream.on('end', () => respond(stream, response, response.statuses));
      });
      for (const [changed, round] of all) {
        server.settings(changed);
        await settle();
        for (const { request } of round)
          client.request([...pseudoHeaders('POST'), ...request.headers], Buffer.from(request.body, 'latin1'));
        for (let turn = 0; turn < 1000 && client.session.streams.size > 0; turn++) {
          const bytes = client.output();
          wire.bytesSent += bytes.length;
          socket.push(bytes);
          await settle();
        }
      }
      wire.bytesSent += client.output().length;
      expect(requests).toEqual(exchanges.map(({ request }) => request));
      expect(client.responses).toEqual(exchanges.map(({ response }) => ({ ...response, end: 'complete' })));
      for (const key of ['bytesSent', 'bytesReceived'] as const)
        expect(client.traffic[key] + client.session.traffic[key]).toBe(wire[key]);
      server.destroy();
    });
    await fc.assert(property, { numRuns: numRuns / 10 });
  },
  timeoutMs,
);
