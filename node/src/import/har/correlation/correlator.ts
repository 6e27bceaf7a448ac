import {
  changesSomething,
  inSubprotocol,
  isCallNumber,
  mapValues,
  type Place,
  type Request,
} from '../../http/request.ts';
import type { DraftStep, Correlation } from '../../plan/draft-plan.ts';
import type { ReaderParts } from '../../reader.ts';
import { Names } from '../../text/names.ts';
import {
  expressionOf,
  fromBase64,
  literal,
  mapLiterals,
  percentDecoded,
  placeholder,
  replaceParts,
  substitute,
} from '../../text/templates.ts';
import { isIdName, looksLikeId, meaningOf, partsOf, subjectOf, subjectOfRequest } from '../../values/id-names.ts';
import { isPasswordName, isSecret } from '../../values/secrets.ts';
import { tokensIn } from '../../values/subprotocols.ts';
import { entriesBefore, type Entry } from '../entries.ts';
import {
  agrees,
  type Choice,
  chooseForRandom,
  chooseForShort,
  hasChanged,
  type Source,
  unmarkedRowOf,
  type Use,
} from './choose-source.ts';
import { couldBeGenerated, isProbablyGenerated, GeneratedValues, startsSignOn } from './generated-values.ts';
import { type Guess, guessSource } from './guess-source.ts';
import type { Logins } from './logins.ts';
import { isToken, SourceIndex, token } from './source-index.ts';
import { type Variable, Variables } from './variables.ts';

/** The browser sets these headers itself, so their values never come from a response. */
const browserHeader = /^(?:accept.*|content-.*|user-agent|origin|host|sec-.*|if-none-match|if-modified-since)$/i;

interface Context extends Correlation {
  readonly entry: Entry;
  readonly step: DraftStep;
  readonly subject: string;
}

/** Finds the values that requests took from earlier responses, and turns them into extractions and variables. */
export class Correlator {
  readonly variables: Variables;
  readonly generated: GeneratedValues;
  readonly #logins: Logins;
  readonly #parts: ReaderParts;
  readonly #index: SourceIndex;
  /** The whole recording, including the entries that the plan leaves out. */
  readonly #all: readonly Entry[];
  /** Values that the client sent before any response had them. A later response only echoes them. */
  readonly #ownValues = new Set<string>();
  /** Those of them that it sent before it had changed anything, which cannot be ids of its own work. */
  readonly #oldValues = new Set<string>();
  /** The guesses by which short values have become variables. */
  readonly #passed = new Map<string, Guess>();

  constructor(requests: readonly Request[], logins: Logins, all: readonly Entry[], parts: ReaderParts) {
    this.#parts = parts;
    this.#all = all;
    const names = new Names();
    this.variables = new Variables(names, parts);
    this.#logins = logins;
    this.generated = new GeneratedValues(requests, names);
    this.#index = new SourceIndex(requests, parts);
  }

