import { getOrAdd, groupBy } from '../../lib/collections.ts';
import { jsonPathOf, recordOf, textOf } from '../text/json.ts';
import { singular, spaced, wordsOf } from '../text/names.ts';
import { isIdName, withoutIdWord } from '../values/id-names.ts';
import { type ApiDocument, type Fields, keysOf, type Operation, unlessUnreadable } from './document.ts';
import { type Member, membersOf } from './members.ts';
import { Schema } from './schema.ts';

/** Where an operation provides a value that a later operation needs. */
export type IdSource = { readonly producer: Operation } & (
  | { readonly in: 'response'; readonly jsonPath: string; readonly key: string }
  | { readonly in: 'header' | 'headerEnd' | 'request'; readonly key: string }
);

/** Describes the value that a parameter or a field needs. */
interface Wanted {
  /** The words of its name. */
  readonly name: string;
  /** The kind of thing, such as `order`. */
  readonly noun: string;
  readonly isNumeric: boolean;
  readonly description: string;
  /** False for the first of two parameters that name a thing together, such as `owner` in `/repos/{owner}/{repo}`. */
  readonly isLast: boolean;
}

const shapeOf = (path: string): string => path.replace(/\{[^{}]*\}/g, '{}').replace(/(?:\.json)?\/?$/, '');
/** Returns the path up to its last parameter, which names the owner of a collection. */
const scopeOf = (shape: string): string => shape.slice(0, shape.lastIndexOf('}') + 1);
/** Returns the collection in which an operation creates its item: `/orders` for `POST /orders/new`. */
const collectionOf = ({ path }: Operation): string => shapeOf(path).replace(/\/(?:new|create|add)$/, '');
/** Makes `addresses`, `address`, `boxes` and `box` comparable. */
const stem = (words: string): string => singular(words).replace(/(?<=s|x|ch|sh)e$/, '');
const nounOf = (collection: string): string => stem(spaced(collection.split('/').at(-1)!));
const withoutId = (words: string): string => stem(withoutIdWord(words));

/** Finds the operations that provide ids: by `links`, or else by the names of paths and fields. */
export class IdSources {
  readonly #document: ApiDocument;
  readonly #operations: readonly Operation[];
  /** The sources that `links` declare, by `linkKey`. */
  readonly #links = new Map<string, IdSource>();
  readonly #creatorsByNoun: ReadonlyMap<string, readonly Operation[]>;
  readonly #readersByShape: ReadonlyMap<string, readonly Operation[]>;
  readonly #members = new Map<Operation, readonly Member[]>();

