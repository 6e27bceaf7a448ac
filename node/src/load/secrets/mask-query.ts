import { hidden } from './known-values.ts';
import { isCredentialName } from './traffic-mask.ts';

const labelMatcher = /\b(\w+)(\s*(?:[=!]~|!?=)\s*)(?:"(?:[^"\\]|\\.)+"|'(?:[^'\\]|\\.)+'|`[^`]+`)/g;

/** Hides the values of labels such as `password` in a query of PromQL. A masked query stays as it is. */
export const maskQuery = (query: string): string =>
  query.replace(labelMatcher, (whole, label: string, operator: string) =>
    isCredentialName(label) ? `${label}${operator}"${hidden}"` : whole,
  );

/** Returns the values that `maskQuery` hides. */
export const credentialsInQuery = (query: string): readonly string[] =>
  [...query.matchAll(labelMatcher)].flatMap(([whole, label = '', operator = '']) =>
    isCredentialName(label) ? whole.slice(label.length + operator.length + 1, -1) : [],
  );
