import { visibleText } from '../escape/terminal.ts';

/**
 * Shortens text to a single line that fits into a message. Messages reach logs and `/health/cluster`, which needs no
 * token, so quote only what cannot be a secret: never a header, a body, a URL, or text that may be part of one.
 */
export function clip(text: string, maxLength = 60): string {
  const line = visibleText(text);
  return line.length <= maxLength ? line : `${line.slice(0, maxLength).replace(/\p{Cs}$/u, '')}...`;
}

/**
 * Shortens text to its first word. If a colon, a comma or a quote is missing, a key or a short value contains what
 * comes after it too, as in `Authorization Bearer ...`.
 */
export function clipWord(text: string): string {
  const word = /^[^\s:=,;]*/.exec(text)![0];
  return clip(word === text ? text : `${word}...`);
}
