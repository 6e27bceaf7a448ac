import { graphqlOperations, isCallNumber, isId, type Request, rpcMethodOf, valuesOf } from '../http/request.ts';
import { looksRandom, singular, spaced, wordsOf } from '../text/names.ts';
import { literalOf } from '../text/templates.ts';

/** What the name of a value says about it. */
export interface Meaning {
  /** An id identifies an item permanently. A state, such as a version or a cursor, changes with the item. */
  readonly role: 'id' | 'state' | 'other';
  /** The kind of thing, such as `post` for `comment_post_ID`. Empty if the name does not say. */
  readonly subject: string;
}

const setOf = (words: string): ReadonlySet<string> => new Set(words.split(' '));
const idWords = setOf('id uid uuid guid gid iid pk slug sku key number no nr index ref hash identifier');
const stateWords = setOf('token nonce version revision rev etag cursor');
/** Words of routes and keys that do not say what kind of thing is meant. */
const fillers = setOf(
  'api rest ajax json php html htm aspx jsp cgi graphql data result content edge node variable input payload attribute param body ' +
    'create add new insert save store submit update edit change set delete remove get show view list detail by one for',
);
/** Numbers with these names are counts or choices, not ids. */
const countWords = setOf(
  'page limit offset size count total quantity qty amount price step tab sort position start end from to year month day v q w h x y',
);

/** Returns whether a name can only mean an id, as `order_id` does. `meaningOf` also accepts names such as `key`. */
export const isIdName = (name: string): boolean => /^(?:ids?|uuids?|guid|pk)$/.test(wordsOf(name).at(-1) ?? '');

export const isCountName = (name: string): boolean => countWords.has(wordsOf(name).at(-1) ?? '');

/** Returns `order` for `order id`. */
export const withoutIdWord = (words: string): string => words.replace(/ ?\b(?:ids?|uuids?|pk)$/, '');

const lastNoun = (words: readonly string[]): string =>
  words.map(singular).findLast((word) => !fillers.has(word) && /^(?!v\d)[a-z]/.test(word)) ?? '';

/** Returns the last meaningful noun in a list of keys or path segments: `order` for `api`, `orders`, `create`. */
export const subjectOf = (names: readonly string[]): string =>
  lastNoun(names.filter((name) => !isId(name)).flatMap(wordsOf));

/** Returns the kind of item that a request is about, from its operation, its query's route or its path. */
export function subjectOfRequest(request: Request): string {
  const route = request.query.find(({ name }) => /route$|^(?:r|action|path)$/i.test(name))?.value ?? '';
  const operations = graphqlOperations(request).map(({ name }) => spaced(name));
  const method = rpcMethodOf(request);
  return subjectOf([
    ...request.path.split('/'),
    ...route.split('/'),
    ...operations,
    ...(method.length > 1 ? method.slice(0, -1) : method).map(spaced),
  ]);
}

/** Interprets a name. `owner` is the subject of a bare `id`. In a URL, a noun alone names an id: `/issues/7`. */
export function meaningOf(name: string, owner: string, isInAddress = false): Meaning {
  // The arguments and the result of a call have positions instead of names.
  if (/^(?:params|args|result)$/.test(name)) return { role: 'id', subject: owner };
  const words = wordsOf(name);
  const last = singular(words.at(-1) ?? '');
  if (stateWords.has(last)) return { role: 'state', subject: last };
  if (idWords.has(last)) return { role: 'id', subject: lastNoun(words.slice(0, -1)) || owner };
  // Names that end in `id` without a separator, such as `postid` and `nid`.
  const [, stem] = /^(?!.*(?:val|gr|andro|av|sol|rap|hybr|pa|m)id$)([a-z]+)id$/.exec(last) ?? [];
  if (stem !== undefined) return { role: 'id', subject: stem };
  if (isCountName(name)) return { role: 'other', subject: '' };
  return { role: isInAddress ? 'id' : 'other', subject: lastNoun(words) || (isInAddress ? owner : '') };
}

/** Compares two subjects. A single letter matches a word that begins with it, as in `?p=5` for a post. */
export const isSameSubject = (one: string, other: string): boolean =>
  one !== '' && other !== '' && (one === other || one === other[0] || other === one[0]);

/** Matches numbers, codes such as `PRJ-7`, and random texts, but not words such as `v2`, `oauth2` and `2fa`. */
export const looksLikeId = (value: string): boolean =>
  /^(?!0+$)\d+$|^[A-Z]+-\d+$/.test(value) ||
  (looksRandom(value) && isId(value) && !value.includes('/')) ||
  /^(?=.*\d[a-z])(?=.*[a-z]\d)[a-z\d]{4,}$/i.test(value);

/** A word or a number within a longer text, such as an address, a script or XML. */
export interface Part {
  readonly value: string;
  readonly index: number;
  /** The name of the value, if the previous word is one, as in `issues/7`, `id=7`, `"id": 7` and `<id>7`. */
  readonly name: string;
  /** The word before the name. */
  readonly owner: string;
  readonly isInAddress: boolean;
}

const word = /[\p{L}\d_~%-]+(?:\.[\p{L}\d_~%-]+)*/gu;
const afterName = /^(?:\\?\/|[>[]|\\?["']? ?[:=] ?\\?["']?)$/;

/** Splits a text into its words. `7.json` and `comment-7` also yield their number. */
export function* partsOf(text: string): Generator<Part> {
  let [previous, beforePrevious, end] = ['', '', 0];
  for (const { 0: value, index } of text.matchAll(word)) {
    const gap = text.slice(end, index);
    const name = afterName.test(gap) ? previous : '';
    const isInAddress = gap.endsWith('/') || (gap === '=' && /[?&#;]/.test(text[end - name.length - 1] ?? ''));
    yield { value, index, name, owner: beforePrevious, isInAddress };
    const [, prefix = '', number] = /^(?:([a-z_-]+?)[_-])?(\d+)(?:\.[a-z]{2,5})?$/i.exec(value) ?? [];
    const inner = { name: prefix || name, owner: name, isInAddress: true };
    if (number !== undefined && number !== value)
      yield { value: number, index: index + value.indexOf(number), ...inner };
    [previous, beforePrevious, end] = [value, previous, index + value.length];
  }
}

/** Lists the hard-coded values that look like ids, such as `posts/5`, in a request whose values are templates. */
export function fixedIdsIn(request: Request): readonly string[] {
  const isFixedId = (value: string, name: string, isInPath: boolean): boolean =>
    looksLikeId(value) && (meaningOf(name, '', isInPath).role === 'id' || /^[\da-f]{8}-[\da-f-]{27}$/i.test(value));
  return valuesOf(request).flatMap(([template, place]) => {
    const { in: where, name } = place;
    const text = literalOf(template) ?? '';
    const isInAddress = where === 'path' || (where === 'query' && name.length === 1);
    if (/^(?:referer|user-agent|origin)$/i.test(name) || isCallNumber(request, place)) return [];
    if (isFixedId(text, name, isInAddress)) return [`${name}${where === 'path' ? '/' : '='}${text}`];
    const parts = [...partsOf(text.replace(/^https?:\/\/[^/]*/, ''))].filter(
      (part) => part.value !== text && part.name !== '',
    );
    const isRoute = /^(?:https?:|\/)\S*$/.test(text);
    return parts.flatMap((part) =>
      isFixedId(part.value, part.name, isRoute && part.isInAddress)
        ? [`${part.name}${isRoute ? '/' : '='}${part.value}`]
        : [],
    );
  });
}
