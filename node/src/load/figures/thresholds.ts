import { sumBy } from '../../lib/sum.ts';
import {
  clockTime,
  formatCount,
  formatCounted,
  formatMs,
  formatNumber,
  formatRate,
} from '../../lib/text/format-number.ts';
import type { MetricReport, RunReport, ThresholdCondition, ThresholdReport } from '../result/schema/report.ts';
import { formatBound } from './times.ts';
import { isTotalFailure } from './total-failure.ts';

/** A line in a list of thresholds. A skipped threshold has neither a limit nor a value. */
export type ListedThreshold = ThresholdReport & {
  readonly isSkipped?: true;
  readonly isDefault?: true;
  /** Marks a default whose run could not pass with any threshold in its place. */
  readonly isBeyondAllowing?: boolean;
};

function defaultsOf(report: RunReport): readonly ListedThreshold[] {
  const isBeyondAllowing =
    isTotalFailure(report) || report.findings?.some(({ code }) => code === 'rows_used_up') === true;
  return (report.defaultThresholds ?? []).map((each) => ({ ...each, isDefault: true, isBeyondAllowing }));
}

/** Lists all thresholds for a reader: those of the plan, with the skipped ones last, and then the defaults. */
export const listedThresholds = (report: RunReport): readonly ListedThreshold[] => [
  ...(report.thresholds ?? []),
  ...(report.skippedThresholds ?? []).map(
    ({ text }) => ({ text, unit: 'count', limit: NaN, actual: null, passed: null, isSkipped: true }) as const,
  ),
  ...defaultsOf(report),
];

/** A default counts among the thresholds of a run only once it has failed, because a run that merely keeps it is not judged. */
const countedThresholds = (report: RunReport): readonly ListedThreshold[] => [
  ...(report.thresholds ?? []),
  ...defaultsOf(report).filter(({ passed }) => passed === false),
];

/** Returns, for example, "1 of 2 thresholds passed, 1 skipped". */
export function thresholdCount(report: RunReport, outcome: 'passed' | 'failed'): string {
  const [{ run, skippedThresholds = [] }, thresholds] = [report, countedThresholds(report)];
  const count = formatCount(thresholds.filter(({ passed }) => passed === (outcome === 'passed')).length);
  const all = formatCounted(thresholds.length + skippedThresholds.length, 'threshold');
  const skipped = skippedThresholds.length === 0 ? '' : `, ${formatCount(skippedThresholds.length)} skipped`;
  return `${count} of ${all} ${outcome}${run.ended === null ? ' so far' : ''}${skipped}`;
}

/** Says how many thresholds failed, as in "1 of 2 thresholds failed". */
export const failedThresholdCount = (report: RunReport): string => thresholdCount(report, 'failed');

/** Lists the thresholds that failed. Those of the step or region whose trouble began earliest come first. */
export function failedThresholds(report: RunReport): readonly ListedThreshold[] {
  const { episodes = [] } = report;
  const rankOf = ({ condition }: ThresholdReport): number => {
    const { scenario, step, region } = condition ?? {};
    const isOwn = (subject: string): boolean =>
      (scenario ?? step) === undefined
        ? subject === `region:${region}`
        : subject.startsWith(scenario ? `step:${scenario}/` : 'step:') && subject.endsWith(step ? `/${step}` : '');
    const at = episodes.findIndex(({ subject }) => isOwn(subject));
    return at < 0 ? episodes.length : at;
  };
  return countedThresholds(report)
    .filter(({ passed }) => passed === false)
    .sort((one, other) => rankOf(one) - rankOf(other));
}

/** Says how many thresholds failed, and how one of them did. Returns null if none did. */
export function thresholdFailure(report: RunReport): string | null {
  const [first, other] = failedThresholds(report);
  if (first === undefined) return null;
  return `${failedThresholdCount(report)}${other ? '; one of them' : ''}: ${thresholdSentence(first, report)}`;
}

