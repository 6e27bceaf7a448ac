import type { StackTest } from '../../../node/src/for-infra/nodes.ts';
import { visibleText } from '../../../node/src/lib/escape/terminal.ts';
import type { Progress } from '../../../node/src/lib/progress.ts';
import {
  fingerprintOf,
  type Kept,
  obstacleTo,
  prepareBaseline,
  recentPasses,
  whyUnfit,
} from '../../../node/src/load/baselines.ts';
import type { Baseline } from '../../../node/src/load/plan/plan.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { readResult as parseResult } from '../../../node/src/load/saved-results.ts';
import { baselineOf } from '../config/gate.ts';
import type { StackConfig } from '../config/schema.ts';
import { CloudFailure } from '../failure.ts';
import type { Storage } from '../google/storage.ts';
import { linkPrefix, objectOf } from '../outputs.ts';
import type { DeployedPlan } from '../plan-file.ts';
import { passCountOf, PastTests } from './past-tests.ts';
import { ownTests, type StackVersions, type TestVersion } from './stack-tests.ts';

interface Context {
  readonly progress: Progress;
  readonly storage: Storage;
  readonly unixMs: () => number;
}

interface Test {
  readonly config: StackConfig;
  readonly deployed: DeployedPlan;
  readonly resultsBucket: string;
}

interface Chosen {
  /** Newest first. Empty for a first test, and null if the results are gone. A run from a URL has no version. */
  readonly runs: readonly (Kept & { readonly version?: TestVersion })[] | null;
  /** The tests whose thresholds on the baseline count as agreed. */
  readonly agreed?: readonly TestVersion[];
  readonly rollsBackTo?: string;
}

/** Returns the baseline of a stack's test, and what later updates must know of it. Rejects if it cannot be read. */
export async function stackBaseline(
  context: Context,
  test: Test,
  earlier: StackVersions,
): Promise<{ readonly baseline?: Baseline; readonly comparison?: StackTest['comparison'] }> {
  const { progress, storage } = context;
  const { config, deployed, resultsBucket } = test;
  const named = baselineOf(config, deployed.plan);
  if (named === undefined) return {};
  const count = passCountOf(named);
  const past =
    count === null ? null : new PastTests(context, resultsBucket, await storage.list(resultsBucket), ownTests(earlier));
  const chosen: Chosen =
    past === null
      ? { runs: [{ report: await resultAt(storage, named), isAccepted: false }] }
      : await chooseAmong(past, count!, test, earlier);
  const { runs, agreed = [], rollsBackTo } = chosen;
  if (past !== null) warnOfIdleAcceptances(progress, earlier, chosen);
  if (rollsBackTo !== undefined) progress('this revision has passed before, so the stack returns to that time');
  const baseline = prepareBaseline(deployed.plan, runs, (text, level) => progress(visibleText(text), level), {
    regions: config.regions,
    agreed: agreed.map((version) => version.test?.comparison?.relative),
  });
  const { kind, obstacle, lacksThreshold } = baseline;
  if (kind === 'first')
    progress('no test of this stack has passed yet, so the thresholds on the baseline are skipped', 'warning');
  if (obstacle !== undefined)
    progress(visibleText(`${obstacle}, so this test fails until you accept its run`), 'warning');
  const { mix, thresholds: relative } = fingerprintOf(deployed.plan);
  return {
    baseline,
    comparison: {
      kind,
      ...(lacksThreshold && { lacksThreshold }),
      isStrict: true,
      relative: [...relative],
      mix,
      ...(kind === 'compared' && { rollsBackTo }),
      ...((await past?.isNewestUnread()) && { followsUnread: true }),
    },
  };
}

async function chooseAmong(past: PastTests, count: number, test: Test, earlier: StackVersions): Promise<Chosen> {
  const { regions, revision } = test.config;
  const { plan } = test.deployed;
  const newest = await past.newestPass(plan);
  if (newest === null || newest === 'gone') return { runs: newest === null && !earlier.hasForgottenPass ? [] : null };
  const isComparable = (report: RunReport): boolean => obstacleTo(plan, report, regions) === null;
  const returnedTo = revision === undefined ? null : await past.earlierPassOf(revision);
  // If the load has changed since, or the results are gone, a rollback is a test like any other.
  const then = returnedTo === null ? [] : await past.baselineOf(returnedTo, isComparable);
  if (returnedTo !== null && then.length > 0)
    return { runs: then, agreed: [newest.version, returnedTo.version], rollsBackTo: returnedTo.version.submission };
  const runs = await recentPasses(past.upTo(newest), isComparable, count);
  return { runs: runs.length > 0 ? runs : null, agreed: [newest.version] };
}

/** Anybody can write an acceptance, and nothing answers until the next update. */
function warnOfIdleAcceptances(progress: Progress, earlier: StackVersions, { rollsBackTo, runs }: Chosen): void {
  const tests = ownTests(earlier);
  const last = tests.at(-1);
  for (const [id, time] of last?.acceptedRuns ?? []) {
    if (Date.parse(time) < Date.parse(last!.uploadedAt) || runs?.some(({ report }) => report.run.id === id)) continue;
    const at = tests.findIndex(({ ended }) => ended?.run === id);
    const isOvertaken = at >= 0 && tests.slice(at).some((test) => test === runs?.[0]?.version);
    const reason =
      (rollsBackTo !== undefined && 'this is a rollback') ||
      (isOvertaken ? 'later runs have passed' : 'it is no run of this stack that can become one');
    progress(`"${visibleText(id)}" was accepted, but is not the baseline, because ${reason}`, 'warning');
  }
}

/** The outputs name the HTML report, so its URL and its link stand for the JSON result beside it. */
async function resultAt(storage: Storage, given: string): Promise<RunReport> {
  const url = given.replace(linkPrefix, 'gs://').replace(/\.html$/, '.json');
  const { bucket, object } = objectOf(url);
  try {
    const report = await parseResult(Buffer.from(await storage.read(bucket, object)), url);
    const problem = whyUnfit(report);
    if (problem !== null) throw new Error(problem);
    return report;
  } catch (thrown) {
    throw CloudFailure.input(
      `tutti:baseline: ${(thrown as Error).message}; set the key to another result, or remove it`,
    );
  }
}
