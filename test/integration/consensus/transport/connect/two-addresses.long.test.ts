import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { afterAll, expect, it, vi } from 'vitest';
import { dial } from '../../../../../node/src/consensus/transport/connect/dial.ts';
import { tcpWire } from '../../../../../node/src/consensus/transport/tcp/wire.ts';
import { systemClock } from '../../../../../node/src/lib/clock.ts';

const addresses = [
  { address: '127.0.0.1', family: 4 },
  { address: '::1', family: 6 },
];
// Test files share the modules that a worker has loaded. Those that use the real node:dns are loaded again, for this
// file and for those after it.
const started = vi.hoisted(() => {
  vi.resetModules();
  return Promise.withResolvers<null>();
});
vi.mock('node:dns', () => ({
  lookup: (_host: string, _options: unknown, answer: (error: null, found: typeof addresses) => void) => {
    answer(null, addresses);
    setImmediate(started.resolve, null);
  },
}));

const opened: (ChildProcess | Socket)[] = [];
afterAll(() => {
  for (const one of opened)
    if ('kill' in one) one.kill('SIGKILL');
    else one.destroy();
  vi.resetModules();
});

it('a peer is reached at its first address, even if that takes a second and the other address is dead', async () => {
  const listening = `require('node:net').createServer().listen({ port: 0, host: '127.0.0.1', backlog: 1 }, function () {
    process.stdout.write(String(this.address().port));
  })`;
  const child = spawn(process.execPath, ['--eval', listening], { stdio: ['ignore', 'pipe', 'inherit'] });
  opened.push(child);
  const port = Number(((await once(child.stdout, 'data')) as [Buffer])[0]);
  // The kernel accepts two connections for the stopped process. It drops the request for a third one, which is repeated
  // after a second.
  child.kill('SIGSTOP');
  for (let count = 0; count < 2; count += 1) {
    const socket = connect(port, '127.0.0.1');
    opened.push(socket);
    await once(socket, 'connect');
  }
  const pipe = dial(tcpWire, { host: 'far.test', port, tls: null, clock: systemClock, timeoutMs: 20_000 });
  const outcome = new Promise((resolve) => {
    pipe.open({ onFrame: () => undefined, onProgress: () => undefined, onEnd: resolve });
    pipe.write(new Uint8Array(1), () => resolve('connected'));
  });
  await started.promise;
  child.kill('SIGCONT');
  expect(await outcome).toBe('connected');
  pipe.destroy();
});
