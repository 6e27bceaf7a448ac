import { changesSomething, type Field, type Request, toTemplates, valuesOf } from '../http/request.ts';
import { summarize } from '../http/response-summary.ts';
import { bodyOf, textIn } from '../http/response.ts';
import type { ReaderParts } from '../reader.ts';
import { looksRandom, spaced } from '../text/names.ts';
import { percentDecoded } from '../text/templates.ts';
import { longestWordOf, type Mark, markLength, patternOf } from '../values/marks.ts';
import { isSecret } from '../values/secrets.ts';
import { isSurelyFree, type TypedText, typedTextsOf } from '../values/typed-texts.ts';
import type { Logins } from './correlation/logins.ts';
import { type Entry, entriesBefore } from './entries.ts';

/** Each text is searched for in every response. After `maxMarks`, a text gets a mark only if a row or the site needs it. */
const [maxTexts, maxMarks] = [200, 40];

/**
 * Registers the texts that the person typed: those that a request sends before any response offers them. `entries` are
 * the requests and messages of the plan, and `all` is the whole recording, whose scripts hold the site's own texts.
 */
export function chooseMarks(
  entries: readonly Entry[],
  all: readonly Entry[],
  logins: Logins,
  { marks, lessons }: ReaderParts,
): void {
  const changes = entries.filter(({ request }) => changesSomething(request));
  const writes = changes.filter(
    (entry) => !logins.has(entry) && !/\b_?(?:search|suggest|autocomplete)\b/i.test(entry.request.path),
  );
  // The plan asserts a marked text, which would reveal a secret in it.
  const secrets = entries
    .flatMap(({ request }) => valuesOf(request))
    .flatMap(([value, place]) =>
      value !== '' && (logins.isPassword(place) || isSecret(place.name, value)) ? value : [],
    );
  const hasSecret = (text: string): boolean =>
    secrets.some((secret) => secret.includes(text) || (looksRandom(secret) && text.includes(secret)));
  const sources = [...all, ...entries.filter(({ request }) => request.base === '')];
  const emptyInputs = new Set<string>();
  const inAddresses = new Set<string>();
  const seen = new Set(logins.values);
  const isKnown = (text: string): boolean => seen.has(text) || marks.find(text)[0]?.value === text;
  const maxLengths = new Map<string, number>();
  const add = (typed: Omit<Mark, 'variable' | 'isOn'>): void => {
    const learned = lessons.marks.get(typed.text)?.isOn;
    const fits = typed.text.length + markLength < (maxLengths.get(typed.field) ?? Infinity);
    // Without a replay, nothing takes back a mark that the site refuses.
    const isWanted = marks.all.length < maxMarks && (lessons.isReplay ? typed.isFree : fits && isSurelyFree(typed));
    if (!isKnown(typed.text)) marks.add({ ...typed, isOn: learned ?? isWanted, isRefused: learned === false });
  };
  for (const entry of entries) {
    if (marks.all.length >= maxTexts) return;
    const { request, response } = entry;
    // A stream or a long poll that is still open may show the text because this request has sent it.
    const earlier = (): readonly Entry[] =>
      entriesBefore(sources, entry).filter((each) => each.isNavigation || !(each.endedMs > entry.startedMs));
    const isNew = (text: string, name = ''): boolean => {
      if (isKnown(text) || hasSecret(text)) return false;
      if (!emptyInputs.has(name) && isOffered(text, earlier())) seen.add(text);
      return !seen.has(text);
    };
    // Some logins ask for the user's name first, and for the password in the next request.
    const next = changes[changes.indexOf(entry) + 1];
    if (writes.includes(entry) && !(next !== undefined && logins.has(next))) {
      const typed = typedTextsOf(toTemplates(request), isNew).filter((each) => !mayBeKeyword(each, entry, entries));
      // A title comes before its slug, which then gets the title's mark.
      for (const each of typed.toSorted((a, b) => +/[ A-Z]/.test(b.text) - +/[ A-Z]/.test(a.text))) add(each);
    }
    // Only a replay can tell a new page's name from a search for a page that exists.
    for (const { name: field, value: text, isPlainSegment } of lessons.isReplay ? namesInAddress(request) : []) {
      if (inAddresses.has(`${field} ${text}`)) continue;
      inAddresses.add(`${field} ${text}`);
      const pattern = patternOf(text);
      if (!writes.some((each) => !(each.startedMs < entry.startedMs) && sends(each.request, pattern))) continue;
      const typed = { text, field, isIdentifying: true, isFree: true };
      if (lessons.marks.has(text) || (!isPlainSegment && (text.includes(' ') || isTitle(text, entries)))) {
        if (isNew(text)) add({ ...typed, isTentative: true });
      } else if (!isKnown(text) && !hasSecret(text) && !isOffered(text, earlier())) marks.possibleNames.push(typed);
    }
    for (const input of bodyOf(response).html?.elements('textarea, input[type=text], input:not([type])') ?? []) {
      const { name, maxlength, value = textIn(input) } = input.attribs;
      if (name) emptyInputs[value === '' ? 'add' : 'delete'](name);
      if (name && maxlength) maxLengths.set(spaced(name), Number(maxlength));
    }
  }
}

