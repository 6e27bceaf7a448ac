import { mapTexts, visibleText } from '../../lib/escape/terminal.ts';
import { shortName } from '../../load/plan/values/units.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { failuresByStep, slowest } from './failure-sections.ts';
import { headlineOf } from '../../load/judge/findings/headline.ts';
import { errors, minTableLines, steps, totals } from './measurement-sections.ts';
import { events, iterationCounts, majorityGaps, nodes, timeline, usage } from './run-sections.ts';
import { thresholdSections } from './threshold-section.ts';
import { colorsFor, wrap, type TextLines, type Colors, headlineLines, joinSections } from './layout.ts';
import { runTimeText, verdictText } from '../../load/judge/findings/verdict-text.ts';
import { clip } from './width.ts';
import { featureTables } from '../kinds/kinds.ts';
import { phaseSection } from './phase-bars.ts';
import { tableLines, withoutMinorColumns } from './table.ts';

export interface TextOptions {
  /** Whether to use ANSI colours. The caller checks NO_COLOR and whether it writes to a terminal. */
  readonly color: boolean;
  /** The width of the terminal in columns. */
  readonly width: number;
}

/** A terminal with 24 rows shows this many lines of the summary, in addition to its prompt and four file names. */
const lastScreenLines = 19;

/**
 * Renders the report as text, without a final line break. The times, the thresholds and the headline come last, so that
 * they stay on the screen. Control characters in names are escaped.
 */
export function renderReport(given: RunReport, options: TextOptions): string {
  const report = mapTexts(given, visibleText);
  const colors = colorsFor(options.color);
  const { width } = options;
  // Each "- 1" is the empty line between two sections.
  const aboveOutcome = lastScreenLines - outcome(report, colors, width).length - 1;
  const { all, last } = thresholdSections(report, colors, width, aboveOutcome - minTableLines - 1);
  const lines = (section: typeof title): TextLines => section(report, colors, width);
  // A run that never started has no measurements, and a page of empty tables would look like a result.
  if (report.verdict.kind === 'aborted') return joinSections([title, iterationCounts, outcome].map(lines));
  return joinSections([
    ...[title, timeline, iterationCounts, majorityGaps, nodes, usage, events].map(lines),
    all,
    ...[slowest, phaseSection, failuresByStep, errors].map(lines),
    ...featureTables(report).map((each) => tableLines(withoutMinorColumns(each, width), colors, width)),
    lines(totals),
    steps(report, colors, width, aboveOutcome - (last.length > 0 ? last.length + 1 : 0)),
    last,
    lines(outcome),
  ]);
}

function title({ run }: RunReport, colors: Colors, width: number): TextLines {
  const how = run.ended === null ? run.state : run.state === 'aborted' ? 'aborted' : run.ended;
  const load = run.load === undefined ? [] : [run.load];
  const parts = [shortName(run.planName) ?? 'unnamed plan', `run ${run.id}`, runTimeText(run), how, ...load];
  const target = run.target === undefined ? [] : wrap(`target ${run.target}`, width, '  ');
  return [colors.bold(clip(parts.join('  ·  '), width)), ...target];
}

/** The verdict starts a line of its own, because scripts look for it there. */
function outcome(report: RunReport, colors: Colors, width: number): TextLines {
  const { sentence, reasons } = verdictText(report);
  return [
    ...headlineLines(headlineOf(report), colors, width),
    ...wrap(sentence, width, '  '),
    ...reasons.flatMap((each) => wrap(`  - ${each}`, width, '    ')),
  ];
}
