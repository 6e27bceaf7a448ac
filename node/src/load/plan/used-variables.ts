import type { Assertion, Extraction, Plan, RequestContent, Step } from './plan.ts';
import { scanRegexTemplate } from './regex-template.ts';
import { scanTemplate, variablesOf, type Template } from './template.ts';

/** Lists the variables that the plan uses anywhere, each once. */
export function variablesIn(plan: Plan): ReadonlySet<string> {
  const ofSteps = plan.scenarios.flatMap(({ steps }) =>
    steps.flatMap((step) => [
      ...requestTemplates(step),
      ...step.extract.flatMap(extractionTemplates),
      ...step.assertions.flatMap(assertionTemplates),
    ]),
  );
  return new Set([...headerTemplates(plan), ...ofSteps].flatMap(variablesOf));
}

const headerTemplates = ({ headers }: Plan): readonly Template[] =>
  headers.map(({ value }) => scanTemplate(value).parts);

function requestTemplates({ path, queryParams, headers, body, content }: Step): readonly Template[] {
  const values = [...queryParams, ...headers].map(({ value }) => value);
  return [path, ...values, body ?? '', ...textsOf(content)].map((text) => scanTemplate(text).parts);
}

function textsOf(content: RequestContent | undefined): readonly string[] {
  switch (content?.type) {
    case undefined:
      return [];
    case 'file':
      return [];
    case 'json':
      return [content.text];
    case 'form':
      return content.fields.flatMap(({ name, value }) => [name, value]);
    case 'multipart':
      return content.parts.flatMap(({ name, value, filename = '' }) => [name, value, filename]);
  }
}

function extractionTemplates(extraction: Extraction): readonly Template[] {
  switch (extraction.type) {
    case 'jsonPath':
      return [scanTemplate(extraction.jsonPath).parts];
    case 'regex':
      return [scanRegexTemplate(extraction.regex).parts];
    case 'css':
      return [scanTemplate(extraction.css).parts];
    case 'header':
    case 'cookie':
      return [];
  }
}

function assertionTemplates(assertion: Assertion): readonly Template[] {
  switch (assertion.type) {
    case 'bodyContains':
      return [scanTemplate(assertion.text).parts];
    case 'bodyMatches':
      return [scanRegexTemplate(assertion.regex).parts];
    case 'jsonPath':
      return [assertion.path, assertion.expected ?? ''].map((text) => scanTemplate(text).parts);
    case 'headerExists':
      return [scanTemplate(assertion.expected ?? '').parts];
    case 'statusCode':
    case 'responseTime':
      return [];
  }
}
