import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { WebSocketServer } from 'ws';
import type { TargetCount } from '../recording.ts';

export interface Target {
  readonly url: string;
  /** Returns what has arrived since the last call. */
  takeCount(): TargetCount;
  close(): void;
}

/** Starts a server on loopback that counts the requests for /step/NAME, and only answers the others. */
export async function startTarget(): Promise<Target> {
  let requests: Record<string, number> = {};
  const literals = new Set<string>();
  const count = ({ url = '', headers }: IncomingMessage): string => {
    const step = /^\/step\/(\w+)/.exec(url)?.[1];
    if (step === undefined) return '';
    requests[step] = (requests[step] ?? 0) + 1;
    literals.add(String(headers['x-literal']));
    return step;
  };
  const server = createServer((request, response) => {
    const step = count(request);
    const number = requests[step] ?? 0;
    // Different delays give each percentile its own value.
    request.resume().on('end', () => setTimeout(() => answer(step, number, response), (number * 7) % 40));
  });
  new WebSocketServer({ server }).on('connection', (socket, request) => {
    count(request);
    socket.on('message', () => socket.send('pong')).on('error', () => socket.terminate());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    takeCount() {
      const taken = { requests, literals: [...literals] };
      requests = {};
      literals.clear();
      return taken;
    },
    close: () => server.close().closeAllConnections(),
  };
}

function answer(step: string, number: number, response: ServerResponse): void {
  if (step === 'events') {
    response.writeHead(200, { 'content-type': 'text/event-stream' }).end('data: one\n\ndata: last\n\n');
  } else if (step === 'slow' && number % 3 === 0) {
    // The client gives up first.
    setTimeout(() => response.end(), 5_000).unref();
  } else {
    const status = step === 'pay' && number % 3 === 0 ? 503 : 200;
    const note = step === 'item' && number % 5 === 0 ? 'missing' : '${item}';
    const splits = { 'x-instance': `web-${number % 3}`, 'x-cache': number % 2 === 0 ? 'HIT' : 'MISS' };
    response.writeHead(status, { 'content-type': 'application/json', 'server-timing': 'db;dur=3', ...splits });
    response.end(JSON.stringify({ id: number, note }));
  }
}
