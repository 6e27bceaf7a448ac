import { getOrAdd, groupBy } from '../collections.ts';
import { jsonPathOf, recordOf, textOf } from '../text/json.ts';
import { singular, spaced, wordsOf } from '../text/names.ts';
import { isIdName, withoutIdWord } from '../values/id-names.ts';
import { type ApiDocument, type Fields, keysOf, type Operation, unlessUnreadable } from './document.ts';
import { type Member, membersOf } from './members.ts';
import { Schema } from './schema.ts';

/** Where an operation has the value that a later one needs. */
export type IdSource = { readonly giver: Operation } & (
  | { readonly in: 'response'; readonly jsonPath: string; readonly key: string }
  | { readonly in: 'header' | 'end of header' | 'request'; readonly key: string }
);

/** What a parameter or a field asks for. */
interface Wanted {
  /** The words of its name. */
  readonly name: string;
  /** The kind of thing, such as `order`. */
  readonly noun: string;
  readonly isNumeric: boolean;
  readonly description: string;
  /** False for the first of two parameters that name a thing together, as in `/repos/{owner}/{repo}`. */
  readonly isLast: boolean;
}

const shapeOf = (path: string): string => path.replace(/\{[^{}]*\}/g, '{}').replace(/(?:\.json)?\/?$/, '');
/** Returns the path up to its last parameter, which names the owner of a collection. */
const scopeOf = (shape: string): string => shape.slice(0, shape.lastIndexOf('}') + 1);
/** `POST /orders/new` creates in `/orders`. */
const collectionOf = ({ path }: Operation): string => shapeOf(path).replace(/\/(?:new|create|add)$/, '');
/** Makes `addresses`, `address`, `boxes` and `box` comparable. */
const stem = (words: string): string => singular(words).replace(/(?<=s|x|ch|sh)e$/, '');
const nounOf = (collection: string): string => stem(spaced(collection.split('/').at(-1)!));
const withoutId = (words: string): string => stem(withoutIdWord(words));

/** Finds the operations that give ids: by `links`, or else by the names of paths and fields. */
export class IdSources {
  readonly #document: ApiDocument;
  readonly #operations: readonly Operation[];
  /** By `linkKey`. */
  readonly #links = new Map<string, IdSource>();
  readonly #creatorsByNoun: ReadonlyMap<string, readonly Operation[]>;
  readonly #members = new Map<Operation, readonly Member[]>();

  constructor(document: ApiDocument, operations: readonly Operation[]) {
    this.#document = document;
    this.#operations = operations;
    for (const giver of operations) this.#addLinks(giver);
    const nounOfOperation = (each: Operation): string => nounOf(collectionOf(each));
    const creators = operations.filter((each) => each.method === 'POST' && nounOfOperation(each) !== '');
    this.#creatorsByNoun = groupBy(creators, nounOfOperation);
  }

  has(operation: Operation): boolean {
    return this.#operations.includes(operation);
  }

  /** Returns whether `links` give a parameter its value. */
  isLinked(operation: Operation, name: string): boolean {
    return this.#links.has(linkKey(operation, name));
  }

