import { planLimits } from '../../../load/plan/limits.ts';
import { getOrAdd } from '../../../lib/collections.ts';
import { inSubprotocol, mapValues, maskIds, type Place, type Request } from '../../http/request.ts';
import { bodyOf } from '../../http/response.ts';
import type { DraftStep } from '../../plan/draft-plan.ts';
import type { Lessons, ReaderParts } from '../../reader.ts';
import { looksRandom } from '../../text/names.ts';
import { fromBase64, percentDecoded } from '../../text/templates.ts';
import { looksLikeId, partsOf } from '../../values/id-names.ts';
import type { Mark, Marks } from '../../values/marks.ts';
import { tokensIn } from '../../values/subprotocols.ts';
import type { Entry } from '../entries.ts';
import { agrees, type Choice, chooseForRandom, type Producer, type Source, type Use } from './choose-source.ts';
import { besideMark, byRegex, type Locator } from './locators.ts';
import { type Mention, mentionsIn } from './mentions.ts';

/** Matches what could be a token inside a longer text. */
export const token = /[\w.~+/-]{8,}(?:={1,2}(?![\w"']))?/g;
/** How many earlier responses `search` reads. */
const searchedResponses = 20;
/** Limits the sources of a value that is in every response. The earliest and the latest sources are kept. */
const sourcesPerValue = 120;
/** How far a value may be from the mark of its row, with and without a replay that checks the guess. */
const [maxRowLength, maxGuessedRowLength] = [1_000, 100];

const dateOrAmount = /^20\d{6}$|^\d+0000$/;

/** Returns whether a value looks like a token. A path counts only with a long random part, as base64 has. */
export function isToken(value: string): boolean {
  if (!/^(?:https?:\/)?\/[\w./~%-]*(?:[?#].*)?$|^https?:/.test(value))
    return looksRandom(value) && !dateOrAmount.test(value);
  return /[\w+]{24}/.test(value) && maskIds(value) !== value && !value.startsWith('http');
}

/** Records which responses of a recording mention each value that a request sends. */
export class SourceIndex {
  readonly #lessons: Lessons;
  /** Every value that a request sends. Only these are indexed, because all values would not fit in memory. */
  readonly #sent = new Set<string>();
  /** By value, in the order of the recording. */
  readonly #sources = new Map<string, Source[]>();
  readonly #producers: Producer[] = [];
  /** The values that a replay has found in the responses whose body the recording lacks. */
  readonly #standIns: Source[] = [];
  readonly #marks: Marks;
  readonly #written = new Set<Mark>();
  #change: Producer['change'] = null;
  #changer: DraftStep | null = null;

  constructor(requests: readonly Request[], { lessons, marks }: ReaderParts) {
    this.#marks = marks;
    this.#lessons = lessons;
    const add = (text: string, place?: Place): string => {
      const parts = [...partsOf(text)].map(({ value }) => value).filter(looksLikeId);
      for (const each of [
        text,
        percentDecoded(text),
        ...(`${text} ${fromBase64(text)?.text ?? ''}`.match(token) ?? []),
        ...parts,
        ...(place === inSubprotocol ? tokensIn(text).map(({ value }) => value) : []),
      ])
        this.#sent.add(each);
      return text;
    };
    for (const request of requests) mapValues(request, add, add);
  }

  /** Notes a request that changes something. Later responses may mention what it has created. */
  addChange(step: DraftStep, subject: string, request: Request): void {
    this.#changer = step;
    const marks = this.#marks.sentBy(request);
    this.#change = { subject, mark: marks.find(({ isIdentifying }) => isIdentifying) ?? marks[0] };
    for (const mark of marks) this.#written.add(mark);
  }

  get hasChange(): boolean {
    return this.#change !== null;
  }

  addResponse({ request, response, lacksContent }: Entry, step: DraftStep): void {
    const played = this.#lessons.responses.get(response.number) ?? [];
    let playedMentions: readonly (readonly Mention[])[] | undefined;
    const isStillThere = ({ value, name }: Mention): boolean =>
      (playedMentions ??= played.map((each) => mentionsIn(each, request, this.#sent))).every((mentions) =>
        mentions.some((mention) => mention.value === value && (mention.name === name || looksLikeId(name))),
      );
    const [position, isOfChange] = [this.#producers.length, this.#changer === step];
    const typed =
      this.#written.size === 0 ? [] : this.#marks.find(response.text()).filter(({ mark }) => this.#written.has(mark));
    const shown = [...new Set(typed.map(({ mark }) => mark))].sort(
      (a, b) => +b.isOn - +a.isOn || +b.isIdentifying - +a.isIdentifying,
    );
    const producer = { typed, position, step, response, played, isStillThere, change: this.#change, isOfChange };
    this.#producers.push(producer);
    // The events of a stream that lacks them are those of a replay.
    const standIn = response.text() === '' ? played[0] : lacksContent ? response : undefined;
    if (standIn !== undefined && bodyOf(standIn).json !== undefined) {
      const values = new Set(standIn.text().match(/[\w.~+/=-]+/g));
      for (const mention of mentionsIn({ ...standIn, headers: [] }, request, values))
        if (!mention.isListed) this.#standIns.push({ ...mention, producer, rows: () => [] });
    }
    for (const mention of mentionsIn(response, request, this.#sent)) {
      const sources = getOrAdd(this.#sources, mention.value, () => []);
      const alike = sources.filter(({ name, subject }) => name === mention.name && subject === mention.subject);
      if (alike.length === sourcesPerValue) sources.splice(sources.indexOf(alike[sourcesPerValue / 2]!), 1);
      const rows = (): readonly Locator[] => [
        ...shown.flatMap((mark) => (mark.text === mention.value ? [] : (mention.byMark?.(mark) ?? []))),
        // Before a replay, nothing shows that a value near a text belongs to it.
        ...(played.length > 0 ? besideMarks(producer, mention.value) : []),
      ];
      sources.push({ ...mention, producer, rows });
    }
  }

  /** Returns the mentions of a value in the responses so far, in the order of the recording. */
  sourcesOf(value: string): readonly Source[] {
    return (this.#sources.get(value) ?? []).filter(({ producer }) => !isOverfull(producer));
  }

  /** Guesses by its name and shape that a value was in a body that the recording lacks. */
  inLostBody(use: Use): Choice | null {
    const isAlike = (source: Source): boolean =>
      looksRandom(use.value)
        ? looksRandom(source.value) &&
          (agrees(source, use) || (source.role === 'state' && source.value.length === use.value.length))
        : looksLikeId(use.value) && source.role === 'id' && source.producer.isOfChange && agrees(source, use);
    const source = this.#standIns.findLast((each) => each.value !== use.value && isAlike(each));
    if (source === undefined) return looksRandom(use.value) ? this.#inLostList(use.value) : null;
    return { source: { ...source, value: use.value }, locator: source.locators()[0]! };
  }

  /** The list of a replay still has the recorded row, which shows where an id stands beside its text. */
  #inLostList(value: string): Choice | null {
    for (const producer of this.#producers.slice(-searchedResponses).reverse()) {
      const { played } = producer;
      const [response] = played;
      if (response === undefined || producer.response.text() !== '') continue;
      const typed = this.#marks.find(response.text()).filter(({ mark }) => this.#written.has(mark));
      const locator = besideMarks({ response, typed, played }, value).find(({ read }) =>
        played.every((each) => (read(each)[0] ?? value) !== value),
      );
      if (locator !== undefined) return { source: rawSource(producer, value), locator };
    }
    return null;
  }

  /** Returns a source for each response that may have a value without a name near a mark. */
  nearMarks(value: string): readonly Source[] {
    return this.#producers
      .filter((producer) => producer.typed.length > 0 && producer.played.length > 0 && !isOverfull(producer))
      .slice(-searchedResponses)
      .map((producer) => rawSource(producer, value));
  }

  /** Searches the raw text of recent responses for a value, and locates it by the text before it. */
  search(use: Use, sources: readonly Source[]): Choice | null {
    const { value, place, role, subject } = use;
    // Dates and file names appear in many pages by chance.
    if (/^\d{4}-\d\d-\d\d|\.[a-z]{2,4}$|^[a-z_-]+\d{1,2}$/i.test(value)) return null;
    // If the value is in a list, its place there has been tried already, and a regular expression would do no better.
    if (sources.some(({ isListed }) => isListed)) return null;
    for (const producer of this.#producers.slice(-searchedResponses).reverse()) {
      if (isOverfull(producer)) continue;
      const text = producer.response.text();
      const at = text.indexOf(value);
      if (at === -1 || /[\w-]/.test((text[at + value.length] ?? '') + (text[at - 1] ?? ''))) continue;
      const name = place.in === 'path' ? 'id' : place.name || 'token';
      const locators = (): readonly Locator[] => byRegex(text, at, value);
      const source = { ...rawSource(producer, value), name, role, subject, isListed: false, locators };
      const choice = chooseForRandom(use, [source]);
      if (choice !== null) return choice;
    }
    return null;
  }
}

/** Returns whether a step has more extractions than a plan allows. Adding to such a step would only waste time. */
const isOverfull = ({ step }: Producer): boolean => step.extract.length > planLimits.itemsPerList;

/** Returns a source for a value that has no name in a response, so that only a nearby mark leads to it. */
function rawSource(producer: Producer, value: string): Source {
  const rows = (): readonly Locator[] => besideMarks(producer, value);
  return {
    value,
    name: 'id',
    role: 'id',
    subject: '',
    kind: 'text',
    isListed: true,
    locators: () => [],
    producer,
    rows,
  };
}

/** Returns the locators for the places where a value is near a typed text, the nearest first. */
function besideMarks(
  { response, typed, played }: Pick<Producer, 'typed' | 'played'> & { readonly response: Producer['played'][number] },
  value: string,
): readonly Locator[] {
  if (typed.length === 0 || !/^[\w-]+$/.test(value)) return [];
  const text = response.text();
  const places = [...text.matchAll(new RegExp(`(?<![a-z\\d.]|\\d[:-])${value}(?![\\w-]|[.:]\\d)`, 'gi'))];
  return typed
    .slice(0, 20)
    .flatMap((each) => places.map(({ index }) => ({ each, index, distance: Math.abs(index - each.index) })))
    .filter(
      ({ each, distance }) => each.mark.isOn && distance < (played.length > 0 ? maxRowLength : maxGuessedRowLength),
    )
    .sort((a, b) => a.distance - b.distance)
    .slice(0, 4)
    .flatMap(({ each, index }) => besideMark(text, index, value, each));
}
