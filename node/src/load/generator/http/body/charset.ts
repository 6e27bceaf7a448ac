import { isUtf8 } from 'node:buffer';
import { decodeText } from '../../../../lib/text/decode-text.ts';

export interface DecodedText {
  readonly text: string;
  /** Whether the response names an encoding that does not exist, and its bytes are not UTF-8 either. */
  readonly isCharsetUnknown: boolean;
}

/**
 * Decodes the text of a body as browsers do: a byte-order mark decides, then `charset` in Content-Type, then a
 * declaration at the beginning of an XML or HTML document, then UTF-8. JSON is UTF-8 by definition (RFC 8259), so a
 * `charset` counts there only if the bytes are not UTF-8.
 */
export function decodeCharset(bytes: Buffer, contentType: string): DecodedText {
  const mark = markedCharset(bytes);
  if (mark !== null) return { text: decodeText(bytes, mark)!, isCharsetUnknown: false };
  const named = /;\s*charset\s*=\s*"?([^\s";]+)/i.exec(contentType)?.[1] ?? null;
  const isTrusted = named !== null && (!isJson.test(contentType) || /^utf-?16/i.test(named));
  if (!isTrusted && isUtf8(bytes)) return { text: bytes.toString('utf8'), isCharsetUnknown: false };
  const charset = named ?? declaredCharset(bytes) ?? 'utf-8';
  const text = decodeText(bytes, charset);
  return { text: text ?? bytes.toString('utf8'), isCharsetUnknown: text === null && !isUtf8(bytes) };
}

const isJson = /^\s*[^;]*[/+]json\s*(;|$)/i;

function markedCharset(bytes: Buffer): string | null {
  if (bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf) return 'utf-8';
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le';
  return bytes[0] === 0xfe && bytes[1] === 0xff ? 'utf-16be' : null;
}

/** Browsers also look for the declaration in the first 1024 bytes only. */
function declaredCharset(bytes: Buffer): string | null {
  const start = bytes.toString('latin1', 0, 1024);
  const found = /^\s*<\?xml[^>]*\sencoding\s*=\s*["']([\w.:-]+)|<meta\s[^>]*charset\s*=\s*["']?([\w.:-]+)/i.exec(start);
  return found?.[1] ?? found?.[2] ?? null;
}
