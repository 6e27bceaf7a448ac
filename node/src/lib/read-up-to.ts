/**
 * Reads a stream or an HTTP body to its end, but stops after the chunk that exceeds `maxBytes`. So a result that is
 * longer than `maxBytes` is incomplete. Rejects with the error of the stream.
 */
export async function readUpTo(
  source: AsyncIterable<Uint8Array> | null,
  maxBytes: number,
  onProgress?: () => void,
): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of source ?? []) {
    onProgress?.();
    chunks.push(chunk);
    bytes += chunk.byteLength;
    if (bytes > maxBytes) break;
  }
  return Buffer.concat(chunks);
}
