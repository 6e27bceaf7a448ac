import { Readable } from 'node:stream';
import type { Storage as Library } from '@google-cloud/storage';
import type { Storage, StoredVersion } from '../../../infra/src/google/storage.ts';
import { GoogleFailure } from '../../../node/src/integrations/google/failure.ts';
import type { StorageClient } from '../../../node/src/integrations/google/storage/client.ts';
import { type Clock, sleep } from '../../../node/src/lib/clock.ts';
import { FakeStorage } from '../../support/cloud/fake-context.ts';
import type { World } from '../cluster-run/world.ts';

export const buckets = { config: 'my-project-tutti-dev-config', live: 'my-project-tutti-dev-live', results: 'results' };
export const planUrl = `gs://${buckets.config}/plan.yaml`;

/** Cloud Storage in virtual time. A process whose clock has stopped gets no further response. */
export class SimulatedBuckets extends FakeStorage {
  readonly #world: World;

  constructor(world: World) {
    super();
    this.#world = world;
  }

  override put(bucket: string, object: string, text: string, more?: Partial<StoredVersion>): string {
    this.now = new Date(this.#world.nowMs).toISOString();
    return super.put(bucket, object, text, more);
  }

  /** Returns the client of a command. `onPlan` hears of each version that it writes, even if the command then dies. */
  forCommand(clock: Clock, onPlan: (version: string) => void): Storage {
    const slowly =
      <Args extends unknown[], Result>(call: (...args: Args) => Promise<Result>) =>
      (...args: Args) =>
        this.#travel(clock, () => call(...args));
    const write: Storage['write'] = async (...args) => {
      const stored = await this.write(...args);
      if (stored.name !== 'plan.yaml') return stored;
      onPlan(`${planUrl}#${stored.generation}`);
      return stored;
    };
    const { stat, list, versions, read, writeFile, buckets: names, removeAll, removeBucket } = this;
    return {
      stat: slowly(stat),
      list: slowly(list),
      versions: slowly(versions),
      read: slowly(read),
      write: slowly(write),
      writeFile: slowly(writeFile),
      buckets: names,
      removeAll,
      removeBucket,
    };
  }

  /** Returns the client of a node, with as much of Google's library as nodes use. */
  forNode(clock: Clock): StorageClient {
    return {
      request: ({ missing, missingCode: code }, send) => {
        const notFound = () => new GoogleFailure('missing', missing, { status: 404, ...(code && { code }) });
        const library = {
          bucket: (bucket: string) => ({
            file: (name: string, chosen?: { generation?: string }) =>
              this.#file(bucket, name, chosen?.generation, notFound),
          }),
        };
        return this.#travel(clock, () => send(library as unknown as Library, () => undefined));
      },
    };
  }

  #file(bucket: string, name: string, generation: string | undefined, notFound: () => Error) {
    const live = this.objects.get(`${bucket}/${name}`);
    return {
      metadata: { generation: '1' },
      save: (content: string | Buffer, { preconditionOpts }: { preconditionOpts: { ifGenerationMatch?: number } }) =>
        this.write(bucket, name, String(content), '', preconditionOpts.ifGenerationMatch?.toString()),
      getMetadata: async () => {
        const found = (await this.versions(bucket, name)).find(
          (one) => one.generation === (generation ?? live?.generation),
        );
        if (found === undefined) throw notFound();
        return [{ ...found, size: found.bytes, timeCreated: found.updated }];
      },
      createReadStream: () => {
        if (live === undefined) throw notFound();
        const stream = Readable.from([Buffer.from(live.text)]);
        queueMicrotask(() =>
          stream.emit('response', { headers: new Headers({ 'x-goog-generation': live.generation }) }),
        );
        return stream;
      },
    };
  }

  async #travel<Result>(clock: Clock, serve: () => Promise<Result>): Promise<Result> {
    await sleep(clock, this.#world.random.between(5, 150));
    return serve().finally(() => sleep(clock, this.#world.random.between(5, 150)));
  }
}
