import { TuttiError } from '../../lib/errors.ts';
import { visibleText } from '../../lib/escape/terminal.ts';
import { exitCodes } from '../../lib/exit-codes.ts';
import { type Progress, withLevel } from '../../lib/progress.ts';
import { shownTargetOf } from '../../load/aggregate/tally.ts';
import {
  baselineAmong,
  isInSeries,
  type Kept,
  obstacleTo,
  prepareBaseline,
  whyUnacceptable,
  whyUnfit,
} from '../../load/baselines.ts';
import { exitCodeOf } from '../../load/judgement.ts';
import type { Baseline, Plan } from '../../load/plan/plan.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { printNote } from '../output.ts';
import { openResult } from './open-result.ts';
import { type Keeper, type ResultSet, resultSetNamed } from './result-sets.ts';

/** What only the command knows of the run that it is going to start. */
export interface BaselineUse extends Keeper {
  /** The regions that will send the load, if they are known. */
  readonly regions?: readonly string[];
  /** Whether the command varies the load on purpose. */
  readonly takesOnlyLimits?: true;
}

const say: Progress = (text, level) => printNote(visibleText(withLevel(text, level)));

const refusal = (message: string): TuttiError =>
  new TuttiError('SETTINGS_INVALID', visibleText(`--baseline: ${message}`));

const cannotCompare = (
  obstacle: string,
  advice = 'If you have changed that on purpose, add --accept once',
): TuttiError => refusal(`this run cannot be compared, because ${obstacle}; no load was sent. ${advice}`);

/** Returns the baseline that `--baseline` names. Rejects with RESULT_UNREADABLE, or with SETTINGS_INVALID if it is of no use. */
export async function chooseBaseline(
  plan: Plan,
  name: string,
  isAccepted: boolean,
  use: BaselineUse,
): Promise<Baseline> {
  const set = await resultSetNamed(name, plan, use);
  if (isAccepted) return { kind: 'accepted', limits: [] };
  const runs = set === null ? [await namedRun(name, use)] : await runsIn(set, plan, use);
  const baseline = prepareBaseline(plan, runs, say, use);
  const { obstacle } = baseline;
  if (obstacle !== undefined) {
    const forFile = 'Name a run with the same test, or add --accept once and name that result from then on';
    if (set === null) throw cannotCompare(obstacle, forFile);
    if (runs !== null) throw cannotCompare(obstacle);
    const cause = set.isHistory ? 'keeps only its newest runs' : 'has later runs, but no pass';
    throw cannotCompare(`${obstacle}: ${set.title} ${cause}`, 'Test a revision that you trust, with --accept');
  }
  if (runs?.length === 0) say(`${set!.title} has no pass of this plan yet, so this run is not compared`, 'warning');
  return set === null ? { ...baseline, isNamedRun: true } : baseline;
}

/** Implements `adviseAcceptance`. */
export function nameAcceptance(report: RunReport): void {
  if (exitCodeOf(report) !== exitCodes.ok && whyUnacceptable(report) === null)
    printNote('if you want this change, repeat the command once with --accept');
}

async function namedRun(name: string, { connection }: BaselineUse): Promise<Kept> {
  const report = await openResult(name, connection);
  const problem = whyUnfit(report);
  if (problem !== null)
    throw refusal(`${problem}; name a run that has passed, or a folder of results. No load was sent`);
  return { report, isAccepted: report.baseline?.kind === 'accepted' };
}

async function runsIn(set: ResultSet, plan: Plan, use: BaselineUse): Promise<readonly Kept[] | null> {
  const isComparable = (report: RunReport): boolean =>
    use.takesOnlyLimits === true || obstacleTo(plan, report, use.regions) === null;
  const otherPlans = new Set<string | null>();
  async function* ofPlan(target?: string): AsyncGenerator<RunReport> {
    for await (const report of set.newestFirst()) {
      if (isOfPlan(report, plan)) {
        if ((target ?? report.run.target) === report.run.target) yield report;
      } else if (!set.isHistory || isRenamed(report, plan)) otherPlans.add(report.run.planName);
    }
  }
  // One history has the runs against staging and against a laptop. A folder is one series, whose target may have any address.
  const ofTarget = set.isHistory ? await baselineAmong(ofPlan(shownTargetOf(plan)), isComparable) : null;
  const runs = ofTarget?.length ? ofTarget : await baselineAmong(ofPlan(), isComparable);
  for (const problem of set.problems) say(problem, 'warning');
  if (runs?.length !== 0 || plan.baselineThresholds === undefined) return runs;
  // Neither a damaged baseline nor a renamed plan may look like a first run.
  if (set.problems.size > 0 && !set.isHistory)
    throw cannotCompare(`${set.title} has no pass of this plan among the results that can be read`);
  const [other] = otherPlans;
  if (other !== undefined)
    throw cannotCompare(
      `${set.title} has results of another plan or profile${other === null ? '' : ` ("${other}")`}, and no pass of this one`,
    );
  return runs;
}

/** An unnamed plan goes by its file, so that a renamed step does not make it a new plan. */
const isOfPlan = ({ run }: RunReport, { metadata, fileName, profile }: Plan): boolean =>
  run.planName === metadata.name && run.profile === profile && (metadata.name !== null || run.planFile === fileName);

/** A history has all kinds of plans, so only the same file, target and load show that one of them has a new name. */
const isRenamed = (report: RunReport, plan: Plan): boolean =>
  isInSeries(report) &&
  report.run.planFile === plan.fileName &&
  report.run.profile === plan.profile &&
  report.run.target === shownTargetOf(plan) &&
  obstacleTo(plan, report) === null;
