import { planLimits } from '../../../load/plan/limits.ts';
import { getOrAdd } from '../../collections.ts';
import { mapValues, type Request } from '../../http/request.ts';
import type { DraftStep } from '../../plan/draft-plan.ts';
import type { Lessons } from '../../reader.ts';
import { percentDecoded } from '../../text/templates.ts';
import { looksLikeId, partsOf } from '../../values/id-names.ts';
import type { TypedText } from '../../values/unique-texts.ts';
import type { Entry } from '../entries.ts';
import { type Change, type Choice, chooseForRandom, type Giver, type Source, type Use } from './choose-source.ts';
import { byRegex, type Locator } from './locators.ts';
import { type Mention, mentionsIn } from './mentions.ts';

/** Matches what could be a token inside a longer text. */
export const token = /[\w.~+/-]{8,}(?:={1,2}(?![\w"']))?/g;
/** Values that have no place of their own are looked for in so many earlier responses. */
const searchedResponses = 20;
/** Of a value that is in every response, the first and the last sources are kept. */
const sourcesPerValue = 120;

/** Records which responses of a recording mention each value that a request sends. */
export class SourceIndex {
  readonly #lessons: Lessons;
  /** Every value that a request might have from a response. The other values of responses would fill the memory. */
  readonly #sent = new Set<string>();
  /** By value, in the order of the recording. */
  readonly #sources = new Map<string, Source[]>();
  readonly #givers: Giver[] = [];
  #change: Change | null = null;
  #changer: DraftStep | null = null;

  constructor(requests: readonly Request[], lessons: Lessons) {
    this.#lessons = lessons;
    const add = (text: string): string => {
      const parts = [...partsOf(text)].map(({ value }) => value).filter(looksLikeId);
      for (const each of [text, percentDecoded(text), ...(text.match(token) ?? []), ...parts]) this.#sent.add(each);
      return text;
    };
    for (const request of requests) mapValues(request, add, add);
  }

  /** Notes a request that changes something. Later responses may mention what it has created. */
  addChange(step: DraftStep, subject: string, typed: readonly TypedText[]): void {
    this.#changer = step;
    this.#change = { subject, typed: [...typed, ...(this.#change?.typed ?? [])].slice(0, 20) };
  }

  addResponse({ request, response }: Entry, step: DraftStep): void {
    const played = this.#lessons.responses.get(response.number) ?? [];
    let playedMentions: readonly (readonly Mention[])[] | undefined;
    const isStillThere = ({ value, name }: Mention): boolean =>
      (playedMentions ??= played.map((each) => mentionsIn(each, request, this.#sent))).every((mentions) =>
        mentions.some((mention) => mention.value === value && (mention.name === name || looksLikeId(name))),
      );
    const [position, isOfChange] = [this.#givers.length, this.#changer === step];
    const giver = { position, step, response, played, isStillThere, change: this.#change, isOfChange };
    this.#givers.push(giver);
    for (const mention of mentionsIn(response, request, this.#sent)) {
      const sources = getOrAdd(this.#sources, mention.value, () => []);
      const alike = sources.filter(({ name, subject }) => name === mention.name && subject === mention.subject);
      if (alike.length === sourcesPerValue) sources.splice(sources.indexOf(alike[sourcesPerValue / 2]!), 1);
      sources.push({ ...mention, giver });
    }
  }

  /** Returns the mentions of a value in the responses so far, in the order of the recording. */
  sourcesOf(value: string): readonly Source[] {
    return (this.#sources.get(value) ?? []).filter(({ giver }) => !isOverfull(giver));
  }

  /** Finds a value anywhere in the text of a response by what stands before it. */
  search({ value, place, role, subject }: Use, sources: readonly Source[]): Choice | null {
    // Dates and names of files stand in many pages without coming from them.
    if (/^\d{4}-\d\d-\d\d|\.[a-z]{2,4}$|^[a-z_-]+\d{1,2}$/i.test(value)) return null;
    // A list has been considered already, and a position in its text is no better.
    if (sources.some(({ isListed }) => isListed)) return null;
    for (const giver of this.#givers.slice(-searchedResponses).reverse()) {
      if (isOverfull(giver)) continue;
      const text = giver.response.text();
      const at = text.indexOf(value);
      if (at === -1 || /[\w-]/.test((text[at + value.length] ?? '') + (text[at - 1] ?? ''))) continue;
      const name = place.in === 'path' ? 'id' : place.name || 'token';
      const locators = (): readonly Locator[] => byRegex(text, at, value);
      const source: Source = { value, name, role, subject, kind: 'text', isListed: false, giver, locators };
      const choice = chooseForRandom({ value, place, role, subject, isBare: false }, [source]);
      if (choice !== null) return choice;
    }
    return null;
  }
}

/** No plan can hold such a step, and each further extraction would cost a search of its response. */
const isOverfull = ({ step }: Giver): boolean => step.extract.length > planLimits.itemsPerList;
