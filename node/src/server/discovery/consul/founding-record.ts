import type { Consensus } from '../../../consensus/member/consensus.ts';
import type { ConsulAddress } from '../../../integrations/consul/http.ts';
import { deleteKeyIf, type KvEntry, readKey, writeKeyIf } from '../../../integrations/consul/kv.ts';
import { watchConsul } from '../../../integrations/consul/watch.ts';
import { systemClock } from '../../../lib/clock.ts';
import { TuttiError } from '../../../lib/errors.ts';
import type { Log } from '../../../lib/log.ts';
import { decodeFounding, encodeFounding, type Founding } from '../founding.ts';

const timeoutMs = 2_000;

export interface FoundedCluster extends Founding {
  readonly clusterId: string;
}

/**
 * What Consul's key holds, compared with what a member knows. `unmarked`: the same founders, but not yet the id of the
 * cluster that they have founded. `foreign`: the founding of another cluster, or some other text.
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
 * Records in Consul that the cluster is founded, so that nodes which lose their disks do not found it again. Returns
 * false if the key holds something else, or changed at the same moment. Rejects with CONSUL_FAILED.
 */
export async function markFounded(consul: ConsulAddress, key: string, founded: FoundedCluster): Promise<boolean> {
  const { value } = await readKey(consul, key, { timeoutMs });
  const state = compareRecord(value?.text ?? null, founded);
  if (state === 'marked') return true;
  if (state === 'foreign') return false;
  return writeKeyIf(consul, key, encodeFounding(founded), { cas: value?.modifyIndex ?? 0, timeoutMs });
}

/**
 * Deletes the record after the last member has left, so that later nodes found another cluster. Rejects with
 * CONSUL_FAILED.
 */
export async function deleteFounding(consul: ConsulAddress, key: string, founded: FoundedCluster): Promise<void> {
  const { value } = await readKey(consul, key, { timeoutMs });
  if (value === null || compareRecord(value.text, founded) === 'foreign') return;
  await deleteKeyIf(consul, key, { cas: value.modifyIndex, timeoutMs });
}

export interface FoundingRecordOptions {
  readonly consensus: Pick<Consensus<unknown>, 'status'>;
  readonly consul: ConsulAddress;
  readonly key: string;
  readonly founding: Founding;
  readonly log: Log;
}

/** Watches the record of the founding in Consul. The leader writes it again if Consul has lost it. */
export class FoundingRecord {
  readonly #options: FoundingRecordOptions;
  readonly #endWatch: () => void;
  /** Null until Consul has answered. */
  #record: { readonly text: string | null } | null = null;
  #isWriting = false;
  #hasReportedForeign = false;

  constructor(options: FoundingRecordOptions) {
    this.#options = options;
    const { consul, key } = options;
    this.#endWatch = watchConsul<KvEntry | null>({
      clock: systemClock,
      random: Math.random,
      fromIndex: 0,
      ask: (asked) => readKey(consul, key, asked),
      onValue: (value) => this.#changed(value),
      // The watch of the addresses uses the same Consul and reports its failures.
      onFailure: () => undefined,
    });
  }

  close(): void {
    this.#endWatch();
  }

  /**
   * Writes the record if this node leads and Consul lacks it: a leader has committed an entry in its term, so its
   * cluster is founded. Never rejects; the next call tries again.
   */
  async update(): Promise<void> {
    const { consensus, consul, key, log } = this.#options;
    const founded = this.#founded();
    if (founded === null || !consensus.status().leading || this.#isWriting) return;
    const state = this.#state(founded);
    if (state !== 'missing' && state !== 'unmarked') return;
    this.#isWriting = true;
    try {
      const isMarked = await markFounded(consul, key, founded);
      if (isMarked && state === 'missing') log.warn({ key }, 'Consul had lost the list of founders; restored it');
    } catch (thrown) {
      log.debug({ key, why: TuttiError.from(thrown).message }, 'could not record the founding in Consul; retrying');
    } finally {
      this.#isWriting = false;
    }
  }

  #changed(value: KvEntry | null): void {
    const { key, log } = this.#options;
    this.#record = { text: value?.text ?? null };
    const founded = this.#founded();
    if (founded !== null && this.#state(founded) === 'foreign' && !this.#hasReportedForeign) {
      this.#hasReportedForeign = true;
      log.error(
        { key },
        `the key ${key} in Consul describes another cluster than the one this node belongs to: either it was edited, or two ` +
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
