import type { Consensus } from '../../../consensus/index.ts';
import { TuttiError } from '../../../lib/errors.ts';
import type { Log } from '../../../lib/log.ts';
import { decodeFounding, encodeFounding, type Founding } from '../founding.ts';
import type { KeyStore } from './registry.ts';

const timeoutMs = 2_000;

export interface FoundedCluster extends Founding {
  readonly clusterId: string;
}

/**
 * What the key holds, compared with what a member knows. An `unmarked` record has the same founders, but not yet the id
 * of the cluster that they have founded. A `foreign` record is the founding of another cluster, or some other text.
 */
type RecordState = 'missing' | 'unmarked' | 'marked' | 'foreign';

function compareRecord(text: string | null, founded: FoundedCluster): RecordState {
  if (text === null) return 'missing';
  const record = decodeFounding(text);
  const foundersOnly = (founding: Founding): string => encodeFounding({ ...founding, clusterId: null });
  if (record === null || foundersOnly(record) !== foundersOnly(founded)) return 'foreign';
  if (record.clusterId === null) return 'unmarked';
  return record.clusterId === founded.clusterId ? 'marked' : 'foreign';
}

/**
 * Records that the cluster is founded, so that nodes which lose their disks do not found it again. Returns
 * false if the key holds something else, or changed at the same moment. Rejects like the store.
 */
export async function markFounded(store: KeyStore, key: string, founded: FoundedCluster): Promise<boolean> {
  const value = await store.read(key, timeoutMs);
  const state = compareRecord(value?.text ?? null, founded);
  if (state === 'marked') return true;
  if (state === 'foreign') return false;
  return store.writeIf(key, encodeFounding(founded), value?.version ?? null, timeoutMs);
}

/**
 * Deletes the record after the last member has left, so that later nodes found another cluster. Rejects like
 * the store.
 */
export async function deleteFounding(store: KeyStore, key: string, founded: FoundedCluster): Promise<void> {
  const value = await store.read(key, timeoutMs);
  if (value === null || compareRecord(value.text, founded) === 'foreign') return;
  await store.deleteIf(key, value.version, timeoutMs);
}

export interface FoundingRecordOptions {
  readonly consensus: Pick<Consensus<unknown>, 'status'>;
  readonly store: KeyStore;
  readonly key: string;
  readonly founding: Founding;
  readonly log: Log;
}

/** Watches the record of the founding. The leader writes it again if the registry has lost it. */
export class FoundingRecord {
  readonly #options: FoundingRecordOptions;
  readonly #endWatch: () => void;
  /** Null until the registry has responded. */
  #record: { readonly text: string | null } | null = null;
  #isWriting = false;
  #hasReportedForeign = false;

  constructor(options: FoundingRecordOptions) {
    this.#options = options;
    // The watch on the nodes' addresses uses the same registry, and already reports its failures.
    const onFailure = (): void => undefined;
    this.#endWatch = options.store.watch(options.key, (text) => this.#changed(text), onFailure);
  }

  close(): void {
    this.#endWatch();
  }

  /**
   * Writes the record if this node leads and the registry lacks it. A leader has committed an entry in its term, which
   * proves that the cluster is founded. Never rejects; the next call tries again.
   */
  async update(): Promise<void> {
    const { consensus, store, key, log } = this.#options;
    const founded = this.#founded();
    if (founded === null || !consensus.status().leading || this.#isWriting) return;
    const state = this.#state(founded);
    if (state !== 'missing' && state !== 'unmarked') return;
    this.#isWriting = true;
    try {
      const isMarked = await markFounded(store, key, founded);
      if (isMarked && state === 'missing')
        log.warn({ key }, `${store.name} had lost the list of founders; restored it`);
    } catch (thrown) {
      log.debug(
        { key, why: TuttiError.from(thrown).message },
        `could not record the founding in ${store.name}; retrying`,
      );
    } finally {
      this.#isWriting = false;
    }
  }

  #changed(text: string | null): void {
    const { store, key, log } = this.#options;
    this.#record = { text };
    const founded = this.#founded();
    if (founded !== null && this.#state(founded) === 'foreign' && !this.#hasReportedForeign) {
      this.#hasReportedForeign = true;
      log.error(
        { key },
        `the key ${key} in ${store.name} describes a different cluster than this node's: either it was edited, or two ` +
          'clusters use the same CLUSTER_ID. This cluster keeps running',
      );
    }
    void this.update();
  }

  #state(founded: FoundedCluster): RecordState | null {
    return this.#record === null ? null : compareRecord(this.#record.text, founded);
  }

  #founded(): FoundedCluster | null {
    const { membership } = this.#options.consensus.status();
    return membership === null ? null : { ...this.#options.founding, clusterId: membership.clusterId };
  }
}
