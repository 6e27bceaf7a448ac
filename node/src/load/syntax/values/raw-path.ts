// The path of a request with `rawPath`. Bytes are kept in a text with one character for each.

/** Returns the bytes of a text in UTF-8. */
export const utf8Bytes = (text: string): string =>
  text.replace(/[\x80-\uffff]+/g, (found) =>
    Array.from(new TextEncoder().encode(found), (byte) => String.fromCharCode(byte)).join(''),
  );

/** Returns the bytes that a raw path stands for. As in the log of nginx, `\xHH` is one byte. */
export function rawPathBytes(text: string): string {
  if (/^[!-[\]-~]*$/.test(text)) return text;
  return utf8Bytes(text).replace(/\\x([\dA-Fa-f]{2})/g, (_, hex: string) => String.fromCharCode(parseInt(hex, 16)));
}

/** A space or a line break would end the path within the request line. */
export const isSendablePath = (bytes: string): boolean => /^\/[!-~\x80-\xff]*$/.test(bytes);
