import { logoutWords } from '../http/request.ts';
import { jsonPathOf, textOf } from '../text/json.ts';
import { spaced } from '../text/names.ts';
import { isAccountPasswordName } from '../values/secrets.ts';
import { type ApiDocument, type Operation, unlessUnreadable } from './document.ts';
import { type Member, membersOf } from './members.ts';

/** An operation that takes a user and a password. */
export interface Login {
  readonly operation: Operation;
  /** The names of the fields for the user and the password, as `spaced` returns them. */
  readonly user: string;
  readonly password: string;
  /** The extraction that finds the token in the response, or null if the response shows none. */
  readonly token: Readonly<Record<string, string>> | null;
}

/** These patterns match names as `spaced` returns them, the best first. */
const userFields = [
  /^user ?name$/,
  /^(?:login|user|identifier|identity|account)(?: name| id)?$/,
  /e ?mail/,
  /^name$|phone/,
];
const tokenFields = [
  /^access ?token$/,
  /^(?:(?:auth|authentication|bearer|jwt|api|session) )?token$/,
  /^(?:jwt|access|id token|key|api key)$/,
];

const wordsAbout = ({ path, fields }: Operation): string => spaced(`${path} ${textOf(fields.operationId)}`);

export const endsLogin = (operation: Operation): boolean => logoutWords.test(wordsAbout(operation));

export const renewsToken = (operation: Operation): boolean =>
  /\brefresh\b/.test(wordsAbout(operation)) && /\b(?:token|auth|jwt|session)\b/.test(wordsAbout(operation));

/** Lists the parameters and the fields of the body. */
export function inputsOf(document: ApiDocument, operation: Operation): readonly string[] {
  const read = (): readonly string[] => [
    ...document.parametersOf(operation).map(({ name }) => spaced(textOf(name))),
    ...membersOf(document, document.bodyOf(operation)?.media ?? {}).map(({ key }) => key),
  ];
  return unlessUnreadable(read) ?? [];
}

/** Returns the operations that log in, the most usual one first. */
export function loginsOf(document: ApiDocument): readonly Login[] {
  const logins = document.operations.flatMap((operation): Login[] => {
    const words = wordsAbout(operation);
    const isNamedSo = /\b(?:log ?[io]n|sign ?in|tokens?|sessions?|auth|authenticate|authentication|jwt)\b/.test(words);
    const isOther = /\b(?:regist\w+|sign ?up|reset|change|forgot|recover\w*|verify|confirm|update)\b/.test(words);
    const createsUser = /users?\/?$/.test(operation.path) && !/log ?in|sign ?in/.test(words);
    const isPlain = ['POST', 'GET'].includes(operation.method) && !operation.path.includes('{');
    if (!isNamedSo || isOther || createsUser || !isPlain) return [];
    const inputs = inputsOf(document, operation);
    const password = inputs.find(isAccountPasswordName);
    const user = userFields.map((pattern) => inputs.find((name) => pattern.test(name))).find(Boolean);
    return password === undefined || user === undefined
      ? []
      : [{ operation, user, password, token: tokenIn(document, operation) }];
  });
  const rank = ({ operation, token }: Login): number =>
    (token === null ? 4 : 0) + (/admin/.test(operation.path) ? 2 : 0) + (operation.method === 'GET' ? 1 : 0);
  return logins.sort((a, b) => rank(a) - rank(b));
}

function tokenIn(document: ApiDocument, operation: Operation): Login['token'] {
  const { response, media } = document.responseOf(operation);
  const members = membersOf(document, media ?? {});
  const found = tokenFields
    .map((pattern) => members.find(({ key, name }: Member) => pattern.test(key) && !/refresh|csrf/.test(name)))
    .find(Boolean);
  if (found !== undefined) return { type: 'jsonPath', jsonPath: jsonPathOf(found.path) };
  const header = Object.keys(response.headers ?? {}).find((name) => /^(?:x-)?(?:auth-|access-)?token$/i.test(name));
  return header === undefined ? null : { type: 'header', header };
}
