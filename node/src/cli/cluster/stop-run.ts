import { stopTarget } from '../../cluster/stop-target.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { RunProgress } from '../../load/result/progress.ts';
import type { RunClient } from './client.ts';
import { survivorResult } from './survivors.ts';

/** A node that responds later might name a run that has started after the stop. */
const healthTimeoutMs = 2_000;

/** The response to `POST /stop`. */
export interface StopAnswer {
  readonly run_id: string;
  /** The nodes that may send up to the horizon. */
  readonly unconfirmed: readonly string[];
}

/** Stops the run with this id, so that a retry can never stop a later one. Rejects with the node's error. */
export async function stopRun(
  client: RunClient,
  runId: string,
  tenant: string | null = null,
  times: { readonly timeoutMs?: number } = {},
): Promise<StopAnswer> {
  const headers = { 'content-type': 'application/json' };
  const body = JSON.stringify({ run_id: runId, tenant });
  const answer = await client.anyNode<StopAnswer>({ method: 'POST', path: '/stop', headers, body });
  return answer ?? client.post('/stop', headers, body, times);
}

/**
 * Stops the run in progress, also while there is no leader, and never the run that follows it. Rejects with RUN_NOT_FOUND
 * if there is none.
 */
export async function stopCurrentRun(client: RunClient, tenant: string | null = null): Promise<StopAnswer> {
  const failures = new Map<string, TuttiError>();
  for await (const runId of candidates(client, failures)) {
    try {
      if (!failures.has(runId)) return await stopRun(client, runId, tenant);
    } catch (thrown) {
      const error = TuttiError.from(thrown);
      if (error.code !== 'RUN_NOT_FOUND' && !lacksLeader(error)) throw error;
      failures.set(runId, error);
    }
  }
  // Without a leader, each message says which run has stopped on which nodes.
  const partial = [...failures.values()].filter(lacksLeader);
  if (partial.length === 0) throw [...failures.values()].at(-1)!;
  throw new TuttiError(partial[0]!.code, partial.map(({ message }) => message).join('\n'), { cause: partial[0] });
}

const lacksLeader = ({ code }: TuttiError): boolean => code === 'NO_LEADER' || code === 'OUTCOME_UNKNOWN';

interface Health {
  readonly run_id: string;
  readonly run_state: string | null;
}

const runsInProgress = (answers: readonly (Health | null)[]): readonly string[] =>
  answers.flatMap((each) =>
    each?.run_state == null || ['finished', 'aborted'].includes(each.run_state) ? [] : [each.run_id],
  );

/** Yields the runs that may be the one in progress, the quickest guess first. Any single node may be behind. */
async function* candidates(client: RunClient, failures: ReadonlyMap<string, TuttiError>): AsyncGenerator<string> {
  const askedAtMs = client.clock.nowMs();
  const done = new AbortController();
  const all = client.everyNode<Health>('/health', healthTimeoutMs, done.signal);
  const first = await client.anyNode<Health>({ method: 'GET', path: '/health', headers: {}, body: null });
  try {
    yield* runsInProgress([first]);
    yield* runsInProgress(await all);
  } finally {
    done.abort();
  }
  if ([...failures.values()].some(lacksLeader)) return yield* await interruptedRun(client);
  try {
    const current = await client.get<RunProgress>('/run');
    const missed = failures.has(current.runId) ? undefined : [...failures.keys()].at(-1);
    yield stopTarget(current, missed === undefined ? null : { runId: missed, ageMs: client.clock.nowMs() - askedAtMs });
  } catch (thrown) {
    const runs = first !== null && lacksLeader(TuttiError.from(thrown)) ? await interruptedRun(client) : [];
    if (runs.every((runId) => failures.has(runId))) throw thrown;
    yield* runs;
  }
}

/**
 * Returns the run that would resume from the log of a restarted node, if there is one. `/health` names no run while the
 * node reads a long log.
 */
async function interruptedRun(client: RunClient): Promise<readonly string[]> {
  const report = await survivorResult(client, null);
  return report?.run.incomplete === true ? [report.run.id] : [];
}

/** Says whether the target is still under load. */
export function describeLoadEnd({ unconfirmed }: StopAnswer): string {
  if (unconfirmed.length === 0) return 'its load has ended';
  return `${unconfirmed.join(', ')} did not confirm the stop, and may send load for some more seconds (up to 15 with wan timings)`;
}
