import { randomUUID } from 'node:crypto';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type WebSocket, WebSocketServer } from 'ws';
import { failuresOf } from './play.ts';
import { type Exchange, importedHar, postJson, withoutGroups } from './recording.ts';
import { openSite, type Site } from './site.ts';

type Messages = NonNullable<Exchange['messages']>;

const sent = (atMs: number, data: string | Buffer) => ({ type: 'send', data, atMs }) as const;
const got = (atMs: number, data: string | Buffer) => ({ type: 'receive', data, atMs }) as const;

const socketOf = (messages: Messages, more: Partial<Exchange> = {}): Exchange => ({
  url: '/live',
  status: 101,
  atMs: 0,
  messages: messages.toSorted((a, b) => a.atMs! - b.atMs!),
  ...more,
});

const namesIn = (steps: Parameters<typeof withoutGroups>[0]) => withoutGroups(steps).flatMap(({ name }) => name ?? []);

/** Lets a site take WebSockets, and answers each message with what `reply` returns. */
function acceptSockets(
  { server }: Site,
  reply: (data: Buffer, socket: WebSocket) => Buffer | string | null = () => null,
) {
  const sockets = new WebSocketServer({ server });
  const urls: string[] = [];
  const offered: (string | undefined)[] = [];
  const messages: (Buffer | string)[] = [];
  sockets.on('connection', (socket, { url, headers }) => {
    urls.push(url!);
    offered.push(headers['sec-websocket-protocol']);
    socket.on('message', (data: Buffer, isBinary) => {
      messages.push(isBinary ? data : data.toString());
      const answer = reply(data, socket);
      if (answer !== null) socket.send(answer);
    });
  });
  onTestFinished(() => sockets.clients.forEach((socket) => socket.terminate()));
  return { clients: sockets.clients, urls, offered, messages };
}

