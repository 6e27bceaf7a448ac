import { crc32 } from 'node:zlib';
import type { NameValue } from '../../../plan/plan.ts';

/** The parts by which requests differ. Of a body that is read from disk, only the pieces in memory count. */
export interface ComparedRequest {
  readonly method?: string;
  readonly path: string;
  readonly headers: readonly NameValue[];
  readonly body: Buffer | { readonly inMemory?: readonly Buffer[] } | null;
}

/** These headers change by themselves, so they would make equal requests look different. */
const ignoredHeaders = /^(?:traceparent|sec-websocket-key|grpc-previous-rpc-attempts)$/i;

/** A step may hash this many bytes at first, and then this many for each request. That bounds the cost of large ones. */
const firstBytes = 16 * 1024 * 1024;
const bytesPerRequest = 256;
/** Up to this length, a loop is faster than a call of zlib. */
const maxShortLength = 128;

/**
 * Reduces the requests of one step to 32 bits each, which are equal on all machines for equal requests. A fingerprint
 * would confirm a guessed password, so it must not leave the process.
 */
export class Fingerprinter {
  #bytesLeft = firstBytes;
  /** The path and the headers of the previous request by position, because most of them never change. */
  readonly #texts: { name: string; seed: number; value: string; hash: number; isIgnored: boolean }[] = [];
  /** A body without variables is the same buffer each time. */
  readonly #bodies = new WeakMap<Buffer, number>();
  readonly #comparesMethods: boolean;

  /** A method without variables is left out, because it never differs. */
  constructor(comparesMethods = false) {
    this.#comparesMethods = comparesMethods;
  }

  /** Returns null while the step has used up its bytes. */
  of({ method = '', path, headers, body }: ComparedRequest): number | null {
    if ((this.#bytesLeft += bytesPerRequest) < 0) return null;
    let hash = this.#ofText(0, '', path);
    if (this.#comparesMethods) hash = hashText(method, hash);
    // A sum lets an ignored header be present or absent.
    for (let at = 0; at < headers.length; at++)
      hash = (hash + this.#ofText(at + 1, headers[at]!.name, headers[at]!.value)) | 0;
    return body === null ? hash : mix(hash, this.#ofBody(body));
  }

  #ofText(position: number, name: string, value: string): number {
    let last = this.#texts[position];
    if (last?.name !== name)
      last = this.#texts[position] = {
        name,
        seed: hashText(name, 1),
        value,
        hash: 0,
        isIgnored: ignoredHeaders.test(name),
      };
    else if (last.value === value) return last.hash;
    if (last.isIgnored) return 0;
    this.#bytesLeft -= value.length;
    last.value = value;
    return (last.hash = hashText(value, last.seed));
  }

  #ofBody(body: NonNullable<ComparedRequest['body']>): number {
    // A step always streams the same files, so only the fields between them can differ.
    if (!Buffer.isBuffer(body)) return (body.inMemory ?? []).reduce((hash, each) => mix(hash, this.#ofBody(each)), 1);
    if (body.length <= maxShortLength) {
      let hash = 1;
      for (let at = 0; at < body.length; at++) hash = mix(hash, body[at]!);
      return hash;
    }
    const known = this.#bodies.get(body);
    if (known !== undefined) return known;
    const hash = crc32(body);
    this.#bytesLeft -= body.length;
    if (body.length > bytesPerRequest) this.#bodies.set(body, hash);
    return hash;
  }
}

function hashText(text: string, seed: number): number {
  let hash = seed;
  if (text.length > maxShortLength) hash = mix(hash, crc32(text));
  else for (let at = 0; at < text.length; at++) hash = mix(hash, text.charCodeAt(at));
  return mix(hash, text.length);
}

function mix(hash: number, value: number): number {
  const product = Math.imul(hash ^ value, 0x9e3779b1);
  return product ^ (product >>> 15);
}
