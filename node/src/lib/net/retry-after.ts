/**
 * Returns how long a response asks the client to wait before a retry, or 0 if it does not say. Retry-After holds seconds
 * or a date (RFC 9110, section 10.2.3).
 */
export function retryAfterMs(header: string | undefined, unixMs: () => number): number {
  const text = header?.trim() ?? '';
  if (/^\d+(?:\.\d+)?$/.test(text)) return Number(text) * 1_000;
  // The oldest form of date names no zone, but is in GMT too.
  const waitMs = Date.parse(text.endsWith('GMT') ? text : `${text} GMT`) - unixMs();
  return waitMs > 0 ? waitMs : 0;
}
