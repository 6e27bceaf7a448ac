import { mapTexts, visibleText } from '../../lib/escape/terminal.ts';
import type { TimeName } from '../../load/figures/times.ts';
import { type Failures, shareText, worstFailures } from '../../load/figures/undiluted.ts';
import { loadText, stageText } from '../../load/figures/run.ts';
import type { LiveRun, RunProgress } from '../../load/result/progress.ts';
import { formatCount, formatCounted, formatRate, shortTime } from '../../lib/text/format-number.ts';
import { colorsFor } from '../../report/text/layout.ts';
import { silenceOf, silentSteps } from '../../report/content/silent-steps.ts';
import { clip, shortenAll } from '../../report/text/width.ts';
import { histograms, timeCharts } from './charts.ts';
import { details, leastDetailsHeight } from './details.ts';
import { alarmText, drainingText, hasStarted, timeText, wholeRunTime } from './progress-text.ts';
import { paint, type Row, rowWidth, sideBySide, span, type Span } from './rows.ts';
import type { Size } from './screen.ts';
import { perSecond } from '../../report/series.ts';
import { labelledId, profileText } from '../../report/title.ts';
import { compactTime } from '../../report/content/figures.ts';

export interface ViewInput {
  readonly progress: RunProgress;
  /** Null if no node has answered `/live`, or if it lags behind. The view then has no charts. */
  readonly live: LiveRun | null;
  /** The time since `progress` arrived. */
  readonly ageMs: number;
}

/** Progress arrives twice a second. A leader election interrupts it for less than this time. */
const staleMs = 3_000;
/** Charts need a terminal of at least 60 columns and 16 rows, which leaves this size for the view. */
const minChartsSize: Size = { width: 59, height: 13 };
/** From this height on, an empty row follows the progress bar. */
const roomyHeight = 20;
const maxChartHeight = 7;
/** The rows that the figures, the titles and the axis of the charts, and the brief details usually take. */
const usualRows = 16;
/** From this height on, the charts shrink to one row if the steps need the room. */
const tallHeight = 30;

/** Draws a run in progress as rows that fit into the size. Control characters in names are escaped. */
export function renderView(given: ViewInput, size: Size, color: boolean): readonly string[] {
  const input = mapTexts(given, visibleText);
  const { progress, live } = input;
  const { width, height } = size;
  const head = [title(input, width), progressBar(progress, width)];
  const gap = height >= roomyHeight ? [[]] : [];
  const top = [...head, ...situation(input), ...silentStepRows(input, width), ...gap, ...figures(input, width)];
  const hasCharts = live !== null && width >= minChartsSize.width && height >= minChartsSize.height;
  const room = height - top.length - leastDetailsHeight(progress, live, width);
  const upper = hasCharts ? [...top, ...chartsWithin(room, progress, live, size)] : top;
  const rows = hasStarted(progress)
    ? [...upper, ...details(progress, live, { width, height: height - upper.length })]
    : [...head, ...(input.ageMs >= staleMs ? situation(input) : [])];
  const colors = colorsFor(color);
  return rows.slice(0, height).map((row) => paint(row, width, colors));
}

function title({ progress: { planName, runId }, live }: ViewInput, width: number): Row {
  const rest = [
    live ? profileText(live.report.run) : undefined,
    live?.report.run.target,
    labelledId(live?.report.run ?? { id: runId }),
    live ? loadText(live) : undefined,
  ].filter((part) => part !== undefined);
  const name = planName ?? live?.report.run.planFile ?? 'unnamed plan';
  return [span(clip(name, Math.floor(width / 2)), 'bold'), span(` · ${rest.join(' · ')}`, 'dim')];
}

function progressBar(progress: RunProgress, width: number): Row {
  const state = span(`${progress.state} `);
  if (!hasStarted(progress)) return [state, span(stageText(progress) ?? '', 'dim')];
  const iterations = { ...progress.iterations, answered: progress.plannedIterations ?? 0, failed: 0 };
  // The bar keeps its length while the time gets more digits.
  const timeWidth = timeText({ ...progress, elapsedMs: progress.durationMs, iterations }).length;
  const time = span(` ${timeText(progress).padStart(timeWidth)}`);
  const length = Math.max(0, width - rowWidth([state, time]));
  const filled = Math.round((Math.min(100, Math.max(0, progress.percent)) / 100) * length);
  const style = alarmText(progress) === null ? 'cyan' : 'red';
  return [state, span('█'.repeat(filled), style), span('░'.repeat(length - filled), 'dim'), time];
}

/** Shows the iterations in flight, and any alarm. */
function situation({ progress, ageMs }: ViewInput): readonly Row[] {
  if (ageMs >= staleMs) {
    return [
      [span(`NO NEW DATA FOR ${shortTime(Math.floor(ageMs / 1_000) * 1_000)}: this view is out of date`, 'yellow')],
    ];
  }
  const { recent, iterations } = progress;
  const [alarm, draining] = [alarmText(progress), drainingText(progress)];
  const inFlight = formatCount(recent?.inFlight ?? iterations.inFlight);
  const dropped =
    recent === undefined || recent.dropped === 0 ? [] : [span(`, ${formatCount(recent.dropped)} dropped`, 'yellow')];
  const waiting = recent === undefined ? '' : `, ${formatCounted(recent.waiting, 'request')} waiting`;
  if (draining !== null) return [...(alarm === null ? [] : [[span(alarm, 'red')]]), [span(draining, 'yellow')]];
  if (alarm !== null) return [[span(`${alarm}: ${inFlight} in flight${waiting}`, 'red'), ...dropped]];
  return [[span(`${inFlight} ${inFlight === '1' ? 'iteration' : 'iterations'} in flight${waiting}`), ...dropped]];
}

