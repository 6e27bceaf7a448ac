import { describe, expect, it } from 'vitest';
import { WebSocketServer } from 'ws';
import { proofsOf } from '../../../node/src/import/replay/proof.ts';
import { add, json, notebook, recordAndReplay, type Respond } from './notebook.ts';
import { failuresOf, replayed } from './play.ts';
import { importedHar, postForm, postJson } from './recording.ts';
import { openSite } from './site.ts';

describe('a replay leaves the recorded items alone', () => {
  it('and learns more ids than it has attempts', { tags: 'long' }, async () => {
    const { notes, respond } = notebook((all) => json({ made: all.at(-1)!.id }));
    const visit = Array.from({ length: 10 }, (_, at) => [
      postJson('/add', {}),
      postJson('/edit', { which: `${at + 1}` }),
    ]);
    const { differing, plays, suspects } = await recordAndReplay(respond, visit.flat());
    expect([differing?.difference, plays.length, suspects]).toEqual([undefined, 3, []]);
    // The notes of the recording, of the attempt that has held back its edits, and of three users.
    expect(notes.map(({ edits }) => edits).join('')).toMatch(/^1{10}0{10}1{30}$/);
  });

  it('in the messages of a socket', async () => {
    let count = 4;
    const starred: string[] = [];
    const site = await openSite(() => json({ made: ++count }));
    new WebSocketServer({ server: site.server }).on('connection', (socket) =>
      socket.on('message', (data: Buffer) => {
        starred.push(data.toString());
        socket.send('starred');
      }),
    );
    const messages = [
      { type: 'send', data: '{"star":4}', atMs: 40 },
      { type: 'receive', data: 'starred', atMs: 50 },
    ] as const;
    const { differing } = await replayed(
      [
        { ...add, ...json({ made: 4 }) },
        { url: '/live', status: 101, messages },
      ],
      site,
    );
    expect([differing?.difference, starred.sort()]).toEqual([undefined, ['{"star":6}', '{"star":7}', '{"star":8}']]);
  });

  it('but sends a slug that has its mark', async () => {
    const respond: Respond = ({ body }) => json(JSON.parse(body));
    const note = { title: 'Oil the gate', slug: 'oil-the-gate' };
    const { plays } = await recordAndReplay(respond, [postJson('/notes', note), postJson('/notes/edit', note)]);
    expect(plays).toEqual(['runs two users at once', null]);
  });

  it('or names the step whose id no response shows', async () => {
    const { suspects } = await recordAndReplay(() => ({}), [add, postJson('/notes/4/pin', {})]);
    expect(suspects).toMatchObject([{ request: { path: '/notes/4/pin' } }]);
  });
});

it.each([
  ['count', 'position'],
  ['total', 'after'],
  ['revision', 'base'],
])('a small %s that differs in the replay is passed on as %s', async (given, sent) => {
  let count = 2;
  const respond: Respond = ({ url }) => json(url === '/add' ? { [given]: ++count } : {});
  const { imported, site } = await recordAndReplay(respond, [add, postJson('/move', { [sent]: 3 })]);
  await failuresOf(imported, site);
  expect(site.lines().at(-1)).toBe(`POST /move {"${sent}":${count}}`);
});

it('a small id that a page hands out is passed on, whatever the path calls it', async () => {
  let count = 2;
  const respond: Respond = ({ url }) => json(url === '/compose' ? { id: ++count } : {});
  const { site } = await recordAndReplay(respond, [{ url: '/compose' }, postJson('/letters/3', {})]);
  expect(
    site
      .lines()
      .filter((line) => line.startsWith('POST'))
      .sort(),
  ).toEqual([5, 6, 7].map((id) => `POST /letters/${id} {}`));
});

describe.each<[string, (ids: readonly number[]) => string]>([
  ['last in JSON', (ids) => JSON.stringify(ids.map((id) => ({ id })))],
  ['first in JSON', (ids) => JSON.stringify(ids.toReversed().map((id) => ({ id })))],
  ['last in a page', (ids) => ids.map((id) => `<li><a href="/orders/${id}">Order</a></li>`).join('')],
])('an item without a text is taken to be the newest row, which is %s', (_, show) => {
  it.each([false, true])('replay: %s', async (isReplayed) => {
    const ids = [11, 12];
    const visit = [postJson('/orders', {}), { url: '/orders', answer: show(ids) }, postJson('/orders/12/pay', {})];
    const site = await openSite(({ method, url }) => {
      if (method === 'POST' && url === '/orders') ids.push(ids.at(-1)! + 1);
      return method === 'GET' ? { answer: show(ids) } : {};
    });
    const imported = isReplayed ? (await replayed(visit, site)).imported : await importedHar(visit, site.origin);
    expect([await failuresOf(imported, site), site.lines().at(-1)]).toEqual([[], `POST /orders/${ids.at(-1)}/pay {}`]);
    expect(site.lines()).not.toContain('POST /orders/12/pay {}');
    expect(imported.plan).toContain('may belong to another user');
  });
});

it('a replay says what to look for after each change, and lists no call that reads or fails', async () => {
  let count = 40;
  const respond: Respond = ({ url, body }) =>
    json(url === '/notes' ? { id: ++count } : body.includes('locked') ? { error: 'no' } : { result: { files: 0 } });
  const { imported } = await recordAndReplay(respond, [
    { ...add, url: '/notes' },
    postForm('/notes/41', { status: 'closed' }),
    { url: '/notes/41/approve' },
    { method: 'DELETE', url: '/notes/41' },
    ...['note.attachments', 'locked.open', 'device.renew'].map((method) => postJson('/', { method, params: [] })),
    { url: '/logout' },
  ]);
  expect(proofsOf(imported).map(({ step, detail }) => `${step.name}: ${detail}`)).toEqual([
    'save note: look for one "Oil the gate" for each iteration',
    'submit note: look for each iteration\'s "Oil the gate" with status=closed',
    'approve note: check that each iteration\'s "Oil the gate" ends up like the one that you recorded',
    'delete note: check that each iteration\'s "Oil the gate" is gone',
    'renew device: look for one new or changed device for each iteration',
    'log out: check that the account has no open sessions left',
  ]);
});

it('an id in a list whose body the recording lacks is found by its mark, and not made up', async () => {
  const { notes, respond } = notebook(
    (all) => ({ answer: `0:${JSON.stringify(all.map(({ id, title }) => ['$', 'li', id, { children: [title] }]))}` }),
    (count) => `48226de9-2efa-45f7-92cb-944ea763407${count}`,
  );
  const edit = postJson('/edit', { which: '48226de9-2efa-45f7-92cb-944ea7634070' });
  // Like the real framework, the site accepts an id that it does not know.
  const tolerant: Respond = (request) =>
    request.url === '/add' || notes.some(({ id }) => request.body.includes(id)) ? respond(request) : json({});
  const { runTwo, plan } = await recordAndReplay(tolerant, [{ ...add, answer: '' }, edit]);
  expect(await runTwo(), plan).toEqual([]);
  expect(
    [notes[0]!, ...notes.slice(-2)].map(({ edits }) => edits),
    plan,
  ).toEqual([1, 1, 1]);
});
