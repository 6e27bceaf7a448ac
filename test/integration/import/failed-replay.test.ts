import { describe, expect, it } from 'vitest';
import { failuresOf, replayed } from './play.ts';
import { type Exchange, importedHar, postForm, redirect } from './recording.ts';
import { type Answer, openSite, type Received } from './site.ts';

describe('a replay that fails', () => {
  const page = (text: string): Answer => ({ answer: `<title>Notes</title><p>${text}</p>` });
  const recorded: Exchange[] = [
    { url: '/new', ...page('') },
    { ...postForm('/notes', { title: 'Oil the gate' }), ...page('Oil the gate') },
    { ...postForm('/tasks', { title: 'Feed the hens' }), ...page('') },
    { url: '/tasks', ...page('Feed the hens') },
    { url: '/end', ...page('') },
  ];
  const marksIn = (plan: string): readonly string[] => plan.match(/text: .*Mark\w*\}/g) ?? [];

  it.each([...recorded.map(({ method = 'GET', url }) => `${method} ${url}`), 'a site that saves nothing'])(
    'at %s leaves the assertions of an import without a replay',
    async (broken) => {
      let [isBroken, saves, title] = [true, !broken.includes('saves'), ''];
      const site = await openSite(({ method, url, body }) => {
        if (isBroken && broken === `${method} ${url}`) return { status: 503 };
        title = saves ? (new URLSearchParams(body).get('title') ?? title) : '';
        return page(['POST /notes', 'GET /tasks'].includes(`${method} ${url}`) ? title : '');
      });
      const { differing, plan, imported } = await replayed(recorded, site);
      expect(differing).not.toBeNull();
      expect(marksIn(plan)).toEqual(marksIn((await importedHar(recorded)).plan));
      [isBroken, saves] = [false, true];
      expect(await failuresOf(imported, site)).toEqual([]);
      saves = false;
      expect((await failuresOf(imported, site))[0]).toContain('Oil the gate');
    },
  );
});

describe('a site with Basic authentication', () => {
  const authorization = `Basic ${btoa('mia:tiger-lily-9')}`;
  const challenge = (value = 'Basic realm="a, Digest b"'): Answer => ({
    status: 401,
    answerHeaders: { 'WWW-Authenticate': value },
  });
  const guarded = ({ url, headers }: Received): Answer =>
    url === '/' || headers.authorization === authorization ? {} : challenge();
  const known = { url: '/known', headers: { authorization } };

  it.each([[['/a']], [['/a', '/b', '/c', '/d', '/e', '/f', '/g', '/h']]])(
    'gets the recorded credentials at %j, where the recording lacks them',
    async (paths) => {
      const site = await openSite(guarded);
      const { differing, plan } = await replayed([{ url: '/' }, ...paths.map((url) => ({ url })), known], site);
      expect(differing).toBeNull();
      expect(site.received.filter(({ url, headers }) => url === '/' && 'authorization' in headers)).toEqual([]);
      expect(plan).not.toMatch(/tiger|bWlh/);
    },
  );

  it('gets them after a redirect', async () => {
    const site = await openSite((request) => (request.url === '/in' ? redirect('/a') : guarded(request)));
    expect((await replayed([{ url: '/in', ...redirect('/a') }, { url: '/a' }, known], site)).differing).toBeNull();
  });

  it('never gets those of another origin', async () => {
    const [site, other] = [await openSite(guarded), await openSite(guarded)];
    const { differing } = await replayed([{ url: '/a' }, { ...known, url: `${other.origin}/known` }], site);
    expect(site.received.filter(({ headers }) => 'authorization' in headers)).toEqual([]);
    expect(differing!.difference.cause).toContain('sends no Authorization header');
  });

  it.each([
    [[{ url: '/a' }, known], 'Negotiate, Basic realm="a"', 'refuses the user or the password', 2],
    [[known], 'Basic', 'refuses the user or the password', 2],
    [[{ url: '/a' }], 'Basic realm="a"', 'Add "auth"', 0],
    [[{ url: '/a' }, known], 'Digest realm="Basic a, basic b", qop="auth"', 'digest authentication', 0],
    [[{ url: '/a' }, known], 'Bearer', 'not logged in', 0],
  ])('that refuses %j with %s is explained', async (recorded, asked, cause, logins) => {
    const site = await openSite(() => challenge(asked));
    const { differing } = await replayed(recorded, site);
    expect(differing!.difference.cause).toContain(cause);
    expect(site.received.filter(({ headers }) => 'authorization' in headers)).toHaveLength(logins);
  });

  it('is mentioned by an import without a replay', async () => {
    const { omissions } = await importedHar([{ url: '/a' }, known]);
    expect([...omissions.untranslated]).toEqual([[expect.stringContaining('Basic'), [expect.stringContaining('/a')]]]);
  });
});
