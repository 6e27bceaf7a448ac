import { detach } from '../../../../lib/text/detach.ts';
import { formatCount } from '../../../../lib/text/format-number.ts';
import { keptBodyBytes } from '../../response.ts';
import { LimitExceeded, spendWork, whyEvaluationFailed } from '../../../../lib/work-limit.ts';
import type { Extraction } from '../../../plan/plan.ts';
import { parseTemplate } from '../../../syntax/template.ts';
import { xmlParser } from '../../../syntax/xml/xml-document.ts';
import { compileXPath } from './xpath.ts';
import { notJson } from './assertion.ts';
import { compileValue } from '../values/expressions.ts';
import { maxElements } from './html/html-document.ts';
import { libraries } from './html/libraries.ts';
import { describeMatches } from './json-path.ts';
import { compileJsonSearch } from './json-search.ts';
import { compileRegexTemplate } from './regex.ts';
import type { ResponseView } from './response-view.ts';
import type { Value, Variables } from '../values/variables.ts';
import { findMatches } from '../../../../lib/text/regex-search.ts';
import { readerKeys } from '../../../measure/readers.ts';
import type { Stopwatch } from '../reading/reading-cost.ts';
import { hasVariablePosition, isValidSelector } from '../../../syntax/values/css-selector.ts';

/** Returns the value, null if the response has none, or a text that says what it has instead. */
type Find = (view: ResponseView) => Value | string | null;

/** Takes values from the responses of a step, and sets them as variables for later steps. */
export class Extractor {
  readonly needsBody: boolean;
  /** The names of the headers that the extractions look at. */
  readonly neededHeaders: readonly string[];
  readonly #extractions: readonly { readonly name: string; readonly keep: boolean | undefined; readonly find: Find }[];

  /** The variables that a miss unsets. */
  readonly #perishable: readonly string[];

  constructor(extractions: readonly Extraction[]) {
    this.#perishable = extractions.filter((each) => each.default === undefined && !each.keep).map(({ name }) => name);
    this.needsBody = extractions.some(({ type }) => bodyTypes.includes(type));
    this.neededHeaders = extractions.flatMap((each) =>
      each.type === 'header' ? [each.header] : each.type === 'cookie' ? ['set-cookie'] : [],
    );
    this.#extractions = extractions.map((each) => ({
      name: each.name,
      keep: each.keep,
      find: withDefault(each, compileExtraction(each)),
    }));
  }

  get isEmpty(): boolean {
    return this.#extractions.length === 0;
  }

  /** Whether the step extracts the Location header, and therefore needs the redirect response itself. */
  get takesLocation(): boolean {
    return this.neededHeaders.some((name) => name.toLowerCase() === 'location');
  }

  /** Unsets the variables that have neither a `default` nor `keep`, as if the response had none of their values. */
  unsetAll(variables: Variables): void {
    for (const name of this.#perishable) variables.unset(name);
  }

  /**
   * Returns the number of values that the response does not have. Their variables become unset, or are kept. Throws
   * LimitExceeded if an extraction reaches a limit, or finds more values than it can take.
   */
  extract(view: ResponseView, variables: Variables, watch: Stopwatch | null = null): number {
    let failed = 0;
    for (let index = 0; index < this.#extractions.length; index++) {
      const { name, keep, find } = this.#extractions[index]!;
      watch?.begin(readerKeys.extraction(index));
      const found = find(view);
      if (found !== null && typeof found !== 'string') variables.assign(name, found);
      else {
        failed++;
        variables.noteProblem(name, found ?? 'nothing');
        if (!(keep ?? view.followsExtraction)) variables.unset(name);
      }
    }
    return failed;
  }
}

/**
 * Returns why an extraction failed, or null if the response simply has no such value. It searches again, so it is too
 * slow for every response.
 */
export function whyMissing(extraction: Extraction, view: ResponseView): string | null {
  try {
    if (extraction.type === 'xpath') {
      const found = compileXPath(extraction.xpath)(view);
      return typeof found === 'string' ? `found ${found}` : null;
    }
    if (extraction.type !== 'jsonPath') return null;
    const found = compileJsonSearch(extraction.jsonPath)(view);
    return found === null && view.json === null ? `found ${notJson(view)}` : null;
  } catch (error) {
    return `found that ${whyEvaluationFailed(error)}`;
  }
}

/** Names the limit that kept an extraction from searching the whole body, or returns null. */
function searchLimit({ type }: Extraction, view: ResponseView): string | null {
  if (type === 'css' && view.isPageCut) return `${formatCount(maxElements)} elements; use a regex`;
  // In a stream, a JSONPath reads only the latest event.
  if (type === 'jsonPath' && view.response.jsonText !== undefined) return null;
  return bodyTypes.includes(type) && view.isBodyCut ? `${keptBodyBytes / 2 ** 20} MiB; request less` : null;
}

