import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { onPortClosed } from '../../../../../node/src/consensus/transport/connect/dial.ts';

let server: Server | null = null;
afterEach(() => {
  server?.close();
  server = null;
});

async function listen(host: string): Promise<number> {
  server = createServer().listen(0, host);
  await once(server, 'listening');
  return (server.address() as { port: number }).port;
}

describe('onPortClosed', () => {
  it.each(['127.0.0.1', 'localhost'])('calls back if the port of %s is closed', async (host) => {
    const port = await listen(host);
    server!.close();
    await once(server!, 'close');
    await expect(new Promise<void>((resolve) => onPortClosed(host, port, resolve))).resolves.toBeUndefined();
  });

  it('calls back if a process is killed after its kernel has accepted the connection', async () => {
    const listening = `require('node:net').createServer().listen(0, '127.0.0.1', function () {
      process.stdout.write(String(this.address().port));
    })`;
    const child = spawn(process.execPath, ['--eval', listening], { stdio: ['ignore', 'pipe', 'inherit'] });
    const [port] = (await once(child.stdout, 'data')) as [Buffer];
    // The stopped process accepts no connections, but its kernel still does.
    child.kill('SIGSTOP');
    const closed = new Promise<void>((resolve) => onPortClosed('127.0.0.1', Number(port), resolve));
    const later = connect(Number(port), '127.0.0.1').on('error', () => undefined);
    await once(later, 'connect');
    child.kill('SIGKILL');
    await expect(closed).resolves.toBeUndefined();
  });

  it('does not call back if a process is listening, which sees a connection without a byte', async () => {
    const port = await listen('127.0.0.1');
    let isClosed = false;
    onPortClosed('127.0.0.1', port, () => (isClosed = true));
    const [socket] = (await once(server!, 'connection')) as [Socket];
    const bytes: Buffer[] = [];
    socket.on('data', (chunk) => bytes.push(chunk));
    await once(socket, 'close');
    expect([isClosed, bytes]).toEqual([false, []]);
  });
});
