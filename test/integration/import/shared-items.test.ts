import type { ServerResponse } from 'node:http';
import { describe, expect, it } from 'vitest';
import { add, json, recordAndReplay, type Respond } from './notebook.ts';
import { replayed } from './play.ts';
import { postForm, postJson } from './recording.ts';
import { openSite } from './site.ts';

/** A site that keeps one text at each address. */
function pagesWith(titleOf: (url: string) => string): { pages: Map<string, string>; respond: Respond } {
  const pages = new Map<string, string>();
  const respond: Respond = ({ method, url, body }) => {
    const [, wanted] = url.split('?q=');
    if (wanted !== undefined) return { answer: `<title>Search</title><a href="/?id=${wanted}">Create</a>` };
    if (method === 'POST') return (pages.set(url, new URLSearchParams(body).get('text')!), {});
    return { answer: `<title>${titleOf(url)}</title><p>${pages.get(url) ?? ''}</p>` };
  };
  return { pages, respond };
}

const text = 'Prune in March.';
const edit = (url: string) => [{ url }, postForm(url, { text }), { url }];

describe('each user gets a page of its own', () => {
  it('if its name is one word that the person has searched for', async () => {
    const { pages, respond } = pagesWith((url) => url.slice(5));
    const { differing, plan } = await recordAndReplay(respond, [{ url: '/?q=pears' }, ...edit('/?id=pears')]);
    expect([differing?.difference, pages.size, pages.get('/?id=pears')], plan).toEqual([undefined, 4, text]);
  });

  it('if only the mark of another user shows that a word is its name', async () => {
    const { pages, respond } = pagesWith(() => 'Pad');
    const { differing, unconfirmed, suspects, plan } = await recordAndReplay(respond, edit('/pads/pears'));
    expect([differing?.difference, unconfirmed, pages.size], plan).toEqual([undefined, [], 3]);
    expect(suspects).toMatchObject([{ request: { method: 'POST' } }]);
  });
});

describe('users who share an item without an id', () => {
  /** Replays a write and a read. Both users write before either reads, and `show` picks the texts that they get. */
  async function race(show: (texts: readonly string[]) => readonly string[]) {
    const texts: string[] = [];
    const waiting: ServerResponse[] = [];
    const site = await openSite(({ method, body }, _, response) => {
      if (method === 'GET') return json(show(texts));
      waiting.push(response);
      if (texts.push(new URLSearchParams(body).get('text')!) % 2 === 1)
        for (const each of waiting.splice(0)) each.end();
      return null;
    });
    return replayed([postForm('/motto', { text }), { url: '/motto', ...json([text]) }], site);
  }

  it('are reported, and the plan keeps the assertion that has noticed', async () => {
    const { differing, plays, plan } = await race((texts) => texts.slice(-1));
    expect(plays).toEqual(['runs two users at once', null]);
    expect(differing?.difference.cause).toContain('the users share one item');
    expect(plan).toMatch(/bodyContains.*\$\{textMark\}/);
  });

  it('are reported even if each reads its own text', async () => {
    let [saved, count] = ['', 0];
    const drafts = new Map<string, string>();
    const site = await openSite(({ method, headers, body }) => {
      if (method === 'GET') return json([drafts.get(headers.cookie!) ?? saved]);
      drafts.set(`visit=${++count}`, (saved = new URLSearchParams(body).get('text')!));
      return { answerHeaders: { 'set-cookie': `visit=${count}` } };
    });
    const { differing } = await replayed(edit('/motto').with(2, { url: '/motto', ...json([text]) }), site);
    expect(differing?.difference.details).toEqual([`its text has replaced the "${text}" of another user`]);
  });

  it('are not confused with users whose items are in a list that lags behind', async () => {
    const { differing } = await race((texts) => (texts.length === 3 ? texts.slice(0, 2) : texts));
    expect(differing).toBeNull();
  });
});

it.each([
  ['has a name with brackets', 'row%5Bid%5D'],
  ['has another name in the list', 'n'],
])('an id that %s is replaced in every request', async (_, name) => {
  const titles = ['Sweep', 'Dust'];
  const saved: string[] = [];
  const respond: Respond = ({ method, url, body }) => {
    const id = Number(url.split('=')[1]);
    if (method === 'GET') return { answer: `<input type=hidden name=pk value=${id}><p>${titles[id - 1]!}</p>` };
    if (url !== '/add') return (saved.push(`${id} ${body}`), {});
    titles.push((JSON.parse(body) as { title: string }).title);
    return { answer: titles.map((title, at) => `<li><a href="?${name}=${at + 1}">${title}</a></li>`).join('') };
  };
  const url = '/?row%5Bid%5D=3';
  const { differing, suspects, plan } = await recordAndReplay(respond, [add, { url }, postJson(url, { pk: 3 })]);
  expect([differing?.difference, suspects], plan).toEqual([undefined, []]);
  expect(
    saved.filter((line) => line.includes('3')),
    plan,
  ).toEqual(['3 {"pk":3}']);
  expect(saved).toContain(`${titles.length} {"pk":${titles.length}}`);
  expect(plan).toContain(`split('${name}=')`);
});
