import { hidden } from './known-values.ts';
import { planLimits } from '../plan/limits.ts';
import { endsValue, replaceTokens, type Token, withContent } from '../syntax/expression-text.ts';
import { placeholdersOf, scanTemplate } from '../syntax/template.ts';

const mentionsCredential = /hmac|base64|auth|token|passw|secret|key|cookie|session|credential/i;

/** Returns whether a string is a key in brackets, the name of a cookie, or the path that a response should have. */
function isHarmless({ text }: Token, index: number, tokens: readonly Token[]): boolean {
  const textOf = (from: number, to: number): string =>
    tokens.slice(Math.max(0, index + from), index + to).reduce((all, each) => all + each.text, '');
  const [before, after] = [textOf(-6, 0), textOf(1, 5)];
  // The segments of such a path are too short to be tokens.
  if (/response\.path(?:[=!]=|\.\w+\()$/.test(before)) return /^["'](?:\/[\w.%~-]{0,19})+["']$/.test(text);
  if (before.endsWith('response.cookies[') || after === 'inresponse.cookies') return /^["'][\w.-]+["']$/.test(text);
  const isKey = before.endsWith('[') && after.startsWith(']') && endsValue(tokens[index - 2]);
  return isKey && /^["'][A-Za-z_][\w-]*["']$/.test(text);
}

/** Hides the strings in a CEL expression if the expression mentions a credential. */
export function maskExpression(expression: string): string {
  if (!mentionsCredential.test(expression)) return expression;
  return replaceTokens(
    expression,
    (token, ...place) => token.kind === 'string' && !isHarmless(token, ...place) && withContent(token, hidden),
  );
}

/** Applies `maskExpression` to each `${...}` of a template. */
export function maskExpressionsIn(text: string): string {
  const expressions = placeholdersOf(scanTemplate(text).parts).filter((each) => /["']/.test(each));
  // Masking so many expressions would take too long, so the whole text is hidden.
  if (expressions.length > planLimits.itemsPerList) return hidden;
  return expressions.reduce((shown, each) => shown.replace(each, () => maskExpression(each)), text);
}
