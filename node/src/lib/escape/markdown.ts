import { visibleText } from './terminal.ts';

const plainCharacters = /^[\p{L}\p{N}][\p{L}\p{M}\p{N} ,.:;%/()'"=+_-]*$/u;
/**
 * Matches plain characters that still have a meaning in Markdown: links, references, emoji, emphasis and list items.
 */
const meaningful = /:(?!\s|$|(?<=\d:)\d\d\b)|www\.|GH-\d|(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])|^\d+[.)]( |$)/iu;

/**
 * Makes text safe for a line of Markdown. Anything but plain words becomes a code span, because backslashes do not keep
 * GitHub from linking addresses and notifying the people that a text mentions.
 */
export function markdownText(text: string): string {
  const visible = visibleText(text);
  if (visible === '' || (plainCharacters.test(visible) && !meaningful.test(visible))) return visible;
  const longestRun = (visible.match(/`+/g) ?? []).reduce((longest, run) => Math.max(longest, run.length), 0);
  const fence = '`'.repeat(longestRun + 1);
  const padding = /^[` ]|[` ]$/.test(visible) ? ' ' : '';
  return fence + padding + visible + padding + fence;
}

/** Like `markdownText`, for a table cell. A `|` would end the cell even inside a code span. */
export function markdownCell(text: string): string {
  return markdownText(text).replace(/\\+\|?|\|/g, (found) =>
    found.endsWith('|') ? found.replace(/./g, String.raw`\$&`) : found,
  );
}
