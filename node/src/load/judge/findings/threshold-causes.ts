import { isResources } from '../../plan/step-classes.ts';
import { findingsOf } from '../../result/findings.ts';
import type { RunReport, Stall, ThresholdCondition, ThresholdReport } from '../../result/schema/report.ts';
import { stepWords } from '../figures/names.ts';
import { type NamedStep, stepsOf } from '../figures/steps.ts';
import { formatBound, isLowerBound } from '../figures/times.ts';
import { type Cause, mainCause } from './causes.ts';
import { failedRequests, totalFailure } from './failed-requests.ts';
import { outageTexts } from './outages.ts';
import { slowdownTexts } from './slowdown-text.ts';
import { failedThresholds } from './thresholds.ts';
import { stallsText } from './stalls.ts';
import { hasOwnDelays, longestOwnDelayMs } from '../blame.ts';

/** A plan may have a thousand thresholds, and the live page explains them every second. */
const maxThresholdsExplained = 5;

/** Says why thresholds failed, as sentences without a full stop. The best explanation of each threshold comes first. */
export function thresholdCauses(report: RunReport): readonly string[] {
  const failed = failedThresholds(report).slice(0, maxThresholdsExplained);
  const total = totalFailure(report);
  if (failed.length > 0 && total !== null) return [total];
  const causes = failed.map((threshold) => explain(threshold, report).filter((text) => text !== null));
  return [...new Set([...causes.flatMap((texts) => texts.slice(0, 1)), ...causes.flat()])];
}

/** The times that grow when the server is slow. */
const serverTimes = ['responseTime', 'serviceTime', 'firstByte', 'firstEvent', 'iterationDuration'];

/** A slowdown has only a mean, so this assumes how many times longer its slowest responses may have taken. */
const maxTailFactor = 5;

/** A finding explains a threshold only if it affects that metric, in the steps, region and time that it checks. */
function explain({ condition, actual, limit }: ThresholdReport, report: RunReport): readonly (string | null)[] {
  if (condition === undefined || actual === null) return [];
  const { metric, operator, region, status, error, outcome, fromMs = 0, toMs = Infinity } = condition;
  const isTooHigh = operator.startsWith('<');
  const isInWindow = (span: Pick<Stall, 'fromMs' | 'toMs'>): boolean => span.fromMs < toMs && fromMs < span.toMs;
  const isChecked = stepFilter(condition, report);
  const outages = (report.outages ?? []).filter((each) => isInWindow(each) && each.region === (region ?? each.region));
  const isCount = metric === 'requests' || metric === 'iterations';
  const isFiltered = isCount && (status ?? error ?? outcome) !== undefined;
  if (isTooHigh && (metric === 'failedRequests' || metric === 'failedIterations' || isFiltered))
    return [
      ...outageTexts({ ...report, outages: outages.filter(({ kind }) => kind !== 'lost') }),
      failureText(condition, report, isChecked),
    ];
  if (isTooHigh ? !serverTimes.includes(metric) : !isCount) return [];
  const slowdowns = (report.slowdowns ?? []).filter(
    (each) =>
      isInWindow(each) && isChecked(each.scenario, each.step) && (isCount || each.slowMs * maxTailFactor >= limit),
  );
  // A step without any long wait was not part of a stall.
  const steps = stepsOf(report).filter(({ scenario, name }) => isChecked(scenario, name));
  const hasWaited = ({ longestWaitMs }: Stall): boolean =>
    steps.some(({ response }) => response.max > longestWaitMs / 2);
  const hasStalled = (report.stalls ?? []).some(
    (each) => isInWindow(each) && (isCount || each.longestWaitMs >= limit) && hasWaited(each),
  );
  const found = [
    ...outageTexts({ ...report, outages: outages.filter(({ kind }) => isCount || kind === 'unanswered') }),
    ...slowdownTexts({ ...report, slowdowns }),
  ];
  if (found.length > 0) return found;
  // Too few responses with one status are explained by the failures with any other.
  const { status: _wanted, ...anyStatus } = condition;
  const failures = isFiltered ? failureText(anyStatus, report, isChecked) : null;
  const stalled = hasStalled ? stallsText(report) : null;
  // Generators that fall behind make any step look slow.
  const failsAnyway = metric.endsWith('Time') && actual - longestOwnDelayMs(report) > limit;
  if (hasOwnDelays(report) && !failsAnyway)
    return [stalled, failures, 'tutti itself fell behind, so the target may not be the cause'];
  return [stalled, isCount ? failures : slowestStepText(condition, report, isChecked)];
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

function failureText(condition: ThresholdCondition, report: RunReport, isChecked: StepFilter): string | null {
  const isCounted = ({ step, category, status = '' }: Cause): boolean =>
    isChecked(step.scenario, step.name) &&
    category === (condition.error ?? category) &&
    status.startsWith(condition.status?.replace(/xx$/, '') ?? '');
  const cause = mainCause(inRegion(condition, report), isCounted);
  if (cause === null) return null;
  if (cause.text === mainCause(report)?.text) return failedRequests(report)?.text ?? null;
  return `${coverage(condition)}the most frequent failure that the threshold counts is ${cause.text}`;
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
function slowestStepText(condition: ThresholdCondition, report: RunReport, isChecked: StepFilter): string | null {
  const { metric, statistic, only, status, outcome } = condition;
  // The times of a step cover all its requests from start to end, so they say little about a part of them.
  if (!metric.endsWith('Time') || (only ?? status ?? outcome) !== undefined) return null;
  const name = (['mean', 'p50', 'p90', 'p99', 'max'] as const).find((each) => each === statistic) ?? 'p95';
  const [slowest, ...others] = stepsOf(inRegion(condition, report))
    .filter((step) => isChecked(step.scenario, step.name) && step.response.count > 0)
    .sort((one, next) => next.response[name] - one.response[name]);
  if (slowest === undefined) return null;
  const time = formatBound(slowest.response[name], isLowerBound(slowest.response, name));
  const isTold = findingsOf(report, 'target').some(
    ({ subject, figures }) => subject === `step:${slowest.scenario}/${slowest.name}` && 'slowMs' in figures,
  );
  // Steps that wait in the same queue take about the same time, and chance decides which is the slowest.
  const standsOut = others.some(({ response }) => slowest.response[name] > 1.1 * response[name]);
  const parts = [standsOut && !isTold && `is the slowest (${name} ${time})`, mainActivity(slowest)].filter(Boolean);
  return parts.length === 0 ? null : `${coverage(condition)}${stepWords(slowest, report)} ${parts.join(', and ')}`;
}

function mainActivity({ phases = {}, response }: NamedStep): string | null {
  for (const [phase, activity] of Object.entries(activities)) {
    const share = (phases[phase as keyof typeof activities]?.perRequest ?? 0) / response.mean;
    if (share > 0.5) return `spends ${Math.min(100, Math.round(100 * share))} % of its time ${activity}`;
  }
  return null;
}
