import { hidden } from './known-values.ts';
import { planLimits } from '../plan/limits.ts';
import { celString, quotedName } from '../plan/template/expression-text.ts';
import { placeholdersOf, scanTemplate } from '../plan/template/template.ts';

const mentionsCredential = /hmac|base64|auth|token|passw|secret|key|cookie|session|credential/i;
const quotedCookie = String.raw`["'][\w.-]+["']`;
/** Matches a path whose segments are too short to be tokens. */
const plainPath = String.raw`(?:/[\w.%~-]{0,19})+`;
/** Captures a string, unless it is a key in brackets, the name of a cookie, or the path that a response should have. */
const keysAndStrings = new RegExp(
  [
    String.raw`\[\s*${quotedName}\s*\]`,
    String.raw`${quotedCookie}\s+in\s+response\.cookies\b|\bresponse\.cookies\[${quotedCookie}\]`,
    String.raw`\bresponse\.path\s*(?:[=!]=|\.\w+\()\s*(?:"${plainPath}"|'${plainPath}')`,
    `(${celString.source})`,
  ].join('|'),
  'g',
);

/** Hides the strings in a CEL expression if the expression mentions a credential. */
export function maskExpression(expression: string): string {
  if (!mentionsCredential.test(expression)) return expression;
  return expression.replace(keysAndStrings, (all, _key, text?: string) => (text === undefined ? all : `"${hidden}"`));
}

/** Applies `maskExpression` to each `${...}` of a template. */
export function maskExpressionsIn(text: string): string {
  const expressions = placeholdersOf(scanTemplate(text).parts).filter((each) => /["']/.test(each));
  // Masking so many expressions would take too long, so the whole text is hidden.
  if (expressions.length > planLimits.itemsPerList) return hidden;
  return expressions.reduce((shown, each) => shown.replace(each, () => maskExpression(each)), text);
}
