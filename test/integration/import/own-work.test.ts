import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { add, json, type Note, notebook, recordAndReplay, type Respond } from './notebook.ts';
import { failuresOf } from './play.ts';
import { postForm, postJson, redirect } from './recording.ts';
import type { Answer } from './site.ts';

describe('each iteration of a replayed plan', () => {
  const uuid = randomUUID();
  const rows = (row: (note: Note) => string) => (notes: readonly Note[]) => ({ answer: notes.map(row).join('') });

  it.each<[string, (notes: readonly Note[]) => Answer, string]>([
    ['in a nested list', (notes) => json({ data: { made: [notes.at(-1)] } }), '1'],
    ['in a list of all notes', (notes) => json({ all: notes.toReversed() }), '1'],
    ['as the whole body', (notes) => ({ answer: notes.at(-1)!.id }), '1'],
    [
      'in the form of a row',
      rows(({ id, title }) => `<div><b>${title}</b><form><input type=hidden name=which value="${id}"></form></div>`),
      '1',
    ],
    ['before the title in an unknown format', rows(({ id, title }) => `x:["li","${id}",{"text":"${title}"}]\n`), uuid],
    ['after the title in an unknown format', rows(({ id, title }) => `row("${title}", ${id});\n`), '1'],
  ])('changes its own note, whose id comes %s', async (_, show, which) => {
    const { notes, respond } = notebook(
      show,
      which === uuid ? (count) => (count === 0 ? uuid : randomUUID()) : undefined,
    );
    const { differing, users, plan, site, runTwo } = await recordAndReplay(respond, [
      add,
      postJson('/edit', { which, quantity: 1 }),
    ]);
    expect([differing?.difference, users, notes[0]!.edits], plan).toEqual([undefined, 2, 1]);
    const before = notes.map(({ edits }) => edits);
    expect([await runTwo(), notes.map(({ edits }) => edits)], plan).toEqual([[], [...before, 1, 1]]);
    expect(site.lines().at(-1)).toContain('"quantity":1}');
  });

  it('fails if the site responds as usual, but no longer stores the text', async () => {
    let stores = true;
    const { respond } = notebook((notes) => json(stores ? notes : notes.slice(0, 1)));
    const { unconfirmed, runTwo } = await recordAndReplay(respond, [add, postJson('/edit', { which: '1' })]);
    expect(unconfirmed).toEqual(['edit item']);
    stores = false;
    expect((await runTwo())[0]).toMatch(/^add .*Oil the gate/);
  });

  it('takes its id from a response whose body the recording lacks', async () => {
    let count = 0;
    const respond: Respond = ({ url }) => json(url === '/notes' ? { id: ++count } : {});
    const { site, plan } = await recordAndReplay(respond, [
      { ...add, url: '/notes', answer: '' },
      postJson('/notes/1/pin', {}),
    ]);
    expect(site.lines(), plan).toContain(`POST /notes/${count}/pin {}`);
  });

  it('uses its own session and item in calls whose values have no names, and fails on their errors', async () => {
    const tokens: string[] = [];
    const written: string[] = [];
    let [count, isLocked] = [0, false];
    const respond: Respond = ({ body, headers }) => {
      const { id, method, params } = JSON.parse(body) as { id: number; method: string; params: unknown[] };
      if (method === 'user.login')
        return json({ id, result: [1, tokens[tokens.push(count === 0 ? uuid : randomUUID()) - 1]] });
      if (method === 'card.create') return json({ id, result: [++count] });
      written.push(`${atob(headers.authorization!.slice(8))} ${JSON.stringify(params)}`);
      return json(isLocked ? { id, error: 'locked' } : { id, result: null });
    };
    const call = (method: string, ...params: unknown[]) => postJson('/', { id: 1, method, params });
    const { imported, site, plan } = await recordAndReplay(respond, [
      call('user.login', { password: 'a tiger' }),
      call('card.create', { groups: [1] }),
      { ...call('card.write', [1], { groups: [1] }), headers: { authorization: `Session ${btoa(`mia:${uuid}`)}` } },
    ]);
    isLocked = true;
    expect(await failuresOf(imported, site), plan).toEqual([expect.stringMatching(/^write card: /)]);
    expect(written.at(-1), plan).toBe(`mia:${tokens.at(-1)} [[${count}],{"groups":[1]}]`);
  });

  /** Searches a wiki for a page, and saves that page twice. The site refuses an outdated revision. */
  function editWiki(pages: Map<string, string[]>) {
    let latest = 6;
    const revisions = new Map<string, string>();
    const respond: Respond = ({ method, url, body }) => {
      const { pathname, searchParams } = new URL(url, 'http://wiki');
      const name = searchParams.get('find') ?? decodeURIComponent(pathname.slice(6)).replaceAll('_', ' ');
      const [form, texts] = [new URLSearchParams(body), pages.get(name) ?? []];
      if (pathname === '/') return { answer: `<title>Search: ${name}</title>${pages.has(name) ? `<li>${name}` : ''}` };
      if (method === 'GET')
        return {
          answer: `<title>${name} - Almanac</title><p>${texts.at(-1)}</p><script>head = ${revisions.get(name)}</script>`,
        };
      if (form.has('base') && form.get('base') !== revisions.get(name)) return { status: 409 };
      pages.set(name, [...texts, form.get('text')!]);
      revisions.set(name, String(++latest));
      return redirect(pathname);
    };
    const url = '/wiki/Apple_trees';
    const again = pages.size > 0 ? [] : [postForm(url, { text: 'Prune in May.', base: '7' }), { url }];
    return recordAndReplay(respond, [
      { url: '/?find=Apple+trees' },
      postForm(url, { text: 'Prune in March.' }),
      { url },
      ...again,
    ]);
  }

  it('writes a page of its own, if the title that the person chose is the id', async () => {
    const pages = new Map<string, string[]>();
    const { differing, unconfirmed, plan, runTwo } = await editWiki(pages);
    expect([differing?.difference, unconfirmed, await runTwo()], plan).toEqual([undefined, [], []]);
    expect(pages.get('Apple trees')).toHaveLength(2);
    expect([...pages].at(-1)!.join()).toMatch(/^Apple trees \w{10},Prune in March\. \w{10},Prune in May\. \w{10}$/);
    expect(plan).toContain('name: Almanac');
  });

  it('keeps the title if the search has found an existing page', async () => {
    const pages = new Map([['Apple trees', ['Old']]]);
    const { plays } = await editWiki(pages);
    expect([plays[0], pages.size]).toEqual(['sends find without a random part', 1]);
  });
});

