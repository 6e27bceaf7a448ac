import { isResources } from '../../plan/step-classes.ts';
import { findingsOf } from '../../result/findings.ts';
import { overlap, type TimeSpan } from '../../result/rates.ts';
import type { Outage, RunReport, Stall, ThresholdCondition, ThresholdReport } from '../../result/schema/report.ts';
import { stepWords } from '../../figures/names.ts';
import { type NamedStep, stepsOf } from '../../figures/steps.ts';
import { formatBound, isLowerBound } from '../../figures/times.ts';
import { type Cause, mainCause } from '../../figures/causes.ts';
import { failedRequests, totalFailureNote } from './failed-requests.ts';
import { isSameFact, type Note, noteOf } from './note.ts';
import { outageNotes } from './outages.ts';
import { slowdownNotes } from './slowdown-text.ts';
import { failedThresholds } from '../../figures/thresholds.ts';
import { stallNote } from './stalls.ts';
import { isTotalFailure } from '../../figures/total-failure.ts';
import { hasOwnDelays, longestOwnDelayMs } from '../blame.ts';

/** A plan may have a thousand thresholds, and the live page explains them every second. */
const maxThresholdsExplained = 5;

/** Says why thresholds failed. The best explanation of each threshold comes first, and no fact comes twice. */
export function thresholdCauses(report: RunReport): readonly Note[] {
  const failed = failedThresholds(report).slice(0, maxThresholdsExplained);
  // The headline has the total failure, unless a threshold of the plan comes first.
  if (isTotalFailure(report)) return failed.every(({ isDefault }) => isDefault) ? [] : totalFailureNote(report);
  const causes = failed.map((threshold) => explain(threshold, report));
  const ranked = [...causes.flatMap((notes) => notes.slice(0, 1)), ...causes.flat()];
  return ranked.filter((note, at) => ranked.findIndex((each) => isSameFact(each, note)) === at);
}

/** A failed threshold, and the part of the run that it checks. Only what happened there can explain it. */
interface Breach {
  readonly condition: ThresholdCondition;
  readonly actual: number;
  readonly limit: number;
  readonly isChecked: StepFilter;
  readonly isInWindow: (time: TimeSpan) => boolean;
  readonly outages: readonly Outage[];
}

/** The times that grow when the server is slow. */
const serverTimes = ['responseTime', 'serviceTime', 'firstByte', 'firstEvent', 'iterationDuration'];

const isCount = ({ metric }: ThresholdCondition): boolean => metric === 'requests' || metric === 'iterations';
const isFiltered = ({ status, error, outcome }: ThresholdCondition): boolean =>
  (status ?? error ?? outcome) !== undefined;

function explain({ condition, actual, limit }: ThresholdReport, report: RunReport): readonly Note[] {
  // What happened to a whole step need not explain one value of a split.
  if (condition === undefined || actual === null || condition.split !== undefined) return [];
  const { metric, operator, region, fromMs = 0, toMs = Infinity } = condition;
  const isInWindow = (time: TimeSpan): boolean => overlap(time, { fromMs, toMs });
  const outages = (report.outages ?? []).filter((each) => isInWindow(each) && each.region === (region ?? each.region));
  const breach = { condition, actual, limit, isChecked: stepFilter(condition, report), isInWindow, outages };
  const isUpperLimit = operator.startsWith('<');
  if (!isUpperLimit) return isCount(condition) ? whySlow(breach, report) : [];
  if (serverTimes.includes(metric)) return whySlow(breach, report);
  const countsFailures =
    metric === 'failedRequests' || metric === 'failedIterations' || (isCount(condition) && isFiltered(condition));
  return countsFailures ? whyFailing(breach, report) : [];
}

const whyFailing = ({ condition, isChecked, outages }: Breach, report: RunReport): readonly Note[] => [
  ...outageNotes(outages.filter(({ kind }) => kind !== 'lost')),
  ...failureNote(condition, report, isChecked),
];

/** A slowdown has only a mean, so this assumes how many times longer its slowest responses may have taken. */
const maxTailFactor = 5;

/** Explains times that are too long, or a count that is too low. */
function whySlow(breach: Breach, report: RunReport): readonly Note[] {
  const { condition, actual, limit, isChecked, isInWindow, outages } = breach;
  const isOfCount = isCount(condition);
  const canBreak = (waitMs: number): boolean => isOfCount || waitMs >= limit;
  const slowdowns = (report.slowdowns ?? []).filter(
    (each) => isInWindow(each) && isChecked(each.scenario, each.step) && canBreak(each.slowMs * maxTailFactor),
  );
  const known = [
    ...outageNotes(outages.filter(({ kind }) => isOfCount || kind === 'unanswered')),
    ...slowdownNotes({ ...report, slowdowns }),
  ];
  if (known.length > 0) return known;

  // A step without any long wait was not part of a stall.
  const steps = stepsOf(report).filter(({ scenario, name }) => isChecked(scenario, name));
  const hasWaited = ({ longestWaitMs }: Stall): boolean =>
    steps.some(({ response }) => response.max > longestWaitMs / 2);
  const hasStalled = report.stalls?.some((each) => isInWindow(each) && canBreak(each.longestWaitMs) && hasWaited(each));
  const stalls = hasStalled ? stallNote(report) : [];
  // Too few responses with one status are explained by the failures with any other.
  const { status: _wanted, ...anyStatus } = condition;
  const failures = isOfCount && isFiltered(condition) ? failureNote(anyStatus, report, isChecked) : [];
  // Generators that fall behind make any step look slow.
  const failsAnyway = condition.metric.endsWith('Time') && actual - longestOwnDelayMs(report) > limit;
  if (hasOwnDelays(report) && !failsAnyway)
    return [
      ...stalls,
      ...failures,
      ...noteOf('ownDelays', 'tutti itself fell behind, so the target may not be the cause'),
    ];
  return [...stalls, ...failures, ...slowestStepNote(condition, report, isChecked)];
}

