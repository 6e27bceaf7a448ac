import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { onTestFinished } from 'vitest';

export interface Relay {
  /** Returns the bytes that have passed, as Latin-1, with those of each connection and direction together. */
  readonly recorded: () => string;
  /**
   * Changes the middle byte of the next chunk of at least this size on its way to the target. Resolves when one of the
   * ends has closed that connection.
   */
  readonly changeByte: (minBytes: number) => Promise<void>;
}

/** Passes connections from one port of 127.0.0.1 to another, until the current test ends. */
export async function relayForTest(port: number, targetPort: number): Promise<Relay> {
  const streams = new Map<Socket, Buffer[]>();
  let change: { readonly minBytes: number; readonly onClosed: () => void } | null = null;
  const pass = (from: Socket, to: Socket, isToTarget: boolean): void => {
    streams.set(from, []);
    from.on('data', (chunk: Buffer) => {
      if (isToTarget && change !== null && chunk.length >= change.minBytes) {
        chunk[chunk.length >> 1]! ^= 1;
        from.once('close', change.onClosed);
        change = null;
      }
      streams.get(from)!.push(chunk);
      to.write(chunk);
    });
    from.on('error', () => to.destroy()).on('close', () => to.end());
  };
  const server = createServer({ noDelay: true }, (caller) => {
    const target = connect({ host: '127.0.0.1', port: targetPort, noDelay: true });
    pass(caller, target, true);
    pass(target, caller, false);
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    server.close();
    for (const socket of streams.keys()) socket.destroy();
  });
  return {
    recorded: () => Buffer.concat([...streams.values()].flat()).toString('latin1'),
    changeByte: (minBytes) => new Promise((onClosed) => (change = { minBytes, onClosed })),
  };
}
