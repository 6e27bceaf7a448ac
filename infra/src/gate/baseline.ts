import type { Progress } from '../../../node/src/lib/progress.ts';
import { loadEditedPlan } from '../../../node/src/for-infra/commands.ts';
import type { StackTest } from '../../../node/src/for-infra/nodes.ts';
import { visibleText } from '../../../node/src/lib/escape/terminal.ts';
import { applyBaseline, type LoadedPlan } from '../../../node/src/load/editing.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { readResult as parseResult } from '../../../node/src/load/saved-results.ts';
import { CloudFailure } from '../failure.ts';
import type { Storage } from '../google/storage.ts';
import { runNameOf } from './describe.ts';
import { changedPages, failedShareOf, fixedConditions, relativeConditions } from './judge-test.ts';
import { hasStrictBaseline } from '../config/gate.ts';
import type { StackConfig } from '../config/schema.ts';
import { linkPrefix, objectOf } from '../outputs.ts';
import type { DeployedPlan } from '../plan-file.ts';
import { ownTests, type StackVersions, type TestVersion } from './stack-tests.ts';
import { isKept, type KeptPass, type Pass, PastTests } from './past-tests.ts';
import { loadObstacle, mixDigest, regionChange } from './same-load.ts';

/** The metadata of an object has room for only a few thousand bytes. */
const maxAcceptedPages = 20;

type Comparison = NonNullable<StackTest['comparison']>;
type PlanText = Pick<LoadedPlan, 'text' | 'files'>;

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

/** An earlier run. One from a URL has only its report. */
type Run = Pick<KeptPass, 'report'> & Partial<KeptPass>;

interface Baseline {
  /** Newest first, and never empty. Only `recent` has several. */
  readonly runs: readonly Run[];
  /** The tests whose thresholds on the baseline count as agreed. */
  readonly agreed: readonly TestVersion[];
  readonly rollsBackTo?: string;
}

/**
 * Returns a stack's plan with the limits that follow from its baseline, and how it is compared. Rejects if the baseline cannot be read.
 */
export async function withStackBaseline(
  context: Context,
  test: Test,
  earlier: StackVersions,
): Promise<PlanText & Pick<StackTest, 'comparison'>> {
  const { progress, storage } = context;
  const { config, resultsBucket } = test;
  const { baseline } = config;
  const { loaded, plan, text } = test.deployed;
  const unchanged = { ...loaded, text };
  if (baseline === undefined) return unchanged;
  const isStrict = hasStrictBaseline(config);
  const past = ['recent', 'lastPassed'].includes(baseline)
    ? new PastTests(context, resultsBucket, await storage.list(resultsBucket), ownTests(earlier))
    : null;
  const common = {
    isStrict,
    fixed: fixedConditions(plan),
    relative: relativeConditions(plan),
    mix: mixDigest(plan),
    ...((await past?.isNewestUnread()) && { followsUnread: true }),
  };
  const isUnused = plan.baselineThresholds === undefined;
  if (isUnused && baseline !== 'recent') return { ...unchanged, comparison: { ...common, kind: 'unused' } };
  const found =
    past === null
      ? { runs: [{ report: await resultAt(storage, baseline) }], agreed: [] }
      : await chooseAmong(past, test, earlier);
  if (past !== null) warnOfIdleAcceptances(progress, earlier, found);
  if (isUnused) {
    // `recent` compares the responses all the same.
    const compared = found === null || found === 'gone' ? unchanged : await withLimits(progress, test, found);
    return { ...compared, comparison: { ...common, ...acceptedPagesOf(found), kind: 'unused' } };
  }
  if (found === null) {
    const which = isStrict ? '' : ' with the same load';
    progress(`no test of this stack has passed${which} yet, so the thresholds on the baseline are skipped`, 'warning');
    return { ...unchanged, comparison: { ...common, kind: 'first' } };
  }
  const impossible = (obstacle: string, known: Partial<Comparison> = {}): PlanText & { comparison: Comparison } => {
    progress(`${obstacle}, so this test fails until you accept its run`, 'warning');
    return { ...unchanged, comparison: { ...common, ...known, kind: 'impossible', obstacle } };
  };
  if (found === 'gone') return impossible('the result of the baseline is gone');
  const { agreed, rollsBackTo, runs }: Baseline = found;
  const newest = runs[0]!;
  const known = { failedShare: failedShareOf(newest.report), origin: originOf(newest), ...acceptedPagesOf(found) };
  const obstacle = isStrict ? obstacleTo(test, newest) : null;
  if (obstacle !== null) return impossible(obstacle, known);
  const limited = await withLimits(progress, test, found);
  const isLacked = ({ test: before }: TestVersion): boolean =>
    before?.comparison?.relative?.some((hash) => !common.relative.includes(hash)) === true;
  const lacksThreshold = isStrict && agreed.length > 0 && agreed.every(isLacked);
  return { ...limited, comparison: { ...common, ...known, kind: 'compared', lacksThreshold, rollsBackTo } };
}

function obstacleTo({ config, deployed: { plan } }: Test, { report, version }: Run): string | null {
  const test = version?.test;
  const isSameMix = [undefined, mixDigest(plan)].includes(test?.comparison?.mix);
  return (
    regionChange(plan, config.regions, report, test?.nodes) ??
    loadObstacle(plan, report.run, test?.load) ??
    (isSameMix ? null : 'the weights, steps, loops, conditions or pauses have changed')
  );
}

