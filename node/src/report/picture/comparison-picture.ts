import { capitalized } from '../../lib/text/format-number.ts';
import { type Both, sides } from '../../load/comparisons.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { seriesColors } from '../series-colors.ts';
import { findingLabels, maxFindings } from './labels.ts';
import type { Panel, Picture, Trace } from './picture.ts';
import { axisOf, rateTitle, tracesOf } from './run-picture.ts';

/** Both runs get the same columns, or the shorter run would look noisier. */
const maxColumns = 120;
/** At a low rate, the columns widen until their percentiles make a line. */
const minResponsesInColumn = 10;
const minColumns = 6;

/** Lays two runs over each other, each from its own start. Returns null unless both have a timeline. */
export function comparisonPicture(runs: Both<RunReport>): Picture | null {
  if (sides.some((side) => !runs[side].timeline?.length)) return null;
  const axes = { before: axisOf(runs.before), after: axisOf(runs.after) };
  const toMs = Math.max(axes.before.toMs, axes.after.toMs);
  const responses = Math.min(...sides.map((side) => runs[side].totals.response.count));
  const widthMs = toMs / Math.max(minColumns, Math.min(maxColumns, responses / minResponsesInColumn));
  const traces = {
    before: tracesOf(runs.before, axes.before, widthMs),
    after: tracesOf(runs.after, axes.after, widthMs),
  };
  const both = (name: keyof typeof traces.after, looks: Both<Trace['look']>, color?: Trace['color']): Trace[] =>
    sides.flatMap((side) =>
      traces[side][name].map((trace) => ({
        ...trace,
        name: `${trace.name} ${side}`,
        color: color ?? seriesColors[side],
        look: looks[side],
      })),
    );
  const main = { before: 'area', after: 'bold' } as const;
  const minor = { before: 'dotted', after: 'thin' } as const;
  const rates = [
    ...both('offered', { before: 'dashed', after: 'dashed' }),
    ...both('succeeded', main),
    ...both('failed', minor, seriesColors.failed),
  ];
  // Points have no look, so four sets of them could not be told apart.
  const times = [...both('p50', minor), ...both('p95', main)].map((trace) => ({ ...trace, isSparse: false }));
  const panels: readonly Panel[] = [
    { title: 'Virtual users', unit: 'level', traces: both('users', main) },
    { title: rateTitle(runs.after), unit: 'count', traces: rates },
    { title: 'Response time', unit: 'time', traces: times },
  ];
  const labels = sides.flatMap((side) =>
    findingLabels(runs[side], axes[side])
      .slice(0, maxFindings / 2)
      .map((label) => ({
        ...label,
        text: `${side} · ${capitalized(label.text)}`,
        color: seriesColors[side],
      })),
  );
  return {
    title: 'Both runs over time',
    fromMs: 0,
    toMs,
    panels: panels.filter((panel) => panel.traces.length > 0),
    labels,
    bands: [],
  };
}
