import { visibleText } from '../lib/escape/terminal.ts';
import { type Markup, markup, markupLines } from '../lib/escape/markup.ts';
import { exitCodes } from '../lib/exit-codes.ts';
import {
  doubtText,
  exitCodeOf,
  headlineOf,
  headlineText,
  isTotalFailure,
  teardownFailure,
  timeNotes,
  totalFailure,
  verdictText,
} from '../load/judgement.ts';
import { attemptsOf } from '../load/figures/times.ts';
import { caveatOf, describeActual, type ListedThreshold, listedThresholds } from '../load/figures/thresholds.ts';
import { wordsOf } from '../load/measure/kinds/kinds.ts';
import { phases } from '../load/measure/phases.ts';
import type { GroupReport, RunReport, StepReport } from '../load/result/schema/report.ts';
import { formatCount, formatCounted } from '../lib/text/format-number.ts';
import { bodiesNote, exampleTime, traceLink } from './content/examples.ts';
import { assertionLines, exampleLines } from './text/failure-sections.ts';
import { hookFacts, planNameOf } from './content/summary.ts';
import { phaseText } from './content/phases.ts';
import { kindsIn } from './kinds/kinds.ts';
import { labelledId } from './title.ts';
import { problemsOf } from './tables/run.ts';
import { distanceLines } from './content/distance.ts';
import { episodeGaugeLines } from './tables/gauges.ts';
import { stageLines } from './tables/stages.ts';
import { metricLines } from './tables/metrics.ts';
import { differingOutcomes, timesText } from './content/figures.ts';

/** Every JUnit report starts with this text. */
export const junitStart = '<?xml version="1.0" encoding="UTF-8"?>\n<!-- tutti.report/1 -->\n';

/** A step may have a hundred assertions. The JSON result lists them all. */
const maxAssertions = 10;

interface TestCase {
  readonly name: string;
  readonly outcome: 'passed' | 'failure' | 'skipped';
  readonly message: string;
  readonly details?: readonly string[];
}

interface Suite {
  readonly name: string;
  readonly cases: readonly TestCase[];
  readonly timeMs?: number;
}

/**
 * Renders JUnit XML with a test case for the verdict, each threshold and each step. For a run that has ended, at least
 * one case fails exactly if the exit code is not 0. So a few failed requests do not fail a case.
 */
export function renderJunit(report: RunReport): string {
  const { run, scenarios } = report;
  const thresholds = listedThresholds(report);
  const suites: readonly Suite[] = [
    { name: 'run', cases: [verdictCase(report)], timeMs: run.durationMs },
    ...(thresholds.length === 0 ? [] : [{ name: 'thresholds', cases: thresholds.map(thresholdCase) }]),
    ...scenarios.map(({ name, steps, groups = [] }) => ({
      name: `scenario ${name}`,
      cases: [...steps.map((step) => stepCase(step, report)), ...groups.map(groupCase)],
    })),
  ];
  const all = suites.flatMap(({ cases }) => cases);
  const root = markup`<testsuites name="${planNameOf(report)}" ${countsOf(all, run.durationMs)}>
${suites.map((suite) => suiteOf(suite, report))}</testsuites>\n`;
  return junitStart + root.source;
}

function verdictCase(report: RunReport): TestCase {
  const { sentence, reasons } = verdictText(report);
  const headline = headlineOf(report);
  const { label, target } = report.run;
  const details = [
    ...reasons,
    headlineText(headline),
    ...headline.notes,
    ...(report.warnings ?? []).map((text) => `warning: ${text}`),
    label === undefined ? null : `run: ${labelledId(report.run)}`,
    target === undefined ? null : `target: ${target}`,
    ...distanceLines(report),
    ...metricLines(report),
    ...episodeGaugeLines(report),
    ...stageLines(report),
    ...hookFacts(report).map(([label, text]) => `${label}: ${text}`),
    ...timeNotes(report),
    bodiesNote(report),
  ].filter((line) => line !== null);
  const common = { name: 'verdict', details };
  if (report.verdict.kind === 'running') return { ...common, outcome: 'skipped', message: 'the run is in progress' };
  // The thresholds are ignored here, because each has its own test case.
  const isGood = exitCodeOf({ ...report, thresholds: [], defaultThresholds: [] }) === exitCodes.ok;
  const cause = totalFailure(report) ?? teardownFailure(report) ?? report.baseline?.failure;
  return {
    ...common,
    outcome: isGood ? 'passed' : 'failure',
    message: cause ?? (isGood ? null : doubtText(report)) ?? sentence,
  };
}

