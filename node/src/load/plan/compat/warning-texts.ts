import { type Subject, type Warning, warning, type WarningCode } from '../warning.ts';

/** The words of versions 0.5 and 0.6 for the warnings that a result would otherwise repeat. */
const earlierTexts: readonly (readonly [WarningCode, RegExp, (first: string, second: string) => Subject])[] = [
  ['load_too_short', /^an iteration of "(.*)" has .* too short to reach a steady load;/, (name) => `scenario:${name}`],
  ['list_sent_as_text', /^"(.*)" sends the list \$\{(.*?)\} as one text/, (step, list) => `step:*/${step}#${list}`],
];

/** Gives a code to a warning that version 0.5 or 0.6 stored as text. */
export function withGuessedCode(text: string, position: number): Warning {
  for (const [code, pattern, subjectOf] of earlierTexts) {
    const [, first, second = ''] = pattern.exec(text) ?? [];
    if (first !== undefined) return warning(code, subjectOf(first, second), text);
  }
  return warning('unclassified', `run#${position + 1}`, text);
}
