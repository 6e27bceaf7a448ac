import { createHash, randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { runIterations } from '../load/generator/run-iterations.ts';
import { failuresOf } from './play.ts';
import { type Exchange, importedHar, postForm, postJson, recordedMs, redirect, withoutGroups } from './recording.ts';
import { lineOf, openScriptedSite, openSite } from './site.ts';

interface Row {
  readonly id: number;
  readonly title: string;
}

/** Imports one visit, and expects that its plan sends exactly the requests of a later one. */
async function expectLaterVisit(recorded: readonly Exchange[], later: readonly Exchange[]): Promise<void> {
  const site = await openScriptedSite(later);
  const result = await importedHar(recorded, site.origin);
  const { failed } = await runIterations(result.plan, [[0]]);
  expect([site.lines(), failed], result.plan).toEqual([later.map(lineOf), 0]);
}

describe('the ids of a recording', () => {
  it('are replaced in a route within the query, in JSON, in a form and in a parameter, however short', async () => {
    const visit = (id: number): readonly Exchange[] => [
      { url: '/compose', answer: `<form><input type="hidden" name="article_id" value="${id}"></form>` },
      {
        ...postJson(`/api.php?route=%2Fv1%2Farticles%2F${id}`, { id, stars: 3 }),
        answer: `{"id":${id},"link":"/?a=${id}"}`,
      },
      postForm('/release', { article_id: `${id}` }),
      { url: `/?a=${id}`, answer: '<p>An article</p>' },
    ];
    await expectLaterVisit(visit(3), visit(64));
  });

  it("come from the request that made the thing, not from a list that has other users' too", async () => {
    const visit = (id: string, others: readonly string[]): readonly Exchange[] => [
      { ...postJson('/api/rooms', { seats: 4 }), status: 201, answer: JSON.stringify({ id }) },
      { url: '/api/rooms', answer: JSON.stringify([...others, id, ...others].map((each) => ({ id: each }))) },
      { method: 'DELETE', url: `/api/rooms/${id}`, status: 204 },
    ];
    await expectLaterVisit(visit(randomUUID(), []), visit(randomUUID(), [randomUUID()]));
  });

  it('come from the link in a message of success', async () => {
    const site = await openSite(({ method, url }) => {
      if (url === '/staff/plants/new/') return redirect('/staff/plants/');
      const name = new URLSearchParams(site.received[0]!.body).get('name')!;
      return { answer: url === '/staff/plants/' ? saved(52, name) : method === 'GET' ? '<form></form>' : '' };
    });
    const saved = (id: number, name: string): string =>
      `<p class="success">Saved <a href="/staff/plants/${id}/edit/">${name}</a> for you.</p>`;
    const { plan } = await importedHar(
      [
        { ...postForm('/staff/plants/new/', { name: 'Fern' }), ...redirect('/staff/plants/') },
        { url: '/staff/plants/', answer: saved(4, 'Fern') },
        { url: '/staff/plants/4/edit/', answer: '<form></form>' },
        postForm('/staff/plants/4/edit/', { height: '4' }),
      ],
      site.origin,
    );
    expect((await runIterations(plan, [[0]])).failed, plan).toBe(0);
    expect(site.lines().slice(2)).toEqual(['GET /staff/plants/52/edit/', 'POST /staff/plants/52/edit/ height=4']);
  });

  it('come from a redirect, whose fragment is not sent', async () => {
    const visit = (id: number): readonly Exchange[] => [
      { ...postForm('/replies', { vote: 'up' }), ...redirect(`/threads/${id}#reply-${id + 5}`), status: 303 },
      { url: `/threads/${id}`, answer: '<p>A thread</p>' },
      { url: `/threads/${id}/votes`, answer: '[]' },
    ];
    await expectLaterVisit(visit(23), visit(108));
  });

  it.each([
    ['JSON', (rows: readonly Row[]) => JSON.stringify(rows)],
    [
      'a page',
      (rows: readonly Row[]) =>
        `<ul>${rows.map(({ id, title }) => `<li><a href="/tasks/${id}">${title}</a></li>`).join('')}</ul>`,
    ],
  ])('are found by a typed text that is made unique, if only a list in %s shows them', async (_, show) => {
    const rows: Row[] = [
      { id: 11, title: 'Feed the cat' },
      { id: 12, title: 'Water the roses' },
    ];
    const recorded = [
      { ...postForm('/tasks', { title: 'Water the roses' }), status: 204 },
      { url: '/tasks', answer: show(rows) },
      { method: 'DELETE', url: '/tasks/12', status: 204 },
    ];
    const site = await openSite(({ method, body }) => {
      if (method === 'GET') return { answer: show(rows) };
      // Another user adds one right afterwards, so that neither end of the list is right.
      if (method === 'POST')
        for (const title of [new URLSearchParams(body).get('title')!, 'Sweep'])
          rows.push({ id: 11 + rows.length, title });
      return { status: 204 };
    });
    const { plan } = await importedHar(recorded, site.origin);
    expect((await runIterations(plan, [[0], [0]])).failed, plan).toBe(0);
    expect(site.lines().filter((line) => line.startsWith('DELETE'))).toEqual(['DELETE /tasks/13', 'DELETE /tasks/15']);
    expect(rows[2]!.title).toMatch(/^Water the roses \w+$/);
  });

  it('are not the words of a path', async () => {
    const visit = [
      { url: '/office/', ...redirect('/office/enter/?then=/office/') },
      { url: '/office/enter/?then=/office/', answer: '<form></form>' },
      postForm('/office/enter/?then=/office/', { desk: 'left' }),
    ];
    const { steps, extractions } = await importedHar(visit);
    expect(extractions).toBe(0);
    expect(withoutGroups(steps)).toMatchObject([
      { request: { path: '/office/' } },
      { request: { path: '/office/enter/' } },
    ]);
  });

  it('are listed, each once, if no response gave them', async () => {
    const { omissions } = await importedHar([
      { url: '/v2/stores/4821?page=2' },
      { url: '/v2/stores/4821/hours' },
      postJson('/v2/basket', { productId: 977, quantity: 3 }),
    ]);
    expect([...omissions.fixed]).toEqual([
      expect.stringMatching(/4821 in load stores$/),
      expect.stringMatching(/977 in submit basket$/),
    ]);
  });
});

describe('what the browser made', () => {
  it('is made anew: one UUID for all places that had it, and times in their own format', async () => {
    const id = randomUUID();
    const site = await openSite(() => ({}));
    const result = await importedHar(
      [
        postJson('/drafts', { id, createdAt: new Date(recordedMs).toISOString(), due: '2019-07-01T00:00:00.000Z' }),
        { url: `/drafts/${id}?_=${recordedMs + 20}` },
        { url: `/unread?${recordedMs + 40}` },
      ],
      site.origin,
    );
    const { plan, needs } = result;
    expect([needs, await failuresOf(result, site), await failuresOf(result, site)], plan).toEqual([[], [], []]);
    const [draft, read, unread, second] = site.received;
    const [own, next] = [draft, second].map(
      (each) => JSON.parse(each!.body) as Record<'id' | 'createdAt' | 'due', string>,
    );
    expect(own).toMatchObject({
      id: expect.stringMatching(/^[\da-f-]{36}$/) as string,
      due: '2019-07-01T00:00:00.000Z',
    });
    expect(new Set([id, own!.id, next!.id]).size).toBe(3);
    expect(read!.url).toContain(`/drafts/${own!.id}?`);
    const timesMs = [
      Date.parse(own!.createdAt),
      /\?_=(\d{13})$/.exec(read!.url)?.[1],
      /^\/unread\?(\d{13})$/.exec(unread!.url)?.[1],
    ];
    for (const ms of timesMs) expect(Number(ms), plan).toBeGreaterThan(recordedMs + 86_400_000);
  });

  it('is made anew for a single sign-on: state, nonce, and a verifier that fits its challenge', async () => {
    const challengeOf = (verifier: string): string => createHash('sha256').update(verifier).digest('base64url');
    const [state, nonce, verifier, code] = ['st', 'no', 've', 'co'].map(challengeOf) as [
      string,
      string,
      string,
      string,
    ];
    const logins: { readonly query: URLSearchParams; readonly code: string }[] = [];
    const app = await openSite(() => ({ answer: '<title>App</title>' }));
    const provider = await openSite(({ method, url }) => {
      if (method === 'POST') return { answer: '{"expires_in":60}' };
      const login = { query: new URL(url, app.origin).searchParams, code: `1${randomUUID()}` };
      logins.push(login);
      return redirect(`${app.origin}/back?code=${login.code}&state=${login.query.get('state')}`);
    });
    const query = new URLSearchParams({
      response_type: 'code',
      client_id: 'app',
      redirect_uri: `${app.origin}/back`,
      state,
      nonce,
      code_challenge: challengeOf(verifier),
      code_challenge_method: 'S256',
    });
    const back = `${app.origin}/back?code=${code}&state=${state}`;
    const { plan, needs, otherBases } = await importedHar(
      [
        { url: '/', answer: '<title>App</title>' },
        { url: `${provider.origin}/authorize?${query.toString()}`, ...redirect(back) },
        { url: back, answer: '<title>App</title>' },
        {
          ...postForm(`${provider.origin}/token`, { grant_type: 'authorization_code', code, code_verifier: verifier }),
          answer: '{"expires_in":60}',
        },
      ],
      app.origin,
    );
    expect([needs, otherBases]).toEqual([[], [provider.origin]]);
    expect((await runIterations(plan, [[0], [0]])).failed, plan).toBe(0);
    const redeemed = provider.received
      .filter(({ method }) => method === 'POST')
      .map(({ body }) => new URLSearchParams(body));
    expect(redeemed.map((form) => [form.get('code'), challengeOf(form.get('code_verifier')!)])).toEqual(
      logins.map((login) => [login.code, login.query.get('code_challenge')]),
    );
    for (const name of ['state', 'nonce', 'code_challenge'])
      expect(new Set([query, ...logins.map((login) => login.query)].map((each) => each.get(name))).size, name).toBe(3);
  });
});
