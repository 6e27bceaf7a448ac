/**
 * Repairs pasted YAML. It replaces the no-break spaces of web pages, the typographic quotes of word processors, the
 * lines around code in Markdown, and lines that end in a bare CR. Changes characters only where they belong to the
 * syntax, and not inside of values. Every position in the text stays the same.
 */
export function withoutLookAlikes(text: string): string {
  let typed = text.includes('\n') ? text : text.replaceAll('\r', '\n');
  if (/^\ufeff?\s*```/.test(typed)) typed = typed.replace(/^\ufeff?```.*$/gm, (line) => ' '.repeat(line.length));
  if (!lookAlikes.test(typed)) return typed;
  return typed
    .replace(spaceRuns, (run, offset: number) => {
      const isSyntax = syntaxBefore.has(typed[offset - 1]) || syntaxAfter.has(typed[offset + run.length]);
      return isSyntax ? ' '.repeat(run.length) : run;
    })
    .replace(doubleQuoted, '$1"$2"')
    .replace(singleQuoted, "$1'$2'");
}

/** Removes no-break and other wide spaces around a value, where people cannot see them. */
export const trimSpaces = (value: string): string => (wideSpace.test(value) ? value.trim() : value);

const wide = '\\u00a0\\u2000-\\u200a\\u202f\\u205f\\u3000';
const lookAlikes = new RegExp(`[${wide}“”„‘’‚]`);
const wideSpace = new RegExp(`^[${wide}]|[${wide}]$`);

/** Matches a whole run of spaces at once. Searching for its end from each of its characters could take minutes. */
const spaceRuns = new RegExp(`[ ${wide}]+`, 'g');
const syntaxBefore: ReadonlySet<string | undefined> = new Set([
  undefined,
  '\ufeff',
  '\n',
  ':',
  ',',
  '-',
  '?',
  '{',
  '[',
]);
const syntaxAfter: ReadonlySet<string | undefined> = new Set([undefined, '\r', '\n', '#', '}', ']']);

/** Finds whole values and keys in typographic quotes. The quoted text must not contain quotes of the same kind. */
const quoted = (typographic: string, plain: string): RegExp =>
  new RegExp(
    `(^[ -]*|[:,] +|[{[] *)[${typographic}]([^${typographic}${plain}\\n]*)[${typographic}](?= *(?:[:,}\\]#]|\\r?$))`,
    'gm',
  );
const doubleQuoted = quoted('“”„', '"');
const singleQuoted = quoted('‘’‚', "'");
