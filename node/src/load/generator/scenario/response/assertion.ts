import { clip } from '../../../../lib/text/clip.ts';
import { find } from '../../../syntax/expression/text.ts';
import { responseFieldsIn } from '../../../syntax/expression-text.ts';
import { isSameScalar } from '../../../syntax/values/numbers.ts';
import type { Assertion } from '../../../plan/plan.ts';
import { acceptsStatus, describeStatus, wantedSeparator } from '../../../plan/steps.ts';
import { parseTemplate } from '../../../syntax/template.ts';
import type { Binding } from '../../../syntax/expression/subject.ts';
import { maskFailure } from '../../../secrets/mask-assertion.ts';
import { noMask, type TrafficMask } from '../../../secrets/traffic-mask.ts';
import { keptBodyBytes } from '../../response.ts';
import { compileCondition } from '../values/expressions.ts';
import { describeMatches } from './json-path.ts';
import { compileJsonSearch } from './json-search.ts';
import { compileRegexTemplate } from './regex.ts';
import type { ResponseView } from './response-view.ts';
import { compileXPath } from './xpath.ts';
import { isStatic, type Variables } from '../values/variables.ts';
import { hasMatch } from '../../../../lib/text/regex-search.ts';

/** An assertion, ready to judge responses. */
export interface CompiledAssertion extends Omit<Check, 'holds' | 'found'> {
  passes(view: ResponseView): boolean;
  /** Describes what a failing response contains instead of the expected value, without secrets. */
  example(view: ResponseView, mask: TrafficMask): string;
}

type Shorten = (value: string) => string;

const longestQuote = 200;

/** An assertion without its `not`. */
interface Check {
  /** The parts of a response that the client must keep for this check. */
  readonly needsBody?: boolean;
  readonly neededHeaders?: readonly string[];
  /** Returns null if the check cannot be evaluated, which fails the assertion with and without `not`. */
  holds(view: ResponseView): boolean | null;
  /**
   * Describes what the response contains, for the report. Quotes only the value that was compared, never a body, which
   * may contain secrets. `shorten` masks a value before it cuts it.
   */
  found(view: ResponseView, shorten: Shorten): string;
}

/** Throws if the assertion is invalid. */
export function compileAssertion(assertion: Assertion, binding: Binding = 'response'): CompiledAssertion {
  const check = compileCheck(assertion, binding);
  const wanted = assertion.not !== true;
  return {
    ...check,
    passes: (view) => check.holds(view) === wanted,
    example(view, mask) {
      const found = mask.excerpt(check.found(view, (value) => clip(mask.excerpt(value), longestQuote)));
      return mask === noMask ? found : maskFailure(assertion, found).example;
    },
  };
}

/** Without the variables of an iteration, it accepts only the statuses that pass in every iteration. */
export type StatusTest = (status: number, variables?: Variables) => boolean;

export function compileStatusTest({ expected, logged }: Extract<Assertion, { type: 'statusCode' }>): StatusTest {
  if (logged === undefined) return (status) => acceptsStatus(expected, status);
  const template = parseTemplate(logged);
  // A server error is a failure even if production had it too.
  return (status, variables) =>
    acceptsStatus(expected, status) ||
    (status >= 300 && status < 500 && Number(variables?.render(template)) === status);
}

function compileCheck(assertion: Assertion, binding: Binding): Check {
  switch (assertion.type) {
    case 'statusCode': {
      const accepts = compileStatusTest(assertion);
      return {
        holds: ({ response, variables }) => accepts(response.status, variables),
        found: ({ response }) => `status ${describeStatus(response.status)}`,
      };
    }
    case 'responseTime':
      return {
        holds: ({ responseMs }) => responseMs <= assertion.maxMs,
        found: ({ responseMs }) => `${Math.round(responseMs)} ms`,
      };
    case 'headerExists':
      return compileHeaderCheck(assertion.header.toLowerCase(), assertion.expected ?? null);
    case 'bodyContains': {
      const text = parseTemplate(assertion.text);
      return bodyCheck(({ utf8, variables }) => {
        const rendered = variables.render(text);
        if (rendered === null) return variables.problem;
        // Compare the bytes, each as one character, because decoding a page costs more than searching it.
        return find(utf8.toString('latin1'), Buffer.from(rendered).toString('latin1')) >= 0;
      });
    }
    case 'bodyMatches': {
      const regexFor = compileRegexTemplate(assertion.regex);
      return bodyCheck(({ utf8, variables }) => {
        const regex = regexFor(variables);
        if (regex === null) return variables.problem;
        return regex.ok
          ? hasMatch(regex.value, utf8)
          : `with the values of its variables, the expression ${regex.message}`;
      });
    }
    case 'jsonPath':
      return compileJsonCheck(assertion.path, assertion.expected);
    case 'xpath':
      return compileXmlCheck(assertion.path, assertion.expected);
    case 'expression': {
      const condition = compileCondition(assertion.expect, binding);
      const holds = (view: ResponseView): boolean | null => condition.test(view.variables, view);
      const fields = binding === 'response' ? responseFieldsIn(assertion.expect) : [];
      const found = (view: ResponseView, shorten: Shorten): string => {
        const value = holds(view);
        if (value === null) return `that it cannot be evaluated: ${shorten(view.variables.expressionProblem)}`;
        return describeCondition(value, fields, view, shorten);
      };
      return { ...condition, holds, found };
    }
  }
}

