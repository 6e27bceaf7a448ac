import { hidden } from '../../lib/known-values.ts';
import { planLimits } from '../plan/limits.ts';
import { celString, quotedName } from '../plan/template/expression-text.ts';
import { placeholdersOf, scanTemplate } from '../plan/template/template.ts';

const mentionsCredential = /hmac|base64|auth|token|passw|secret|key|cookie|session|credential/i;
const quotedCookie = String.raw`["'][\w.-]+["']`;
/** A longer segment may be a token. */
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

/** Returns an expression as it can be shown. Its strings are hidden if one of them may be a credential. */
export function maskExpression(expression: string): string {
  if (!mentionsCredential.test(expression)) return expression;
  return expression.replace(keysAndStrings, (all, _key, text?: string) => (text === undefined ? all : `"${hidden}"`));
}

/** Returns a template as it can be shown: without the credentials that its expressions may have in quotes. */
export function maskExpressionsIn(text: string): string {
  const expressions = placeholdersOf(scanTemplate(text).parts).filter((each) => /["']/.test(each));
  // More would take long, and are hidden along with all other text.
  if (expressions.length > planLimits.itemsPerList) return hidden;
  return expressions.reduce((shown, each) => shown.replace(each, () => maskExpression(each)), text);
}