function originOf({ isAccepted = false, report, version }: Run): Comparison['origin'] {
  if (version === undefined) return undefined;
  const inherited = isAccepted ? undefined : version.test?.comparison?.origin;
  return inherited ?? { name: runNameOf(report), p95: report.totals.response.p95, isAccepted };
}

function acceptedPagesOf(found: Baseline | 'gone' | null): Pick<Comparison, 'acceptedPages'> {
  if (found === null || found === 'gone') return {};
  const { isAccepted, report, version } = found.runs[0]!;
  const pages = [...(isAccepted ? changedPages(report) : []), ...(version?.test?.comparison?.acceptedPages ?? [])];
  return pages.length === 0 ? {} : { acceptedPages: pages.slice(0, maxAcceptedPages) };
}

async function chooseAmong(past: PastTests, test: Test, earlier: StackVersions): Promise<Baseline | 'gone' | null> {
  const { baseline, revision } = test.config;
  const { plan } = test.deployed;
  const isStrict = hasStrictBaseline(test.config);
  const newest = await (isStrict ? past.strictBaseline(plan) : past.lastPassed(plan));
  if (newest === null) return isStrict && earlier.hasForgottenPass ? 'gone' : null;
  if (newest === 'gone') return newest;
  const isComparable = (pass: KeptPass): boolean => obstacleTo(test, pass) === null;
  const baselineOf = (runs: readonly Pass[]): Baseline | 'gone' =>
    runs.some(isKept) ? { runs: runs.filter(isKept), agreed: [newest.version] } : 'gone';
  if (baseline !== 'recent') return baselineOf([newest]);
  const returnedTo = revision === undefined ? null : await past.earlierPassOf(revision);
  // If the load has changed since, or the results are gone, a rollback is a test like any other.
  const then = returnedTo === null ? [] : await past.baselineOf(returnedTo, isComparable);
  if (returnedTo !== null && then.length > 0)
    return { runs: then, agreed: [newest.version, returnedTo.version], rollsBackTo: returnedTo.version.submission };
  return baselineOf(isKept(newest) && !isComparable(newest) ? [newest] : await past.upTo(newest, isComparable));
}

/** Anybody can write an acceptance, and nothing answers until the next update. */
function warnOfIdleAcceptances(progress: Progress, earlier: StackVersions, found: Baseline | 'gone' | null): void {
  const tests = ownTests(earlier);
  const last = tests.at(-1);
  const { rollsBackTo, runs = [] } = typeof found === 'string' ? {} : (found ?? {});
  for (const [id, time] of last?.acceptedRuns ?? []) {
    if (Date.parse(time) < Date.parse(last!.uploadedAt) || runs.some(({ report }) => report.run.id === id)) continue;
    const at = tests.findIndex(({ ended }) => ended?.run === id);
    const isOvertaken = at >= 0 && tests.slice(at).some((test) => test === runs[0]?.version);
    const reason =
      (rollsBackTo !== undefined && 'this is a rollback') ||
      (isOvertaken ? 'later runs have passed' : 'it is no run of this stack that can become one');
    progress(`"${visibleText(id)}" was accepted, but is not the baseline, because ${reason}`, 'warning');
  }
}

async function withLimits(progress: Progress, { config, deployed }: Test, baseline: Baseline): Promise<PlanText> {
  const { report, version } = baseline.runs[0]!;
  const { plan } = deployed;
  progress(visibleText(describeBaseline(baseline)));
  const change = plan.baselineThresholds && regionChange(plan, config.regions, report, version?.test?.nodes);
  if (change) progress(`${change}, so distance may hide a slowdown, or feign one`, 'warning');
  // A limit for a region that the stack no longer has would fail every later test.
  const comparable = { ...report, regions: report.regions.filter(({ region }) => config.regions.includes(region)) };
  const older = baseline.runs.slice(1).map((run) => run.report);
  const limited = await applyBaseline(deployed.loaded, comparable, progress, older);
  // The new text lacks the scenarios that are turned off, so the nodes will not read their files.
  return plan.turnedOff === undefined ? limited : loadEditedPlan(deployed.loaded, limited.text);
}

function describeBaseline({ rollsBackTo, runs }: Baseline): string {
  const { target } = runs[0]!.report.run;
  const names = runs.map(({ report }) => runNameOf(report)).join(', ');
  const rollback =
    rollsBackTo === undefined ? '' : 'this revision has passed before, so the stack returns to that time: ';
  const tested = target === undefined ? '' : `, which tested ${target}`;
  return `${rollback}the baseline is ${runs.length > 1 ? 'the median of ' : ''}${names}${tested}`;
}

/** The outputs name the HTML report, so its URL and its link stand for the JSON result beside it. */
async function resultAt(storage: Storage, given: string): Promise<RunReport> {
  const url = given.replace(linkPrefix, 'gs://').replace(/\.html$/, '.json');
  const { bucket, object } = objectOf(url);
  try {
    return await parseResult(Buffer.from(await storage.read(bucket, object)), url);
  } catch (thrown) {
    throw CloudFailure.input(
      `tutti:baseline: ${(thrown as Error).message}; if that result is gone, set the key to another, or to recent`,
    );
  }
}