/** Describes the path, the size and the cookie names if the condition reads those `fields`, and otherwise its result. */
function describeCondition(value: boolean, fields: readonly string[], view: ResponseView, shorten: Shorten): string {
  const facts: string[] = [];
  // Java servers put the value of the session cookie into the path, as in /home;jsessionid=1A2B.
  if (fields.includes('path') || fields.includes('url'))
    facts.push(`the path ${shorten(view.path.replace(/(;[^;/=]*=)[^;/]*/g, '$1***'))}`);
  if (fields.includes('bodyBytes')) facts.push(`a body of ${view.response.bodyBytes} bytes`);
  if (fields.includes('cookies')) {
    const names = [...view.cookies.keys()];
    const noun = names.length === 1 ? 'cookie' : 'cookies';
    facts.push(names.length === 0 ? 'no new cookie' : `the new ${noun} ${shorten(names.join(', '))}`);
  }
  if (facts.length === 0) return String(value);
  const isComplete = fields.every((field) => ['path', 'url', 'bodyBytes', 'cookies'].includes(field));
  return `${isComplete ? '' : `${value}, with `}${facts.join(' and ')}`;
}

function compileHeaderCheck(name: string, expected: string | null): Check {
  const template = expected === null ? null : parseTemplate(expected);
  return {
    neededHeaders: [name],
    holds: ({ response, variables }) => {
      const values = response.headers(name);
      if (template === null) return values.length > 0;
      const wanted = variables.render(template);
      return wanted === null ? null : values.includes(wanted);
    },
    found: ({ response, variables }, shorten) => {
      if (template !== null && variables.render(template) === null) return variables.problem;
      const [value] = response.headers(name);
      if (value === undefined) return 'no such header';
      return name === 'set-cookie' ? 'another value' : `"${shorten(value)}"`;
    },
  };
}

/** `search` returns whether the body matches, or a message if it cannot search. */
function bodyCheck(search: (view: ResponseView) => boolean | string): Check {
  return {
    needsBody: true,
    holds: (view) => {
      const has = search(view);
      if (typeof has === 'string') return null;
      // If the body is incomplete, the match may be in the missing part.
      return has || (view.response.isBodyCut || view.response.bodyProblem !== null ? null : false);
    },
    found: (view) => {
      const has = search(view);
      return typeof has === 'string' ? has : has ? 'a body with it' : bodyWithout(view);
    },
  };
}

function compileJsonCheck(path: string, expected: string | null): Check {
  const search = compileJsonSearch(path);
  const template = expected === null ? null : parseTemplate(expected);
  return {
    needsBody: true,
    holds: (view) => {
      const found = search(view);
      if (found === null || found.nodes.length > 1) return null;
      const { variables } = view;
      const [node] = found.nodes;
      if (node === undefined || template === null) return node !== undefined;
      const wanted = variables.render(template);
      if (wanted === null) return null;
      if (Number.isSafeInteger(node.value) && wanted === String(node.value)) return true;
      const text = found.json.textOf(node);
      return text === wanted || (typeof node.value !== 'string' && isSameScalar(text, wanted));
    },
    found: (view, shorten) => {
      const { variables } = view;
      const found = search(view);
      if (found === null) return view.json === null ? notJson(view) : variables.problem;
      const { json, nodes } = found;
      if (nodes.length !== 1) return describeMatches(nodes.length);
      const wanted = template === null || isStatic(template) ? '' : variables.render(template);
      if (wanted === null) return variables.problem;
      const text = json.textOf(nodes[0]!);
      const shown = typeof nodes[0]!.value === 'string' ? `"${shorten(text)}"` : shorten(text);
      return wanted === '' || wanted === text ? shown : `${shown}${wantedSeparator}${shorten(wanted)}"`;
    },
  };
}

function compileXmlCheck(path: string, expected: string | null): Check {
  const find = compileXPath(path);
  const template = expected === null ? null : parseTemplate(expected);
  return {
    needsBody: true,
    holds: (view) => {
      const found = find(view);
      if (typeof found === 'string') return null;
      if (template === null) return found.isTrue;
      const wanted = view.variables.render(template);
      if (wanted === null || found.matches.length > 1) return null;
      return found.matches.some(({ text }) => text === wanted || (found.isJson && isSameScalar(text, wanted)));
    },
    found: (view, shorten) => {
      const found = find(view);
      if (typeof found === 'string') return found;
      const { matches, isJson } = found;
      if (matches.length === 0) return 'no such value';
      // Nothing was compared, and the text of an element may be most of the body.
      if (template === null && !isJson) return found.isTrue ? 'a match' : 'an empty text';
      if (matches.length > 1) return `${matches.length} values instead of one (narrow the XPath, as in (//Item)[1])`;
      const wanted = template === null || isStatic(template) ? '' : view.variables.render(template);
      if (wanted === null) return view.variables.problem;
      const { text } = matches[0]!;
      const shown = isJson ? text : `"${shorten(text)}"`;
      return wanted === '' || wanted === text ? shown : `${shown}${wantedSeparator}${shorten(wanted)}"`;
    },
  };
}

/** Says what a response has instead of JSON. */
export function notJson({ body, response }: ResponseView): string {
  if (response.bodyProblem !== null) return response.bodyProblem;
  if (body === '') return 'an empty body';
  return response.isBodyCut ? `a body longer than ${keptBody}` : 'a body that is not JSON';
}

function bodyWithout({ body, response }: ResponseView): string {
  if (response.bodyProblem !== null) return response.bodyProblem;
  if (body === '') return 'an empty body';
  return response.isBodyCut ? `a body without it in ${keptBody}` : `a body of ${body.length} characters without it`;
}

const keptBody = `the first ${keptBodyBytes / 1024 / 1024} MiB, which is all that assertions see`;
