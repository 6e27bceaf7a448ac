import { type Warning, warning } from '../warning.ts';

/** Gives a code to a warning that version 0.5 or 0.6 stored as text. A result would otherwise repeat the one that it knows. */
export function withGuessedCode(text: string, position: number): Warning {
  const [, scenario] = /^an iteration of "(.*)" has .* too short to reach a steady load;/.exec(text) ?? [];
  return scenario === undefined
    ? warning('unclassified', `run#${position + 1}`, text)
    : warning('load_too_short', `scenario:${scenario}`, text);
}
