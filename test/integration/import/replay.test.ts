import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { runIterations } from '../load/generator/run-iterations.ts';
import { Library, password } from './library.ts';
import { replayed } from './play.ts';
import { type Exchange, postForm, redirect } from './recording.ts';
import { openSite } from './site.ts';

describe('a replay', () => {
  it('makes a text unique that the site takes once, and gives a plan that does the work in each iteration', async () => {
    const library = new Library();
    const { same, total, differing, plan, plays } = await replayed(library.record(), await openSite(library.respond));
    expect([same, total, differing]).toEqual([4, 4, null]);
    expect(plays).toEqual(['runs two users at once', null]);
    expect(plan).not.toContain(password);
    expect((await runIterations(plan.replace('${secret.password}', password), [[0, 1], [0]])).failed).toBe(0);
    // Those of the recording, of three users of the replay and of three iterations.
    expect(library.shelves.map(({ books }) => books)).toEqual([1, 1, 1, 1, 1, 1, 1]);
  });

  it('gives up no check of a form that is refused with the same redirect', async () => {
    const names = new Set(['Winter']);
    const page = (kind: string, text: string) => `<title>Projects</title><p class="${kind}">${text}</p>`;
    let answer = '';
    const site = await openSite(({ method, body }) => {
      if (method === 'GET') return { answer };
      const name = new URLSearchParams(body).get('name')!;
      answer = page('flash', names.has(name) ? 'That name is in use' : 'The project is ready');
      names.add(name);
      return redirect('/projects');
    });
    const { differing, plan } = await replayed(
      [
        { ...postForm('/projects', { name: 'Winter' }), ...redirect('/projects') },
        { url: '/projects', answer: page('flash', 'The project is ready') },
      ],
      site,
    );
    expect([differing, names.size], plan).toEqual([null, 4]);
    expect(plan).toContain('text: The project is ready');
  });

  it.each([
    ['OK', 'FAIL'],
    ['{"result":"in"}', '{"result":"out"}'],
  ])('notices a login that answered %s and now answers %s', async (recorded, answer) => {
    const login = { ...postForm('/enter', { user: 'mia', password }), answer: recorded };
    const { differing } = await replayed([login], await openSite(() => ({ answer })));
    expect(differing?.difference.isRefusedLogin).toBe(true);
  });

  it('sends a general header with a token from the first play on', async () => {
    const visit = (token: string): Exchange[] => [
      { url: '/start', answer: JSON.stringify({ token }) },
      ...['/a', '/b', '/c'].map((url) => ({ url, headers: { authorization: `Bearer ${token}` } })),
    ];
    const token = `1${randomUUID()}`;
    const site = await openSite(({ url, headers }) =>
      url === '/start' ? visit(token)[0]! : { status: headers.authorization === `Bearer ${token}` ? 200 : 401 },
    );
    const { plays, plan } = await replayed(visit(`2${randomUUID()}`), site);
    expect(plan).toMatch(/customHeaders:\s+authorization/);
    expect(plays).toEqual(['runs two users at once', null]);
  });

  it('keeps the name of the account when it makes the texts of a form unique', async () => {
    const taken = new Set(['DUNE-2']);
    const site = await openSite(({ url, body }) => {
      const form = new URLSearchParams(body);
      if (url === '/enter') return { status: form.get('user') === 'mia' ? 200 : 401 };
      return { status: taken.size < taken.add(form.get('title')!).size ? 200 : 409 };
    });
    const recorded = [
      postForm('/enter', { user: 'mia', password }),
      postForm('/books', { user: 'mia', title: 'DUNE-2' }),
    ];
    const { differing, plays } = await replayed(recorded, site);
    expect([differing, plays[0]]).toEqual([null, 'makes title unique']);
  });

  it('mends all requests of one kind in the same play', async () => {
    const recorded = 'abcdefgh'.split('').map((letter) => postForm('/tags', { name: `tag_${letter}` }));
    const taken = new Set(recorded.map(({ body }) => body));
    const site = await openSite(({ body }) => ({ status: taken.size < taken.add(body).size ? 200 : 409 }));
    const { differing, plays } = await replayed(recorded, site);
    expect([differing, plays.length]).toEqual([null, 3]);
  });

  it('learns that a word is an id, because it changes', async () => {
    const words = ['heron', 'badger', 'lynx', 'marten', 'stoat', 'vole', 'wren'];
    const open = new Set<string>();
    const opened = (name: string): string => `<title>Ready</title><a class="go" href="/tables/${name}">Sit down</a>`;
    const site = await openSite(({ method, url }) => {
      if (method === 'POST') return (open.add(`/tables/${words[0]}`), { answer: opened(words.shift()!) });
      return open.delete(url) ? { answer: '<title>Table</title>' } : { status: 404 };
    });
    const recorded = [
      { ...postForm('/tables', { seats: '4' }), answer: opened('otter') },
      { url: '/tables/otter', answer: '<title>Table</title>' },
    ];
    const { differing, plan } = await replayed(recorded, site);
    expect([differing, site.lines()[1]], plan).toEqual([null, 'GET /tables/otter']);
    const next = words[0]!;
    expect((await runIterations(plan, [[0]])).failed, plan).toBe(0);
    expect(site.lines().at(-1)).toBe(`GET /tables/${next}`);
  });

  it('reports the first step that differs, sends nothing after it, and keeps no mend that did not help', async () => {
    const library = new Library();
    const recorded = [...library.record(), { url: '/desk?again', answer: '<title>Desk</title>' }];
    library.refusal = { status: 503, answer: 'Closed for stocktaking' };
    const site = await openSite(library.respond);
    const { same, total, differing, plan } = await replayed(recorded, site);
    expect([same, total, differing?.step.name]).toEqual([2, 5, 'add shelves']);
    expect(differing?.difference).toMatchObject({
      details: ['the status is 503, but was 201', 'the site says: Closed for stocktaking'],
      cause: expect.stringContaining('check its log') as string,
    });
    expect(new Set(site.received.map(({ url }) => url))).toEqual(new Set(['/signin', '/desk', '/shelves']));
    expect(plan).toMatch(/name: Sea stories \$\{nameMark\}$/m);
  });

  it.each([
    ['/notes', 403, 'No', null],
    ['/notes', 403, 'CSRF check failed', 'forgery'],
    ['/notes', 404, '', null],
    ['/notes/7', 404, '', 'hard-coded id'],
    ['/notes', 409, 'Locked', null],
    ['/notes', 400, 'It already exists', 'only once'],
  ])('names a cause only with evidence: %s, %i, "%s"', async (url, status, answer, cause) => {
    const { differing } = await replayed([postForm(url, {})], await openSite(() => ({ status, answer })));
    expect(differing!.difference.cause).toEqual(cause && expect.stringContaining(cause));
  });

  it('does not repeat a refused login if it has nothing to mend', async () => {
    const library = new Library();
    const recorded = library.record();
    library.password = 'changed';
    const { differing } = await replayed(recorded, await openSite(library.respond));
    expect(differing).toMatchObject({ step: { name: 'log in' }, difference: { isRefusedLogin: true } });
    expect([library.refusedLogins, library.shelves.length]).toEqual([1, 1]);
  });

  it('ends at the second refused login, although it has more to try', async () => {
    // The site may want either value as it was recorded, or a new one, which makes two mends.
    const fields = { user: 'mia', password, device: '7d1f0c9e4b2a48d6a3e5f8b1c6d20794', request_id: randomUUID() };
    const site = await openSite(() => ({ status: 401 }));
    const { differing, plays } = await replayed([postForm('/signin', fields)], site);
    expect(differing?.difference.isRefusedLogin).toBe(true);
    expect([site.received.length, plays]).toEqual([2, [expect.stringContaining('generates a new id'), null]]);
  });

  it('plays eight times at most, even if each play gets further', { tags: 'long' }, async () => {
    const recorded = Array.from({ length: 8 }, (_, at) => ({
      ...postForm(`/rack${'abcdefgh'[at]}`, { name: `kind_${at}` }),
      status: 201,
    }));
    const taken = new Set(recorded.map(({ body }) => body));
    const site = await openSite(({ body }) => ({ status: taken.has(body) ? 409 : (taken.add(body), 201) }));
    const { same, differing, plays } = await replayed(recorded, site);
    expect([plays.length, same, differing?.step.name]).toEqual([8, 7, 'add rackh']);
    expect(site.received.filter(({ url }) => url === '/racka')).toHaveLength(8);
  });

  it.each([302, 307])("does not follow status %i to an origin that is not the plan's", async (status) => {
    const other = await openSite(() => ({}));
    const site = await openSite(() => ({ ...redirect(`${other.origin}/enter`), status }));
    const { differing } = await replayed([postForm('/enter', { user: 'mia', password })], site);
    expect(other.received).toEqual([]);
    expect(differing?.difference.details.join()).toContain(other.origin);
  });
});
