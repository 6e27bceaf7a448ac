import { scanTemplate, type Template, type TemplateProblem } from './template.ts';

/**
 * Splits a regular expression that may contain variables, as `scanTemplate` does with other text. After a backslash, a
 * dollar sign is a character like any other: in `\$${price}`, the variable `price` follows a literal dollar sign, and
 * `\${2}` stands for two of them.
 */
export function scanRegexTemplate(text: string): {
  readonly parts: Template;
  readonly problems: readonly TemplateProblem[];
} {
  const pieces = text
    .split(/(\\[^])/)
    .map((piece) => (piece.startsWith('\\') ? { parts: [piece], problems: [] } : scanTemplate(piece)));
  return { parts: pieces.flatMap(({ parts }) => parts), problems: pieces.flatMap(({ problems }) => problems) };
}