type StepFilter = (scenario: string, step: string) => boolean;

/** Returns a test for the steps that a threshold checks. Its `step` may also be the name of a group. */
function stepFilter({ scenario, step }: ThresholdCondition, { scenarios }: RunReport): StepFilter {
  const checked = scenarios
    .filter(({ name, measured }) => (scenario === undefined ? measured !== false : name === scenario))
    .map(({ name, steps, groups }) => {
      const { firstStep = 0, lastStep = -1 } = groups?.find((group) => group.name === step) ?? {};
      const isInScope = (at: number): boolean => step === undefined || (firstStep <= at && at <= lastStep);
      // A threshold checks the resources of a page only if it names their row.
      const own = steps.filter((each, at) => each.name === step || (isInScope(at) && !isResources(each)));
      return [name, new Set(own.map((each) => each.name))] as const;
    });
  const byScenario = new Map(checked);
  return (scenarioName, stepName) => byScenario.get(scenarioName)?.has(stepName) === true;
}

/** Returns the report with the steps of the threshold's region. During a run, regions have no steps. */
const inRegion = ({ region }: ThresholdCondition, report: RunReport): RunReport =>
  region === undefined
    ? report
    : { ...report, scenarios: report.regions.find((each) => each.region === region)?.scenarios ?? [] };

/** The figures of steps are not kept for time windows, so a sentence must say what they cover. */
const coverage = ({ fromMs, toMs }: ThresholdCondition): string => (fromMs || toMs ? 'over the whole run, ' : '');

function failureNote(condition: ThresholdCondition, report: RunReport, isChecked: StepFilter): readonly Note[] {
  const isCounted = ({ step, category, status = '' }: Cause): boolean =>
    isChecked(step.scenario, step.name) &&
    category === (condition.error ?? category) &&
    status.startsWith(condition.status?.replace(/xx$/, '') ?? '');
  const cause = mainCause(inRegion(condition, report), isCounted);
  if (cause === null) return [];
  if (cause.id === mainCause(report)?.id) return noteOf('failedRequests', failedRequests(report)?.text);
  const text = `${coverage(condition)}the most frequent failure that the threshold counts is ${cause.text}`;
  return noteOf('otherFailures', text, cause.id);
}

/** Nearly every step spends most of its time waiting for the first byte, so that explains nothing. */
const activities = {
  blocked: 'waiting for a free connection',
  lookup: 'looking up the host name',
  connect: 'connecting',
  tls: 'in TLS handshakes',
  send: 'sending the request',
  download: 'downloading the response',
} as const;

/** Names the slowest of the steps that a threshold checks, and what took most of its time. */
function slowestStepNote(condition: ThresholdCondition, report: RunReport, isChecked: StepFilter): readonly Note[] {
  const { metric, statistic, only, status, outcome } = condition;
  // The times of a step cover all its requests from start to end, so they say little about a part of them.
  if (!metric.endsWith('Time') || (only ?? status ?? outcome) !== undefined) return [];
  const name = (['mean', 'p50', 'p90', 'p99', 'max'] as const).find((each) => each === statistic) ?? 'p95';
  const [slowest, ...others] = stepsOf(inRegion(condition, report))
    .filter((step) => isChecked(step.scenario, step.name) && step.response.count > 0)
    .sort((one, next) => next.response[name] - one.response[name]);
  if (slowest === undefined) return [];
  const id = `step:${slowest.scenario}/${slowest.name}`;
  const time = formatBound(slowest.response[name], isLowerBound(slowest.response, name));
  const isTold = findingsOf(report, 'target').some(({ subject, figures }) => subject === id && 'slowMs' in figures);
  // Steps that wait in the same queue take about the same time, and chance decides which is the slowest.
  const standsOut = others.some(({ response }) => slowest.response[name] > 1.1 * response[name]);
  const parts = [standsOut && !isTold && `is the slowest (${name} ${time})`, mainActivity(slowest)].filter(Boolean);
  if (parts.length === 0) return [];
  return noteOf('slowestStep', `${coverage(condition)}${stepWords(slowest, report)} ${parts.join(', and ')}`, id);
}

function mainActivity({ phases = {}, response }: NamedStep): string | null {
  for (const [phase, activity] of Object.entries(activities)) {
    const share = (phases[phase as keyof typeof activities]?.perRequest ?? 0) / response.mean;
    if (share > 0.5) return `spends ${Math.min(100, Math.round(100 * share))} % of its time ${activity}`;
  }
  return null;
}