function thresholdCase(threshold: ListedThreshold): TestCase {
  const { text: name, passed, actual, stoppedRun, isSkipped } = threshold;
  if (isSkipped) return { name, outcome: 'skipped', message: 'there is no baseline for this figure' };
  if (threshold.isExempt) return { name, outcome: 'skipped', message: 'there were no such times' };
  if (passed === null && actual !== null)
    return { name, outcome: 'skipped', message: `measured ${describeActual(threshold)} in a part of the run` };
  if (passed === null)
    return { name, outcome: 'skipped', message: 'the run did not reach the part that this threshold covers' };
  const measured = actual === null ? describeActual(threshold) : `measured ${describeActual(threshold)}`;
  const message = stoppedRun === true ? `${measured}, which stopped the run` : measured;
  return { name, outcome: passed ? 'passed' : 'failure', message, details: [caveatOf(threshold) ?? []].flat() };
}

/** The case of a group never fails, because the cases of its steps report the failures. */
function groupCase({ name: group, failed, duration }: GroupReport): TestCase {
  const name = `group ${group}`;
  if (duration.count === 0) return { name, outcome: 'skipped', message: 'no execution of this group has ended' };
  const message = `ended ${formatCounted(duration.count, 'time')}, ${formatCount(failed)} failed`;
  return { name, outcome: 'passed', message, details: [`total time: ${timesText(duration)}`] };
}

function stepCase(step: StepReport, report: RunReport): TestCase {
  const { name, requests, failed, response } = step;
  if (attemptsOf(step) === 0) return { name, outcome: 'skipped', message: 'no execution of this step has ended' };
  const { noun, time } = wordsOf(step);
  return {
    name,
    outcome: failed > 0 && isTotalFailure(report) ? 'failure' : 'passed',
    message: `${formatCounted(requests, noun)}, ${formatCount(failed)} failed`,
    details: [
      ...(response.count === 0 ? [] : [`${time}: ${timesText(response)}`]),
      ...differingOutcomes(step).map(
        ([outcome, times]) => `${formatCount(times.count)} ${outcome}: ${timesText(times)}`,
      ),
      ...phases.flatMap((phase) => (step.phases?.[phase] ? [phaseText(phase, step.phases[phase], noun)] : [])),
      ...kindsIn(step).flatMap(({ lines }) => lines(step)),
      ...metricLines(step),
      ...problemsOf(step).map(({ cause, count, meaning }) => `${formatCount(count)} ${cause}: ${meaning}`),
      ...assertionLines(step, maxAssertions),
      ...exampleLines(step),
      ...(step.slowest ?? []).flatMap((each) => {
        const link = traceLink(each, report);
        return link === null ? [] : [`trace of a ${noun} that took ${exampleTime(each)}: ${link}`];
      }),
    ],
  };
}

const seconds = (ms: number): string => (ms / 1_000).toFixed(3);

function countsOf(cases: readonly TestCase[], timeMs: number): Markup {
  const failures = cases.filter(({ outcome }) => outcome === 'failure').length;
  return markup`tests="${cases.length}" failures="${failures}" errors="0" time="${seconds(timeMs)}"`;
}

function suiteOf({ name, cases, timeMs = 0 }: Suite, report: RunReport): Markup {
  const { startedAt } = report.run;
  const skipped = cases.filter(({ outcome }) => outcome === 'skipped').length;
  const timestamp = startedAt === null ? null : markup` timestamp="${startedAt.slice(0, 19)}"`;
  // CI systems track a case across runs by its class and name, so neither may contain a figure or the run id.
  const classname = `${planNameOf(report)}.${name}`;
  const elements = withUniqueNames(cases).map(
    (each) => markup`    <testcase classname="${classname}" name="${each.name}" time="${seconds(timeMs)}">
      ${outcomeElement(each)}
    </testcase>\n`,
  );
  return markup`  <testsuite name="${name}" ${countsOf(cases, timeMs)} skipped="${skipped}"${timestamp}>
${elements}  </testsuite>\n`;
}

/** Some CI systems show only one of several cases with the same name. */
function withUniqueNames(cases: readonly TestCase[]): readonly TestCase[] {
  const seen = new Map<string, number>();
  return cases.map((each) => {
    const count = (seen.get(each.name) ?? 0) + 1;
    seen.set(each.name, count);
    return count === 1 ? each : { ...each, name: `${each.name} (${count})` };
  });
}

function outcomeElement({ outcome, message, details = [] }: TestCase): Markup {
  if (outcome === 'skipped') return markup`<skipped message="${message}"/>`;
  const text = markupLines([message, ...details].map(visibleText).join('\n'));
  if (outcome === 'passed') return markup`<system-out>${text}</system-out>`;
  return markup`<failure message="${message}" type="tutti">${text}</failure>`;
}
