import { createHash } from 'node:crypto';
import { type ConsulAddress, shown } from '../../integrations/consul/http.ts';
import { type KvEntry, readKey, readKeyBytes } from '../../integrations/consul/kv.ts';
import { watchConsul } from '../../integrations/consul/watch.ts';
import type { Clock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { normalized } from '../../load/plans.ts';
import type { PlanSource, SourcedPlan } from './source.ts';
import type { FilesOptions } from './with-files.ts';

/** Consul normally responds within milliseconds. After this time, the attempt fails and is retried. */
const fetchTimeoutMs = 5_000;

export interface ConsulKvOptions {
  readonly consul: ConsulAddress;
  readonly key: string;
  /** CONSUL_CONFIG_WATCH. */
  readonly isWatched: boolean;
  readonly clock: Clock;
  readonly random: () => number;
}

/**
 * Reads the plan from a key of Consul's KV. The key's ModifyIndex and a digest of the text identify the submission.
 * Locks and flags change the index too, so a new index with an unchanged text is still the same submission.
 */
export function consulKvSource({ consul, key, isWatched, clock, random }: ConsulKvOptions): PlanSource {
  const planOf = (entry: KvEntry | null, since: string | null): SourcedPlan => {
    if (entry === null) {
      const remedy = `consul kv put ${key} @config.yaml`;
      throw new TuttiError(
        'SOURCE_FAILED',
        `Consul at ${shown(consul.url)} has no key ${key}; write a plan there: ${remedy}`,
      );
    }
    return { text: entry.text, submissionId: submissionIdOf(key, entry, since) };
  };
  return {
    kind: 'consul-kv',
    sharedBy: 'cluster',
    name: `consul-kv:${key}`,
    fetch: async (signal, since) =>
      planOf((await readKey(consul, key, { timeoutMs: fetchTimeoutMs, signal })).value, since),
    watch: !isWatched
      ? null
      : (since, { onPlan, onFailure }) => {
          let last = since;
          return watchConsul<KvEntry | null>({
            ask: (asked) => readKey(consul, key, asked),
            fromIndex: indexOf(since, key),
            onValue(entry) {
              try {
                const plan = planOf(entry, last);
                last = plan.submissionId;
                onPlan(plan);
              } catch (error) {
                // A key that is deleted and written again holds a new submission.
                last = null;
                onFailure(TuttiError.from(error));
              }
            },
            onFailure,
            clock,
            random,
          });
        },
  };
}

function submissionIdOf(key: string, { modifyIndex, text }: KvEntry, since: string | null): string {
  const digest = createHash('sha256').update(text).digest('hex').slice(0, 16);
  if (since?.startsWith(`consul-kv:${key}@`) === true && since.endsWith(`:${digest}`)) return since;
  return `consul-kv:${key}@${modifyIndex}:${digest}`;
}

/** Returns the index of an earlier submission from this key, so that a new leader waits for newer plans only. */
function indexOf(submissionId: string | null, key: string): number {
  const prefix = `consul-kv:${key}@`;
  if (submissionId === null || !submissionId.startsWith(prefix)) return 0;
  return Number(/^\d+/.exec(submissionId.slice(prefix.length))?.[0] ?? 0);
}

/** Returns a function that reads keys by their paths relative to the key with the plan. */
export function keysBeside({ consul, key }: Pick<ConsulKvOptions, 'consul' | 'key'>): FilesOptions['readFile'] {
  return async (path, signal) => {
    const { value } = await readKeyBytes(consul, normalized(`${key}/../${path}`), {
      timeoutMs: fetchTimeoutMs,
      signal,
    });
    return value?.bytes ?? null;
  };
}
