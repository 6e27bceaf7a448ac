import { z } from 'zod';
import { decodePlan } from '../../lib/text/decode-text.ts';
import { TuttiError } from '../../lib/errors.ts';
import { askConsul, type ConsulAddress, parseResponse } from './http.ts';
import type { Blocking } from './watch.ts';

/** An entry of Consul's KV store. */
export interface KvEntry {
  /** Changes with the content, the flags and the lock of the entry. */
  readonly modifyIndex: number;
  readonly text: string;
}

/** An entry whose value need not be text. */
export interface KvBytes {
  /** Changes only when the key is deleted and written again. */
  readonly createIndex: number;
  readonly modifyIndex: number;
  /** A number that the last writer chose; `consul kv put` writes 0. */
  readonly flags: number;
  readonly bytes: Buffer;
}

const entries = z.tuple([
  z.object({
    CreateIndex: z.number().default(0),
    ModifyIndex: z.number().int().positive(),
    Flags: z.number().default(0),
    Value: z.base64().nullable(),
  }),
]);

/**
 * Reads a key, or, with `blocking`, waits until it has changed since that index. The value is null if there is no such
 * key. Rejects with CONSUL_FAILED.
 */
export async function readKey(
  consul: ConsulAddress,
  key: string,
  asked: KeyRequest,
): Promise<{ readonly index: number; readonly value: KvEntry | null }> {
  const { index, value } = await readKeyBytes(consul, key, asked);
  if (value === null) return { index, value };
  return { index, value: { modifyIndex: value.modifyIndex, text: textOfKey(key, value) } };
}

/** Throws CONSUL_FAILED if the value is not text. */
export function textOfKey(key: string, { bytes }: KvBytes): string {
  try {
    return decodePlan(bytes);
  } catch (error) {
    const why = TuttiError.from(error).message;
    throw new TuttiError('CONSUL_FAILED', `the value of ${key} in Consul: ${why}`, { cause: error });
  }
}

export interface KeyRequest {
  readonly timeoutMs: number;
  readonly blocking?: Blocking;
  readonly signal?: AbortSignal;
}

/** Like `readKey`, for values that need not be text. */
export async function readKeyBytes(
  consul: ConsulAddress,
  key: string,
  asked: KeyRequest,
): Promise<{ readonly index: number; readonly value: KvBytes | null }> {
  const { blocking, signal, timeoutMs } = asked;
  const limits = { timeoutMs, ...(signal !== undefined && { signal }) };
  const { index, status, text } = await askConsul(consul, limits, (client, options) =>
    // By default, a leader that has not noticed the loss of its leadership may return a stale value.
    client.kv.get({ key: encoded(key), ...(blocking ?? { consistent: true }), ...options }),
  );
  if (status === 404) return { index, value: null };
  const [{ CreateIndex: createIndex, ModifyIndex: modifyIndex, Flags: flags, Value: value }] = parseResponse(
    consul,
    entries,
    text,
  );
  return { index, value: { createIndex, modifyIndex, flags, bytes: Buffer.from(value ?? '', 'base64') } };
}

interface Condition {
  /** The modify index that the key must still have. With 0, the key must not exist. */
  readonly cas: number;
  readonly timeoutMs: number;
}

/**
 * Writes the text if the key has not changed since that index; of several simultaneous writes Consul accepts one.
 * Returns false if another write came first. After CONSUL_FAILED the text may or may not have been written.
 */
export async function writeKeyIf(
  consul: ConsulAddress,
  key: string,
  text: string,
  when: Condition & { readonly flags?: number },
): Promise<boolean> {
  const { timeoutMs, ...stored } = when;
  const response = await askConsul(consul, { timeoutMs }, (client, options) =>
    client.kv.set({ key: encoded(key), value: text, ...stored, ...options }),
  );
  return response.text.trim() === 'true';
}

/** Deletes the key if it has not changed since that index. */
export async function deleteKeyIf(consul: ConsulAddress, key: string, { cas, timeoutMs }: Condition): Promise<void> {
  await askConsul(consul, { timeoutMs }, (client, options) => client.kv.del({ key: encoded(key), cas, ...options }));
}

/**
 * Encodes a key but keeps its slashes, since some proxies refuse encoded slashes. `encode: false` stops the package
 * from encoding the key again.
 */
function encoded(key: string): string {
  const path = key.split('/').map(encodeURIComponent).join('/');
  return { encode: false, toString: () => path } as unknown as string;
}
