import { deflateRawSync, inflateRawSync } from 'node:zlib';

/**
 * Compresses bytes into text that can be part of a JSON message. Test data shrinks to about a fifth, so that a large
 * plan does not hold up the heartbeats behind it.
 */
export const pack = (bytes: Uint8Array): string => deflateRawSync(bytes).toString('base64');

export const unpack = (packed: string): Buffer => inflateRawSync(Buffer.from(packed, 'base64'));
