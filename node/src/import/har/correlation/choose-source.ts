import type { Place } from '../../http/request.ts';
import type { Response } from '../../http/response.ts';
import type { DraftStep } from '../../plan/draft-plan.ts';
import { looksRandom, wordsOf } from '../../text/names.ts';
import { isSameSubject, looksLikeId, type Meaning } from '../../values/id-names.ts';
import { type Mark, type Occurrence, showsOwn } from '../../values/marks.ts';
import type { Locator } from './locators.ts';
import type { Mention } from './mentions.ts';

/** A response that later requests may take values from. */
export interface Producer {
  /** The position of the response in the recording. */
  readonly position: number;
  readonly step: DraftStep;
  readonly response: Response;
  /**
   * The responses to the same request during a replay. `isStillThere` says whether all of them still have a given
   * mention.
   */
  readonly played: readonly Response[];
  readonly isStillThere: (mention: Mention) => boolean;
  /** The latest request up to this response that changed something, not counting logins. */
  readonly change: { readonly subject: string; readonly mark: Mark | undefined } | null;
  /** Where the response shows the texts that the user has typed. */
  readonly typed: readonly Occurrence[];
  /** Whether this is the response to `change`. */
  readonly isOfChange: boolean;
}

export interface Source extends Mention {
  readonly producer: Producer;
  /** Returns unchecked locators that find the value's row by a mark. */
  readonly rows: () => readonly Locator[];
}

/** A place where a request sends a value. */
export interface Use extends Meaning {
  readonly value: string;
  readonly place: Place;
  /** Whether the name is a bare `id`, so that only the request's URL says what the value identifies. */
  readonly isBare: boolean;
  /** Whether the value contains a typed text, as a slug does. */
  readonly isSlug?: boolean;
}

export interface Choice {
  readonly source: Source;
  readonly locator: Locator;
}

const sameName = (one: string, other: string): boolean => one !== '' && wordsOf(one).join() === wordsOf(other).join();

/** Returns whether a source and a use name the same thing. A short value such as 7 may match by chance. */
export function agrees(source: Pick<Mention, 'name' | keyof Meaning>, { role, subject, place, value }: Use): boolean {
  if (role === 'state' || source.role === 'state') return role === source.role && subject === source.subject;
  // `comments=1` turns an option on, whereas `comments/1` has an id.
  const isSwitch = (name: string): boolean => value === '1' && place.in !== 'number' && /(?<!id)s$/i.test(name);
  if (source.role === 'id' && isSameSubject(source.subject, subject))
    return place.in === 'path' || !isSwitch(place.name);
  if (role === 'id' && source.subject === subject && subject !== '') return !isSwitch(source.name);
  if (looksLikeId(place.name)) return false;
  return (
    sameName(source.name, place.name) &&
    (role !== 'id' || source.subject === '' || subject === '' || place.in === 'path')
  );
}

/** Chooses the source of a value that is too random to match by chance. `sources` are in recorded order. */
export function chooseForRandom(use: Use, sources: readonly Source[]): Choice | null {
  const isId = use.role !== 'state' && sources.some(({ role, kind }) => role === 'id' && kind !== 'text');
  // An id comes from the request that created it. A token may be renewed, so it comes from the latest response.
  const ordered = isId ? sources : latestFirst(sources);
  const named = isId ? [] : ordered.filter((source) => sameName(source.name, use.place.name));
  const candidates = [...named, ...ordered.filter(({ kind }) => kind !== 'text'), ...ordered];
  // A value in unstructured text may be in a list that had only one row in the recording.
  const alone = firstDirect(candidates, true);
  const own = use.role !== 'state' && (alone?.source.kind ?? 'text') === 'text' ? fromOwnRow(sources) : null;
  if (own !== null) return own;
  const direct = isId ? alone : (firstDirect(candidates, false) ?? firstDirect(candidates, false, true));
  return direct ?? fromList(use, sources) ?? firstDirect(candidates, false);
}

/** Chooses where a number, a code or a word comes from, among the sources whose names agree with its use. */
export function chooseForShort(use: Use, sources: readonly Source[]): Choice | null {
  const isState = use.role === 'state';
  const isNamedAsId = ({ role }: Source): boolean => role !== 'other' || use.role === 'id';
  // An id in the response to a change is the new item's id, even if an earlier page had the same number.
  const created = sources.filter(
    ({ producer, isListed }) => !isListed && producer.isOfChange && producer.change!.subject === use.subject,
  );
  const { change } = (created[0] ?? sources[0]!).producer;
  const isLikely = (source: Source): boolean => {
    if (!isNamedAsId(source))
      return source.isHidden === true && change !== null && looksLikeId(use.value) && use.subject !== '';
    // A word counts only if its field is named like an id, because the site's fixed links contain words too.
    if (source.kind === 'field') return source.role !== 'other' || looksLikeId(use.value);
    return source.kind !== 'choice' && change !== null && (looksLikeId(use.value) || use.isSlug === true);
  };
  const ordered = isState || use.role === 'other' ? latestFirst(sources) : [...new Set([...created, ...sources])];
  const isOwn = (source: Source): boolean => isLikely(source) || !source.producer.isStillThere(source);
  return firstChanged(ordered.filter(isOwn)) ?? firstDirect(ordered.filter(isLikely), true) ?? fromList(use, sources);
}

/**
 * Chooses a source by the value alone, whatever its name: one that had another value in a replay, or before a replay
 * the id that a change has returned.
 */