  /** Gives the step a request with templates, and adds the extractions that it needs to earlier steps. */
  correlate(entry: Entry, step: DraftStep): Correlation {
    const { request } = step;
    const findings: Correlation = { needs: new Set(), offered: new Set(), guesses: new Map(), values: new Map() };
    const context = { ...findings, entry, step, subject: subjectOfRequest(request) };
    step.request = mapValues(
      request,
      (value, place) => this.#template(value, place, context),
      (name) => this.#inText(name, { in: 'text', name: '' }, context),
    );
    if (changesSomething(request) && !this.#logins.has(entry)) this.#index.addChange(step, context.subject, request);
    return findings;
  }

  /** Makes the values of a response known to later requests. */
  received(entry: Entry, step: DraftStep): void {
    this.#index.addResponse(entry, step);
  }

  /** Returns whether a text is a value that has a variable, or shows something that the person typed. */
  varies(text: string): boolean {
    return (
      this.variables.holding(text).length > 0 ||
      this.generated.known(text) !== null ||
      this.#parts.marks.find(text).length > 0
    );
  }

  #template(value: string, place: Place, context: Context): string {
    if (value === '' || (place.in === 'header' && browserHeader.test(place.name))) return literal(value);
    if (isCallNumber(context.entry.request, place)) return value;
    const carried = place === inSubprotocol ? this.#inSubprotocol(value, context) : null;
    if (carried !== null) return carried;
    // If the field's name marks it as a password, leave the value here: code that all file formats share hides it
    // later.
    if (this.#logins.isPassword(place))
      return isPasswordName(place.name) ? literal(value) : this.#parts.secrets.named('password', value);
    if (/^(?:https?:|\/)/.test(value) && !isToken(value)) {
      // For a URL, first try to replace the ids inside it, and only then the whole URL.
      const withIds = this.#inText(value, place, context);
      if (withIds !== literal(value) || place.in === 'header') return withIds;
    }
    const isInPath = place.in === 'path';
    const parents = subjectOf(place.parents ?? []);
    const meaning = meaningOf(place.name, parents || context.subject, isInPath || place.in === 'query');
    const isBare = parents === '' && meaningOf(place.name, '', isInPath).subject === '' && /id$/i.test(place.name);
    const use = { ...meaning, value: isInPath ? percentDecoded(value) : value, place, isBare };
    const whole = this.#find(use, context, true);
    const template = whole ?? (place.in === 'number' ? value : this.#inText(value, place, context));
    return (template === value ? this.#inBase64(value, place, context) : null) ?? template;
  }

  #inSubprotocol(subprotocol: string, context: Context): string | null {
    for (const { value, wrap } of tokensIn(subprotocol)) {
      const use: Use = { role: 'state', subject: 'token', value, place: inSubprotocol, isBare: false };
      const template = isToken(value) ? this.#find(use, context, false) : null;
      if (template !== null) return wrap(template);
    }
    return null;
  }

  /** Replaces the token in the Base64 of `user:token`, unless something follows it that may be a password. */
  #inBase64(value: string, { name }: Place, context: Context): string | null {
    const { scheme = '', text = '' } = fromBase64(value) ?? {};
    const template = substitute(text, token, ({ 0: part, index }) => {
      const use: Use = { role: 'state', subject: 'token', value: part, place: { in: 'text', name }, isBare: false };
      return isToken(part) && !/\w/.test(text.slice(index + part.length)) ? this.#find(use, context, false) : null;
    });
    return template === literal(text)
      ? null
      : scheme + placeholder(`base64(${expressionOf(this.#parts.secrets.hideWithin(template))})`);
  }

  /** Replaces the tokens and the ids within a text, such as an address, XML or JSON in a form. */
  #inText(text: string, place: Place, context: Context): string {
    const inText = { in: 'text', name: place.name } as const;
    const isName = place.name === '' && place.in === 'text';
    const withTokens = substitute(text, token, ([value]) =>
      (isName ? looksLikeId(value) : value !== text) && isToken(value)
        ? this.#find({ ...meaningOf(place.name, ''), value, place: inText, isBare: false }, context, false)
        : null,
    );
    return mapLiterals(withTokens, (rest) =>
      replaceParts(rest, partsOf(rest), ({ value, index, name, owner, isInAddress }) => {
        const isKnown = this.variables.holding(value).length > 0 || this.generated.known(value) !== null;
        const mayBeId = looksLikeId(value)
          ? name !== '' || isKnown || /[[,(]\s?["']?$/.test(rest.slice(Math.max(0, index - 3), index))
          : isKnown && isInAddress;
        if (value === text || !mayBeId) return null;
        const meaning = meaningOf(percentDecoded(name), subjectOf([owner]) || context.subject, isInAddress);
        // In `star(id: 7)`, the word before the id names an operation, and not the kind of thing.
        const isBare = /\(\s*id ?: ?"?$/i.test(rest.slice(Math.max(0, index - 20), index));
        const use: Use = { ...meaning, value, place: { in: isInAddress ? 'path' : 'text', name }, isBare };
        return this.#find(use, context, !isName && place.in !== 'header');
      }),
    );
  }

  /** Returns the template of a value, or null if it stays as it is. */
  #find(use: Use, context: Context, mayBeGenerated: boolean): string | null {
    const { value, place } = use;
    const made = this.generated.known(value);
    if (made !== null) return made;
    const typed = this.#parts.marks.find(value).find(({ mark }) => mark.isOn);
    const isTyped = typed?.value === value;
    if (isTyped && value === typed.mark.text) return null;
    const isRandom = isToken(value);
    // A slug gets its mark from the plan, unless the site returns the slug that it has made.
    const sources = this.#index
      .sourcesOf(value)
      .filter(({ producer }) => !isTyped || (producer.isOfChange && !typed.mark.isTentative));
    const agreeing = sources.filter((source) => agrees(source, use));
    if (agreeing.length > 0) context.offered.add(value);
    const held = this.variables.find(use, sources, isRandom);
    if (held !== undefined && (isRandom || hasChanged(held) || !this.#parts.lessons.isReplay))
      return written(held, use, context);
    const key = isRandom ? value : `${use.subject || place.name || context.subject} ${value}`;
    // A short value that was sent earlier may since have become the id of a new item.
    const isOwn = this.#ownValues.has(key) && use.role !== 'state';
    const described = { ...use, isSlug: typed !== undefined };
    let found: Choice | null = null;
    if (!isRandom) found = this.#chooseShort(described, sources, key, context);
    else if (!isOwn) found = chooseForRandom(described, sources) ?? this.#index.search(use, sources);
    if (found === null && !isOwn && (isRandom ? sources : agreeing).length === 0) found = this.#index.inLostBody(use);
    const choice = found !== null && ((!isOwn && held === undefined) || hasChanged(found)) ? found : null;
    const variable = choice === null ? held : this.variables.add(choice, context.step.name);
    if (variable !== undefined) return written(variable, use, context);
    const regenerated =
      mayBeGenerated && sources.length === 0 && !isOwn && !isTyped ? this.#regenerate(use, context) : null;
    if (regenerated !== null || !(isRandom || mayBeGenerated)) return regenerated;
    this.#keep(described, key, isRandom ? sources : agreeing, context);
    return null;
  }

  /** Notes a value that stays as it was recorded. An id that first appears after a change may name its result. */
  #keep(use: Use, key: string, sources: readonly Source[], { values, guesses }: Context): void {
    const { value, place, role, isBare } = use;
    const isRepeated = this.#oldValues.has(key) && role === 'other';
    this.#ownValues.add(key);
    if (!this.#index.hasChange || sources.some(({ producer }) => producer.change === null)) this.#oldValues.add(key);
    const isNew = !this.#oldValues.has(key);
    const mayVary = looksLikeId(value) || isToken(value) || this.#index.sourcesOf(value)[0]?.producer.change;
    // A slug gets its mark later, so the plan does not send it as recorded.
    if (isRepeated || !mayVary || use.isSlug) return;
    const isId = isIdName(place.name) || (role === 'id' && place.in !== 'query' && place.in !== 'header');
    const isNewId = (isNew && isId && looksLikeId(value)) || (guesses.get(key) === true && !isToken(value));
    const item = isNewId && (place.in === 'path' || isBare) ? unmarkedRowOf(sources) : undefined;
    values.set(keyOf(use), { name: place.name, recorded: value, isNew, isNewId, isDoubtful: isNewId, item });
  }

  /** Chooses the source of a value that is too short to be recognized without its name. */
  #chooseShort(use: Use, sources: readonly Source[], key: string, context: Context): Choice | null {
    const agreeing = sources.filter((source) => agrees(source, use));
    const named = agreeing.length > 0 ? chooseForShort(use, agreeing) : null;
    if (named !== null || this.#ownValues.has(key)) return named;
    const fresh = guessSource(use, sources, this.#index, context.entry, this.#parts);
    // All requests must treat an id alike, or a user would open its own item and then save the recorded one.
    const earlier = use.subject === '' && use.role !== 'id' ? undefined : this.#passed.get(key);
    const guess =
      earlier === undefined ? fresh : { ...(fresh?.isLikely ? fresh : earlier), isLikely: earlier.isLikely };
    if (guess === null) return null;
    const isPassed = this.#guess(guess.isLikely, key, context.guesses);
    if (isPassed) this.#passed.set(key, guess);
    if (!isPassed && hasChanged(guess.choice) && changesSomething(context.entry.request))
      this.#parts.omissions.note(
        'numbers that stay as recorded, because they probably equal a changing value by chance',
        `${use.place.name}=${use.value} in ${context.step.name}`,
      );
    return isPassed ? guess.choice : null;
  }

  #regenerate({ value, place }: Use, { entry, guesses }: Context): string | null {
    const time = this.generated.time(value, place, entry.startedMs);
    if (time !== null) return time;
    const isOfSignOn = /^(?:state|nonce)$/.test(place.name) && startsSignOn(entry.request);
    // A page may first use its id to listen, and only later in a request that says what the id is.
    const write = entry.isNavigation || isOfSignOn ? undefined : this.generated.writeOf(value);
    const [named, request] = write ?? [place, entry.request];
    if (!isOfSignOn && !couldBeGenerated(value, named)) return null;
    const earlier = entriesBefore(this.#all, entry);
    if (earlier.some(({ response }) => response.text().includes(value))) return null;
    const hasAllBodies = !earlier.some(({ lacksContent }) => lacksContent);
    const mayTry = this.#parts.lessons.isReplay && isSecret(named.name, value);
    const isGenerated = isProbablyGenerated(value, named, request, hasAllBodies || mayTry);
    // A replay must not make up a password or a key.
    if (!isGenerated && isSecret(place.name, value)) return null;
    return this.#guess(isGenerated, value, guesses) ? this.generated.make(value, named) : null;
  }

  /** Records the guess whether a value varies. Returns the guess, or its opposite if a replay has reversed it. */
  #guess(varies: boolean, key: string, guesses: Correlation['guesses']): boolean {
    guesses.set(key, varies);
    return varies !== this.#parts.lessons.reversed.has(key);
  }
}

const keyOf = ({ subject, place, value }: Use): string => `${subject} ${place.name} ${value}`;

/** Returns the template for a variable, with the encoding and the JSON type that the recorded value had. */
function written(variable: Variable, use: Use, { needs, values }: Context): string {
  const { name, source, locator } = variable;
  const { value, place } = use;
  const { change } = source.producer;
  const differs = hasChanged(variable);
  const isNewId = change !== null && use.role !== 'state' && (source.role === 'id' || locator.mark !== undefined);
  values.set(keyOf(use), {
    name: place.name,
    recorded: value,
    variable: name,
    differs,
    isNew: change !== null,
    isNewId,
    isDoubtful: isNewId && (variable.isShared || (source.isListed && !differs)),
    item: isNewId ? (locator.mark ?? change.mark)?.text : undefined,
  });
  needs.add(source.producer.step);
  if (place.in === 'json' && source.isNumber === true) return placeholder(`string(${name})`);
  return placeholder(place.in === 'path' && /[^\w.~-]/.test(value) ? `urlEncode(${name})` : name);
}