/** Returns, for example, "the p95 response time in step "pay" was 812 ms, but must be below 500 ms". */
export function thresholdSentence(threshold: ListedThreshold, report: RunReport): string {
  const { run } = report;
  const { condition, text, actual, limit, unit, passed, stoppedRun, atLeast, missing, series } = threshold;
  const rounded = describeActual(threshold);
  if (condition === undefined) return `${text}, ${actual === null ? '' : 'measured '}${rounded}`;
  const demand = `must be ${demands.get(condition.operator) ?? condition.operator} ${exactValue(limit, unit)}${threshold.isDefault ? ' by default' : ''}`;
  if (onlyLacksValues(threshold))
    return `${subjectOf(condition)} ${demand}, but its values are ${actual === null ? 'missing' : 'incomplete'}: ${missing!}`;
  if (actual === null)
    return `${subjectOf(condition)} ${demand}, but nothing was measured${whyNothing(condition, report)}`;
  const looksEqual = rounded === describeActual({ unit, passed, actual: limit });
  const inWords = atLeast && unit === 'ms' ? `at least ${formatMs(actual)}` : rounded;
  const value = looksEqual ? exactValue(actual, unit) : inWords;
  const measured = `${subjectOf(condition)} ${run.ended === null ? 'is' : 'was'} ${value}${series ? ` in ${series}` : ''}`;
  const isWithin = isWithinLimit(condition, actual, limit);
  if (passed !== false) return `${measured}, and ${demand}`;
  if (isWithin && atLeast) return `${measured} and ${demand}, but requests got no response`;
  return isWithin && stoppedRun ? `${measured} in the end, but ${demand} throughout` : `${measured}, but ${demand}`;
}

/** Returns whether a threshold has failed because values are missing, and not because of those that are there. */
export const onlyLacksValues = ({ condition, actual, limit, missing }: ThresholdReport): boolean =>
  missing !== undefined && (actual === null || (condition !== undefined && isWithinLimit(condition, actual, limit)));

const isWithinLimit = ({ operator }: ThresholdCondition, actual: number, limit: number): boolean =>
  actual === limit ? operator.endsWith('=') : actual < limit === operator.startsWith('<');

const demands = new Map(Object.entries({ '<': 'below', '<=': 'at most', '>': 'above', '>=': 'at least' }));
const nouns = new Map(
  Object.entries({
    responseTime: 'response time',
    serviceTime: 'service time',
    lateness: 'delay in sending',
    iterationDuration: 'iteration duration',
    blocked: 'wait for a connection',
    lookup: 'name lookup time',
    connect: 'time to connect',
    tls: 'TLS handshake time',
    send: 'time to send',
    firstByte: 'time to first byte',
    download: 'download time',
    firstEvent: 'time to the first event',
    eventGap: 'gap between events',
    requests: 'requests',
    failedRequests: 'failed requests',
    iterations: 'iterations',
    failedIterations: 'failed iterations',
  }),
);
const statistics = new Map(
  Object.entries({
    min: 'lowest',
    max: 'highest',
    count: 'number of',
    share: 'share of',
    perSecond: 'rate of',
    sum: 'sum of',
  }),
);