describe('a replay', () => {
  it('takes back only the mark that the site refuses, and marks no login or search', async () => {
    const respond: Respond = ({ body }) =>
      /Oslo\w/.test(body) ? { status: 422, answer: 'Unknown city' } : { answer: body.startsWith('{') ? body : '' };
    const { differing, plays, site } = await recordAndReplay(respond, [
      postForm('/enter', { _1_name: 'Mia Berg', _1_password: 'a tiger' }),
      postForm('/trips', { search: 'Night trains' }),
      postJson('/trips', { note: 'Window seat', city: 'Oslo' }),
    ]);
    expect([differing, plays[0]]).toEqual([null, 'sends city without a random part']);
    expect(site.lines().join()).not.toMatch(/Berg\+|trains\+/);
    expect(site.lines().at(-1)).toMatch(/"Window seat \w{10}","city":"Oslo"/);
  });

  it('fails if a step changes the recorded item', async () => {
    const { respond } = notebook((notes) => json({ title: notes.at(-1)!.title }));
    const { differing, suspects } = await recordAndReplay(respond, [add, postJson('/edit', { which: '1' })]);
    expect(suspects).toMatchObject([{ name: 'edit item' }]);
    expect(differing?.difference.details[0]).toContain('of the recording or of another user');
  });

  it('fails if the site cuts off the mark, so that a row keeps its recorded id', async () => {
    const { respond } = notebook((notes) =>
      json({ notes: [{}, ...notes.map(({ id, title }) => ({ id, title: title.slice(0, 12) })), {}] }),
    );
    const { differing, site } = await recordAndReplay(
      (request) => (request.url === '/add' ? respond(request) : {}),
      [add, postJson('/notes/1', {})],
    );
    expect(differing?.difference.details).toEqual(['it would change the recorded "Oil the gate"']);
    expect(site.lines()).not.toContain('POST /notes/1 {}');
  });

  it('does not trust a response that repeats a text which a later read lacks', async () => {
    const respond: Respond = ({ body }) => ({ answer: body || '{"title":""}' });
    const { differing } = await recordAndReplay(respond, [add, { url: '/latest', answer: add.body! }]);
    expect(differing?.step.name).toBe('load latest');
  });

  it('does not confirm a change to an id that stays as it was recorded', async () => {
    const respond: Respond = ({ url, body }) => (url === '/add' ? {} : { answer: body });
    const { unconfirmed } = await recordAndReplay(respond, [
      add,
      postJson('/notes/4', { title: 'Paint the gate' }),
      { url: '/notes/4/delete' },
    ]);
    expect(unconfirmed).toEqual(['add Oil the gate', 'save note', 'delete note']);
  });

  it('lets the items of two users have the same time', async () => {
    let count = 40;
    const respond: Respond = ({ url, body }) =>
      json(
        url === '/add'
          ? { notes: [{ ...(JSON.parse(body) as object), id: ++count, stamp: `5550${Math.min(count, 43)}17` }] }
          : {},
      );
    const { differing, users } = await recordAndReplay(respond, [add, postJson('/notes/41', { stamp: '55504117' })]);
    expect([differing?.difference, users]).toEqual([undefined, 2]);
  });

  it('fails if two users take the same new item', async () => {
    let count = 0;
    const respond: Respond = ({ url }) => json(url === '/carts' ? { id: 40 + Math.min(++count, 3) } : {});
    const { differing } = await recordAndReplay(respond, [postJson('/carts', {}), postJson('/carts/41/pay', {})]);
    expect(differing?.difference.details[0]).toContain('two users change the same item');
  });
});
