import { randomUUID } from 'node:crypto';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { WebSocketServer } from 'ws';
import { planWarnings } from '../../../node/src/load/plan/check/warnings/plan-warnings.ts';
import { failuresOf } from './play.ts';
import { importedHar, postJson, withoutGroups } from './recording.ts';
import { openSite, type Site } from './site.ts';

/** Lets a site take WebSockets, and answers each message with what `reply` returns. */
function acceptSockets({ server }: Site, reply: (data: Buffer) => Buffer | string | null = () => null) {
  const sockets = new WebSocketServer({ server });
  const urls: string[] = [];
  const messages: (Buffer | string)[] = [];
  sockets.on('connection', (socket, { url }) => {
    urls.push(url!);
    socket.on('message', (data: Buffer, isBinary) => {
      messages.push(isBinary ? data : data.toString());
      const answer = reply(data);
      if (answer !== null) socket.send(answer);
    });
  });
  onTestFinished(() => sockets.clients.forEach((socket) => socket.terminate()));
  return { clients: sockets.clients, urls, messages };
}

describe('the requests of a recording', () => {
  it('get the time that a long journey needs to reach a steady load and to finish', async () => {
    const { config, parsed } = await importedHar(
      [0, 20, 40].map((second) => ({ url: `/${second}`, atMs: second * 1e3 })),
    );
    expect(config).toMatchObject({ duration: '2m', gracefulStop: '1m' });
    expect(planWarnings(parsed)).toEqual([]);
  });

  it('are one group for an action, parallel where they overlapped, and named by the route in their query', async () => {
    const { steps } = await importedHar([
      { url: '/board', headers: { accept: 'text/html' }, answer: '<title>Board</title>' },
      ...['cards', 'labels', 'people'].map((route, at) => ({
        url: `/api.php?route=%2Fv1%2F${route}`,
        atMs: 50 + at,
        tookMs: 40,
      })),
      { url: '/help', atMs: 10_092 },
    ]);
    const named = (route: string) => ({ name: expect.stringContaining(route) as string });
    expect(steps).toMatchObject([
      {
        name: 'Open Board',
        steps: [{ name: 'GET /board' }, { parallel: ['/v1/cards', '/v1/labels', '/v1/people'].map(named) }],
        thinkTime: { min: '7s', max: '13s' },
      },
      { name: 'GET /help' },
    ]);
  });

  it.each([
    ['HTTP/1.1', undefined],
    ['HTTP/2.0', 'auto'],
    ['h2', 'auto'],
  ])('over %s give httpVersion %s', async (httpVersion, expected) => {
    expect((await importedHar([{ url: '/', httpVersion }])).config.httpVersion).toBe(expected);
  });
});

describe('a WebSocket of a recording', () => {
  it('replaces the poll that overlapped its opening, and has messages with names', async () => {
    const site = await openSite(() => ({ answer: '0{"sid":"Zt4hW8bN1cYe6JdsBBBC"}' }));
    const sockets = acceptSockets(site, (data) => (data.toString() === '2probe' ? '3probe' : null));
    const sid = 'Hs5gK2nD7fXq3VuoCCCD';
    const result = await importedHar(
      [
        { url: '/talk/?transport=polling', answer: `0{"sid":"${sid}"}` },
        {
          url: `/talk/?transport=websocket&sid=${sid}`,
          status: 101,
          atMs: 30,
          tookMs: 200,
          messages: [
            { type: 'send', data: '2probe', atMs: 45 },
            { type: 'receive', data: '3probe', atMs: 50 },
            { type: 'send', data: '42["wave","all"]', atMs: 90 },
          ],
        },
        { url: `/talk/?transport=polling&sid=${sid}`, answer: '6', atMs: 32, tookMs: 30 },
      ],
      site.origin,
    );
    expect(
      withoutGroups(result.steps)
        .slice(2)
        .map(({ name }) => name),
    ).toEqual(['send 2probe', 'receive 3probe', 'send wave']);
    expect(await failuresOf(result, site), result.plan).toEqual([]);
    expect(site.lines()).toEqual(['GET /talk/?transport=polling']);
    expect(sockets.urls).toEqual(['/talk/?transport=websocket&sid=Zt4hW8bN1cYe6JdsBBBC']);
    await vi.waitFor(() => expect(sockets.messages).toEqual(['2probe', '42["wave","all"]']), 10_000);
  });

  it('sends binary messages, and makes the id of its client anew', async () => {
    const site = await openSite(() => ({}));
    const sockets = acceptSockets(site, () => Buffer.from([2, 0]));
    const recordedUrl = `/pipe?session_id=${randomUUID()}`;
    const data = Buffer.from([1, 0, 255, 254, 7]);
    const result = await importedHar(
      [
        { url: '/', answer: '<p>Editor</p>' },
        {
          url: recordedUrl,
          status: 101,
          messages: [
            { type: 'send', data, atMs: 40 },
            { type: 'receive', data: Buffer.from([2, 0]), atMs: 50 },
          ],
        },
      ],
      site.origin,
    );
    expect([result.needs, await failuresOf(result, site)], result.plan).toEqual([[], []]);
    expect([sockets.urls, sockets.messages]).toEqual([
      [expect.stringMatching(/^\/pipe\?session_id=[\da-f-]{36}$/)],
      [data],
    ]);
    expect(sockets.urls).not.toContain(recordedUrl);
  });

  it('is open during a later request, and waits for the message that it causes only afterwards', async () => {
    const news = '{"event":"stored"}';
    const listeners: number[] = [];
    const site = await openSite(() => {
      listeners.push(sockets.clients.size);
      for (const socket of sockets.clients) socket.send(news);
      return { status: 201, answer: '{}' };
    });
    const sockets = acceptSockets(site);
    const result = await importedHar(
      [
        { url: '/news', status: 101, tookMs: 300, messages: [{ type: 'receive', data: news, atMs: 130 }] },
        { ...postJson('/photos', { width: 80 }), status: 201, answer: '{}', atMs: 100 },
      ],
      site.origin,
    );
    expect(withoutGroups(result.steps).map(({ name }) => name)).toEqual([
      'GET /news',
      'POST /photos',
      'receive stored',
    ]);
    expect([await failuresOf(result, site), listeners], result.plan).toEqual([[], [1]]);
  });
});
