import type { Progress } from '../../../node/src/lib/progress.ts';
import { loadEditedPlan } from '../../../node/src/for-infra/commands.ts';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { applyBaseline, type LoadedPlan } from '../../../node/src/load/editing.ts';
import { describeLoad } from '../../../node/src/load/parsing.ts';
import type { Plan } from '../../../node/src/load/plan/plan.ts';
import { schedulesOf } from '../../../node/src/load/plan/schedules.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { readResult as parseResult } from '../../../node/src/load/saved-results.ts';
import { CloudFailure } from '../cloud/failure.ts';
import type { Storage } from '../cloud/google/storage.ts';
import { StatusLog } from '../cloud/uploads/status-log.ts';
import { readResult, resultNameOf } from '../cloud/uploads/stored-results.ts';
import type { StackConfig } from '../config/schema.ts';
import { linkPrefix, objectOf } from '../outputs.ts';
import type { DeployedPlan } from '../plan-file.ts';
import { digestOf } from '../plan/test-request.ts';
import { deviationOf } from '../cloud/uploads/deviation.ts';
import type { TestVersion } from '../cloud/uploads/stack-tests.ts';

/** Identifies the rates, users, stages and lengths of all loads of a plan. */
export const loadDigest = (plan: Plan): string =>
  digestOf(
    JSON.stringify(schedulesOf(plan).map(({ load, workers, isClosed, endMs }) => [load, isClosed && workers, endMs])),
  ).slice(0, 16);

/**
 * Returns a stack's plan with the limits that follow from its baseline. `earlier` are the stack's tests so far.
 * Rejects if the baseline cannot be read.
 */
export async function withStackBaseline(
  { progress, storage }: { readonly progress: Progress; readonly storage: Storage },
  {
    config: { baseline, regions },
    deployed,
    resultsBucket,
  }: { readonly config: StackConfig; readonly deployed: DeployedPlan; readonly resultsBucket: string },
  earlier: readonly TestVersion[],
): Promise<Pick<LoadedPlan, 'text' | 'files'>> {
  const unchanged = { ...deployed.loaded, text: deployed.text };
  if (baseline === undefined || deployed.plan.baselineThresholds === undefined) return unchanged;
  const report = await (baseline === 'lastPassed'
    ? lastPassed(storage, resultsBucket, deployed.plan, earlier)
    : resultAt(storage, baseline));
  if (report === null) {
    progress(
      'no test of this stack has passed with the same load yet, so the thresholds on the baseline are skipped',
      'warning',
    );
    return unchanged;
  }
  const { id, label, target } = report.run;
  progress(
    `the baseline is ${label === undefined ? id : `${label} (${id})`}${target === undefined ? '' : `, which tested ${target}`}`,
  );
  // A limit for a region that the stack no longer has would fail every later test.
  const comparable = { ...report, regions: report.regions.filter(({ region }) => regions.includes(region)) };
  const limited = await applyBaseline(deployed.loaded, comparable, progress);
  // The new text lacks the scenarios that are turned off, so the nodes will not read their files.
  return deployed.plan.turnedOff === undefined ? limited : loadEditedPlan(deployed.loaded, limited.text);
}

/** The outputs name the HTML report, so its URL and its link stand for the JSON result beside it. */
async function resultAt(storage: Storage, given: string): Promise<RunReport> {
  const url = given.replace(linkPrefix, 'gs://').replace(/\.html$/, '.json');
  const { bucket, object } = objectOf(url);
  try {
    return await parseResult(Buffer.from(await storage.read(bucket, object)), url);
  } catch (thrown) {
    throw CloudFailure.input(`tutti:baseline: ${(thrown as Error).message}`);
  }
}

async function lastPassed(
  storage: Storage,
  bucket: string,
  plan: Plan,
  earlier: readonly TestVersion[],
): Promise<RunReport | null> {
  const objects = await storage.list(bucket);
  const log = new StatusLog(storage, bucket);
  const load = loadDigest(plan);
  for (const [at, version] of [...earlier.entries()].toReversed()) {
    const { test, submission, uploadedAt } = version;
    if (test !== undefined && test.load !== load) continue;
    // A run that lasted into the next deployment has measured two revisions.
    const [fromMs, toMs] = [
      Date.parse(uploadedAt),
      at + 1 < earlier.length ? Date.parse(earlier[at + 1]!.uploadedAt) : Infinity,
    ];
    const meanwhile = objects.filter(({ updated }) => Date.parse(updated) >= fromMs && Date.parse(updated) <= toMs);
    const ended = (await log.read(meanwhile)).find(({ plan: own, state }) => own === submission && state === 'ended');
    const name = ended?.exitCode === exitCodes.ok ? resultNameOf(objects, ended.run!) : null;
    if (name === null) continue;
    const { report } = await readResult(storage, bucket, name);
    const hasSameLoad =
      test !== undefined ||
      (report.run.load === describeLoad(plan) && report.run.plannedDurationMs === plan.durationMs);
    if (hasSameLoad && deviationOf(report, version) === null) return report;
  }
  return null;
}