const maxSilentStepsShown = 2;

/** Names the steps that get no response. An alarm about the whole run replaces these rows. */
function silentStepRows({ progress, live }: ViewInput, width: number): readonly Row[] {
  const silent = live === null || alarmText(progress) !== null ? [] : silentSteps(live);
  const shown = silent.length > maxSilentStepsShown ? silent.slice(0, maxSilentStepsShown - 1) : silent;
  const more = silent.length - shown.length;
  const around = shown.map((step) => [
    `${silenceOf([step]).toUpperCase()} STEP `,
    `, ${formatCount(step.waiting)} waiting`,
  ]);
  const room = width - Math.max(...around.map((parts) => parts.join('').length));
  return [
    ...shortenAll(
      shown.map(({ name }) => name),
      room,
    ).map((name, at) => around[at]!.join(name)),
    ...(more > 0 ? [`and ${silenceOf(silent.slice(shown.length))} ${formatCounted(more, 'more step')}`] : []),
  ].map((text) => [span(text, 'red')]);
}

/** Compares the last seconds with the whole run. The columns have fixed widths, so that they do not jump. */
function figures({ progress, live }: ViewInput, width: number): readonly Row[] {
  const { recent, iterations, requests, failedRequests } = progress;
  const shown = width >= 79 ? (['p50', 'p90', 'p95', 'p99', 'max'] as const) : (['p50', 'p99', 'max'] as const);
  const extra = Math.min(3, Math.max(0, Math.floor((width - 79) / 8)));
  const row = (name: Span, [started, ended, failed]: readonly [Span, Span, Span], times: readonly Span[]): Row => {
    const cell = ({ text, style }: Span, columns: number): Span => span(` ${text.padStart(columns + extra)}`, style);
    const counts = [cell(started, width >= 79 ? 11 : 9), cell(ended, width >= 79 ? 11 : 10), cell(failed, 7)];
    return [span(name.text.padEnd(9), name.style), ...counts, ...times.map((time) => cell(time, 6))];
  };
  const share = (failures: Failures): Span => span(shareText(failures), failures.failed > 0 ? 'red' : undefined);
  const rate = (value: number): Span => span(`${formatRate(value)}/s`);
  const now: readonly [Span, Span, Span] =
    recent === undefined
      ? [progress.state === 'running' ? rate(progress.iterationsPerSecond) : span('-'), span('-'), span('-')]
      : [
          rate(perSecond(recent.started, recent)),
          rate(perSecond(recent.requests, recent)),
          share(worstFailures(recent)),
        ];
  const whole = [
    span(formatCount(iterations.fired)),
    span(formatCount(requests)),
    share(worstFailures({ ...live?.report.totals, requests, failedRequests })),
  ] as const;
  const wholeTime = (name: TimeName): string =>
    live === null
      ? (wholeRunTime(progress, name) ?? '-').replaceAll(' ', '')
      : compactTime(live.report.totals.response, name);
  const wholeTimes = shown.map((each) => span(wholeTime(each)));
  const recentTimes = shown.map((each) => span(compactTime(recent?.response, each)));
  const bold = (text: string): Span => span(text, 'bold');
  return [
    row(span(''), [bold('started'), bold('requests'), bold('failed')], shown.map(bold)),
    row(bold('now'), now, recentTimes),
    row(bold('whole run'), whole, wholeTimes),
  ];
}

/**
 * The height of the charts depends on the terminal's size and the number of steps, so that they do not move when errors
 * appear below them. They shrink or disappear only if warnings and the verdict leave too little `room`.
 */
function chartsWithin(room: number, progress: RunProgress, live: LiveRun, { width, height }: Size): readonly Row[] {
  const largest = Math.min(maxChartHeight, Math.max(1, Math.floor((height - 9) / 4)));
  const steps = live.report.scenarios.flatMap((scenario) => scenario.steps).length;
  const besideSteps = steps < 2 ? largest : Math.floor((height - usualRows - steps - 3) / 2);
  const usualHeight = Math.min(largest, Math.max(besideSteps, height >= tallHeight ? 1 : 3));
  for (let chartHeight = usualHeight; chartHeight > 0; chartHeight--) {
    const rows = charts(progress, live, { width, height: chartHeight });
    if (rows.length <= room) return rows.length < room && chartHeight > 1 ? [[], ...rows] : rows;
  }
  return [];
}

function charts({ recent, durationMs }: RunProgress, { report }: LiveRun, { width, height }: Size): readonly Row[] {
  const gap = width >= 79 ? 3 : 2;
  const rightWidth = Math.max(28, Math.floor(width * 0.38));
  const leftWidth = width - gap - rightWidth;
  const left = timeCharts(report.timeline ?? [], durationMs, { width: leftWidth, height });
  const columns = [
    { title: 'now', bins: recent?.histogram },
    { title: 'whole run', bins: report.totals.histogram },
  ];
  return sideBySide(left, leftWidth, gap, histograms(columns, { width: rightWidth, height: left.length }));
}
