import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { check, checkEqual } from '../difference.ts';
import type { Attempt, Replay } from '../model/iteration.ts';
import { checkLoads, checkStop } from '../model/loads.ts';
import { checkRows, usesOf } from '../model/rows.ts';
import { replay } from '../model/users.ts';
import { mapValues, mentions, type Plan, runningScenarios, type Scenario } from '../plan.ts';
import type { Exchange } from '../target.ts';

export interface Outcome {
  readonly exchanges: readonly Exchange[];
  readonly report: RunReport;
}

export const warningsOf = ({ findings = [] }: RunReport): NonNullable<RunReport['findings']> =>
  findings.filter(({ source }) => source === 'warning');

const promise = "the report has the target's counts";

/** Checks the traffic of a marked plan against the model, and the report against the traffic. */
export function checkRun(plan: Plan, { exchanges, report }: Outcome, generators: number, toleranceMs: number): Replay {
  const isAborted = report.run.state === 'aborted';
  check(!isAborted || exchanges.length > 0, 'the run starts', String(report.run.ended));
  const textVariables = warningsOf(report)
    .filter(({ code }) => code === 'variable_stays_text')
    .map(({ subject }) => /\w+$/.exec(subject)![0]);
  const run = replay(plan, exchanges, { toleranceMs, textVariables });
  checkEqual(isAborted, run.hasSetupFailed, 'only a failed setup aborts the run', String(report.run.ended));
  if (isAborted) return run;
  const scenarios = runningScenarios(plan);
  checkEqual(
    report.scenarios.map(({ name }) => name),
    scenarios.map(({ name }) => name),
    promise,
    'scenarios',
  );
  const unseen = new Map(
    scenarios.map((scenario, at) => [scenario, checkScenario(run, scenario, report.scenarios[at]!)]),
  );
  const isStopped = report.run.ended !== 'completed';
  checkStop(run, exchanges, isStopped);
  checkLoads(run, unseen, isStopped);
  checkRows(run, { isStopped, generators, unseen });
  checkTotals(run, report);
  checkEqual(report.responseChanges, undefined, 'a sound target raises no doubt', 'responseChanges');
  return run;
}

export const attemptsOf = ({ iterations, stops }: Replay, scenario: string | undefined, step: string): Attempt[] =>
  [...iterations, ...stops]
    .filter((each) => scenario === undefined || each.scenario.name === scenario)
    .flatMap(({ attempts }) => attempts.filter((each) => each.step.name === step));

/** Returns how many iterations failed without a request. */
function checkScenario(run: Replay, scenario: Scenario, reported: RunReport['scenarios'][number]): number {
  for (const {
    name,
    requests,
    failed,
    notBuilt = 0,
    redirects,
    redirectedToGet = 0,
    statuses,
    neverRan,
  } of reported.steps) {
    const attempts = attemptsOf(run, scenario.name, name);
    const answered = attempts
      .map(({ chain }) => chain.at(-1)!.answer.status)
      .filter((each) => typeof each === 'number');
    const expected = {
      requests: attempts.length,
      failed: attempts.filter(({ hasFailed }) => hasFailed).length,
      redirects: attempts.flatMap(({ chain }) => chain.slice(1)).length,
      redirectedToGet: attempts.filter(({ chain }) => chain[0]!.message.method !== chain.at(-1)!.message.method).length,
      statuses: mapValues(Object.groupBy(answered, String), (each) => each!.length),
    };
    checkEqual({ requests, failed: failed - notBuilt, redirects, redirectedToGet, statuses }, expected, promise, name);
    check(!neverRan || attempts.length === 0, promise, `${name} did run`);
  }
  const iterations = run.iterations.filter((each) => each.scenario === scenario && !each.isCutShort);
  const failed = iterations.filter(({ hasFailed }) => hasFailed).length;
  checkEqual(reported.succeeded, iterations.length - failed, promise, `successes of ${scenario.name}`);
  check(reported.failed >= failed, promise, `${scenario.name} failed ${failed} times, and not ${reported.failed}`);
  return reported.failed - failed;
}

function checkTotals({ plan, iterations, stops }: Replay, report: RunReport): void {
  const all = [...iterations, ...stops];
  const measured = all.filter(({ scenario }) => scenario.measured !== false);
  checkEqual(
    report.totals.requests,
    measured.flatMap(({ attempts }) => attempts).filter(({ step }) => step.request).length,
    promise,
    'all requests',
  );
  const recorded = all.flatMap((each) => each.recorded).reduce((sum, each) => sum + each, 0);
  checkEqual(report.metrics?.[0]?.sum ?? 0, recorded, promise, 'the metric');
  for (const { prefix } of usesOf(plan)) {
    const used = report.data?.find(({ name }) => `${name}.` === prefix)?.usedRows;
    if (used === undefined || used.isLowerBound) continue;
    // A request that could not be built may have read a row too.
    const seen = new Set(iterations.flatMap(({ exchanges }) => exchanges.flatMap(({ marks }) => marks[prefix] ?? [])))
      .size;
    const unseen = report.scenarios.flatMap(({ steps }) => steps).reduce((sum, { notBuilt = 0 }) => sum + notBuilt, 0);
    // A mark also shows a row that stands in a branch of `?:` that was not taken, or in an `auth` that a step replaces.
    const mayBeReplaced = plan.scenarios.some((each) => mentions(each.auth, prefix) && mentions(each, 'Authorization'));
    const least = mayBeReplaced || mentions(plan, `? ${prefix}`) ? 0 : seen;
    check(
      used.count >= least && used.count <= seen + unseen,
      promise,
      `${seen} rows of ${prefix} were used, and not ${used.count}`,
    );
  }
}