/** A single word may be a route, and one without a field a command, unless the site repeats it. */
function mayBeKeyword({ text, field }: TypedText, entry: Entry, entries: readonly Entry[]): boolean {
  if (text.includes(' ')) return false;
  const at = entries.indexOf(entry);
  const paths = entries
    .slice(0, entry.request.method === 'PUT' ? at : at + 1)
    .map(({ request }) => request.path.toLowerCase());
  if (paths.some((path) => path.split('/').includes(text.toLowerCase()))) return true;
  return (
    field === '' &&
    /^[a-z]/.test(text) &&
    !entries.slice(at).some(({ response }) => patternOf(text).test(response.text()))
  );
}

const sends = (request: Request, pattern: RegExp): boolean =>
  valuesOf({ ...request, headers: [] }).some(([value]) => value.match(pattern)?.[0] === value);

/** Lists the words and phrases in an address. A plain segment of the path, such as `notes`, is usually a route. */
function namesInAddress({ path, query }: Request): readonly (Field & { readonly isPlainSegment?: boolean })[] {
  const segments = path
    .split('/')
    .map(percentDecoded)
    .map((value) => ({ name: 'name', value, isPlainSegment: !/[ _A-Z-]/.test(value) }))
    .filter(({ isPlainSegment }, at) => !isPlainSegment || at > 1);
  return [...query, ...segments]
    .filter(({ name, value }) => /^\p{L}[\p{L}\d _,'-]{1,100}[\p{L}\d]$/u.test(value) && !isSecret(name, value))
    .filter(({ name }) => !/^(?:scope|response_type|action|do|sort|order.*)$/.test(name));
}

/** Returns whether any page repeats a word of its address in its title. The search that leads to that page may not. */
const isTitle = (word: string, entries: readonly Entry[]): boolean =>
  entries.some(
    ({ request, response }) =>
      namesInAddress(request).some(
        ({ value, isPlainSegment }) => !isPlainSegment && value.toLowerCase() === word.toLowerCase(),
      ) && patternOf(word).test(summarize(response).title),
  );

/** Returns whether a response has the text as a whole value, line or element. */
function isOffered(text: string, earlier: readonly Entry[]): boolean {
  const pattern = patternOf(text);
  const longest = longestWordOf(text);
  return earlier.some(({ response }) => {
    const body = response.text();
    if (!body.includes(longest)) return false;
    return [...body.matchAll(pattern)].some(({ 0: found, index }) => {
      const isInComment = /\n\s*(?:\*|\/\/) .*$/.test(body.slice(Math.max(0, index - 120), index));
      if (isInComment && response.mimeType.includes('script')) return false;
      const [before, after] = [
        body.slice(Math.max(0, index - 8), index),
        body.slice(index + found.length, index + found.length + 8),
      ];
      return (
        text.length > 40 ||
        (found.includes(longest) && /(?:^|["'`>\n/=;]|\\n)\W*$/.test(before) && /^\W*(?:$|["'`<\r\n\\/&])/.test(after))
      );
    });
  });
}