describe('a WebSocket of a recording', () => {
  it('replaces the poll that overlapped its opening, and has messages with names', { tags: 'long' }, async () => {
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

  it.each<[string, string, (token: string) => string]>([
    ['alone', '', (token) => token],
    ['after a word', '', (token) => `bearer.${token}`],
    ['percent-encoded', '/=', (token) => `key-${encodeURIComponent(token)}`],
    ['in Base64', '', (token) => `base64url.bearer.example.${Buffer.from(token).toString('base64url')}`],
  ])('passes on a token that a subprotocol has %s', async (_, end, carry) => {
    const [recorded, token] = [`Hs5gK2nD7fXq3Vuo${end}`, `Zt4hW8bN1cYe6Jds${end}`];
    const site = await openSite(() => ({ answer: JSON.stringify({ token }) }));
    const { offered, messages } = acceptSockets(site, () => 'welcome');
    const headers = { 'Sec-WebSocket-Protocol': `${carry(recorded)}, v1.chat.example.org` };
    const result = await importedHar(
      [
        { url: '/ticket', answer: JSON.stringify({ token: recorded }) },
        socketOf([sent(40, 'hello'), got(50, 'welcome')], { atMs: 30, headers }),
      ],
      site.origin,
    );
    expect([result.needs, await failuresOf(result, site), messages], result.plan).toEqual([[], [], ['hello']]);
    expect(offered).toEqual([`${carry(token)}, v1.chat.example.org`]);
  });

  it('makes a secret of a key in a subprotocol that no response has', async () => {
    const site = await openSite(() => ({}));
    const { offered } = acceptSockets(site);
    const header = 'v1.chat.example.org, actioncable-v1-json, api-key.live_Hs5gK2nD7fXq3Vuo';
    const result = await importedHar([socketOf([], { headers: { 'Sec-WebSocket-Protocol': header } })], site.origin);
    expect([result.needs, await failuresOf(result, site), offered]).toEqual([['secret.token'], [], [header]]);
    expect(result.plan).toContain('api-key.${secret.token}');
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
      'connect to news',
      'add photo',
      'receive stored',
    ]);
    expect([await failuresOf(result, site), listeners], result.plan).toEqual([[], [1]]);
  });

  it('waits for the message that ends the work on a binary request, and gives that request new ids', async () => {
    const frame = (json: object) => Buffer.concat([Buffer.from([255, 0]), Buffer.from(JSON.stringify(json))]);
    const [run, session] = [randomUUID(), randomUUID()];
    const progress = (parent: string) => ['status', 'input'].map((msg_type) => frame({ msg_type, parent }));
    const events: string[] = [];
    const site = await openSite(({ method }) => (events.push(method), {}));
    const sockets = acceptSockets(site, (data, socket) => {
      const { msg_id: parent } = JSON.parse(data.subarray(2).toString()) as { msg_id: string };
      for (const each of [...progress(parent), frame({ msg_type: 'run_reply', parent: run })]) socket.send(each);
      setTimeout(() => {
        events.push('done');
        socket.send(frame({ msg_type: 'run_reply', parent }));
      }, 200);
      return null;
    });
    const messages = [
      sent(10, frame({ msg_id: run, session, msg_type: 'run' })),
      ...progress(run).map((data) => got(20, data)),
      got(5_000, frame({ msg_type: 'run_reply', parent: run })),
    ];
    const result = await importedHar(
      [socketOf(messages, { url: `/live?session_id=${session}` }), { method: 'DELETE', url: '/kernel', atMs: 5_100 }],
      site.origin,
    );
    expect([await failuresOf(result, site), events], result.plan).toEqual([[], ['done', 'DELETE']]);
    const { msg_id } = JSON.parse(sockets.messages[0]!.slice(2).toString()) as { msg_id: string };
    expect(sockets.messages).toEqual([frame({ msg_id, session: sockets.urls[0]!.split('=')[1], msg_type: 'run' })]);
    expect(String(sockets.messages[0])).not.toMatch(new RegExp(`${run}|${session}`));
  });

  it('keeps every other byte of a binary message, wherever its ids are', async () => {
    const site = await openSite(() => ({}));
    const sockets = acceptSockets(site);
    const id = randomUUID();
    const frames = ['', '\xff', '\xff\0'].flatMap((head) =>
      ['', '"', '\\$\x80'].map((gap) => head + id + gap + id + gap),
    );
    const messages = frames.map((text) => sent(10, Buffer.from(text, 'latin1')));
    const result = await importedHar([socketOf(messages, { url: `/live?session_id=${id}` })], site.origin);
    expect(await failuresOf(result, site), result.plan).toEqual([]);
    const expected = frames.map((text) => Buffer.from(text.replaceAll(id, sockets.urls[0]!.split('=')[1]!), 'latin1'));
    await vi.waitFor(() => expect(sockets.messages).toEqual(expected), 10_000);
  });

  it.each([
    ['an acknowledgement', '421["new"]', '431[{"room":{"id":ID}}]', '42["join",{"roomId":ID}]'],
    ['an event', '42["new"]', '42["made",{"roomId":ID}]', '42["join",{"roomId":ID}]'],
    [
      'a channel',
      '["1","2","a","new",{}]',
      '["1","2","a","phx_reply",{"room_id":ID}]',
      '["1","3","a","join",{"room_id":ID}]',
    ],
    ['a record', '{"invocationId":"0"}\x1e', '{"invocationId":"0","roomId":ID}\x1e', '{"roomId":ID}\x1e'],
    ['a call', '{"id":1,"method":"new"}', '{"id":1,"result":{"roomId":ID}}', '{"method":"join","roomId":ID}'],
    ['JSON without a type', 'new', '{"roomId":ID}', '{"roomId":ID}'],
  ])('takes a value from %s, and not from a message that came before it', async (_, request, answer, use) => {
    const site = await openSite(() => ({}));
    const sockets = acceptSockets(site, (data, socket) => {
      socket.send('{"news":{"roomId":1}}');
      return data.toString() === request ? answer.replace('ID', '977') : null;
    });
    const messages = [sent(10, request), got(20, answer.replace('ID', '412')), sent(30, use.replace('ID', '412'))];
    const result = await importedHar([socketOf(messages)], site.origin);
    expect(await failuresOf(result, site), result.plan).toEqual([]);
    await vi.waitFor(() => expect(sockets.messages, result.plan).toEqual([request, use.replace('ID', '977')]), 10_000);
  });

  it('waits only for the last answer to requests that overlapped, since their order may change', async () => {
    const { steps } = await importedHar([
      socketOf([
        ...[1, 2].map((id) => sent(id, `{"id":${id},"method":"read"}`)),
        ...[2, 1].map((id) => got(10, `{"id":${id},"result":0}`)),
      ]),
    ]);
    expect(withoutGroups(steps).flatMap(({ receive }) => receive ?? [])).toEqual([
      { until: 'string(message.json.id) == "1"' },
    ]);
  });

  it('holds a second socket in its steps, unless it has to send while that one is open', async () => {
    const site = await openSite(() => ({}));
    const sockets = acceptSockets(site, () => 'ok');
    const inner = socketOf([sent(110, 'inner'), got(200, 'ok')], { url: '/inner', atMs: 100 });
    const importedWith = (atMs: number) => importedHar([socketOf([sent(atMs, 'outer')]), inner], site.origin);
    const [nested, beside] = [await importedWith(300), await importedWith(150)];
    expect(nested.steps).toMatchObject([{ steps: [{ websocket: { path: '/inner' } }, { name: 'send outer' }] }]);
    expect(beside.steps).toMatchObject([{ parallel: [{ websocket: { path: '/live' } }, {}] }]);
    expect([await failuresOf(nested, site), await failuresOf(beside, site)]).toEqual([[], []]);
    await vi.waitFor(() => expect(sockets.messages.toSorted()).toEqual(['inner', 'inner', 'outer', 'outer']), 10_000);
  });

  const page = { url: '/next', headers: { accept: 'text/html' } };
  it.each([
    ['fail', 'it was open until the next page', { ...page, atMs: 9_000 }],
    ['allow', 'it ended with a logout', { method: 'POST', url: '/logout', atMs: 8_900 }],
    [undefined, 'the recording does not show who closed it', { ...page, atMs: 20_000 }],
  ])('gets onClose %s if %s', async (onClose, _, later) => {
    const { steps } = await importedHar([socketOf([sent(10, 'hello')], { tookMs: 9_000 }), later]);
    expect((steps[0]!.websocket as { onClose?: string }).onClose).toBe(onClose);
  });
});