export function chooseByValue(sources: readonly Source[]): Choice | null {
  const created = sources.filter(({ role, producer }) => role === 'id' && producer.isOfChange);
  const ordered = [...new Set([...latestFirst(created), ...sources.filter(({ role }) => role === 'id'), ...sources])];
  const unplayed = created.filter(({ producer }) => producer.played.length === 0);
  const rows = sources.filter(({ role, producer }) => role === 'id' && producer.played.length > 0);
  return firstChanged(ordered) ?? firstDirect(unplayed, true) ?? fromNewestRow(rows);
}

/** Returns the first source in whose place a replay has found another value. */
function firstChanged(sources: readonly Source[]): Choice | null {
  for (const source of sources.filter(({ producer }) => producer.played.length > 0).slice(0, maxTried)) {
    const direct = firstDirect([source], true, isOnlyRow(source));
    // A position in a list is safe only if the list holds nothing but the result of the request.
    const isSafe = source.isOnlyRow === undefined || (isOnlyRow(source) && source.producer.isOfChange);
    const choice = (isSafe ? direct : null) ?? fromOwnRow([source]) ?? direct;
    if (choice !== null && hasChanged(choice)) return choice;
  }
  return null;
}

/** Returns whether a source's list has stayed at one element in a replay. */
export const isOnlyRow = ({ isOnlyRow: isAlone, producer: { response, played } }: Source): boolean =>
  isAlone !== undefined && played.length > 0 && [response, ...played].every(isAlone);

/** Finds a value in the row that shows a mark. In a replay, that row must have another value. */
function fromOwnRow(sources: readonly Source[]): Choice | null {
  for (const source of sources.slice(0, maxTried)) {
    const { response, played } = source.producer;
    const locator = source.rows().find(({ read, mark }) => {
      if (mark!.isRefused === true) return false;
      const marked = played.filter((each) => each.marks?.has(mark!.text));
      const found = marked.filter((each) => showsOwn(each, mark!)).map((each) => read(each)[0] ?? source.value);
      return (
        read(response).includes(source.value) &&
        !found.includes(source.value) &&
        (found.length > 0 || marked.length === 0)
      );
    });
    if (locator !== undefined) return { source, locator };
  }
  return null;
}

/** Takes a new id from the end of the list at which the recording had it, unless a replay finds the same id there. */
function fromNewestRow(sources: readonly Source[]): Choice | null {
  for (const source of sources.slice(0, maxTried)) {
    const { value, kind } = source;
    const { response, played, change } = source.producer;
    if (change === null || kind === 'choice') continue;
    const locator = source.edges?.().find(({ read }) => {
      const later = new Set(played.map((each) => read(each)[0] ?? value));
      return read(response)[0] === value && !later.has(value) && later.size >= Math.min(played.length, 2);
    });
    if (locator !== undefined) return { source: { ...source, isListed: true }, locator };
  }
  return null;
}

/** Returns the typed text in the row of a value, if no replay has seen its mark there. */
export function unmarkedRowOf(sources: readonly Source[]): string | undefined {
  for (const { rows, producer } of sources)
    for (const { mark } of producer.played.length > 0 ? rows() : [])
      if ((mark!.isOn || mark!.isRefused) && !producer.played.some((each) => showsOwn(each, mark!))) return mark!.text;
  return undefined;
}

const latestFirst = (sources: readonly Source[]): readonly Source[] =>
  sources.toSorted((a, b) => b.producer.position - a.producer.position);

export const hasChanged = ({ source, locator }: Choice): boolean =>
  source.producer.played.some((response) => (locator.read(response)[0] ?? source.value) !== source.value);

/** Checking a selector reads the whole page, so a value that is everywhere gets only so many tries. */
const maxTried = 40;

/**
 * Returns the first source outside a list that a locator finds in the recorded and in every replayed response. With
 * `isAlone`, the locator must not match any other value.
 */
function firstDirect(sources: readonly Source[], isAlone: boolean, mayBeListed = false): Choice | null {
  for (const source of sources.filter(({ isListed }) => mayBeListed || !isListed).slice(0, maxTried)) {
    const { response, played } = source.producer;
    const finds = (locator: Locator, each: Response): boolean => {
      const [first = null, ...others] = locator.read(each);
      const isRight = each === response ? first === source.value : first !== null && first !== '';
      return isRight && (!isAlone || others.every((other) => other === first));
    };
    const locator = source.locators().find((each) => [response, ...played].every((one) => finds(each, one)));
    if (locator !== undefined) return { source, locator };
  }
  return null;
}

/** Chooses an element of a list: by its mark, as the newest row, or else by its position. */
function fromList(use: Use, sources: readonly Source[]): Choice | null {
  const [first] = sources;
  if (first === undefined || (use.role === 'other' && first.role === 'other' && first.kind !== 'choice')) return null;
  const { change } = first.producer;
  const isId = looksLikeId(use.value) || (looksRandom(use.value) && !use.value.startsWith('/')) || use.isSlug === true;
  const mayBeCreated = ({ subject, producer }: Source): boolean =>
    producer.played.length > 0 || isSameSubject(subject, change!.subject);
  const own = change !== null && isId ? (fromOwnRow(sources) ?? fromNewestRow(sources.filter(mayBeCreated))) : null;
  if (own !== null) return own;
  for (const source of sources.slice(0, maxTried)) {
    const { producer, kind, value } = source;
    // An item that existed before the visit, and still exists, needs no variable.
    const isKept = producer.played.length > 0 && producer.isStillThere(source);
    const choice = isKept ? null : firstDirect([source], false, true);
    const isIdOfList = (kind === 'field' && source.role !== 'other') || (looksRandom(value) && isId);
    if (choice !== null && (isIdOfList || (isId && hasChanged(choice)))) return choice;
  }
  return null;
}
