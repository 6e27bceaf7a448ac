import { type Fate, fates } from './fates.ts';

/** Space outside the memory, such as a temporary file. */
export interface Scratch {
  append(bytes: Buffer): void;
  /** Fills all of `bytes`. */
  read(bytes: Buffer, position: number): void;
}

/** What the import keeps of a request. */
export interface LoggedRequest {
  readonly timeMs: number;
  /** A hash of the entry's id, or 0. */
  readonly id: number;
  /** The number of its host and layer. */
  readonly site: number;
  /** The number of its sources. */
  readonly origin: number;
  readonly status: number;
  /** The size of a partial response. */
  readonly bytes: number;
  readonly fate: Fate;
  /** Empty if the request is left out, so no credential reaches the disk. */
  readonly path: string;
}

/** Where each field of a stored request begins. */
const offsets = {
  timeMs: 0,
  id: 8,
  site: 16,
  status: 18,
  size: 20,
  origin: 22,
  bytes: 24,
  fate: 28,
  path: 29,
} as const;
/** Sorting a run takes about three times this much memory. */
const defaultRunBytes = 16 * 1024 * 1024;
/** Holds several of the longest requests. */
const blockBytes = 32 * 1024;

const viewOf = (bytes: Buffer): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

/** Sorts any number of requests by time, in an external merge sort. Requests of the same time keep their order. */
export class RequestSorter {
  readonly #scratch: Scratch;
  /** The requests of the next run, with room for their sorted copy. */
  readonly #pending: Buffer;
  readonly #view: DataView;
  /** Where each pending request begins. */
  readonly #starts: Uint32Array;
  readonly #times: Float64Array;
  /** Where each sorted run ends in the scratch space. */
  readonly #runEnds: number[] = [];
  #count = 0;
  #bytes = 0;

  constructor(scratch: Scratch, runBytes = defaultRunBytes) {
    this.#scratch = scratch;
    this.#pending = Buffer.alloc(2 * runBytes);
    this.#view = viewOf(this.#pending);
    this.#starts = new Uint32Array(Math.ceil(runBytes / offsets.path));
    this.#times = new Float64Array(this.#starts.length);
  }

  add({ timeMs, id, site, origin, status, bytes, fate, path }: LoggedRequest): void {
    const size = offsets.path + path.length;
    if (this.#bytes + size > this.#pending.length / 2) this.#writeRun();
    const at = this.#bytes;
    this.#view.setFloat64(at + offsets.timeMs, timeMs);
    this.#view.setFloat64(at + offsets.id, id);
    this.#view.setUint16(at + offsets.site, site);
    this.#view.setUint16(at + offsets.status, status);
    this.#view.setUint16(at + offsets.size, size);
    this.#view.setUint16(at + offsets.origin, origin);
    this.#view.setUint32(at + offsets.bytes, Math.min(bytes, 2 ** 32 - 1));
    this.#view.setUint8(at + offsets.fate, fates.indexOf(fate));
    this.#pending.write(path, at + offsets.path, 'latin1');
    this.#times[this.#count] = timeMs;
    this.#starts[this.#count++] = at;
    this.#bytes += size;
  }

  /** Yields the requests in order. Each is valid only until the next. */
  *inOrder(): Generator<LoggedRequest> {
    this.#writeRun();
    const queue = this.#runEnds
      .map((end, at) => new RunReader(this.#scratch, this.#runEnds[at - 1] ?? 0, end))
      .filter((reader) => reader.advance())
      .sort(byTime);
    // A sorted list is a binary heap.
    while (queue.length > 0) {
      const first = queue[0]!;
      yield first;
      const next = first.advance() ? first : queue.pop()!;
      if (queue.length > 0) replaceFirst(queue, next);
    }
  }

  #writeRun(): void {
    if (this.#count === 0) return;
    const length = this.#bytes;
    let end = length;
    for (const index of ascendingOrder(this.#times.subarray(0, this.#count))) {
      const at = this.#starts[index]!;
      const size = this.#view.getUint16(at + offsets.size);
      this.#pending.copyWithin(end, at, at + size);
      end += size;
    }
    this.#scratch.append(this.#pending.subarray(length, end));
    this.#runEnds.push((this.#runEnds.at(-1) ?? 0) + length);
    this.#count = this.#bytes = 0;
  }
}

/** Returns the indexes of the values in a stable order. A sort with a comparator takes several times as long. */
function ascendingOrder(values: Float64Array): Uint32Array {
  const sorted = values.toSorted();
  const [order, equals] = [new Uint32Array(values.length), new Uint32Array(values.length)];
  for (let index = 0, place = 0; index < values.length; index++) {
    // Most lines have the time of the line before.
    if (values[index] !== sorted[place]) place = firstPlace(sorted, values[index]!);
    order[place + equals[place]!++] = index;
  }
  return order;
}

function firstPlace(sorted: Float64Array, value: number): number {
  let low = 0;
  for (let high = sorted.length; low < high;) {
    const middle = (low + high) >>> 1;
    if (sorted[middle]! < value) low = middle + 1;
    else high = middle;
  }
  return low;
}

const byTime = (a: RunReader, b: RunReader): number => a.timeMs - b.timeMs || a.end - b.end;

function replaceFirst(heap: RunReader[], reader: RunReader): void {
  let at = 0;
  for (let child = 1; child < heap.length; child = 2 * at + 1) {
    if (child + 1 < heap.length && byTime(heap[child + 1]!, heap[child]!) < 0) child++;
    if (byTime(reader, heap[child]!) < 0) break;
    heap[at] = heap[child]!;
    at = child;
  }
  heap[at] = reader;
}

/** Goes through one sorted run, and stands for its current request. */
class RunReader implements LoggedRequest {
  timeMs = 0;
  readonly end: number;
  readonly #scratch: Scratch;
  readonly #block = Buffer.alloc(blockBytes);
  readonly #view = viewOf(this.#block);
  /** Where the next request begins in the scratch space. */
  #position: number;
  /** The place of the current request in the block. */
  #at = blockBytes;
  #size = 0;

  constructor(scratch: Scratch, start: number, end: number) {
    this.#scratch = scratch;
    this.#position = start;
    this.end = end;
  }

  get id(): number {
    return this.#view.getFloat64(this.#at + offsets.id);
  }

  get site(): number {
    return this.#view.getUint16(this.#at + offsets.site);
  }

  get origin(): number {
    return this.#view.getUint16(this.#at + offsets.origin);
  }

  get bytes(): number {
    return this.#view.getUint32(this.#at + offsets.bytes);
  }

  get status(): number {
    return this.#view.getUint16(this.#at + offsets.status);
  }

  get fate(): Fate {
    return fates[this.#view.getUint8(this.#at + offsets.fate)]!;
  }

  get path(): string {
    return this.#block.toString('latin1', this.#at + offsets.path, this.#at + this.#size);
  }

  /** Returns false at the end of the run. */
  advance(): boolean {
    if (this.#position === this.end) return false;
    this.#at += this.#size;
    const left = blockBytes - this.#at;
    if (left < offsets.path || left < this.#view.getUint16(this.#at + offsets.size)) {
      this.#scratch.read(this.#block.subarray(0, this.end - this.#position), this.#position);
      this.#at = 0;
    }
    this.#size = this.#view.getUint16(this.#at + offsets.size);
    this.timeMs = this.#view.getFloat64(this.#at + offsets.timeMs);
    this.#position += this.#size;
    return true;
  }
}
