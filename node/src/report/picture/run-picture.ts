import { sumBy } from '../../lib/sum.ts';
import { capitalized } from '../../lib/text/format-number.ts';
import { attemptNoun } from '../../load/figures/steps.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { pictureWithoutTimeline } from '../compat/figures.ts';
import { limitsOn } from '../limits.ts';
import { hasResponses, isSparse, varies } from '../series-choice.ts';
import { seriesColors } from '../series-colors.ts';
import { counted, level, series, type Span } from '../series.ts';
import { gaugePanels } from './gauge-panels.ts';
import { annotationsOf } from './labels.ts';
import { type Panel, type Picture, type Trace, traceOf } from './picture.ts';
import { timeTrace } from './times.ts';
import { type Traffic, trafficOf, usersOf } from './traffic.ts';

const title = 'The run over time';
const maxColumns = 300;

/** Describes a run, or the part of it within `axis`. Returns null if there is nothing to draw. */
export function runPicture(report: RunReport, axis: Span = axisOf(report)): Picture | null {
  if (report.verdict.kind === 'aborted') return null;
  const widthMs = (axis.toMs - axis.fromMs) / maxColumns;
  const frame = { title, fromMs: axis.fromMs, toMs: axis.toMs, ...annotationsOf(report, axis) };
  if (report.timeline === undefined)
    return report.firedPerSecond.length === 0 ? null : { ...frame, ...pictureWithoutTimeline(report, widthMs) };
  if (report.timeline.length === 0) return null;
  const { offered, sent, succeeded, failed, users, p50, p95, p99 } = tracesOf(report, axis, widthMs);
  const panels: readonly Panel[] = [
    { title: 'Virtual users', unit: 'level', traces: users },
    { title: rateTitle(report), unit: 'count', traces: [...offered, ...sent, ...succeeded, ...failed] },
    {
      title: 'Response time',
      unit: 'time',
      traces: [...p50, ...p95, ...p99],
      limits: limitsOn(report, 'responseTime'),
    },
    ...gaugePanels(report, axis, widthMs),
  ];
  return { ...frame, panels: panels.filter(({ traces }) => traces.length > 0) };
}

export const rateTitle = (report: RunReport): string => `${capitalized(attemptNoun(report))}s per second`;

/**
 * Returns the run times that the picture shows. In nearly every run, a few responses arrive just after the load has
 * ended. Their second would look like a collapse, so it is left out unless it has the first failure, or
 * a response that is clearly the slowest.
 */
export function axisOf({ run, timeline = [], endedPerSecond }: RunReport): Span {
  const [last, earlier] = [timeline.at(-1), timeline.slice(0, -1)];
  const isRemainder =
    last?.fromMs === run.durationMs &&
    (last.failed === 0 || earlier.some(({ failed }) => failed > 0)) &&
    earlier.some(({ response }) => response.max * 1.5 >= last.response.max);
  const measuredMs = isRemainder ? last.fromMs : (last?.toMs ?? endedPerSecond.length * 1_000);
  return { fromMs: 0, toMs: Math.max(1_000, run.durationMs, measuredMs) };
}

type Traces = Record<'offered' | 'sent' | 'succeeded' | 'failed' | 'users' | 'p50' | 'p95' | 'p99', readonly Trace[]>;

/** Returns each trace of a run as a list, which is empty if the trace would say nothing. */
export function tracesOf(report: RunReport, axis: Span, widthMs: number): Readonly<Traces> {
  const { run, books, loads = [] } = report;
  const isShown = ({ fromMs, toMs }: Span): boolean => toMs > axis.fromMs && fromMs < axis.toMs;
  const periods = trafficOf(report).filter(isShown);
  const rateWidthMs = Math.max(widthMs, steadyWidthMs(periods));
  // Users wait for each response, so they offer no load that is independent of the target.
  const hasRate = books.planned !== null || loads.some(({ users }) => users === null);
  const offered = counted('Requested', hasRate ? 'requested' : 'sent', seriesColors.load, (it: Traffic) => it.offered);
  const sent = counted('Sent', 'sent', seriesColors.load, (it: Traffic) => it.sent);
  const succeeded = counted('Succeeded', 'succeeded', 'blue', (it: Traffic) => it.succeeded);
  const users = level('Users', 'active', 'teal', (it: Span & { users: number }) => it.users);
  const userPeriods = usersOf(report);
  const duringLoad = periods.filter(({ fromMs }) => run.ended === null || fromMs < run.durationMs);
  const time = (name: 'p50' | 'p95' | 'p99', look: Trace['look']): readonly Trace[] =>
    hasResponses(periods) ? [timeTrace(periods, widthMs, name, look)] : [];
  return {
    offered: [traceOf(duringLoad, rateWidthMs, offered, 'dashed')],
    sent:
      hasRate && periods.some((it) => it.dropped > 0 || it.offered > it.sent * 1.05)
        ? [traceOf(duringLoad, rateWidthMs, sent, 'dotted')]
        : [],
    succeeded: [traceOf(periods, rateWidthMs, succeeded, 'area')],
    failed: periods.some(({ failed }) => failed > 0) ? [traceOf(periods, rateWidthMs, series.failed, 'stacked')] : [],
    users: varies(userPeriods, users) ? [traceOf(userPeriods.filter(isShown), widthMs, users, 'area')] : [],
    p50: time('p50', 'thin'),
    p95: time('p95', 'bold'),
    p99: time('p99', 'dotted'),
  };
}

const minRequestsInColumn = 5;
const minColumns = 15;

/** Widens the columns of a low rate. Otherwise one request in every other second would zigzag between 0 and 1. */
function steadyWidthMs(periods: readonly Traffic[]): number {
  const lengthMs = sumBy(periods, ({ fromMs, toMs }) => toMs - fromMs);
  const columns = isSparse(periods, series.requests) ? 0 : sumBy(periods, (it) => it.offered) / minRequestsInColumn;
  return lengthMs / Math.max(minColumns, columns);
}
