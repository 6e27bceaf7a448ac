import { statusFolder, type StatusRecord, stopNameOf } from '../../../../node/src/for-infra/nodes.ts';
import { exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import { bucketOf, type NodeOutputs, objectOf, type StackOutputs } from '../../outputs.ts';
import type { CloudContext } from '../command.ts';
import { CloudFailure } from '../../failure.ts';
import { StatusLog, writtenSince } from '../../operations/status-log.ts';

const pollMs = 1_000;
/** Between runs, the leader looks for a request every ten seconds, and an election may come in between. */
export const answerTimeoutMs = 30_000;

export interface StopRequest {
  /** Limits the stop to this run. */
  readonly run: string | null;
  /** Whether to drop a queued or unread plan too. */
  readonly all: boolean;
  readonly timeoutMs: number;
  /** The nodes that may be running. */
  readonly nodes: readonly NodeOutputs[];
}

export interface StopAnswer {
  /** gs://bucket/object#generation */
  readonly request: string;
  /** The run that is being stopped, or null. */
  readonly run: string | null;
  readonly answers: readonly Omit<StatusRecord, 'time'>[];
}

/**
 * Asks the leader through the bucket to stop, and returns its answer.
 * Rejects with a CloudFailure if no node answers, or as Storage does.
 */
export async function requestStop(
  context: CloudContext,
  outputs: StackOutputs,
  stop: StopRequest,
): Promise<StopAnswer> {
  const { nowMs, pause, printer, storage } = context;
  const results = bucketOf(outputs.results);
  const url = stopNameOf(outputs.plan);
  const { bucket, object } = objectOf(url);
  const text = stop.all ? 'stop all' : `stop ${stop.run ?? ''}`.trimEnd();
  const { generation, updated } = await storage.write(bucket, object, `${text}\n`, 'text/plain');
  const request = `${url}#${generation}`;
  if (stop.nodes.length === 0)
    throw new CloudFailure(
      `the nodes are stopped, so they send no load and cannot answer ${request}`,
      exitCodes.noCluster,
    );
  printer.progress(`uploaded ${request}; waiting for the leader's answer ...`);
  const log = new StatusLog(storage, results);
  const readAnswers = async (): Promise<readonly StatusRecord[]> => {
    await pause(pollMs);
    const records = await log.read(writtenSince(await storage.list(results, statusFolder), updated));
    return records.filter((record) => record.request === request);
  };
  const deadlineMs = nowMs() + stop.timeoutMs;
  do {
    if ((await readAnswers()).length === 0) continue;
    // An answer may have two records, which are written one after the other.
    const answers = await readAnswers();
    return { request, run: answers.find(({ state }) => state === 'stopping')?.run ?? null, answers };
  } while (nowMs() < deadlineMs);
  const silence = `no answer to ${request} within ${stop.timeoutMs / 1000} s`;
  throw new CloudFailure(`${silence}, so a run may still be in progress`, exitCodes.noCluster, {
    whileUp: 'to see whether the cluster has a leader: tutti cloud status',
  });
}
