import { spend } from '../../../syntax/expression/budget.ts';
import { parseTemplate } from '../../../syntax/template.ts';
import { jsonTemplateToken } from '../../../plan/steps.ts';
import { isJsonScalar, jsonSpelling } from '../../../syntax/values/spelling.ts';
import { checkLength, maxBodyLength, type Value, type Variables } from './variables.ts';

/** How a value is written into JSON. */
type Place =
  /** As part of a string. */
  | 'inText'
  /** As a whole string, unless the variable holds a JSON value, which keeps its type. */
  | 'text'
  /** Like an unquoted YAML value: numbers, true, false and null keep their types, and all else is a string. */
  | 'value';
type Piece = string | { readonly variable: string; readonly place: Place };

/** A JSON text with variables in its strings (`"a ${b}"`), or in place of a value (`[${a}]`). */
export class JsonTemplate {
  readonly pieces: readonly Piece[];

  /** Throws PLAN_INVALID if a string is not a valid template. */
  constructor(text: string) {
    const pieces: Piece[] = [];
    let end = 0;
    for (const match of text.matchAll(jsonTemplateToken)) {
      const [token, variable] = match;
      pieces.push(text.slice(end, match.index));
      end = match.index + token.length;
      if (variable !== undefined) pieces.push({ variable, place: 'value' });
      else pieces.push(...piecesOf(token, text[end] === ':'));
    }
    this.pieces = joinTexts([...pieces, text.slice(end)]);
  }

  get isFixed(): boolean {
    return this.pieces.every((piece) => typeof piece === 'string');
  }

  /**
   * Returns null if a value is missing, or if it exceeds a limit. `variables` may be null if `isFixed`. Adds the value of
   * each `${...}` to `used`.
   */
  render(variables: Variables | null, maxLength = maxBodyLength, used?: Value[]): string | null {
    const render = (): string | null => {
      let text = '';
      for (const piece of this.pieces) {
        const value = typeof piece === 'string' ? undefined : variables?.lookUp(piece.variable);
        if (value !== undefined) used?.push(value);
        const part = typeof piece === 'string' ? piece : written(value, piece.place);
        if (part === null) return null;
        spend(3 * part.length);
        checkLength(text.length + part.length, maxLength);
        text += part;
      }
      return text;
    };
    return variables === null ? render() : variables.bounded(render);
  }
}

/** Joins the fixed pieces between variables once, instead of for each request. */
function joinTexts(pieces: readonly Piece[]): readonly Piece[] {
  const joined: Piece[] = [];
  const texts: string[] = [];
  for (const piece of pieces) {
    if (typeof piece === 'string') texts.push(piece);
    else joined.push(texts.splice(0).join(''), piece);
  }
  return [...joined, texts.join('')];
}

/** Splits a string token. The name of a field is always text. */
function piecesOf(token: string, isName: boolean): readonly Piece[] {
  if (!token.includes('${')) return [token];
  const parts = parseTemplate(JSON.parse(token) as string);
  const [first] = parts;
  if (parts.length === 1 && typeof first === 'object' && !isName) return [{ variable: first.variable, place: 'text' }];
  const inside = parts.map((part): Piece => {
    return typeof part === 'string' ? escaped(part) : { variable: part.variable, place: 'inText' };
  });
  return ['"', ...inside, '"'];
}

function written(value: Value | undefined, place: Place): string | null {
  if (value === undefined) return null;
  const { text, isJson } = value;
  if (place === 'inText') return escaped(text);
  if (isJson) return jsonSpelling(text);
  return place === 'value' && isJsonScalar(text) ? text : JSON.stringify(text);
}

const escaped = (text: string): string => JSON.stringify(text).slice(1, -1);
