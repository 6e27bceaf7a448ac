// Sends many requests to a server of its own, and prints what they have cost as JSON. It runs as a process of its own,
// because the memory of a test worker also changes with what earlier test files have left behind.
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { gzipSync } from 'node:zlib';
import { createEngine } from '../../../../node/src/load/generator/create-engine.ts';
import { monotonicMs } from '../../../../node/src/lib/clock.ts';
import { waitFor } from '../../../../scripts/lib/wait-for.ts';
import { openSockets } from '../../../support/open-sockets.ts';
import { aPlan, aStep } from '../../../unit/load/generator/fixtures.ts';

export interface EnduranceOptions {
  readonly requests: number;
  readonly users: number;
  /** The server closes the connection after each so many requests. */
  readonly requestsPerConnection: number;
}

export interface EnduranceResult {
  readonly sent: number;
  readonly failed: number;
  /** From the second tenth of the requests to their end. */
  readonly grownBytes: number;
  readonly connectionsOpened: number;
}

const { requests, users, requestsPerConnection } = JSON.parse(process.argv[2]!) as EnduranceOptions;

const answer = (body: Buffer, headers: string): Buffer =>
  Buffer.concat([Buffer.from(`HTTP/1.1 200 OK\r\n${headers}Content-Length: ${body.length}\r\n\r\n`), body]);
const plain = answer(Buffer.from('ok'), '');
const last = answer(Buffer.from('ok'), 'Connection: close\r\n');
const compressed = answer(gzipSync('{"id":"abc"}'), 'Content-Encoding: gzip\r\nContent-Type: application/json\r\n');

function serve(socket: Socket): void {
  let served = 0;
  socket.on('error', () => undefined);
  // No request is larger than one read, and none is sent before the answer to the one before.
  socket.on('data', (request: Buffer) => {
    if (request.includes('/json')) socket.write(compressed);
    else if (++served === requestsPerConnection) socket.end(last);
    else socket.write(plain);
  });
}

function usedBytes(): number {
  if (globalThis.gc === undefined) throw new Error('run this with --expose-gc');
  // V8 frees dead buffers on another thread after a collection. The second collection waits for that thread.
  globalThis.gc();
  globalThis.gc();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

const before = new Set(openSockets());
const server = createServer(serve);
await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
const steps = [
  ...Array.from({ length: 9 }, (_, at) => aStep({ name: `plain ${at}`, path: '/plain' })),
  aStep({ path: '/json', assertions: [{ type: 'jsonPath', path: '$.id', expected: 'abc' }] }),
];
const plan = aPlan({
  baseUrl: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
  durationMs: 600_000,
  timeoutMs: 30_000,
  workers: users,
  load: { model: 'concurrent' },
  pool: { maxIdlePerHost: 100_000, idleTimeoutMs: 30_000 },
  scenarios: [{ name: 'all', weight: 1, steps }],
});
let [sent, failed, early, late] = [0, 0, 0, 0];
const client = await new Promise<ReturnType<typeof createEngine>['client']>((resolve) => {
  const startMs = monotonicMs();
  const created = createEngine({
    plan,
    seed: 1,
    share: { node: 'a', index: 0, of: 1 },
    started: () => undefined,
    emit({ measurements, final }) {
      for (const step of measurements.scenarios[0]!.steps) {
        sent += step.requests;
        failed += step.failed;
      }
      // The buffers in use vary by a megabyte from one moment to the next, so the highest values are compared.
      if (sent > requests / 10 && (early === 0 || sent < requests / 5)) early = Math.max(early, usedBytes());
      if (sent >= requests) late = Math.max(late, usedBytes());
      if (final) resolve(created.client);
      else if (sent >= requests) created.engine.drain(monotonicMs() - startMs, plan.durationMs);
    },
  });
  created.engine.setTables([{ fromMs: 0, slots: ['a'] }]);
  created.engine.extendHorizon(plan.durationMs);
  created.engine.start(startMs);
});
const grownBytes = late - early;
const result: EnduranceResult = { sent, failed, grownBytes, connectionsOpened: client.counts().connectionsOpened };
client.close();
await new Promise((resolve) => server.close(resolve));
// The system closes them a moment later.
await waitFor('all connections to close', 60_000, () => openSockets().every((socket) => before.has(socket)));
process.stdout.write(JSON.stringify(result));
