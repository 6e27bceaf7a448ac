import { createServer, type Socket } from 'node:net';
import { monotonicNowMs, PauseRecorder } from './pause-recorder.ts';

/**
 * A target that records its requests: `GET /hit/<number>` records the number and the time, and `GET /dump` returns all
 * of them. It uses plain sockets because it shares the machine with the load it records: Node's HTTP server needs
 * several times the processor time, and its garbage collections would look like pauses of the load.
 */
const maxHits = 2_000_000;
const numbers = new Float64Array(maxHits);
const instants = new Float64Array(maxHits);
const ok = ['HTTP/1.1 200 OK', ...process.argv.slice(2), 'content-length: 2', '', 'ok'].join('\r\n');
const notFound = 'HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\n\r\n';
let hits = 0;
let overflowed = false;
/** While this process does not run, it records no arrivals. */
const { pauses } = new PauseRecorder();

function answer(socket: Socket, path: string, nowMs: number): void {
  if (path === '/dump') {
    const taken = (values: Float64Array): number[] => [...values.subarray(0, hits)];
    const body = JSON.stringify({ overflowed, numbers: taken(numbers), instantsMs: taken(instants), pauses });
    socket.write(
      `HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ncontent-length: ${Buffer.byteLength(body)}\r\n\r\n${body}`,
    );
    return;
  }
  const number = Number(path.slice('/hit/'.length));
  if (!path.startsWith('/hit/') || !Number.isInteger(number)) {
    socket.write(notFound);
    return;
  }
  if (hits < maxHits) {
    numbers[hits] = number;
    instants[hits] = nowMs;
    hits++;
  } else overflowed = true;
  socket.write(ok);
}

/** Requests have no body, so each ends with an empty line. */
const server = createServer({ noDelay: true }, (socket) => {
  let rest = '';
  socket.setEncoding('latin1');
  socket.on('error', () => socket.destroy());
  socket.on('data', (text: string) => {
    const nowMs = monotonicNowMs();
    rest += text;
    for (let end = rest.indexOf('\r\n\r\n'); end >= 0; end = rest.indexOf('\r\n\r\n')) {
      const [, path = ''] = rest.slice(0, rest.indexOf('\r\n')).split(' ');
      rest = rest.slice(end + 4);
      answer(socket, path, nowMs);
    }
  });
});
server.listen(0, '127.0.0.1', () => {
  const address = server.address();
  if (address !== null && typeof address === 'object') process.send?.({ port: address.port });
});
process.on('disconnect', () => process.exit(0));
