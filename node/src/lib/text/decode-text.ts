// Turns bytes into text: by their byte-order mark, else by the encoding that the caller names, else as UTF-8. The names of
// encodings are those of https://encoding.spec.whatwg.org. A library decodes, because Node.js 20 misreads windows-1252.
import { isUtf8 } from 'node:buffer';
import type * as exodusBytes from '@exodus/bytes/encoding.js';
import { orNull } from '../or-null.ts';
import { requirePackage } from '../process/require-package.ts';

type Decoder = InstanceType<typeof exodusBytes.TextDecoder>;
type DecoderOptions = ConstructorParameters<typeof exodusBytes.TextDecoder>[1];

let loaded: typeof exodusBytes | undefined;

/** The library takes 5 to 25 ms to load, so a process that meets only plain UTF-8 does without it. */
export const loadDecoder = (): typeof exodusBytes =>
  (loaded ??= requirePackage('@exodus/bytes/encoding.js') as typeof exodusBytes);

/** Returns a decoder for the text that begins with `head`. Throws a RangeError if the encoding is unknown. */
export function decoderFor(head: Uint8Array, encoding: string | null = null, options: DecoderOptions = {}): Decoder {
  const { getBOMEncoding, TextDecoder } = loadDecoder();
  return new TextDecoder(getBOMEncoding(head) ?? encoding ?? 'utf-8', options);
}

export const isEncoding = (name: string): boolean => orNull(() => decoderFor(new Uint8Array(), name)) !== null;

/** Returns the length of UTF-8's byte-order mark if the bytes begin with it, and otherwise 0. */
export const utf8MarkBytes = (bytes: Uint8Array): number =>
  bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf ? 3 : 0;

/** Whether the bytes are valid UTF-8 without a byte-order mark. */
export const isPlainUtf8 = (bytes: Uint8Array): boolean => utf8MarkBytes(bytes) === 0 && isUtf8(bytes);

/** Decodes a file, and leaves out its byte-order mark. Throws an error with the remedy if the file is not valid text. */
export const decodeText = (bytes: Uint8Array, encoding: string | null = null): string =>
  orRefuse(bytes, encoding, () => decode(bytes, encoding, { fatal: true }));

/**
 * Like `decodeText`, but the byte-order mark stays, as YAML allows. The hash of this text identifies a plan in Consul, in
 * a file and in a stack, so the plan would run again if a release decoded it differently.
 */
export const decodePlan = (bytes: Uint8Array): string =>
  orRefuse(bytes, null, () => decode(bytes, null, { fatal: true, ignoreBOM: true }));

/** Like `decodeText`, but an invalid byte becomes U+FFFD. Throws only if the encoding is unknown. */
export const decodeLoosely = (bytes: Uint8Array, encoding: string | null = null): string => decode(bytes, encoding, {});

const pieceBytes = 1024 * 1024;

/** Like `decodeText`, for a file that may be too long for a string. A file in UTF-8 is not copied. */
export function toUtf8(bytes: Buffer, encoding: string | null = null): Buffer {
  return orRefuse(bytes, encoding, () => {
    if ((encoding === null || utf8MarkBytes(bytes) > 0) && isUtf8(bytes)) return bytes.subarray(utf8MarkBytes(bytes));
    const decoder = decoderFor(bytes, encoding, { fatal: true });
    if (decoder.encoding === 'utf-8' && isUtf8(bytes)) return bytes;
    const pieces: Buffer[] = [];
    for (let at = 0; at < bytes.length; at += pieceBytes)
      pieces.push(Buffer.from(decoder.decode(bytes.subarray(at, at + pieceBytes), { stream: true })));
    return Buffer.concat([...pieces, Buffer.from(decoder.decode())]);
  });
}

function decode(bytes: Uint8Array, encoding: string | null, options: DecoderOptions): string {
  if (encoding !== null || !isPlainUtf8(bytes)) return decoderFor(bytes, encoding, options).decode(bytes);
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString();
}

function orRefuse<Text extends string | Buffer>(bytes: Uint8Array, encoding: string | null, read: () => Text): Text {
  let cause: unknown;
  try {
    const text = read();
    // UTF-32, and UTF-16 without a mark, often decode without an error, but to a text that is full of zeros.
    const head = typeof text === 'string' ? text.slice(0, 256) : text.toString('latin1', 0, 256);
    if (!/^.?\0|\0.\0/s.test(head)) return text;
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    cause = error;
  }
  const expected = decoderFor(bytes, encoding).encoding.replace(/^utf.*/, (name) => name.toUpperCase());
  throw new Error(`this is not ${expected} text; save the file as UTF-8`, { cause });
}
