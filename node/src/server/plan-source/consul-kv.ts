import { createHash } from 'node:crypto';
import { latestAnswer, recentRecords } from '../../cluster/state/journal.ts';
import { type ConsulAddress, ConsulDenied, shown } from '../../integrations/consul/http.ts';
import { deleteKeyIf, type KvBytes, readKeyBytes, textOfKey, writeKeyIf } from '../../integrations/consul/kv.ts';
import { watchConsul } from '../../integrations/consul/watch.ts';
import type { Clock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { LastMessage } from '../../lib/log-throttle.ts';
import type { Log } from '../../lib/log.ts';
import { orNull } from '../../lib/or-null.ts';
import { utf8MarkBytes } from '../../lib/text/decode-text.ts';
import { normalized } from '../../load/plan/plan-files.ts';
import { formatStatus, parseStatus } from '../status/format.ts';
import type { WriteStatus } from '../status/writers.ts';
import { statusNameOf, stopNameOf, versionOf } from './names.ts';
import { type PlanSource, type SourcedPlan, type StartedPlans, type StopRequests, VersionError } from './source.ts';
import type { FilesOptions } from './with-files.ts';

/** Consul normally responds within milliseconds. After this time, the attempt fails and is retried. */
const fetchTimeoutMs = 5_000;
const stopPollMs = 1_000;
/** The flags of the status key ("tutti" in ASCII), which tell it from a plan's file of the same name. */
const statusFlags = 0x74_75_74_74_69;

export interface ConsulKvOptions {
  readonly consul: ConsulAddress;
  readonly key: string;
  /** CONSUL_CONFIG_WATCH. */
  readonly isWatched: boolean;
  /** CONSUL_CONFIG_ONCE. */
  readonly runsOnce?: boolean;
  readonly clock: Clock;
  readonly random: () => number;
  readonly log: Log;
}

/**
 * Reads the plan from a key of Consul's KV. The key's ModifyIndex and a digest of the text identify the submission.
 * Locks and flags change the index too, so a new index with an unchanged text is still the same submission, unless
 * the key was deleted in between.
 */
export function consulKvSource(options: ConsulKvOptions): PlanSource {
  const { consul, key, isWatched, clock, random } = options;
  const planOf = (entry: KvBytes | null, since: string | null): SourcedPlan => {
    if (entry === null) {
      const remedy = `consul kv put ${key} @config.yaml`;
      throw new TuttiError(
        'SOURCE_FAILED',
        `Consul at ${shown(consul.url)} has no key ${key}; write a plan there: ${remedy}`,
      );
    }
    const submissionId = submissionIdOf(key, entry, since);
    try {
      return { text: textOfKey(key, entry), submissionId };
    } catch (thrown) {
      throw new VersionError(submissionId, TuttiError.from(thrown), true);
    }
  };
  return {
    kind: 'consul-kv',
    sharedBy: 'cluster',
    name: `consul-kv:${key}`,
    fetch: async (signal, since) => planOf(await read(consul, key, signal), since),
    watch: !isWatched
      ? null
      : (since, { onPlan, onFailure }) => {
          let last = since;
          return watchConsul<KvBytes | null>({
            ask: (asked) => readKeyBytes(consul, key, asked),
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
    ...(isWatched && { stopRequests: stopKey(options) }),
    ...(options.runsOnce === true && { startedPlans: answeredPlans(options) }),
    writeStatus: statusKey(options),
  };
}

const read = async (consul: ConsulAddress, key: string, signal: AbortSignal): Promise<KvBytes | null> =>
  (await readKeyBytes(consul, key, { timeoutMs: fetchTimeoutMs, signal })).value;

function stopKey({ consul, key, log }: ConsulKvOptions): StopRequests {
  const name = stopNameOf(key);
  let keptVersion = '';
  return {
    name,
    pollMs: stopPollMs,
    async read(signal) {
      const entry = await read(consul, name, signal);
      return (
        entry && { version: `consul-kv:${name}@${entry.modifyIndex}`, order: entry.modifyIndex, content: entry.bytes }
      );
    },
    async storedPlan(signal, since) {
      const entry = await read(consul, key, signal);
      return entry && { version: submissionIdOf(key, entry, since && versionOf(since)), order: entry.modifyIndex };
    },
    async remove({ version, order }) {
      if (version === keptVersion) return;
      await deleteKeyIf(consul, name, { cas: order, timeoutMs: fetchTimeoutMs }).catch((thrown: unknown) => {
        if (!(thrown instanceof ConsulDenied)) throw thrown;
        keptVersion = version;
        log.warn({}, `the token may not delete ${name}; delete it yourself before you request the next stop`);
      });
    },
  };
}

/** Adds the records to those in the key, so that neither a deposed leader nor a new cluster takes any away. */
function statusKey({ consul, key, log }: ConsulKvOptions): WriteStatus {
  const name = statusNameOf(key);
  const lastObstacle = new LastMessage();
  const skip = (why: string): void => {
    if (lastObstacle.changesTo(why)) log.warn({}, `not writing the status of plans to ${name}: ${why}`);
  };
  return async ({ records }, signal) => {
    try {
      const entry = await read(consul, name, signal);
      if (entry !== null && entry.flags !== statusFlags)
        return skip('tutti did not write this key; rename or delete it');
      const stored = parseStatus(entry?.bytes.toString() ?? '');
      const byTime = new Map([...stored, ...records].map((record) => [record.time, record]));
      const newest = [...byTime.values()]
        .sort((a, b) => (a.time < b.time ? -1 : 1))
        .filter((record, at, all) => all.length - at <= recentRecords || record === latestAnswer(all));
      const when = { cas: entry?.modifyIndex ?? 0, flags: statusFlags, timeoutMs: fetchTimeoutMs };
      if (!(await writeKeyIf(consul, name, formatStatus(newest), when)))
        throw new TuttiError('CONSUL_FAILED', `${name} has changed in the meantime`);
    } catch (thrown) {
      if (!(thrown instanceof ConsulDenied)) throw thrown;
      skip(`the token needs this ACL rule: key "${name}" { policy = "write" }`);
    }
  };
}

/** A leader asks only about versions that its own journal has no answer to, so any answer is from another cluster. */
function answeredPlans({ consul, key }: ConsulKvOptions): StartedPlans {
  const isTaken = async (version: string): Promise<boolean> => {
    const { value } = await readKeyBytes(consul, statusNameOf(key), { timeoutMs: fetchTimeoutMs });
    const answer = latestAnswer(parseStatus(value?.bytes.toString() ?? ''), version);
    return answer !== undefined && answer.state !== 'queued';
  };
  return { isTaken, take: async (version) => !(await isTaken(version)) };
}

/** Logs and status records hold these ids, so a plan would run again if its digest changed between releases. */
const digestOf = (content: string | Buffer): string => createHash('sha256').update(content).digest('hex').slice(0, 16);

function submissionIdOf(key: string, entry: KvBytes, since: string | null): string {
  const { bytes, createIndex, modifyIndex } = entry;
  // A value that is not text needs an id for its refusal.
  const digest = digestOf(orNull(() => textOfKey(key, entry)) ?? bytes);
  // The ids that 0.1.0 stored leave out the byte-order mark.
  const digests = [digest, digestOf(bytes.subarray(utf8MarkBytes(bytes)))];
  const isSameKey = since?.startsWith(`consul-kv:${key}@`) === true && createIndex <= indexOf(since, key);
  if (isSameKey && digests.some((each) => since.endsWith(`:${each}`))) return since;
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
    const entry = await read(consul, normalized(`${key}/../${path}`), signal);
    return entry === null || entry.flags === statusFlags ? null : entry.bytes;
  };
}
