// Draws a browser's recording of a visit to a site with pages, a JSON API and forms.
import { type Exchange, har, postForm, postJson } from '../../integration/import/recording.ts';
import type { Random } from '../../simulation/world/random.ts';
import { hex, kinds, phrase, several, upTo } from './words.ts';

interface Item {
  readonly id: number;
  readonly uuid: string;
  readonly title: string;
  readonly price: number;
  readonly owner: { readonly id: number; readonly name: string };
}

/** Most entries of a recording are images and scripts, which do not become steps. */
const staticShare = 0.88;

/** Returns a HAR file. Its requests reuse tokens and ids from earlier responses, and its pages repeat the user's input. */
export function drawRecording(random: Random, entries: number): string {
  const visit = new Visit(random);
  const exchanges = [visit.page(), visit.login()];
  const actions = ['page', 'page', 'list', 'list', 'item', 'item', 'form', 'create'] as const;
  while (exchanges.length < entries)
    exchanges.push(random.chance(staticShare) ? visit.staticFile() : visit[random.pick(actions)]());
  let atMs = 0;
  const timed = exchanges.map((exchange) => {
    atMs += random.chance(0.05) ? random.between(1_000, 6_000) : random.between(5, 150);
    return { ...exchange, atMs, tookMs: random.between(10, 120), headers: { ...visit.headers, ...exchange.headers } };
  });
  return JSON.stringify(har(timed), null, 2);
}

class Visit {
  readonly headers: Record<string, string>;
  readonly #random: Random;
  readonly #token: string;
  readonly #items: Readonly<Record<string, Item[]>>;
  /** The person chooses among the items that a response has shown. */
  readonly #seen: { readonly kind: string; readonly item: Item }[] = [];
  #csrf = '';

  constructor(random: Random) {
    this.#random = random;
    this.#token = hex(random, 48);
    this.#items = Object.fromEntries(kinds.map((kind) => [kind, several(200, () => this.#newItem())]));
    this.headers = { 'user-agent': 'Mozilla/5.0 (X11; Linux x86_64) Chrome/140.0', 'accept-language': 'en' };
  }

  /** A page has 20 to 100 kB. */
  page(): Exchange {
    const random = this.#random;
    const { kind, items } = this.#show(40 + upTo(random, 160));
    this.#csrf = hex(random, 32);
    const rows = items.map(
      ({ id, uuid, title, price, owner }) =>
        `<tr class="row" data-uuid="${uuid}"><td><input type="checkbox" name="selected" value="${id}"></td>` +
        `<td><a class="title" href="/${kind}/${id}">${title}</a></td><td class="price">${price}</td>` +
        `<td><a href="/people/${owner.id}?tab=${kind}">${owner.name}</a></td><td><p>${phrase(random, 25)}</p></td></tr>\n`,
    );
    const answer =
      `<!doctype html><html><head><title>All ${kind}</title></head><body><h1>All ${kind}</h1>` +
      `<form method="post"><input type="hidden" name="csrf_token" value="${this.#csrf}">` +
      `<table>${rows.join('')}</table></form></body></html>`;
    const headers = { accept: 'text/html', 'sec-fetch-dest': 'document', 'sec-fetch-mode': 'navigate' };
    return { url: `/${kind}?page=${1 + upTo(random, 9)}`, headers, answer };
  }

  login(): Exchange {
    const sent = postJson('/api/login', { user: 'ada@shop.example', password: 'correct horse', csrf: this.#csrf });
    const answerHeaders = { 'set-cookie': `session=${hex(this.#random, 32)}; Path=/` };
    return { ...sent, answerHeaders, answer: JSON.stringify({ accessToken: this.#token }) };
  }

  list(): Exchange {
    const { kind, items } = this.#show(20 + upTo(this.#random, 80));
    return this.#api({ url: `/api/${kind}?limit=${items.length}` }, { total: 200, items });
  }

  item(): Exchange {
    const { kind, item } = this.#choose();
    const url = `/api/${kind}/${this.#random.pick([item.id, item.uuid])}`;
    return this.#api({ url }, { ...item, description: phrase(this.#random, 200) });
  }

  form(): Exchange {
    const { kind, item } = this.#choose();
    const comment = phrase(this.#random, 5);
    const sent = postForm(`/${kind}/${item.id}/comments`, { csrf_token: this.#csrf, comment });
    return { ...sent, answer: `<html><head><title>Saved</title></head><body><p>${comment}</p></body></html>` };
  }

  create(): Exchange {
    const { kind, item: parent } = this.#choose();
    const item = this.#newItem();
    this.#items[kind]!.unshift(item);
    this.#seen.push({ kind, item });
    const sent = postJson(`/api/${kind}`, { title: item.title, price: item.price, parentId: parent.id });
    return { ...this.#api(sent, item), status: 201 };
  }

  staticFile(): Exchange {
    const random = this.#random;
    const [ending, type, answer] = random.chance(0.2)
      ? ['js', 'text/javascript', `show("${phrase(random, 200)}");\n`.repeat(30)]
      : ['png', 'image/png', hex(random, 100).repeat(100)];
    return { url: `/static/${hex(random, 12)}.${ending}`, answerHeaders: { 'content-type': type }, answer };
  }

  #api(sent: Exchange, answer: object): Exchange {
    const headers = { ...sent.headers, accept: 'application/json', authorization: `Bearer ${this.#token}` };
    return { ...sent, headers, answer: JSON.stringify(answer) };
  }

  #show(count: number): { readonly kind: string; readonly items: readonly Item[] } {
    const kind = this.#random.pick(kinds);
    const items = this.#items[kind]!.slice(0, count);
    this.#seen.push(...items.map((item) => ({ kind, item })));
    return { kind, items };
  }

  #choose(): { readonly kind: string; readonly item: Item } {
    return this.#random.pick(this.#seen.slice(-300));
  }

  #newItem(): Item {
    const random = this.#random;
    return {
      id: 1 + upTo(random, 90_000),
      uuid: [8, 4, 4, 4, 12].map((length) => hex(random, length)).join('-'),
      title: phrase(random, 3),
      price: upTo(random, 10_000) / 100,
      owner: { id: 1 + upTo(random, 30), name: phrase(random, 2) },
    };
  }
}