function withDefault(extraction: Extraction, find: Find): Find {
  const fallback = extraction.default === undefined ? null : compileValue(extraction.default);
  const takesFirst = !('pick' in extraction) || extraction.pick === 'first';
  return (view) => {
    const found = find(view);
    const isValue = found !== null && typeof found !== 'string';
    // Only a first match is right whatever the rest of the response has.
    const limit = isValue && takesFirst ? null : searchLimit(extraction, view);
    if (limit !== null)
      throw new LimitExceeded(`the extraction of \${${extraction.name}} sees only the first ${limit}`);
    const isMissing = found === null || (isValue && found.isJson && found.text === 'null');
    return isMissing && fallback !== null ? fallback(view.variables) : found;
  };
}

function compileExtraction(extraction: Extraction): Find {
  if (extraction.type === 'url') return ({ url }) => (url === '' ? null : asText(url));
  if (extraction.type === 'cookie') {
    return (view) => {
      const text = view.cookie(extraction.cookie);
      return text === null ? null : asText(text);
    };
  }
  const { pick } = extraction;
  const takesAll = pick !== undefined && pick !== 'first';
  // `pick: all` yields an empty list if nothing matches, unless the extraction has a default.
  const isEmptyMissing = pick !== 'all' || extraction.default !== undefined;
  const indexAmong = (count: number, variables: Variables): number =>
    pick === 'last' ? count - 1 : pick === 'random' ? Math.floor(variables.random() * count) : 0;
  const choose = <Match>(
    matches: readonly Match[],
    valueOf: (match: Match) => Value,
    variables: Variables,
  ): Value | null => {
    const { length } = matches;
    if (length === 0 && isEmptyMissing) return null;
    if (pick === 'all') return asList(matches, valueOf);
    return valueOf(matches[indexAmong(length, variables)]!);
  };
  switch (extraction.type) {
    case 'jsonPath': {
      const search = compileJsonSearch(extraction.jsonPath);
      return (view) => {
        const found = search(view);
        if (found === null) return null;
        const { json, nodes } = found;
        if (pick === undefined && nodes.length > 1)
          throw new LimitExceeded(`the extraction of \${${extraction.name}} found ${describeMatches(nodes.length)}`);
        return choose(
          nodes,
          (node) => ({ text: json.textOf(node), isJson: typeof node.value !== 'string' }),
          view.variables,
        );
      };
    }
    case 'regex': {
      const regexFor = compileRegexTemplate(extraction.regex);
      return ({ utf8, variables }) => {
        const regex = regexFor(variables);
        if (regex?.ok !== true) return null;
        return choose(findMatches(regex.value, utf8, takesAll ? Infinity : 1), asText, variables);
      };
    }
    case 'css': {
      libraries();
      xmlParser();
      const selector = parseTemplate(extraction.css);
      const needsCheck = hasVariablePosition(extraction.css);
      return (view) => {
        const { variables } = view;
        const rendered = variables.render(selector, cssEscape);
        if (needsCheck && rendered !== null && !isValidSelector(rendered))
          return 'that a variable in its selector is not a position such as 2';
        if (rendered === null) return null;
        const { attribute } = extraction;
        if (pick === 'all') return choose(view.select(rendered, attribute, 'all'), asText, variables);
        // The search picks the match itself, so that it decodes no others.
        const [text] = view.select(rendered, attribute, takesAll ? (count) => indexAmong(count, variables) : 'first');
        return text === undefined ? null : asText(text);
      };
    }
    case 'xpath': {
      const find = compileXPath(extraction.xpath);
      return (view) => {
        const found = find(view);
        if (typeof found === 'string') return extraction.default === undefined ? found : null;
        return choose(found.matches, ({ text }) => ({ text: detach(text), isJson: found.isJson }), view.variables);
      };
    }
    case 'header': {
      const name = extraction.header.toLowerCase();
      return ({ response, variables }) => choose(response.headers(name), asText, variables);
    }
  }
}

const bodyTypes: readonly Extraction['type'][] = ['jsonPath', 'regex', 'css', 'xpath'];

const asText = (text: string): Value => ({ text: detach(text), isJson: false });

/** Nested matches repeat the same text, so a list can be far longer than its body. */
const maxListLength = 64 * 1024 * 1024;

function asList<Match>(matches: readonly Match[], valueOf: (match: Match) => Value): Value {
  let length = 0;
  const items = matches.map((match) => {
    const { text, isJson } = valueOf(match);
    const item = isJson ? text : JSON.stringify(text);
    spendWork(4 + (item.length >> 2), 'an extraction');
    if ((length += item.length + 1) > maxListLength)
      throw new LimitExceeded(`the values of an extraction are longer than ${maxListLength / 2 ** 20} MiB; narrow it`);
    return item;
  });
  return { text: `[${items.join(',')}]`, isJson: true };
}

/** Escapes a value so that a selector takes it literally, in quotes and outside of them. */
function cssEscape(value: string): string {
  spendWork(value.length * 50, 'a CSS selector');
  return value
    .toWellFormed()
    .replace(/[^A-Za-z\u0080-\uffff]/g, (character) => `\\${character.charCodeAt(0).toString(16)} `);
}
