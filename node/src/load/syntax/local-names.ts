import { closingBrace, referencesIn, replaceTokens } from './expression-text.ts';
import { planLimits } from '../plan/limits.ts';
import { isVariableName } from './template.ts';

/**
 * A name under `with` becomes a variable with a prefix, which no step outside the included file uses. So the name
 * neither outlives the included steps nor changes a variable of the scenario, and generators need no scopes.
 */
export const localName = (name: string, inclusion: number): string => `with${inclusion}_${name}`;

/** Returns a text with the names that the author wrote. */
export const withWrittenNames = (text: string): string => text.replace(/\bwith\d+_/g, '');

/** Removes the names of `with` from a list of variables in a message, for a place that does not see them. */
export const withoutLocalNames = (message: string): string => message.replace(/, with\d+_[\w-]+/g, '');

export type Rename = (variable: string) => string;

/** Renames the variables in each `${...}` of a template. All other text stays as it is, even if it is malformed. */
export function renameInTemplate(text: string, rename: Rename, isRegex = false): string {
  let renamed = '';
  let done = 0;
  let unclosed = 0;
  for (const { 0: found, index } of text.matchAll(isRegex ? /\\[^]|\$?\$\{/g : /\$?\$\{/g)) {
    if (found !== '${' || index < done) continue;
    const close = closingBrace(text, index, planLimits.expressionLength);
    // Searching for a brace that is not there is slow, and no real template has so many.
    if (close === -1 && ++unclosed > planLimits.problems) break;
    if (close === -1) continue;
    const inside = text.slice(index + 2, close);
    renamed += text.slice(done, index + 2) + (isVariableName(inside) ? rename(inside) : renameInCel(inside, rename));
    done = close;
  }
  return renamed + text.slice(done);
}

/** Renames the variables of an expression. `bound` are names that mean something else there, such as `response`. */
export function renameInCel(source: string, rename: Rename, bound: readonly string[] = []): string {
  // The rules refuse a longer expression.
  if (source.length > planLimits.expressionLength) return source;
  const ofVars = referencesIn(source).filter(({ text, key }) => text === 'vars' && key);
  // The variable of a loop is renamed too, with all its uses, because stored results name an assertion by this text.
  return replaceTokens(source, ({ kind, text, at }, index, tokens) => {
    const key = ofVars.find((each) => each.key!.at === at)?.key!.name;
    if (key !== undefined)
      return text.includes(key) ? text.replace(/[\w-]+(?=["']*$)/, () => rename(key)) : `'${rename(key)}'`;
    const isVariable = kind === 'name' && tokens[index + 1]?.text !== '(' && !ofVars.some((each) => each.at === at);
    return isVariable && !bound.includes(text) && rename(text);
  });
}

/** Lists the variables of a template, or of an expression if it `isBare`. */
export function variablesIn(text: string, isBare = false, isRegex = false): readonly string[] {
  const names: string[] = [];
  const note = (name: string): string => (names.push(name), name);
  if (isBare) renameInCel(text, note);
  else renameInTemplate(text, note, isRegex);
  return names;
}