  /** Returns the sources for a parameter in the path, the best first. */
  ofParameter(operation: Operation, parameter: Fields): readonly IdSource[] {
    const { path, method } = operation;
    const written = textOf(parameter.name);
    const schema = Schema.of(this.#document, parameter.schema);
    const at = path.indexOf(`{${written}}`);
    const collection = shapeOf(path.slice(0, at)).replace(/(?:\/\{\})+$/, '');
    const wanted: Wanted = {
      name: spaced(written),
      noun: nounOf(collection),
      isNumeric: schema.isNumeric,
      description: textOf(parameter.description),
      isLast: !path.startsWith('/{', at + written.length + 2),
    };
    const linked = this.#links.get(linkKey(operation, written)) ?? this.#links.get(linkKey(operation, written, true));
    if (schema.choices !== null) return linked ? [linked] : [];
    const isFirst = shapeOf(path.slice(0, at)) === collection;
    const named = withoutId(wanted.name);
    // In `/orders/{shop_id}/{id}` and `/reports/{order_id}`, the name says more than the path.
    const byName = named === wanted.noun || !isIdName(written) ? [] : this.#creators(named, collection);
    const byPath = this.#creators(wanted.noun, collection).filter((giver) => this.#givesSameKind(giver, collection));
    // What a list returns belongs to somebody else, so it is only read.
    const lists = this.#operations.filter(
      (each) => method === 'GET' && each.method === 'GET' && shapeOf(each.path) === collection,
    );
    const isOwn = (giver: Operation): boolean => isFirst && wanted.isLast && collectionOf(giver) === collection;
    return [
      linked,
      ...byPath.filter(isOwn).map((giver) => this.#sourceIn(giver, wanted)),
      ...byName.map((giver) => this.#sourceIn(giver, { ...wanted, noun: named, isLast: true })),
      ...[...byPath, ...lists].map((giver) => this.#sourceIn(giver, wanted)),
    ].filter((source) => source !== undefined);
  }

  /** Returns the sources for a field of the query or the body, such as `order_id`, the best first. */
  ofField(operation: Operation, written: string, isNumeric: boolean): readonly IdSource[] {
    const linked = this.#links.get(linkKey(operation, written));
    const collection = shapeOf(operation.path);
    const name = spaced(written);
    const isOwnId = withoutId(name) === '' && operation.method !== 'POST';
    const noun = isOwnId ? nounOf(collection) : withoutId(name);
    const wanted = { name: isIdName(written) ? singular(name) : 'id', noun, isNumeric, description: '', isLast: true };
    // A number that is called `milestone` is an id, but one that is called `rating` in `POST /ratings` is not.
    const creators =
      isIdName(written) || (isNumeric && noun !== nounOf(collection)) ? this.#creators(noun, collection) : [];
    return [linked, ...creators.map((giver) => this.#sourceIn(giver, wanted))].filter((source) => source !== undefined);
  }

  /** Returns the operations that create such things for the owner of `collection`, the nearest first. */
  #creators(noun: string, collection: string): readonly Operation[] {
    const distance = (giver: Operation): number =>
      collectionOf(giver) === collection
        ? -1
        : Math.abs(scopeOf(collectionOf(giver)).length - scopeOf(collection).length);
    return (this.#creatorsByNoun.get(noun) ?? [])
      .filter((giver) => {
        const scope = scopeOf(collectionOf(giver));
        const isForAdmins = /\/admin\//.test(giver.path) && !collection.includes('/admin/');
        return !isForAdmins && (collection.startsWith(scope) || scope.startsWith(scopeOf(collection)));
      })
      .sort((a, b) => distance(a) - distance(b));
  }

  /** Things of one name in two places may be unrelated, which the schemas of the responses show. */
  #givesSameKind(giver: Operation, collection: string): boolean {
    if (collectionOf(giver) === collection) return true;
    const reader = this.#operations.find(
      ({ method, path }) => method === 'GET' && shapeOf(path).replace(/(?:\/\{\})+$/, '/') === `${collection}/`,
    );
    const [read, given] = [reader, giver].map(
      (each) => each && recordOf(this.#document.responseOf(each).media?.schema).$ref,
    );
    return read === undefined || given === undefined || read === given;
  }

  #sourceIn(giver: Operation, wanted: Wanted): IdSource | undefined {
    const { response, media } = this.#document.responseOf(giver);
    const isEnvelope = (key: string): boolean => stem(spaced(key)) === nounOf(collectionOf(giver));
    const members = getOrAdd(this.#members, giver, () => (media ? membersOf(this.#document, media, isEnvelope) : []));
    const inResponse = (path: Member['path']): IdSource => ({
      giver,
      in: 'response',
      jsonPath: jsonPathOf(path),
      key: String(path.at(-1)),
    });
    const [exact, similar] = namesFor(wanted, members);
    const found = find(exact, members);
    if (found !== undefined) return inResponse(found.path);
    const body = giver.method === 'POST' ? unlessUnreadable(() => this.#document.bodyOf(giver)) : null;
    const sent = find(exact, body ? membersOf(this.#document, body.media).filter(({ path }) => path.length === 1) : []);
    const key = sent && String(sent.path[0]);
    if (key !== undefined && !isIdName(key)) return { giver, in: 'request', key };
    const other = find(similar, members);
    if (other !== undefined) return inResponse(other.path);
    if (giver.method !== 'POST' || !wanted.isLast) return undefined;
    const location = Object.keys(recordOf(response.headers)).find((name) => /^location$/i.test(name));
    if (location !== undefined) return { giver, in: 'end of header', key: location };
    const required = unlessUnreadable(() => Schema.of(this.#document, body?.media.schema).required);
    if (key !== undefined && required?.has(key) === true) return { giver, in: 'request', key };
    // Frameworks describe a response without a declared type as any JSON.
    return media !== undefined && members.length === 0 && isIdName(wanted.name) ? inResponse(['id']) : undefined;
  }

  #addLinks(giver: Operation): void {
    for (const raw of Object.values(recordOf(this.#document.responseOf(giver).response.links))) {
      const { operationId, operationRef, parameters } = this.#document.resolve(raw, true);
      const [, path, method = ''] = keysOf(textOf(operationRef));
      const target = this.#operations.find((each) =>
        operationId === undefined
          ? each.source === `${method.toUpperCase()} ${path ?? ''}`
          : each.fields.operationId === operationId,
      );
      // What another operation only reads is not this plan's to change.
      if (target === undefined || (giver.method === 'GET' && target.method !== 'GET')) continue;
      for (const [name, expression] of Object.entries(recordOf(parameters))) {
        const source = linkedSource(giver, textOf(expression));
        const key = linkKey(target, name.replace(/^(?:path|query)\./, ''), giver.method === 'GET');
        if (source !== null && !this.#links.has(key)) this.#links.set(key, source);
      }
    }
  }
}

/** A link to `GET /orders/{id}` also serves the other operations at and below that path. */
function linkKey({ path, source }: Operation, name: string, isOnlyFor = false): string {
  const at = path.indexOf(`{${name}}`);
  return at === -1 || isOnlyFor ? `${source} ${name}` : shapeOf(path.slice(0, at));
}

function linkedSource(giver: Operation, expression: string): IdSource | null {
  const [, place, rest = ''] =
    /^\{?\$(response\.body#|response\.header\.|request\.body#)([^{}]+)\}?$/.exec(expression) ?? [];
  if (place === undefined) return null;
  if (place === 'response.header.')
    return { giver, in: /^location$/i.test(rest) ? 'end of header' : 'header', key: rest };
  const path = keysOf(rest).map((key) => (/^\d+$/.test(key) ? Number(key) : key));
  const key = String(path.at(-1));
  return place === 'request.body#'
    ? { giver, in: 'request', key }
    : { giver, in: 'response', jsonPath: jsonPathOf(path), key };
}

const find = (names: readonly string[], members: readonly Member[]): Member | undefined =>
  names.map((name) => members.find((each) => each.name.replaceAll(' ', '') === name.replaceAll(' ', ''))).find(Boolean);

/** Returns the names under which a response may have the value: those that clearly mean it, and those that may. */
function namesFor(
  { name, noun, isNumeric, description, isLast }: Wanted,
  members: readonly Member[],
): readonly [string[], string[]] {
  const word = wordsOf(name).at(-1) ?? '';
  const ids = ['id', `${noun} id`, 'uuid', 'uid', 'pk'];
  const texts = ['slug', 'login', 'username', 'name', 'key', 'code', 'handle'];
  const inObject = (isNumeric ? ['id'] : [...texts, 'id']).map((key) => `${word} ${key}`);
  if (!isLast) return [[name, ...inObject], []];
  const isThing = stem(word) === noun || noun.startsWith(word) || word.startsWith(noun);
  const exact = [name, ...(isThing ? [] : [word]), `${noun} ${word}`];
  if (isIdName(name)) return [exact, [...ids, 'key', 'slug', 'number', 'code']];
  if (/^(?:index|number|num|no|nr|iid)$/.test(word)) return [exact, ['number', 'index', 'iid', 'num', ...ids]];
  if (/name$|^(?:slug|login|key|code|handle)$/.test(word)) return [exact, ['name', ...texts]];
  if (!isThing) return [[...exact, ...inObject], []];
  const hasTextId = find(ids, members)?.isNumeric === false;
  const isId =
    isNumeric || (/\b(?:id|name|slug)\b/i.exec(description)?.[0].toLowerCase() ?? (hasTextId ? 'id' : '')) === 'id';
  const named = [`${noun} name`, ...texts];
  return [isNumeric ? [] : [name], isId ? [...ids, 'number', ...named] : [...named, ...ids]];
}
