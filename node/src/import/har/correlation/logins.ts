import type { Omissions } from '../../omissions.ts';
import { changesSomething, graphqlOperations, type Place, valuesOf } from '../../http/request.ts';
import { bodyOf, type Response } from '../../http/response.ts';
import { isPasswordName } from '../../values/secrets.ts';
import type { Entry } from '../entries.ts';

/** Recognizes the passwords and the logins of a recording. */
export class Logins {
  readonly #omissions: Omissions;
  /** The names of the password inputs. A page may give them any name. */
  readonly #fields = new Set<string>();
  readonly #logins: Entry[] = [];
  #isOnLoginPage = false;

  constructor(entries: readonly Entry[], omissions: Omissions) {
    this.#omissions = omissions;
    for (const entry of entries) {
      if (this.#logsIn(entry)) this.#logins.push(entry);
      this.#received(entry.response);
    }
  }

  has({ response }: Entry): boolean {
    return this.#logins.some((login) => login.response.number === response.number);
  }

  /** Everything that the logins send, such as the name of the account. */
  get values(): readonly string[] {
    return this.#logins.flatMap(({ request }) => valuesOf({ ...request, path: '' })).map(([value]) => value);
  }

  isPassword({ in: where, name }: Place): boolean {
    const isOfInput = ['field', 'json', 'number'].includes(where) && this.#fields.has(name);
    return isOfInput || (where !== 'path' && isPasswordName(name) && !/secret$/i.test(name));
  }

  /** Returns whether a request logs in. Creating an account or changing a password is not a login. */
  #logsIn({ request, isNavigation, source }: Entry): boolean {
    const passwords = valuesOf(request).filter(([value, place]) => value !== '' && this.isPassword(place));
    if (this.#isOnLoginPage && request.body !== null && changesSomething(request)) {
      this.#isOnLoginPage = false;
      // A script may send the password under any name.
      if (passwords.length === 0 && !isNavigation)
        this.#omissions.note(
          'requests from a login page in which no password was found; check that the plan contains no password',
          source,
        );
    }
    const route = `${request.path} ${graphqlOperations(request)[0]?.name ?? ''}`;
    const makesAccount = /regist|sign.?up|join|creat|\/new\b|\/(?:users|accounts)\/? /i.test(route);
    return passwords.length === 1 && (!makesAccount || /session|token|log.?in/i.test(route));
  }

  #received(response: Response): void {
    const inputs = bodyOf(response).html?.elements('input[type=password]');
    if (inputs === undefined) return;
    for (const { attribs } of inputs) this.#fields.add(attribs.name ?? attribs.id ?? 'password');
    this.#isOnLoginPage = inputs.length > 0;
  }
}
