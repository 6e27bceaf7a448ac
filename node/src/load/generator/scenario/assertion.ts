import { isSameNumber } from '../../plan/numbers.ts';
import type { Assertion } from '../../plan/plan.ts';
import { acceptsStatus } from '../../plan/statuses.ts';
import { parseTemplate } from '../../plan/template.ts';
import { clip } from '../../plan/units.ts';
import { keptBodyBytes } from '../response.ts';
import { compileJsonPath, describeMatches } from './json-path.ts';
import { compileRegexTemplate } from './regex.ts';
import type { ResponseView } from './response-view.ts';
import { isStatic } from './variables.ts';

/** An assertion, ready to judge responses. */
export interface CompiledAssertion {
  passes(view: ResponseView): boolean;
  /**
   * Says what the response had instead, for the report. Quotes only the value that was compared, never a body, which may
   * contain secrets.
   */
  found(view: ResponseView): string;
}

/** Throws PLAN_INVALID for an assertion that validation would refuse. */
export function compileAssertion(assertion: Assertion): CompiledAssertion {
  switch (assertion.type) {
    case 'statusCode':
      return {
        passes: ({ response }) => acceptsStatus(assertion.expected, response.status),
        found: ({ response }) => `status ${response.status}`,
      };
    case 'responseTime':
      return {
        passes: ({ responseMs }) => responseMs <= assertion.maxMs,
        found: ({ responseMs }) => `${Math.round(responseMs)} ms`,
      };
    case 'headerExists':
      return compileHeaderAssertion(assertion.header.toLowerCase(), assertion.expected ?? null);
    case 'bodyContains': {
      const text = parseTemplate(assertion.text);
      return {
        passes: ({ body, variables }) => {
          const rendered = variables.render(text);
          return rendered !== null && body.includes(rendered);
        },
        found: (view) => (view.variables.render(text) === null ? unset : bodyWithout(view)),
      };
    }
    case 'bodyMatches':
      return compileBodyMatches(assertion.regex);
    case 'jsonPath':
      return compileJsonAssertion(assertion.path, assertion.expected);
  }
}

function compileHeaderAssertion(name: string, expected: string | null): CompiledAssertion {
  const template = expected === null ? null : parseTemplate(expected);
  return {
    passes: ({ response, variables }) => {
      const values = response.headers(name);
      return template === null ? values.length > 0 : values.includes(variables.render(template) ?? '');
    },
    found: ({ response, variables }) => {
      const [value] = response.headers(name);
      if (value === undefined) return 'no such header';
      if (template !== null && variables.render(template) === null) return unset;
      return name === 'set-cookie' ? 'another value' : quoted(value);
    },
  };
}

function compileBodyMatches(text: string): CompiledAssertion {
  const regexFor = compileRegexTemplate(text);
  return {
    passes: (view) => {
      const regex = regexFor(view.variables);
      return regex?.ok === true && regex.value.test(view.body);
    },
    found: (view) => {
      const regex = regexFor(view.variables);
      if (regex === null) return unset;
      return regex.ok ? bodyWithout(view) : `with the values of its variables, the expression ${regex.message}`;
    },
  };
}

function compileJsonAssertion(path: string, expected: string | null): CompiledAssertion {
  const find = compileJsonPath(path);
  const template = expected === null ? null : parseTemplate(expected);
  return {
    passes: ({ json, variables }) => {
      const node = json === null ? 0 : find(json.value, variables);
      if (json === null || typeof node === 'number') return false;
      if (template === null) return true;
      const wanted = variables.render(template);
      if (Number.isSafeInteger(node.value) && wanted === String(node.value)) return true;
      const text = json.textOf(node);
      return text === wanted || (typeof node.value === 'number' && wanted !== null && isSameNumber(text, wanted));
    },
    found: (view) => {
      const { json, variables } = view;
      if (json === null) return notJson(view);
      const node = find(json.value, variables);
      if (typeof node === 'number') return describeMatches(node);
      const wanted = template === null || isStatic(template) ? '' : variables.render(template);
      if (wanted === null) return unset;
      const text = json.textOf(node);
      const shown = typeof node.value === 'string' ? quoted(text) : clip(text, longestQuote);
      return wanted === '' ? shown : `${shown} instead of ${quoted(wanted)}`;
    },
  };
}

const longestQuote = 200;
const unset = 'a variable of the assertion is not set';

const quoted = (text: string): string => `"${clip(text, longestQuote)}"`;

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
