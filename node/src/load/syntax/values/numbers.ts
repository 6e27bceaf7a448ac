import { spellsBoolean } from './spelling.ts';

/** Returns whether a number or a boolean of a response is the one that a plan expects, in any spelling. */
export const isSameScalar = (found: string, expected: string): boolean =>
  spellsBoolean(expected) ? found === expected.toLowerCase() : isSameNumber(found, expected);

/**
 * Returns whether two texts are the same number, however they write it: `10.5` and `10.50`, `1e3` and `1000`. Compares
 * all digits, because a number in JSON may have more of them than a JavaScript number can hold.
 */
export function isSameNumber(one: string, other: string): boolean {
  const digits = normalized(one);
  return digits !== null && digits === normalized(other);
}

/** Returns the significant digits and the exponent, or null if the text is not a number. */
function normalized(text: string): string | null {
  const match = /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d{1,15}))?$/.exec(text);
  if (match === null) return null;
  const [, sign = '', whole = '', fraction = '', exponent = '0'] = match;
  const digits = (whole + fraction).replace(/^0+/, '');
  const significant = digits.replace(/0+$/, '');
  if (significant === '') return '0';
  const scale = Number(exponent) - fraction.length + digits.length - significant.length;
  return `${sign === '-' ? '-' : ''}${significant}e${scale}`;
}
