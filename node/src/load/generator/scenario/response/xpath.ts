import { TuttiError } from '../../../../lib/errors.ts';
import { xmlParser } from '../../../syntax/xml/xml-document.ts';
import { parseXPath } from '../../../syntax/xml/xpath.ts';
import type { ResponseView } from './response-view.ts';

export interface XPathResult {
  /** The nodes in the order of the document, or the one value that the XPath computes. */
  readonly matches: readonly { readonly text: string }[];
  /** Whether that value is a number, true or false. */
  readonly isJson: boolean;
  /** The result as XPath's `boolean()` sees it. */
  readonly isTrue: boolean;
}

/**
 * Compiles an XPath, and throws PLAN_INVALID if it is invalid. If the compiled function cannot search a response, it
 * returns a text that says what it found. It throws LimitExceeded if the search takes too much work.
 */
export function compileXPath(text: string): (view: ResponseView) => XPathResult | string {
  const parsed = parseXPath(text);
  if (!parsed.ok) throw new TuttiError('PLAN_INVALID', `an XPath ${parsed.message}`);
  const xpath = parsed.value;
  xmlParser();
  return ({ xml, variables }) => {
    if (typeof xml === 'string') return xml;
    // Otherwise "not //soap:Fault" would always hold for a server that chose another prefix.
    const unknown = xpath.prefixes.find((prefix) => !xml.namespaces.has(prefix));
    if (unknown !== undefined) return `XML without the prefix ${unknown} (leave it out to match any namespace)`;
    const values: string[] = [];
    for (const { template, isNumber } of xpath.parameters) {
      let value = variables.render(template);
      if (value !== null && isNumber && !/^-?\d+(?:\.\d+)?$/.test(value))
        value = variables.refuse(template, 'is not a number, so the XPath needs it in quotes');
      if (value === null) return `that ${variables.problem}`;
      values.push(value);
    }
    const value = xpath.evaluate(xml, values);
    const isTrue = value.booleanValue();
    if (value.toArray !== undefined) return { matches: value.toArray(), isJson: false, isTrue };
    const matches = Number.isFinite(value.num ?? 0) ? [{ text: value.stringValue() }] : [];
    return { matches, isJson: value.str === undefined, isTrue };
  };
}
