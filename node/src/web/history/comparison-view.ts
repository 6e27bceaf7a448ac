import { type ComponentChild, Fragment, h } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import uPlot from 'uplot';
import {
  type Both,
  type ComparedStep,
  compareRuns,
  distributionsOf,
  type SharedBin,
  sides,
} from '../../load/comparisons.ts';
import {
  comparedMetricTable,
  headlineOfComparison,
  methodNote,
  notableChanges,
  stepTable,
  titleOf,
  valueText,
} from '../../report/compare/words.ts';
import { whatChanged } from '../../report/compare/changes.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { comparisonPicture } from '../../report/picture/comparison-picture.ts';
import { seriesColors } from '../../report/series-colors.ts';
import { capitalized, formatMs, formatRunTime, formatShare } from '../../lib/text/format-number.ts';
import { Chart, type ChartOptions, Key } from '../charts/chart.ts';
import { axes, binAxis, color, percentAxis } from '../charts/drawing.ts';
import { PictureCard } from '../charts/picture.ts';
import { binOf, dateText } from '../charts/plot-data.ts';
import type { Controls } from '../controls/controls.ts';
import { TableCard } from '../run/table.ts';
import { goTo, Link } from './place.ts';
import { pathOfRun, Pending, useFetched } from './use-fetched.ts';
import { verdictCard } from '../run/summary.ts';
import { heading, muted, quietButton } from '../parts.ts';

/** Each step has a chart, and a plan may have a thousand steps. */
const maxSteps = 30;

/** Compares two runs from the history, as `tutti compare` does. Each run is given by its key or its id. */
export function ComparisonView({ controls, ...names }: Both<string> & { readonly controls: Controls }): ComponentChild {
  const before = useFetched<RunReport>(pathOfRun(names.before), controls);
  const after = useFetched<RunReport>(pathOfRun(names.after), controls);
  if (before.body === null) return h(Pending, before);
  return after.body === null ? h(Pending, after) : h(Compared, { names, before: before.body, after: after.body });
}

function Compared({ names, before, after }: Both<RunReport> & { readonly names: Both<string> }): ComponentChild {
  const comparison = useMemo(() => compareRuns(before, after), [before, after]);
  const picture = useMemo(() => comparisonPicture({ before, after }), [before, after]);
  const [showsAll, setShowsAll] = useState(false);
  const { table, sentences, changed } = whatChanged(comparison, maxSteps);
  const { steps, leftOut } = notableChanges(comparison, maxSteps, 'tutti compare --json');
  const shown = steps.filter((step) => showsAll || changed.has(step));
  const runs = sides.map((side) => {
    const { id, label, startedAt, durationMs, load } = comparison[side];
    const facts = [label, startedAt && dateText(startedAt), formatRunTime(durationMs), load]
      .filter(Boolean)
      .join(' · ');
    const link = h(Link, { to: { view: 'run', run: names[side] } }, id);
    const key = h(Key, { name: capitalized(side), color: seriesColors[side] });
    return muted(key, link, ` · ${facts}`);
  });
  const onClick = (): void => goTo({ view: 'compare', before: names.after, after: names.before });
  const swap = h('button', { onClick }, 'Swap the runs');
  const headline = headlineOfComparison(comparison);
  return h(
    Fragment,
    null,
    heading(titleOf(comparison), [h('span', { class: 'state' }, 'comparison'), runs], swap, headline.outcome),
    verdictCard(headline, h('small', null, methodNote)),
    picture && h(PictureCard, { picture }),
    h(TableCard, { table }),
    sentences.map((sentence) => muted(sentence)),
    h(TableCard, { table: comparedMetricTable(comparison) }),
    shown.map((step) => h(Step, { step, key: comparison.steps.indexOf(step) })),
    shown.length < steps.length
      ? h(
          'p',
          null,
          quietButton('Show every statistic of each step', () => setShowsAll(true)),
        )
      : leftOut.map((note) => h('small', null, note)),
  );
}

function Step({ step }: { readonly step: ComparedStep }): ComponentChild {
  const bins = useMemo(() => distributionsOf(step), [step]);
  const chart = bins.length > 0 && h(Distributions, { step, bins });
  return h('div', { class: 'halves compared' }, h(TableCard, { table: stepTable(step) }), chart);
}

interface DistributionsProps {
  readonly step: ComparedStep;
  readonly bins: readonly SharedBin[];
}

/** Overlays both distributions. They are drawn as shares, so that runs of different lengths are comparable. */
function Distributions({ step, bins }: DistributionsProps): ComponentChild {
  const [cursor, onCursor] = useState<number | null>(null);
  const data = useMemo((): uPlot.AlignedData => {
    const middles = bins.map(({ fromMs, toMs }) => binOf(Math.sqrt(fromMs * toMs)));
    const width = binOf(bins[0]!.toMs) - binOf(bins[0]!.fromMs);
    // An empty bin at each end brings the outlines down to the axis.
    return [
      [middles[0]! - width, ...middles, middles.at(-1)! + width],
      ...sides.map((side) => [0, ...bins.map((bin) => bin[side] * 100), 0]),
    ];
  }, [bins]);
  const options: ChartOptions = {
    padding: [12, 20, 0, 0],
    series: [
      {},
      ...sides.map((side) => ({
        stroke: () => color(seriesColors[side]),
        fill: () => `${color(seriesColors[side])}38`,
        width: 1.75,
        points: { show: false },
      })),
    ],
    scales: {
      x: {
        time: false,
        range: (_plot, min, max) => [Math.min(min, (min + max) / 2 - 5), Math.max(max, (min + max) / 2 + 5)],
      },
      y: { range: (_plot, _min, max) => uPlot.rangeNum(0, max, 0.1, true) },
    },
    axes: axes(binAxis, percentAxis),
  };
  const bin = cursor === null ? undefined : bins[cursor - 1];
  const note = bin ? `${formatMs(bin.fromMs)} to ${formatMs(bin.toMs)}` : 'share of responses by response time';
  const title = `Distribution of ${step.isTotal ? 'all steps' : step.title}`;
  const keys = sides.map((side) => {
    const value = bin ? formatShare(bin[side], 1) : `p95 ${valueText(step.p95, 'p95', side)}`;
    return h(Key, { name: capitalized(side), color: seriesColors[side], value });
  });
  return h(Chart, { title, note, options, data, onCursor }, keys);
}
