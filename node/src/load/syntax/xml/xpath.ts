import { clip } from '../../../lib/text/clip.ts';
import type { ParseResult } from '../../../lib/text/units.ts';
import { withWorkLimit } from '../../../lib/work-limit.ts';
import { planLimits } from '../../plan/limits.ts';
import { scanTemplate, type Template } from '../template.ts';
import { XmlDocument } from './xml-document.ts';
import { xpathFunctions, xpathLibrary, type Syntax, type XPathValue } from './xpath-library.ts';

/** An expression in XPath 1.0. Its `${...}` are variables of XPath, so no value can change what it means. */
export interface XPath {
  readonly parameters: readonly Parameter[];
  /** The prefixes of namespaces that it uses. */
  readonly prefixes: readonly string[];
  /** Takes a value for each parameter. Throws LimitExceeded if the evaluation takes too much work. */
  evaluate(document: XmlDocument, values: readonly string[]): XPathValue;
}

interface Parameter {
  readonly template: Template;
  /** Whether it stands outside of quotes. */
  readonly isNumber: boolean;
}

/** Parses an XPath, or says why it is unusable. The message omits the XPath, which may quote a response. */
export function parseXPath(text: string): ParseResult<XPath> {
  if (text.length > planLimits.expressionLength)
    return { ok: false, message: `is longer than ${planLimits.expressionLength} characters; write a shorter XPath` };
  const library = xpathLibrary();
  const functions = xpathFunctions();
  const evaluate = (syntax: Syntax, { root, namespaces }: XmlDocument, values: readonly string[]): XPathValue => {
    const context = new library.XPathContext(
      { getVariable: (name) => new library.XString(values[Number(name.slice(parameterName.length))] ?? '') },
      { getNamespace: (prefix) => namespaces.get(prefix) },
      functions,
    );
    context.contextNode = root;
    context.contextSize = context.contextPosition = 1;
    return withWorkLimit(() => syntax.evaluate!(context));
  };
  const problemOf = ({ functionName: name, variable, axis }: Syntax): string | null => {
    if (name === 'id') return 'calls id(), which needs a DTD; write //*[@id="a"] instead';
    if (name !== undefined && functions.getFunction(name, '') === undefined)
      return `calls ${clip(name)}(), which XPath 1.0 does not have; use a function such as contains() or starts-with()`;
    if (variable?.startsWith(parameterName) === false) return 'has a variable without braces; write "${name}"';
    if (axis === library.Step.NAMESPACE) return 'uses the namespace axis, which is not supported; use namespace-uri()';
    return axis === -1 ? 'has an unknown axis; check the name before ::' : null;
  };
  const { source, parameters } = withParameters(scanTemplate(text).parts);
  try {
    const { expression } = library.parse(source).expression;
    const parts = partsOf(expression);
    const [message] = parts.flatMap((part) => problemOf(part) ?? []);
    if (message !== undefined) return { ok: false, message };
    // The library checks arguments only when it evaluates them, and their types do not depend on the document.
    const empty = new XmlDocument();
    for (const part of parts) if (part.evaluate !== undefined) evaluate(part, empty, []);
    const prefixes = parts.flatMap(({ prefix }) => prefix ?? []);
    return {
      ok: true,
      value: { parameters, prefixes, evaluate: (document, values) => evaluate(expression, document, values) },
    };
  } catch (error) {
    const [, name, expected] = /^Function (\S+) expects (.+)/.exec((error as Error).message) ?? [];
    const hint = name === undefined ? 'write, for example, //Item[@sku="${sku}"]/Price' : `call ${name}${expected!}`;
    return { ok: false, message: `is not valid XPath 1.0; ${hint}` };
  }
}

const parameterName = 'tutti-parameter-';

function withParameters(template: Template): { readonly source: string; readonly parameters: readonly Parameter[] } {
  const variables = template.filter((part) => typeof part !== 'string');
  const parameters: Parameter[] = [];
  // XML has no null character, so that can mark the variables.
  const marked = template.map((part) => (typeof part === 'string' ? part.replaceAll('\0', '\ufffd') : '\0')).join('');
  const source = marked.replace(/"[^"]*"|'[^']*'|\0/g, (token) => {
    if (!token.includes('\0')) return token;
    const isNumber = token === '\0';
    const texts = (isNumber ? token : token.slice(1, -1)).split('\0');
    const name = `$${parameterName}${parameters.length}`;
    parameters.push({
      isNumber,
      template: texts.flatMap((each, at) => (at === 0 ? [each] : [variables.shift()!, each])),
    });
    return ` ${isNumber ? 'number' : 'string'}(${name})`;
  });
  return { source, parameters };
}

/** Lists a node of the syntax tree and all nodes below it. */
function partsOf(syntax: unknown, parts: Syntax[] = []): readonly Syntax[] {
  if (typeof syntax !== 'object' || syntax === null) return parts;
  parts.push(syntax);
  for (const each of Object.values(syntax)) partsOf(each, parts);
  return parts;
}