export const metricWords = (name: string): string =>
  nouns.get(name) ?? `"${name}"`.replace(/^"serverTiming\./, 'server timing "');

function subjectOf(condition: ThresholdCondition): string {
  const { metric, statistic, status, outcome, error, scenario, step, region, only, fromMs, toMs } = condition;
  const { split, value } = condition;
  const filter = (status && `with status ${status}`) ?? (outcome && `that ${outcome}`) ?? (error && `with ${error}`);
  const parts = [
    `the ${statistics.get(statistic) ?? statistic} ${metricWords(metric)}`,
    filter && (metric === 'requests' ? filter : `of requests ${filter}`),
    only && `(only ${only})`,
    split && `for ${value ? `${split} ${value}` : `each ${split}`}`,
    ...Object.entries({ step, scenario: scenario !== step && scenario, region }).map(
      ([kind, name]) => name && `in ${kind} "${name}"`,
    ),
    fromMs && `from ${clockTime(fromMs)}${toMs ? '' : ' on'}`,
    toMs && `until ${clockTime(toMs)}`,
  ];
  return parts.filter(Boolean).join(' ');
}

/** Formats a limit, or a value that rounding would make look like its limit. */
export function exactValue(value: number, unit: ThresholdReport['unit']): string {
  const suffix = { ms: ' ms', share: ' %', count: '', perSecond: ' per second' }[unit];
  const [factor, name] = unit === 'ms' && value >= 1_000 ? [0.001, ' s'] : [unit === 'share' ? 100 : 1, suffix];
  const shown = Number((value * factor).toFixed(6));
  return (Number.isInteger(shown) ? formatCount(shown) : String(shown)) + name;
}

/** Says how many thresholds pass only thanks to failed requests. Returns null if none does. */
export function flatteredThresholds({ thresholds = [] }: RunReport): string | null {
  const count = thresholds.filter(({ withoutFailed }) => withoutFailed !== undefined).length;
  if (count === 0) return null;
  return `${formatCounted(count, 'threshold')} ${count === 1 ? 'passes' : 'pass'} only because failed requests are included`;
}

/** Returns whether a threshold passes only thanks to failed requests, or to steps or scenarios that dilute its figure. */
export const isFlattered = ({ withoutFailed, undiluted, passed }: ThresholdReport): boolean =>
  passed === true && (withoutFailed !== undefined || undiluted !== undefined);

/** Returns, for example, "25 % for requests alone". Null unless the threshold would fail with `only`. */
export function undilutedText({ undiluted, unit }: ThresholdReport): string | null {
  if (undiluted === undefined) return null;
  const part = undiluted.only === 'measured' ? 'measured scenarios' : undiluted.only;
  return `${describeActual({ ...undiluted, unit, passed: false })} for ${part} alone`;
}

/** Lists what a threshold's metric could and could not record in the steps, the scenario or the region that it judges. */
function recordsOf(
  { metric, scenario, step, region, only }: ThresholdCondition,
  report: RunReport,
): readonly (NonNullable<MetricReport['notRecorded']> & { readonly recorded: number })[] {
  const recordsIn = (parts: readonly Pick<RunReport, 'metrics'>[]): ReturnType<typeof recordsOf> =>
    parts
      .flatMap(({ metrics }) => metrics?.find(({ name }) => name === metric) ?? [])
      .map(({ count, notRecorded = { count: 0, reason: '' } }) => ({ ...notRecorded, recorded: count }));
  const all = recordsIn(region === undefined ? [report] : report.regions.filter((each) => each.region === region));
  if (all.every(({ count }) => count === 0) || (scenario ?? step ?? only) === undefined) return all;
  const scenarios = report.scenarios.filter(
    ({ name, measured }) => name === (scenario ?? name) && (only === undefined || measured !== false),
  );
  return recordsIn(
    step === undefined ? scenarios : scenarios.flatMap(({ steps }) => steps.filter(({ name }) => name === step)),
  );
}

const gapsOf: typeof recordsOf = (condition, report) => recordsOf(condition, report).filter(({ count }) => count > 0);

/** With more values missing than this share, the rest says too little about a threshold. */
const maxNotRecorded = 0.01;

/** Says how many values of a threshold's metric could not be recorded, if they are too many. Returns null otherwise. */
export function tooManyGaps(condition: ThresholdCondition, report: RunReport): string | null {
  const records = recordsOf(condition, report);
  const [missing, all] = [
    sumBy(records, ({ count }) => count),
    sumBy(records, ({ count, recorded }) => count + recorded),
  ];
  if (missing <= maxNotRecorded * all) return null;
  return `${formatCount(missing)} of ${formatCount(all)} could not be recorded (${gapsOf(condition, report)[0]!.reason}); to skip a value on purpose, record null`;
}

function whyNothing(condition: ThresholdCondition, report: RunReport): string {
  const [gap] = gapsOf(condition, report);
  if (gap !== undefined) return ` (${gap.reason})`;
  if (condition.split !== undefined && condition.value === undefined) return ' (no request had a value)';
  const isTiming = (name: string): boolean => name.startsWith('serverTiming.');
  const seen = (report.metrics ?? []).flatMap(({ name, count }) => (count > 0 && isTiming(name) ? name : []));
  if (!isTiming(condition.metric) || seen.includes(condition.metric)) return '';
  return ` (the run has ${seen.join(', ') || 'no server timings'})`;
}

/** Says how many thresholds lack values that could not be recorded, and why the first does. Null if none does. */
export function partlyJudged(report: RunReport): Readonly<Record<'summary' | 'cause' | 'remedy', string>> | null {
  const causes = (report.thresholds ?? []).flatMap(({ condition, actual, missing }) => {
    if (condition === undefined || actual === null || missing !== undefined) return [];
    const gaps = gapsOf(condition, report);
    const times = formatCounted(
      sumBy(gaps, ({ count }) => count),
      'time',
    );
    return gaps[0] ? `${condition.metric} could not be recorded ${times}: ${gaps[0].reason}` : [];
  });
  if (causes[0] === undefined) return null;
  return {
    summary: `${formatCounted(causes.length, 'threshold')} checked only part of the values`,
    cause: causes[0],
    remedy:
      'to record every value, test first for what may be missing, as in "etag" in response.headers && ..., or ' +
      'has(response.json.total) ? response.json.total : 0; to skip a value on purpose, record null',
  };
}

/** Explains a threshold's outcome if the measured value alone does not. Returns null otherwise. */
export function caveatOf(threshold: ListedThreshold): string | null {
  if (threshold.isDefault) return defaultCaveat(threshold);
  if (threshold.isExempt) return 'because there were no such times';
  const { withoutFailed, undiluted, atLeast, actual, unit, limit, passed, missing, series } = threshold;
  if (missing !== undefined) return `because values are missing: ${missing}`;
  if (series !== undefined && passed === false) return `in ${series}`;
  if (atLeast && passed === false && actual !== null && actual <= limit) return 'because requests got no response';
  if (withoutFailed === undefined)
    return undiluted ? `${passed ? 'but diluted:' : 'because it is'} ${undilutedText(threshold)!}` : null;
  const alone = describeActual({ unit, passed, actual: withoutFailed });
  return `only because failed requests are included: ${withoutFailed === null ? 'none succeeded' : `${alone} without them`}`;
}

function defaultCaveat({ actual, condition, limit, passed, isBeyondAllowing }: ListedThreshold): string | null {
  if (passed !== false) return passed && actual! > limit ? 'because a single failure does not decide' : null;
  if (isBeyondAllowing) return 'no threshold could let this run pass';
  const { step, only } = condition!;
  const scope = step === undefined ? (only ? `only: ${only}, ` : '') : `step: ${JSON.stringify(step)}, `;
  const share = condition!.metric === 'failedRequests' ? actual! : 1;
  const percent = [5, 10, 25, 50].find((each) => each > share * 100) ?? 100;
  return `to allow this, add the threshold { metric: failedRequests, ${scope}expect: share <= ${percent}% }`;
}

export function outcomeOf({ passed, isSkipped }: ListedThreshold): string {
  if (isSkipped) return 'skipped';
  return passed === null ? 'not judged' : passed ? 'passed' : 'FAILED';
}

/** Returns the measured value of a threshold with its unit. */
export function describeActual({ actual, atLeast, passed, unit }: Omit<ThresholdReport, 'text' | 'limit'>): string {
  if (actual === null) return passed === null ? '-' : 'nothing measured';
  switch (unit) {
    case 'ms':
      return formatBound(actual, atLeast);
    case 'share':
      return `${Number((actual * 100).toPrecision(3))} %`;
    case 'count':
      return formatNumber(actual);
    case 'perSecond':
      return `${formatRate(actual)} per second`;
  }
}
