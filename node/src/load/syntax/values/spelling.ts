/** YAML has more spellings for a number or a boolean than JSON. A value keeps its spelling until it goes into JSON. */

const jsonScalar = /^(?:-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null)$/;

/** Returns whether a text is a number, true, false or null in JSON. */
export const isJsonScalar = (text: string): boolean => jsonScalar.test(text);

interface Written {
  readonly text: string;
  readonly isJson: boolean;
}

/** Returns whether a value is a list or a map. */
export const holdsContainer = ({ text, isJson }: Written): boolean => isJson && /^[[{]/.test(text);

/** Returns whether a boolean, a number or null has a spelling that JSON lacks, such as `True`, `.5` or `~`. */
export const hasYamlSpelling = ({ text, isJson }: Written): boolean => isJson && jsonSpelling(text) !== text;

/** Returns whether YAML 1.2 reads a text as true or false. */
export const spellsBoolean = (text: string): boolean => /^(?:[tT]rue|TRUE|[fF]alse|FALSE)$/.test(text);

/** Returns whether a text is a number such as 7, 1e3 or .5, and not a code such as 007, +4930123 or 0x1F. */
export const spellsQuantity = (text: string): boolean =>
  /^-?(?:(?:0|[1-9]\d*)(?:\.\d+)?|\.\d+)(?:[eE][+-]?\d+)?$/.test(text);

/**
 * Rewrites a number or a boolean of YAML as JSON, such as `True` as `true` and `.5` as `0.5`. JSON stays as it is.
 */
export function jsonSpelling(text: string): string {
  if (text[0] === '[' || text[0] === '{' || isJsonScalar(text)) return text;
  if (spellsBoolean(text)) return text.toLowerCase();
  return JSON.stringify(Number.isFinite(Number(text)) ? Number(text) : text);
}
