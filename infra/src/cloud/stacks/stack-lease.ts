import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { z } from 'zod';
import { GoogleFailure, isTransient, unlessMissing } from '../../../../node/src/for-infra/google.ts';
import { backoffMs, sharedServiceBackoff, withRetries } from '../../../../node/src/lib/async/backoff.ts';
import { orNull } from '../../../../node/src/lib/or-null.ts';
import type { CloudContext } from '../command.ts';
import { CloudFailure } from '../../failure.ts';
import type { Storage } from '../../google/storage.ts';
import type { StackFiles } from './own-stacks.ts';

export const renewEveryMs = 10_000;
/** A holder that has not written for this long is dead. Only the clock of the command that waits measures it. */
const expiresAfterMs = 60_000;
const pollMs = 2_000;

const text = z.string().nullable();
const contentSchema = z.object({
  holder: z.object({ id: z.string(), host: z.string() }).nullable(),
  files: z.object({ record: text, config: text, results: text }),
});
type Content = z.output<typeof contentSchema>;
type Stored = Content & { readonly generation: string };

/** As a condition, the generation 0 means that the object does not exist. */
const absent: Stored = { holder: null, files: { record: null, config: null, results: null }, generation: '0' };

/**
 * The object that holds tutti's files of a stack, and names the one command that may change the stack. That command
 * keeps writing the object, so that others can tell it from a command that was killed. The methods reject with a
 * GoogleFailure or a CloudFailure.
 */
export class StackLease {
  readonly #storage: Storage;
  readonly #bucket: string;
  readonly #object: string;
  readonly #self = { id: randomUUID(), host: hostname() };
  #generation = absent.generation;
  #lastWrite: Promise<unknown> = Promise.resolve();

  constructor(storage: Storage, bucket: string, object: string) {
    this.#storage = storage;
    this.#bucket = bucket;
    this.#object = object;
  }

  async read(): Promise<Stored> {
    // If the object changes between these requests, the generation is too old, and a write with it is refused.
    const found = await this.#storage.stat(this.#bucket, this.#object);
    const body = found && (await unlessMissing(this.#storage.read(this.#bucket, this.#object)));
    if (found === null || body === null) return absent;
    const content = orNull(() => contentSchema.parse(JSON.parse(body)));
    if (content !== null) return { ...content, generation: found.generation };
    throw new CloudFailure(
      `gs://${this.#bucket}/${this.#object} is damaged, or from a newer tutti; restore an earlier version of it, or upgrade`,
    );
  }

  /** Takes the lease unless its holder is alive, and returns the files. */
  async acquire({ pause, printer }: Pick<CloudContext, 'pause' | 'printer'>): Promise<StackFiles> {
    const first = await this.read();
    let latest = first;
    if (first.holder !== null)
      printer.progress(
        `a command on ${first.holder.host} holds the stack; waiting up to ${expiresAfterMs / 1000} s to see whether it is alive ...`,
      );
    for (let waitedMs = 0; latest.holder !== null && waitedMs < expiresAfterMs; waitedMs += pollMs) {
      await pause(pollMs);
      latest = await this.read();
      if (latest.holder !== null && latest.generation !== first.generation)
        throw CloudFailure.input(
          `a command on ${latest.holder.host} is using the stack; wait for it, or choose another name with --stack`,
        );
    }
    this.#generation = latest.generation;
    await this.renew(latest.files);
    return latest.files;
  }

  /** Saves the files. Rejects if another command has taken the lease. */
  renew(files: StackFiles): Promise<void> {
    return this.#write({ holder: this.#self, files });
  }

  release(files: StackFiles): Promise<void> {
    return this.#write({ holder: null, files });
  }

  #write(content: Content): Promise<void> {
    // Cloud Storage accepts only about one write of an object each second.
    const policy = (thrown: unknown, failures: number): number | null =>
      isTransient(thrown) && failures < 5 ? backoffMs(failures, Math.random, sharedServiceBackoff) : null;
    const written = this.#lastWrite.then(() => withRetries(() => this.#attempt(content), policy));
    this.#lastWrite = Promise.allSettled([written]);
    return written;
  }

  async #attempt(content: Content): Promise<void> {
    try {
      const body = JSON.stringify(content);
      const stored = await this.#storage.write(this.#bucket, this.#object, body, 'application/json', this.#generation);
      this.#generation = stored.generation;
    } catch (thrown) {
      if (!(thrown instanceof GoogleFailure && thrown.status === 412)) throw thrown;
      const { holder, generation } = await this.read();
      if (holder?.id !== this.#self.id)
        throw new CloudFailure('another command has taken over the stack, so this one no longer changes it');
      // An earlier write has succeeded, but its response was lost.
      this.#generation = generation;
      throw new GoogleFailure('transient', thrown.message, { cause: thrown });
    }
  }
}
