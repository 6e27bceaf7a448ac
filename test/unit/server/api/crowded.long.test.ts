import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import type { ErrorBody } from '../../../../node/src/server/api/http/errors.ts';
import type { ApiServer } from '../../../../node/src/server/api/server.ts';
import { call, closeServers, start } from './api-server.ts';
import { fakeBackend } from './fake-backend.ts';

const sockets: Socket[] = [];
afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  await closeServers();
});

/** Opens connections that send this text and nothing else. */
async function crowd(server: ApiServer, count: number, text: string): Promise<readonly Socket[]> {
  const opened = Array.from({ length: count }, () => connect(server.address.port, '127.0.0.1'));
  sockets.push(...opened);
  await Promise.all(
    opened.map(async (socket) => {
      // The server closes some of these connections.
      socket.on('error', () => undefined);
      await once(socket, 'connect');
      if (text !== '') socket.write(text);
    }),
  );
  return opened;
}

/** A server whose stops wait until `release` is called. */
async function withWaitingStops(): Promise<{
  server: ApiServer;
  all: (count: number) => Promise<void>;
  release: () => void;
}> {
  const released = Promise.withResolvers<{ runId: string }>();
  let waiting = 0;
  let onWaiting = (): void => undefined;
  const stop = (): Promise<{ runId: string }> => {
    waiting += 1;
    onWaiting();
    return released.promise;
  };
  const all = (count: number): Promise<void> =>
    new Promise((resolve) => {
      onWaiting = () => {
        if (waiting === count) resolve();
      };
      onWaiting();
    });
  const server = await start(fakeBackend({ runs: { stop } }));
  return { server, all, release: () => released.resolve({ runId: 'run-1' }) };
}

describe('with more clients than the API can serve', () => {
  it.each([
    ['connections without a request', ''],
    ['halves of requests', 'GET /health HTTP/1.1\r\nHos'],
  ])('/ready and /health answer despite 600 %s', async (_, text) => {
    const server = await start();
    const opened = await crowd(server, 600, text);
    for (const path of ['/ready', '/health', '/run']) expect((await call(server, 'GET', path)).status).not.toBe(429);
    // Those that have been idle for the longest time make room for the others.
    expect(opened.slice(0, 80).every(({ readyState }) => readyState !== 'open')).toBe(true);
    expect(opened.slice(-80).every(({ readyState }) => readyState === 'open')).toBe(true);
  });

  it('a request in progress keeps its connection', async () => {
    const { server, all, release } = await withWaitingStops();
    const stopped = call(server, 'POST', '/stop');
    await all(1);
    await crowd(server, 600, '');
    release();
    expect((await stopped).status).toBe(200);
  });

  it('the questions about health are answered while 256 requests are in progress, and others are told to come back', async () => {
    const { server, all, release } = await withWaitingStops();
    const stopped = Array.from({ length: 256 }, () => call(server, 'POST', '/stop'));
    await all(256);
    for (const path of ['/ready', '/health', '/health/cluster'])
      expect((await call(server, 'GET', path)).status).toBe(200);
    const refused = await call(server, 'GET', '/run');
    expect(refused.status).toBe(429);
    expect((JSON.parse(refused.body) as ErrorBody).error).toMatchObject({ code: 'BUSY', retryable: true });
    release();
    expect(new Set((await Promise.all(stopped)).map(({ status }) => status))).toEqual(new Set([200]));
    expect((await call(server, 'GET', '/run')).status).toBe(404);
  });
});
