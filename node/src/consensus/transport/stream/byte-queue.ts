/**
 * Queued pieces are merged when there are this many. An unknown peer may send one byte at a time, and each piece costs
 * far more memory than its bytes.
 */
const maxChunks = 1_024;

/**
 * Queues the bytes of a connection, and returns them in the sizes that a framing needs. It allocates memory for
 * received bytes only, never for an announced length.
 */
export class ByteQueue {
  #chunks: Buffer[] = [];
  #bytes = 0;

  push(chunk: Buffer): void {
    if (chunk.length === 0) return;
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
    if (this.#chunks.length >= maxChunks) this.#chunks = [Buffer.concat(this.#chunks)];
  }

  /** Returns the next `bytes` bytes, at least one, or null if fewer have arrived. */
  take(bytes: number): Buffer | null {
    if (this.#bytes < bytes) return null;
    const first = this.#chunks[0]!;
    this.#bytes -= bytes;
    if (first.length > bytes) {
      this.#chunks[0] = first.subarray(bytes);
      return first.subarray(0, bytes);
    }
    if (first.length === bytes) return this.#chunks.shift()!;
    const all = Buffer.concat(this.#chunks);
    this.#chunks = all.length > bytes ? [all.subarray(bytes)] : [];
    return all.subarray(0, bytes);
  }

  clear(): void {
    this.#chunks = [];
    this.#bytes = 0;
  }
}
