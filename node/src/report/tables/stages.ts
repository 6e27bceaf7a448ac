import {
  clockSpan,
  formatCount,
  formatNumber,
  formatRate,
  formatShare,
  shortTime,
} from '../../lib/text/format-number.ts';
import type { RunReport, StageReport } from '../../load/result/schema/report.ts';
import { formatTime } from '../content/figures.ts';
import { type GaugedPart, gaugesText } from './gauges.ts';
import { badIfFailed, figure, type Table, tableOf, text } from './table.ts';

/**
 * Returns the figures for each stage. Of more than `most` stages, it keeps those with the highest load and the worst.
 */
export function stageTable(report: RunReport, most = Infinity): Table<StageReport> {
  const { stages = [] } = report;
  const shown = notableStages(stages, most);
  const hasFailedIterations = shown.some(({ failedIterations = 0 }) => failedIterations > 0);
  const columns = [
    text<StageReport>('Stage', (stage) => stageName(stage, report)),
    figure<StageReport>('When', ({ fromMs, toMs }) => clockSpan(fromMs, toMs), { id: 'range' }),
    figure<StageReport>('Requested/s', ({ offeredPerSecond }) => formatRate(offeredPerSecond)),
    figure<StageReport>('Served/s', ({ servedPerSecond }) => formatRate(servedPerSecond)),
    ...(['p50', 'p95', 'p99'] as const).map((id) =>
      figure<StageReport>(id, ({ response }) => formatTime(response, id), { id }),
    ),
    figure<StageReport>('Failed', ({ failed, requests }) => formatShare(failed, requests), { tone: badIfFailed }),
    ...(hasFailedIterations ? [failedIterationColumn] : []),
  ];
  const remarks = text<StageReport>('Remarks', remarksOf, {
    id: 'state',
    tone: (stage) =>
      stage.leavesBacklog || stage.inheritsBacklog || stage.lacksMeasurements || stage.dropped > 0 ? 'warning' : null,
  });
  const note = [
    shown.length < stages.length && `These are ${shown.length} of ${stages.length} stages; the JSON result has all.`,
    'Rates count requests, and served ones succeeded during the stage.',
    `Times and failures count for the stage that sent the request, to about ${periodText(shown)}, and times are rounded by up to 3 %.`,
    hasFailedIterations && 'An iteration counts for the stage in which it ended.',
    shown.some(({ isBlended }) => isBlended) && 'The figures of a blended stage include requests of its neighbours.',
  ];
  return tableOf(
    'Stages',
    shown,
    shown.some(remarksOf) ? [...columns, remarks] : columns,
    note.filter(Boolean).join(' '),
  );
}

export const stageGaugeTitle = 'Gauges by stage';

/** Returns the gauges of the stages that `stageTable` shows. The stages of several loads are named by their times. */
export function gaugedStages({ stages = [] }: RunReport, most = Infinity): readonly GaugedPart[] {
  const hasOneLoad = stages.every(({ load }) => load === stages[0]!.load);
  return notableStages(stages, most).map(({ number, planned, fromMs, toMs, gauges = [] }) => ({
    heading: hasOneLoad && number && planned ? `${number}: ${amountText(planned)}` : clockSpan(fromMs, toMs),
    gauges,
  }));
}

/** One failed request in six can mean that half of the users never finished their journey. */
const failedIterationColumn = figure<StageReport>(
  'Failed iterations',
  ({ iterations, failedIterations = 0 }) =>
    iterations === undefined ? '-' : formatShare(failedIterations, iterations),
  { tone: ({ failedIterations = 0 }) => badIfFailed({ failed: failedIterations }) },
);

const periodText = (stages: readonly StageReport[]): string =>
  shortTime(stages.reduce((widest, { periodMs }) => Math.max(widest, periodMs), 0));

/** Returns, for example, "2: 10 to 30/s", or "export 3: 5 users". */
function stageName({ load, number, planned }: StageReport, { loads = [] }: RunReport): string {
  const isShared = loads.some(({ name, scenarios }) => name === load && scenarios.length > 1);
  const place = [isShared ? 'shared' : load, number].filter(Boolean).join(' ');
  return [place, planned ? amountText(planned) : 'all later stages'].filter(Boolean).join(': ');
}

function amountText({ unit, from, to }: NonNullable<StageReport['planned']>): string {
  const amount = [...new Set([from, to].map(unit === 'users' ? formatCount : formatNumber))].join(' to ');
  return unit === 'users' ? `${amount} ${amount === '1' ? 'user' : 'users'}` : `${amount}/s`;
}

export function remarksOf(stage: StageReport): string {
  const backlog = [stage.inheritsBacklog && 'inherits', stage.leavesBacklog && 'leaves'].filter(Boolean).join(' and ');
  const { unanswered = 0 } = stage.response;
  const remarks = [
    backlog && `${backlog} a backlog`,
    unanswered > stage.failed && `${formatCount(unanswered)} unanswered`,
    stage.dropped > 0 && `${formatCount(stage.dropped)} dropped`,
    stage.lacksMeasurements && 'measurements missing',
    stage.isBlended && `blended (periods of ${periodText([stage])})`,
    stage.isUnfinished && 'unfinished',
  ];
  return remarks.filter(Boolean).join(', ');
}

function notableStages(stages: readonly StageReport[], most: number): readonly StageReport[] {
  if (stages.length <= most) return stages;
  const by = (valueOf: (stage: StageReport) => number): readonly StageReport[] =>
    stages.filter((stage) => valueOf(stage) > 0).sort((one, other) => valueOf(other) - valueOf(one));
  const ranked = new Set([
    ...stages.filter(({ leavesBacklog }) => leavesBacklog).slice(0, 1),
    ...by(({ failed }) => failed).slice(0, 1),
    ...by(({ offeredPerSecond }) => offeredPerSecond).slice(0, 1),
    ...by(({ response }) => response.p95),
    ...stages,
  ]);
  const chosen = new Set([...ranked].slice(0, most));
  return stages.filter((stage) => chosen.has(stage));
}

/** Returns a line for each stage, for a medium without tables. */
export function stageLines(report: RunReport): readonly string[] {
  const { columns, rows, note } = stageTable(report);
  const lines = rows.map(({ cells, item }) =>
    columns
      .map(({ id, title }, at) =>
        id === 'range' || id === 'state' ? cells[at] : `${title.toLowerCase()} ${cells[at]!}`,
      )
      .concat(gaugesText(item.gauges))
      .filter(Boolean)
      .join(', '),
  );
  return lines.length === 0 ? [] : [...lines, note!];
}
