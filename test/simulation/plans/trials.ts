import { isDeepStrictEqual } from 'node:util';
import { exitCodeOf } from '../../../node/src/load/judgement.ts';
import { findRelease, previousRelease } from '../../support/releases.ts';
import { corrections, differenceOf } from './checks/releases.ts';
import { compareReadings } from './checks/readings.ts';
import { checkRun, type Outcome } from './checks/report.ts';
import { checkWarnings } from './checks/warnings.ts';
import { check, Difference } from './difference.ts';
import { checkSamePattern } from './model/loads.ts';
import { hasLastingUsers, renumbersUsers } from './model/rows.ts';
import { loadOf, mentions, runningScenarios, type Plan } from './plan.ts';
import { accept, loadBuild, runAlone, runOnCluster, type Accepted, type Build } from './run/simulated.ts';
import { Target } from './target.ts';
import { write } from './write.ts';

/** Runs a plan in one way, and returns notes for the summary. Throws a `Difference` if a promise is broken. */
export type Trial = (runs: Runs) => Promise<readonly string[]>;

/** The setup looks at its timers every 10 ms, and the nodes of a cluster start a few milliseconds apart. */
const toleranceMs = 25;
const current = await loadBuild(`${import.meta.dirname}/../../../node/bin/tutti`);

/** The runs of one plan. It keeps those that several trials need. */
export class Runs {
  readonly plan: Plan;
  readonly seed: number;
  #accepted: Accepted | undefined;
  #single: Outcome | undefined;

  constructor(plan: Plan, seed: number) {
    this.plan = plan;
    this.seed = seed;
  }

  async accept(isMarked: boolean): Promise<Accepted> {
    const accepted = await accept(current, write(this.plan, new Target(this.plan).origins.home, isMarked));
    check(
      typeof accepted !== 'string',
      `the plan is accepted${typeof accepted === 'string' ? ` (${accepted.split('\n')[0]!.replace(/^.*?: /, '')})` : ''}`,
      accepted as string,
    );
    return accepted;
  }