describe('the heartbeats of a recording', () => {
  const each = (everyMs: number, count: number, messagesAt: (atMs: number, number: number) => Messages): Messages =>
    Array.from({ length: count }, (_, at) => messagesAt((at + 1) * everyMs + 7 * at, at + 5)).flat();
  const reply = (when: string, text: string) => ({ reply: [{ when, text }] });
  const heartbeat = (every: string, text: string) => ({ heartbeat: { every, text } });
  const [ping, pong, record] = ['{"type":"ping"}', '{"type":"pong"}', '{"type":6}\x1e'];
  const protocols: [string, number, (atMs: number, number: number) => Messages, object][] = [
    ['Socket.IO', 25_000, (ms) => [got(ms, '2'), sent(ms + 1, '3')], reply("message.text == '2'", '3')],
    ['Socket.IO 2', 25_000, (ms) => [sent(ms, '2'), got(ms + 9, '3')], heartbeat('25s', '2')],
    [
      'a graphql-ws server',
      12_000,
      (ms) => [got(ms, ping), sent(ms + 1, pong)],
      reply(`message.text == '${ping}'`, pong),
    ],
    ['a graphql-ws client', 10_000, (ms) => [sent(ms, ping), got(ms + 9, pong)], heartbeat('10s', ping)],
    [
      'Phoenix',
      30_000,
      (ms, ref) => [
        sent(ms, `[null,"${ref}","phoenix","heartbeat",{}]`),
        got(ms + 9, `[null,"${ref}","phoenix","phx_reply",{"status":"ok","response":{}}]`),
      ],
      heartbeat('30s', '[null,"5","phoenix","heartbeat",{}]'),
    ],
    ['SignalR', 15_000, (ms) => [got(ms - 90, record), sent(ms, record)], heartbeat('15s', record)],
    ['STOMP', 10_000, (ms) => [got(ms - 1, '\n'), sent(ms, '\n')], heartbeat('10s', '\n')],
    ['ActionCable', 3_000, (ms) => [got(ms, `{"type":"ping","message":${1_700_000_000 + ms}}`)], {}],
  ];

  /** Returns the keys for heartbeats and the steps of a recording that has `beats` beside one question. */
  async function importedWith(beats: Messages) {
    const { steps, plan } = await importedHar([
      socketOf([sent(5, '{"type":"ask"}'), got(9, '{"type":"tell"}'), ...beats]),
    ]);
    const { path: _, onClose, ...keys } = steps[0]!.websocket as Record<string, unknown>;
    return { keys, onClose, names: namesIn(steps).slice(1), last: (steps[0]!.steps as object[]).at(-1), plan };
  }

  it.each(protocols)('of %s become keys, and the user stays', async (_, everyMs, messagesAt, keys) => {
    for (const count of [1, 4]) {
      const { plan, ...found } = await importedWith(each(everyMs, count, messagesAt));
      const last = expect.objectContaining({ thinkTime: expect.anything() as object }) as object;
      expect(found, plan).toEqual({ keys, onClose: 'fail', names: ['send ask', 'receive tell'], last });
    }
  });

  it('of an unknown protocol show by their rhythm', async () => {
    const binary = each(20_000, 3, (ms) => [sent(ms, Buffer.from([192, 0])), got(ms + 9, Buffer.from([208, 0]))]);
    expect((await importedWith(binary)).keys).toEqual({ heartbeat: { every: '20s', base64: 'wAA=' } });
    const asked = each(8_000, 3, (ms, number) => [got(ms, `{"op":9,"n":${number}}`), sent(ms + 2, 'here')]);
    expect((await importedWith(asked)).keys).toEqual(
      reply(String.raw`message.text.matches('^\\{"op":9,"n":[0-9.]+\\}$')`, 'here'),
    );
  });

  it('keep their period if every message restarts the timer', async () => {
    const beats = [sent(6, record), sent(8_000, 'work'), sent(23_010, record)];
    expect((await importedWith(beats)).keys).toEqual(heartbeat('15s', record));
  });

  it.each([
    ['what a user repeats', [6_000, 13_000, 18_000].map((ms) => sent(ms, '{"type":"like"}'))],
    ['what a user sends just after a ping', [got(6_000, ping), sent(6_100, '{"type":"like"}')]],
    ['a message with a secret', each(10_000, 3, (ms) => [sent(ms, '{"type":"ping","token":"hunter-two"}')])],
  ])('do not include %s', async (_, messages) => {
    const { keys, names, plan } = await importedWith(messages);
    expect([keys, names.length - 2], plan).toEqual([{}, messages.filter(({ type }) => type === 'send').length]);
    expect(plan).not.toContain('hunter-two');
  });

  it('are answered even if a short recording of Socket.IO has none', async () => {
    const site = await openSite(() => ({}));
    const sockets = acceptSockets(site, (data) => ({ '40': '2', '3': '40{}' })[data.toString()] ?? null);
    const result = await importedHar([socketOf([sent(5, '40'), got(9, '40{}')], { url: '/io/?EIO=4' })], site.origin);
    expect([await failuresOf(result, site), sockets.messages], result.plan).toEqual([[], ['40', '3']]);
  });
});
