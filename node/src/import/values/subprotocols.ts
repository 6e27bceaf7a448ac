import { expressionOf, percentDecoded, placeholder } from '../text/templates.ts';

/** A value within a subprotocol. A browser cannot give a WebSocket headers, so sites pass tokens this way. */
export interface Carried {
  readonly value: string;
  /** Returns the template of the whole subprotocol, given the template of the value. */
  readonly wrap: (template: string) => string;
}

const isWord = (text: string): boolean => /^(?:[A-Z]{0,10}|(?:[A-Z]?[a-z]{1,16}){1,3})\d{0,4}[a-z]{0,5}\d?$/.test(text);

/** Tells a name such as `v1.chat.example.org` or `ocpp1.6` from a text with a random part. */
const isName = (text: string): boolean => text.split(/[._+-]/).every((word) => word.length < 20 && isWord(word));

/** Lists the ways to read a subprotocol as words and a token, which may be encoded. The longest token comes first. */
export function tokensIn(subprotocol: string): readonly Carried[] {
  return startsOf(subprotocol).flatMap((start) => {
    const [words, rest] = [subprotocol.slice(0, start), subprotocol.slice(start)];
    const encoded = (value: string, encode: string): Carried => ({
      value,
      wrap: (template) => words + placeholder(`${encode}(${expressionOf(template)})`),
    });
    const bytes = Buffer.from(rest, 'base64url');
    const isBase64 = /^[!-~]+$/.test(bytes.toString('latin1')) && bytes.toString('base64url') === rest;
    return [
      { value: rest, wrap: (template: string) => words + template },
      ...(percentDecoded(rest) === rest ? [] : [encoded(percentDecoded(rest), 'urlEncode')]),
      ...(isBase64 ? [encoded(bytes.toString(), 'base64Url')] : []),
    ];
  });
}

/** Returns the part of a subprotocol that is probably a key. Words before `_` or `-` belong to it, as in `live_3fK9`. */
export function keyIn(subprotocol: string): Carried | undefined {
  const start = startsOf(subprotocol).findLast((at) => at === 0 || subprotocol[at - 1] === '.');
  if (start === undefined || subprotocol.length - start < 12) return undefined;
  return { value: subprotocol.slice(start), wrap: (template) => subprotocol.slice(0, start) + template };
}

/** Returns the positions at which a token may begin: the start, and after each of the leading words. */
function startsOf(subprotocol: string): readonly number[] {
  if (isName(subprotocol)) return [];
  const gaps = Array.from(subprotocol.slice(0, 100).matchAll(/[._+-]/g), ({ index }) => index + 1);
  return [0, ...gaps.filter((end) => isName(subprotocol.slice(0, end)))];
}
