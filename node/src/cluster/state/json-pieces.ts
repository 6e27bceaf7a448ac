/**
 * A piece ends with this many characters, or this many keys, values and brackets. Encoding either takes a few
 * milliseconds, after which the event loop can have a turn.
 */
const pieceLength = 64 * 1024;
const partsInPiece = 2_000;
/** How many plain values of a list to encode at a time. */
const valuesAtOnce = 1_000;

/**
 * Encodes a value as JSON with sorted keys, so that equal values give equal bytes. Each piece is encoded only when it
 * is read. A function stands for the value that it returns, and is called only when it is reached.
 */
export function* jsonPieces(value: unknown): Generator<Uint8Array, void> {
  const encoder = new TextEncoder();
  let text = '';
  let parts = 0;
  for (const part of partsOf(value)) {
    text += part;
    if (text.length < pieceLength && ++parts < partsInPiece) continue;
    yield encoder.encode(text);
    text = '';
    parts = 0;
  }
  if (text !== '') yield encoder.encode(text);
}

function* partsOf(value: unknown): Generator<string, void> {
  if (typeof value === 'function') yield* partsOf((value as () => unknown)());
  else if (Array.isArray(value)) yield* partsOfList(value);
  else if (typeof value === 'object' && value !== null)
    yield* partsOfObject(value as Readonly<Record<string, unknown>>);
  else yield JSON.stringify(value);
}

function* partsOfList(list: readonly unknown[]): Generator<string, void> {
  const isPlain = list.every((element) => typeof element !== 'object' && typeof element !== 'function');
  const atOnce = isPlain ? valuesAtOnce : 1;
  yield '[';
  for (let from = 0; from < list.length; from += atOnce) {
    if (from > 0) yield ',';
    if (isPlain) yield JSON.stringify(list.slice(from, from + atOnce)).slice(1, -1);
    else yield* partsOf(list[from]);
  }
  yield ']';
}

function* partsOfObject(object: Readonly<Record<string, unknown>>): Generator<string, void> {
  const keys = Object.keys(object).filter((key) => object[key] !== undefined);
  let before = '{';
  for (const key of keys.sort()) {
    yield `${before}${JSON.stringify(key)}:`;
    yield* partsOf(object[key]);
    before = ',';
  }
  yield keys.length === 0 ? '{}' : '}';
}
