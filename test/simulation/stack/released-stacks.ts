import { readFileSync } from 'node:fs';
import { brotliDecompressSync } from 'node:zlib';
import type { StoredVersion } from '../../../infra/src/google/storage.ts';
import { upgradeObject } from '../../../infra/src/plan/test-request.ts';
import { buckets } from './buckets.ts';
import type { SimulatedMachine } from './machines.ts';
import type { Checkout, SimulatedStack } from './stack.ts';

/** Written by record-release.ts. Never record it again to make a test pass. */
export const recordingsFile = new URL('stacks-of-0.9.0.json.br', import.meta.url);

/** A stack as 0.9.0 has left it. */
export interface Recording {
  readonly checkout: Checkout;
  /** That of its last update. */
  readonly exitCode: number;
  readonly nowMs: number;
  readonly machines: readonly SimulatedMachine[];
  /** The oldest comes first, and only the live ones have their text. */
  readonly versions: readonly (StoredVersion & { readonly bucket: string; readonly text: string })[];
}

/** Turns a new stack into a recorded one, whose machines are stopped and whose upgrade has begun. */
export async function restoreRelease(stack: SimulatedStack, name: string): Promise<Recording> {
  const all = JSON.parse(String(brotliDecompressSync(readFileSync(recordingsFile)))) as Record<string, Recording>;
  const recording = all[name]!;
  const { storage } = stack;
  for (const { bucket, text, ...version } of recording.versions) {
    const { generation, isLive, name: object, updated } = version;
    if (storage.put(bucket, object, text, version) !== generation) throw new Error(`${name} lacks a version`);
    if (isLive) storage.objects.set(`${bucket}/${object}`, { text, generation, updated });
    else storage.objects.delete(`${bucket}/${object}`);
  }
  stack.checkout = recording.checkout;
  stack.machines.all.push(...recording.machines.map((each) => ({ ...each, status: 'TERMINATED' as const })));
  await stack.adoptRequest();
  await stack.pass(recording.nowMs + 60_000);
  storage.put(buckets.config, upgradeObject, 'upgrading\n');
  return recording;
}