  constructor(document: ApiDocument, operations: readonly Operation[]) {
    this.#document = document;
    this.#operations = operations;
    for (const producer of operations) this.#addLinks(producer);
    const nounOfOperation = (each: Operation): string => nounOf(collectionOf(each));
    const creators = operations.filter((each) => each.method === 'POST' && nounOfOperation(each) !== '');
    this.#creatorsByNoun = groupBy(creators, nounOfOperation);
    const readers = operations.filter(({ method }) => method === 'GET');
    this.#readersByShape = groupBy(readers, ({ path }) => shapeOf(path));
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
    const byPath = this.#creators(wanted.noun, collection).filter((producer) =>
      this.#givesSameKind(producer, collection),
    );
    // The items of a list belong to other users, so only GET operations may use their ids.
    const lists = method === 'GET' ? (this.#readersByShape.get(collection) ?? []) : [];
    const isOwn = (producer: Operation): boolean => isFirst && wanted.isLast && collectionOf(producer) === collection;
    return [
      linked,
      ...byPath.filter(isOwn).map((producer) => this.#sourceIn(producer, wanted)),
      ...byName.map((producer) => this.#sourceIn(producer, { ...wanted, noun: named, isLast: true })),
      ...[...byPath, ...lists].map((producer) => this.#sourceIn(producer, wanted)),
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
    // A numeric field named after another kind of thing, such as `milestone`, is an id. The field `rating` in `POST
    // /ratings` is not.
    const creators =
      isIdName(written) || (isNumeric && noun !== nounOf(collection)) ? this.#creators(noun, collection) : [];
    return [linked, ...creators.map((producer) => this.#sourceIn(producer, wanted))].filter(
      (source) => source !== undefined,
    );
  }

  /** Returns the operations that create a `noun` under the same parent as `collection`, the nearest first. */
  #creators(noun: string, collection: string): readonly Operation[] {
    const distance = (producer: Operation): number =>
      collectionOf(producer) === collection
        ? -1
        : Math.abs(scopeOf(collectionOf(producer)).length - scopeOf(collection).length);
    return (this.#creatorsByNoun.get(noun) ?? [])
      .filter((producer) => {
        const scope = scopeOf(collectionOf(producer));
        const isForAdmins = /\/admin\//.test(producer.path) && !collection.includes('/admin/');
        return !isForAdmins && (collection.startsWith(scope) || scope.startsWith(scopeOf(collection)));
      })
      .sort((a, b) => distance(a) - distance(b));
  }

  /** Collections with the same name may be unrelated, so compare the schemas of their responses. */
  #givesSameKind(producer: Operation, collection: string): boolean {
    if (collectionOf(producer) === collection) return true;
    const reader = this.#operations.find(
      ({ method, path }) => method === 'GET' && shapeOf(path).replace(/(?:\/\{\})+$/, '/') === `${collection}/`,
    );
    const [read, given] = [reader, producer].map(
      (each) => each && recordOf(this.#document.responseOf(each).media?.schema).$ref,
    );
    return read === undefined || given === undefined || read === given;
  }

  #sourceIn(producer: Operation, wanted: Wanted): IdSource | undefined {
    const { response, media } = this.#document.responseOf(producer);
    const isEnvelope = (key: string): boolean => stem(spaced(key)) === nounOf(collectionOf(producer));
    const members = getOrAdd(this.#members, producer, () =>
      media ? membersOf(this.#document, media, isEnvelope) : [],
    );
    const [exact, similar] = namesFor(wanted, members);
    const found = find(exact, members);
    if (found !== undefined) return inResponse(producer, found.path);
    const body = producer.method === 'POST' ? unlessUnreadable(() => this.#document.bodyOf(producer)) : null;
    const sent = find(exact, body ? membersOf(this.#document, body.media).filter(({ path }) => path.length === 1) : []);
    const key = sent && String(sent.path[0]);
    if (key !== undefined && !isIdName(key)) return { producer, in: 'request', key };
    const other = find(similar, members);
    if (other !== undefined) return inResponse(producer, other.path);
    if (producer.method !== 'POST' || !wanted.isLast) return undefined;
    const location = Object.keys(recordOf(response.headers)).find((name) => /^location$/i.test(name));
    if (location !== undefined) return { producer, in: 'headerEnd', key: location };
    const required = unlessUnreadable(() => Schema.of(this.#document, body?.media.schema).required);
    if (key !== undefined && required?.has(key) === true) return { producer, in: 'request', key };
    // Frameworks describe a response without a declared type as any JSON.
    return media !== undefined && members.length === 0 && isIdName(wanted.name)
      ? inResponse(producer, ['id'])
      : undefined;
  }

  #addLinks(producer: Operation): void {
    for (const raw of Object.values(recordOf(this.#document.responseOf(producer).response.links))) {
      const { operationId, operationRef, parameters } = this.#document.resolve(raw, true);
      const [, path, method = ''] = keysOf(textOf(operationRef));
      const target = this.#operations.find((each) =>
        operationId === undefined
          ? each.source === `${method.toUpperCase()} ${path ?? ''}`
          : each.fields.operationId === operationId,
      );
      // The plan must not change an item that it has only read, and did not create.
      if (target === undefined || (producer.method === 'GET' && target.method !== 'GET')) continue;
      for (const [name, expression] of Object.entries(recordOf(parameters))) {
        const source = linkedSource(producer, textOf(expression));
        const key = linkKey(target, name.replace(/^(?:path|query)\./, ''), producer.method === 'GET');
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

function inResponse(producer: Operation, path: Member['path']): IdSource {
  return { producer, in: 'response', jsonPath: jsonPathOf(path), key: String(path.at(-1)) };
}

function linkedSource(producer: Operation, expression: string): IdSource | null {
  const [, place, rest = ''] =
    /^\{?\$(response\.body#|response\.header\.|request\.body#)([^{}]+)\}?$/.exec(expression) ?? [];
  if (place === undefined) return null;
  if (place === 'response.header.')
    return { producer, in: /^location$/i.test(rest) ? 'headerEnd' : 'header', key: rest };
  const path = keysOf(rest).map((key) => (/^\d+$/.test(key) ? Number(key) : key));
  return place === 'request.body#' ? { producer, in: 'request', key: String(path.at(-1)) } : inResponse(producer, path);
}

const find = (names: readonly string[], members: readonly Member[]): Member | undefined =>
  names.map((name) => members.find((each) => each.name.replaceAll(' ', '') === name.replaceAll(' ', ''))).find(Boolean);

/** Returns the names that a response may use for the value: first those that certainly mean it, then those that may. */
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
