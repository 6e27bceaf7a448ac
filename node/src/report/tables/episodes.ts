import { clockTime, formatCount, formatMs, formatShare } from '../../lib/text/format-number.ts';
import { roundRate } from '../../load/figures/run.ts';
import { subjectWords } from '../../load/figures/names.ts';
import type { ReportedEpisode, RunReport } from '../../load/result/schema/report.ts';
import { type Column, figure, type Table, tableOf, text } from './table.ts';

const names: Readonly<Record<string, string>> = {
  target_overloaded: 'overloaded',
  target_saturated: 'levelled off',
  target_capped: 'capped',
  target_failing: 'failing',
  target_slowing: 'steadily slower',
  target_slow: 'slow',
  target_slow_tail: 'slow tail',
  target_slow_start: 'slow start',
  target_stalled: 'stalled',
};

/** Names the code of an episode, or of another finding about the target, in a word or two. */
export const troubleName = (code: string): string =>
  Object.hasOwn(names, code) ? names[code]! : code.replace(/^target_/, '').replace(/[^a-z]+/g, ' ');

function timeText({ code, figures: { slowMs, longestWaitMs, percentile } }: ReportedEpisode): string {
  if (longestWaitMs !== undefined) return `max ${formatMs(longestWaitMs)}`;
  return slowMs === undefined ? '' : `p${percentile ?? (code === 'target_overloaded' ? 95 : 50)} ${formatMs(slowMs)}`;
}

/** Lists the episodes of a run, with the figures that its sentences quote. */
export function episodeTable(report: RunReport): Table {
  const { episodes = [] } = report;
  const column = (title: string, name: string, format: (value: number) => string): Column<ReportedEpisode> =>
    figure(title, ({ figures }) => (name in figures ? format(figures[name]!) : ''));
  const columns: readonly Column<ReportedEpisode>[] = [
    text('Trouble', ({ code }) => troubleName(code)),
    text('Where', ({ subject }) => subjectWords(subject, report) ?? 'the run'),
    figure('From', ({ fromMs }) => clockTime(fromMs)),
    figure('To', ({ toMs }) => clockTime(toMs)),
    column('Users', 'users', formatCount),
    column('Requested/s', 'offeredPerSecond', roundRate),
    column('Served/s', 'servedPerSecond', roundRate),
    column('Failed', 'failedShare', (share) => formatShare(share, 1)),
    figure('Time', timeText),
    column('Usually', 'usualMs', formatMs),
  ];
  return tableOf(
    'Times of trouble',
    episodes,
    columns.filter(({ cell, kind }) => kind === 'text' || episodes.some(cell)),
  );
}
