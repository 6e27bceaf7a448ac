import { randomUUID } from 'node:crypto';
import { type Exchange, postForm, redirect } from './recording.ts';
import type { Answer, Received } from './site.ts';

export const password = 'plum-Tree-88';

/** A site with a login, at which a user adds a shelf and puts a book on it. It takes each name of a shelf once. */
export class Library {
  password = password;
  /** The answer to a new shelf, if the site makes none. */
  refusal: Answer | null = null;
  refusedLogins = 0;
  readonly shelves: { readonly name: string; books: number }[] = [];
  readonly #csrfs = new Set<string>();
  readonly #sessions = new Set<string>();

  readonly respond = ({ method, url, headers, body }: Received): Answer => {
    const form = new URLSearchParams(body);
    const isLoggedIn = this.#sessions.has(headers.cookie ?? '');
    if (url === '/signin' && method === 'POST') return this.#logIn(form);
    if (url === '/signin') return isLoggedIn ? redirect('/desk') : this.#loginForm();
    if (!isLoggedIn) return redirect('/signin');
    if (url === '/desk') return { answer: '<title>Desk</title>' };
    if (url === '/shelves') return this.refusal ?? this.#addShelf(form.get('name')!);
    const shelf = this.shelves[Number(/^\/shelves\/(\d+)\/books$/.exec(url)?.[1]) - 31];
    return shelf === undefined ? { status: 404 } : { answer: JSON.stringify({ books: ++shelf.books }) };
  };

  /** Makes the visit of a person, whose shelf stays. */
  record(): readonly Exchange[] {
    const exchanges: Exchange[] = [];
    let cookie = '';
    const send = (request: Exchange): string => {
      const headers = { ...request.headers, ...(cookie !== '' && { cookie }) };
      const answer = this.respond({ method: 'GET', body: '', ...request, headers });
      exchanges.push({ ...request, headers, ...answer });
      cookie = answer.answerHeaders?.['set-cookie'] ?? cookie;
      return answer.answer ?? '';
    };
    const csrf = /value="(.*?)"/.exec(send({ url: '/signin' }))![1]!;
    send(postForm('/signin', { csrf, user: 'mia', password }));
    send({ url: '/desk' });
    const { id } = JSON.parse(send(postForm('/shelves', { name: 'Sea stories' }))) as { id: number };
    send(postForm(`/shelves/${id}/books`, { copies: '2' }));
    return exchanges;
  }

  #loginForm(message = ''): Answer {
    const csrf = `1${randomUUID()}`;
    this.#csrfs.add(csrf);
    return {
      answer: `<title>Sign in</title>${message}<form method="post"><input type="hidden" name="csrf" value="${csrf}"><input name="user"><input type="password" name="password"></form>`,
    };
  }

  #logIn(form: URLSearchParams): Answer {
    if (!this.#csrfs.delete(form.get('csrf')!) || form.get('password') !== this.password) {
      this.refusedLogins++;
      return this.#loginForm('<p class="error">That is not your password.</p>');
    }
    const cookie = `session=${randomUUID()}`;
    this.#sessions.add(cookie);
    return redirect('/desk', { 'set-cookie': cookie });
  }

  #addShelf(name: string): Answer {
    if (this.shelves.some((shelf) => shelf.name === name)) return { status: 409, answer: 'The name is taken.' };
    return { status: 201, answer: JSON.stringify({ id: 30 + this.shelves.push({ name, books: 0 }) }) };
  }
}