  async on(generators: number | 'cluster'): Promise<Outcome> {
    if (generators === 1 && this.#single) return this.#single;
    const [accepted, target] = [(this.#accepted ??= await this.accept(true)), new Target(this.plan)];
    const report = await (generators === 'cluster'
      ? runOnCluster(current, accepted, target, this.seed)
      : runAlone(current, accepted, target, this.seed, generators));
    const outcome = { report, exchanges: target.exchanges };
    if (generators === 1) this.#single = outcome;
    return outcome;
  }
}

async function alone(runs: Runs): Promise<string[]> {
  const outcome = await runs.on(1);
  const { hasSetupFailed } = checkRun(runs.plan, outcome, 1, toleranceMs);
  const { refusal = '' } = await runs.accept(true);
  if (/because none is used twice|cannot start one every/.test(refusal)) {
    check(exitCodeOf(outcome.report) !== 0, 'a plan that is refused for its load could not have passed', refusal);
    return ['was rightly refused'];
  }
  return [hasSetupFailed ? 'the setup failed' : 'ran'];
}

const usersTakeTurns = (plan: Plan): boolean =>
  runningScenarios(plan).some(
    (each) => loadOf(plan, each).model !== 'concurrent' && (hasLastingUsers(plan, each) || renumbersUsers(plan, each)),
  );

/** Returns whether chance or timing may decide which user runs an iteration, or with which row. */
function leavesChoices(plan: Plan): boolean {
  if (/(?<!"arrivals":")random|unique|nextRow|700ms|stopsAtRequest|thresholds|"parallel":2/.test(JSON.stringify(plan)))
    return true;
  if (usersTakeTurns(plan)) return true;
  return runningScenarios(plan).some((each) => {
    const { model, users, iterations, iterationsPerUser } = loadOf(plan, each);
    return model === 'concurrent' && iterationsPerUser === undefined && (users !== 1 || iterations === undefined);
  });
}

const spread =
  (generators: number | 'cluster'): Trial =>
  async (runs) => {
    const outcome = await runs.on(generators);
    const run = checkRun(runs.plan, outcome, Infinity, toleranceMs);
    const notes = mentions(runs.plan, '"timestamps"') ? ['ran', 'ran with timestamps'] : ['ran'];
    if (mentions(runs.plan, '"arrivals"') && (runs.plan.stopsAtRequest ?? runs.plan.thresholds) === undefined) {
      const single = checkRun(runs.plan, await runs.on(1), 1, toleranceMs);
      if (checkSamePattern(single, run) > 0) notes.push('has the same random arrivals');
    }
    if (leavesChoices(runs.plan)) return notes;
    const difference = differenceOf((await runs.on(1)).exchanges, outcome.exchanges);
    check(difference === null, 'any number of generators sends the same', difference!);
    return [...notes, 'sends exactly what one generator sends'];
  };

/** Marks make all requests differ, which hides warnings. So this runs the plan as a user would write it. */
async function unmarked(runs: Runs): Promise<string[]> {
  const marked = await runs.on(1);
  const target = new Target(runs.plan, marked.exchanges);
  const accepted = await runs.accept(false);
  const outcome = {
    report: await runAlone(current, accepted, target, runs.seed, 1),
    exchanges: target.exchanges,
  };
  const difference = differenceOf(marked.exchanges, target.exchanges);
  check(difference === null, 'further headers change nothing else', difference!);
  return checkWarnings(checkRun(runs.plan, outcome, 1, toleranceMs), outcome, accepted.refusal);
}

/** Splits by a header, by a column that a scenario may not read, and by a variable that steps may change. */
async function split(runs: Runs): Promise<string[]> {
  const { config, data = {}, variables = {} } = runs.plan;
  const splitBy = {
    type: { header: 'Content-Type' },
    row:
      Object.keys(data)
        .map((set) => `\${${set}.id}`)
        .join(' ') || '${user}',
    value:
      Object.keys(variables)
        .map((name) => `\${${name}}`)
        .join(' ') || '${user}',
  };
  const changed = new Runs({ ...runs.plan, config: { ...config, splitBy, defaultSplits: false } }, runs.seed);
  const [before, after] = [await runs.on(1), await changed.on(1)];
  const difference = differenceOf(before.exchanges, after.exchanges);
  check(difference === null, 'a split changes no request', difference!);
  return [
    after.report.splits?.some(({ name, steps }) => name === 'row' && steps.length > 0)
      ? 'has values, and sends the same'
      : 'sends the same',
  ];
}

let previous: Build | undefined;
const previousBuild = async (): Promise<Build> => (previous ??= await loadBuild(await findRelease(previousRelease)));

/** Returns how the requests differ from those of the previous release, or undefined if that refuses the plan. */
async function compareRequests(runs: Runs): Promise<string | null | undefined> {
  const [build, target] = [await previousBuild(), new Target(runs.plan)];
  const accepted = await accept(build, write(runs.plan, target.origins.home, true));
  if (typeof accepted === 'string') return undefined;
  await runAlone(build, accepted, target, runs.seed, 1);
  return differenceOf(target.exchanges, (await runs.on(1)).exchanges);
}

async function release(runs: Runs): Promise<string[]> {
  let { plan } = runs;
  let difference = await compareRequests(runs);
  if (difference === null) return ['sends the same'];
  const isRefused = difference === undefined;
  // The previous release took the user that was free last, and no edit of the plan avoids that choice.
  if (usersTakeTurns(plan)) return ['corrected: the users of a rate take turns'];
  const { report } = await runs.on(1);
  const hasFailingUsers = runningScenarios(plan).some((each) => {
    const { model, users, pacing } = loadOf(plan, each);
    const hasFailed = report.scenarios.some(
      ({ name, steps }) => name === each.name && steps.some(({ failed }) => failed > 0),
    );
    return model === 'concurrent' && users !== 1 && pacing === undefined && hasFailed;
  });
  if (hasFailingUsers) return ['corrected: a virtual user that fails waits as long as a success takes'];
  for (const { reason, avoid } of corrections) {
    if (isDeepStrictEqual(avoid(plan), plan)) continue;
    plan = avoid(plan);
    difference = await compareRequests(new Runs(plan, runs.seed));
    if (difference === null) return [`corrected: ${reason}`];
  }
  if (isRefused && difference === undefined) return ['refuses the plan'];
  throw new Difference('this build sends what the release sends', difference ?? 'it refuses the corrected plan');
}

/** Compares what the previous release makes of a plan and of its misspellings, without running them. */
async function reading(runs: Runs): Promise<string[]> {
  const plan = corrections.reduce((each, { avoid }) => avoid(each), runs.plan);
  return compareReadings(await previousBuild(), current, write(plan, new Target(plan).origins.home, false), runs.seed);
}

export const trials: Readonly<Record<string, Trial>> = {
  one: alone,
  several: (runs) => spread(2 + (runs.seed % 2))(runs),
  cluster: spread('cluster'),
  warnings: unmarked,
  split,
  reading,
  release,
};
