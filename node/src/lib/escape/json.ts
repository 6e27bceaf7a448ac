import { unicodeEscape } from './terminal.ts';

/**
 * Control characters that a terminal could interpret and that JSON.stringify does not escape. JSON has such characters
 * only inside strings.
 */
const unescaped = /[\u007f-\u009f\u2028\u2029\p{Bidi_Control}]/gu;

/** Makes JSON safe to show on a terminal. It keeps its meaning, so programs read the exact text. */
export function visibleJson(json: string): string {
  return json.replace(unescaped, unicodeEscape);
}
