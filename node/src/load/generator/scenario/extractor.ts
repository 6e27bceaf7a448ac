import type { Extraction } from '../../plan/plan.ts';
import { parseTemplate } from '../../plan/template.ts';
import { notJson } from './assertion.ts';
import { libraries } from './html-document.ts';
import { compileJsonPath, describeMatches } from './json-path.ts';
import { compileRegexTemplate } from './regex.ts';
import type { ResponseView } from './response-view.ts';
import type { Variables } from './variables.ts';

interface Extracted {
  readonly text: string;
  /** Whether the text is a number, true, false, null, a list or an object of a JSON document. */
  readonly isJson: boolean;
}
/** Returns a number if that many values match instead of one. */
type Find = (view: ResponseView) => Extracted | string | number | null;

/** Takes values from the responses of a step, and sets them as variables for later steps. */
export class Extractor {
  readonly needsBody: boolean;
  /** The names of the headers that the extractions look at. */
  readonly neededHeaders: readonly string[];
  readonly #extractions: readonly { readonly name: string; readonly find: Find }[];

  constructor(extractions: readonly Extraction[]) {
    this.needsBody = extractions.some(({ type }) => type === 'jsonPath' || type === 'regex' || type === 'css');
    this.neededHeaders = extractions.flatMap((each) =>
      each.type === 'header' ? [each.header] : each.type === 'cookie' ? ['set-cookie'] : [],
    );
    this.#extractions = extractions.map((each) => ({ name: each.name, find: compileExtraction(each) }));
  }

  get isEmpty(): boolean {
    return this.#extractions.length === 0;
  }

  /** Whether the step wants to know where a redirect leads, so that it is about the redirect itself. */
  get takesLocation(): boolean {
    return this.neededHeaders.some((name) => name.toLowerCase() === 'location');
  }

  /** Returns the number of values that the response does not have. Their variables keep their earlier values. */
  extract(view: ResponseView, variables: Variables): number {
    let failed = 0;
    for (const { name, find } of this.#extractions) {
      const found = find(view);
      if (typeof found === 'number') variables.noteProblem(name, describeMatches(found));
      if (found === null || typeof found === 'number') failed++;
      else if (typeof found === 'string') variables.set(name, found);
      else variables.set(name, found.text, found.isJson);
    }
    return failed;
  }
}

/**
 * Says why an extraction takes no value from the response, or returns null if there simply is none. It searches again, so
 * it is too slow for every response.
 */
export function whyMissing(extraction: Extraction, view: ResponseView): string | null {
  if (extraction.type !== 'jsonPath') return null;
  if (view.json === null) return `found ${notJson(view)}`;
  const match = compileJsonPath(extraction.jsonPath)(view.json.value, view.variables);
  return typeof match === 'number' && match > 0 ? `found ${describeMatches(match)}` : null;
}

function compileExtraction(extraction: Extraction): Find {
  switch (extraction.type) {
    case 'jsonPath': {
      const find = compileJsonPath(extraction.jsonPath);
      return ({ json, variables }) => {
        const node = json === null ? 0 : find(json.value, variables);
        if (json === null || node === 0) return null;
        if (typeof node === 'number') return node;
        return { text: json.textOf(node), isJson: typeof node.value !== 'string' };
      };
    }
    case 'regex': {
      const regexFor = compileRegexTemplate(extraction.regex);
      return ({ body, variables }) => {
        const regex = regexFor(variables);
        const matcher = regex?.ok === true ? regex.value.matcher(body) : null;
        return matcher?.find() === true ? matcher.group(Math.min(1, matcher.groupCount())) : null;
      };
    }
    case 'css': {
      libraries();
      const selector = parseTemplate(extraction.css);
      return (view) => {
        const rendered = view.variables.render(selector, cssEscape);
        return rendered === null ? null : view.html.find(rendered, extraction.attribute);
      };
    }
    case 'header': {
      const name = extraction.header.toLowerCase();
      return ({ response }) => response.headers(name)[0] ?? null;
    }
    case 'cookie':
      return (view) => view.cookie(extraction.cookie);
  }
}

/** Escapes a value so that a selector takes it literally, in quotes and outside of them. */
const cssEscape = (value: string): string =>
  value.toWellFormed().replace(/[^A-Za-z\u0080-\uffff]/g, (character) => `\\${character.charCodeAt(0).toString(16)} `);
