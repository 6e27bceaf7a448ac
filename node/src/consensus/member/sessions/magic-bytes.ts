/**
 * Everything that sessions write begins with these bytes, in the log and in snapshots. Everything else belongs to the
 * state machine. Neither UTF-8 text nor a protocol buffer can begin with 0xff, and the other bytes are random.
 */
export const sessionMagic = Buffer.from('ff7c1ea95bd3f046', 'hex');

/** Returns what follows the magic bytes, or null if they are missing. */
export function afterSessionMagic(bytes: Uint8Array): Buffer | null {
  const whole = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return whole.subarray(0, sessionMagic.length).equals(sessionMagic) ? whole.subarray(sessionMagic.length) : null;
}
