import { copyBytes } from '../../../lib/copy-bytes.ts';
import { invariant } from '../../../lib/invariant.ts';
import { sumBy } from '../../../lib/sum.ts';
import { assertBytes } from '../operations/check-bytes.ts';
import { afterSessionMagic, sessionMagic } from './magic-bytes.ts';

/** How a snapshot stores a result, for clients that repeat their command: `decode` returns what `encode` was given. */
export interface ResultForm<Result> {
  encode(result: Result): Uint8Array;
  decode(bytes: Uint8Array): Result;
}

export interface KeptSession<Result> {
  readonly id: number;
  readonly maxPending: number;
  readonly firstPending: number;
  readonly replies: ReadonlyMap<number, Result>;
}

/** A client session that nothing else references, so it may be changed in place. */
export interface DecodedSession<Result> extends KeptSession<Result> {
  readonly replies: Map<number, Result>;
}

/**
 * Limits the parts of a piece by number, since each one costs time, and by bytes: each piece is made in one turn of the
 * event loop.
 */
export const maxPartsInPiece = 3_000;
const maxPieceBytes = 256 * 1024;

/** A number in 8 bytes, big-endian, or a result. */
type Part = number | Uint8Array;

/**
 * Encodes the sessions in pieces, each made on request. Per session: id, maximum pending, first pending, number of
 * replies; per reply: sequence, length, bytes. Zeros pad the end to a multiple of 8, so that a state machine can read
 * the state that follows as numbers.
 */
export function* encodeSessions<Result>(
  sessions: Iterable<KeptSession<Result>>,
  form: ResultForm<Result>,
): Iterable<Uint8Array> {
  let piece: Part[] = [];
  let [pieceBytes, allBytes] = [0, 0];
  for (const part of partsOf(sessions, form)) {
    piece.push(part);
    pieceBytes += bytesOf(part);
    if (piece.length < maxPartsInPiece && pieceBytes < maxPieceBytes) continue;
    yield joined(piece);
    allBytes += pieceBytes;
    piece = [];
    pieceBytes = 0;
  }
  const bytes = allBytes + pieceBytes;
  yield joined([...piece, new Uint8Array(Math.ceil(bytes / 8) * 8 - bytes)]);
}

/**
 * Encodes everything that precedes the machine's own state. The length comes first, so the pieces are empty until the
 * whole table is encoded; each one gives the event loop a turn.
 */
export function* tableInPieces<Result>(
  sessions: Iterable<KeptSession<Result>>,
  form: ResultForm<Result>,
): Iterable<Uint8Array> {
  const nothing = new Uint8Array(0);
  yield nothing;
  const table: Uint8Array[] = [];
  for (const piece of encodeSessions(sessions, form)) {
    table.push(piece);
    yield nothing;
  }
  yield headOf(sumBy(table, ({ byteLength }) => byteLength));
  yield* table;
}

function* partsOf<Result>(sessions: Iterable<KeptSession<Result>>, form: ResultForm<Result>): Iterable<Part> {
  for (const { id, maxPending, firstPending, replies } of sessions) {
    yield* [id, maxPending, firstPending, replies.size];
    for (const [sequence, result] of replies) {
      const bytes = form.encode(result);
      assertBytes('an encoded result', bytes);
      yield* [sequence, bytes.byteLength, bytes];
    }
  }
}

function bytesOf(part: Part): number {
  return typeof part === 'number' ? 8 : part.byteLength;
}

function joined(parts: readonly Part[]): Uint8Array {
  const whole = Buffer.alloc(sumBy(parts, (part) => bytesOf(part)));
  let at = 0;
  for (const part of parts) {
    if (typeof part === 'number') whole.writeBigUInt64BE(BigInt(part), at);
    else whole.set(part, at);
    at += bytesOf(part);
  }
  return whole;
}

function* decodeSessions<Result>(bytes: Uint8Array, form: ResultForm<Result>): Iterable<DecodedSession<Result>> {
  const reader = new TableReader(bytes);
  while (reader.hasNumber) {
    const [id, maxPending, firstPending, count] = [reader.number(), reader.number(), reader.number(), reader.number()];
    const replies = new Map<number, Result>();
    for (let at = 0; at < count; at += 1) {
      const sequence = reader.number();
      // Copied because a view of the snapshot would keep all of it in memory.
      replies.set(sequence, form.decode(copyBytes(reader.bytes(reader.number()))));
    }
    yield { id, maxPending, firstPending, replies };
  }
}

/**
 * Splits a snapshot into the session table, whose sessions are decoded on request, and the machine's own state. A
 * snapshot without a table was taken before the machine had sessions.
 */
export function splitSnapshot<Result>(
  snapshot: Uint8Array,
  form: ResultForm<Result>,
): { readonly sessions: Iterable<DecodedSession<Result>>; readonly state: Uint8Array } {
  const own = afterSessionMagic(snapshot);
  if (own === null) return { sessions: [], state: snapshot };
  const reader = new TableReader(own);
  return { sessions: decodeSessions(reader.bytes(reader.number()), form), state: reader.rest() };
}

/** Returns what precedes the table in a snapshot. */
export function headOf(tableBytes: number): Uint8Array {
  return joined([sessionMagic, tableBytes]);
}

class TableReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  get hasNumber(): boolean {
    return this.#at + 8 <= this.#bytes.byteLength;
  }

  number(): number {
    return Number(Buffer.from(this.bytes(8)).readBigUInt64BE());
  }

  /** Returns a view, not a copy. */
  bytes(length: number): Uint8Array {
    const end = this.#at + length;
    invariant(end <= this.#bytes.byteLength, 'the snapshot ends within its session table');
    const part = this.#bytes.subarray(this.#at, end);
    this.#at = end;
    return part;
  }

  rest(): Uint8Array {
    return this.bytes(this.#bytes.byteLength - this.#at);
  }
}
