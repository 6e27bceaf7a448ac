import { mapTexts, visibleText } from '../../lib/escape/terminal.ts';
import {
  headlineOf,
  isDoubtful,
  type RunReport,
  runTimeText,
  shortName,
  stepsOf,
  verdictText,
} from '../../load/results.ts';
import { type Detail, fullDetail, levelsOfLong, levelsOfShort } from './detail.ts';
import { failuresByStep, slowest, whatFailed } from './failure-sections.ts';
import { allTotals, errors, mainTotals, metricSection, steps } from './measurement-sections.ts';
import { events, iterationCounts, majorityGaps, nodes, timeline, usage } from './run-sections.ts';
import { thresholdSection } from './threshold-section.ts';
import { colorsFor, wrap, type TextLines, type Colors, headlineLines, joinSections } from './layout.ts';
import { clip, widthOf } from './width.ts';
import { featureTables } from '../kinds/kinds.ts';
import { stream } from '../kinds/stream.ts';
import type { Table } from '../tables/table.ts';
import { phaseSection } from './phase-bars.ts';
import { tableLines, withoutMinorColumns } from './table.ts';
import { compactLoadTable } from './load-table.ts';
import { profileText } from '../title.ts';
import { regionSection } from './region-section.ts';

export interface TextOptions {
  /** Whether to use ANSI colours. The caller checks NO_COLOR and whether it writes to a terminal. */
  readonly color: boolean;
  /** The width of the terminal in columns. */
  readonly width: number;
  /** The height of the terminal in rows. Omitted if the text does not go to a terminal. */
  readonly height?: number | undefined;
  /** Whether to show every section, and not only those that explain the outcome. */
  readonly verbose?: boolean | undefined;
}

type Section = (report: RunReport, colors: Colors, width: number) => TextLines;

/** The prompt and the name of a written file follow the summary. */
const rowsAfterSummary = 2;
/** A valid run with this many steps fits a terminal of this height. A lower one gets the same summary. */
const oneScreen = { steps: 5, height: 24 };

/**
 * Renders the report as text, without a final line break. The thresholds and the headline come last, so that they stay
 * on the screen. Control characters in names are escaped.
 *
 * Unless it is verbose, it leaves out details if that makes a short report fit the terminal, or keeps the total of a long
 * one on the screen.
 */
export function renderReport(given: RunReport, options: TextOptions): string {
  const report = mapTexts(given, visibleText);
  const { color, width, height = Infinity, verbose } = options;
  // A run that never started has no measurements, and a page of empty tables would look like a result.
  if (report.verdict.kind === 'aborted')
    return joinSections(
      [title, iterationCounts, warnings, outcome].map((section) => section(report, colorsFor(color), width)),
    );
  const draw = (detail: Detail): Page => pageOf(report, options, detail);
  if (verbose) return draw({ ...fullDetail, thresholds: Infinity, serverTimings: Infinity }).text;
  const rows = Math.max(height, oneScreen.height) - rowsAfterSummary;
  const isShort = stepsOf(report).length <= oneScreen.steps && !isDoubtful(report.verdict);
  const fitting =
    (isShort ? levelsOfShort : []).find((detail) => draw(detail).rows <= rows) ??
    levelsOfLong.find((detail) => draw(detail).rowsFromTotal <= rows);
  return draw(fitting ?? fullDetail).text;
}

interface Page {
  readonly text: string;
  readonly rows: number;
  /** The rows from the total of the table to the end. */
  readonly rowsFromTotal: number;
}

function pageOf(report: RunReport, options: TextOptions, detail: Detail): Page {
  const { width, height = Infinity, verbose = false } = options;
  const colors = colorsFor(options.color);
  const lines = (section: Section): TextLines => section(report, colors, width);
  const join = (sections: readonly TextLines[]): TextLines =>
    joinSections([...(detail.hasGaps ? sections : [sections.flat()]), lines(outcome)]).split('\n');
  const findings = [
    warnings(report, colors, width, verbose ? Infinity : maxBriefWarnings),
    verbose ? [] : whatFailed(report, colors, width, detail),
    thresholdSection(report, colors, width, detail.thresholds),
  ];
  const totals = verbose ? [] : lines(mainTotals);
  const rowsAfterTable = join([totals, ...findings]).length;
  const { kind, notes } = report.verdict;
  const table = steps(report, colors, width, {
    splitsSteps: detail.splitsTimes,
    splitsTotal: verbose || kind === 'generator-limited' || (notes !== undefined && detail.splitsTimes),
    room: height - rowsAfterTable - rowsAfterSummary,
  });
  const start = verbose
    ? [title, ...allSections(report)].map(lines)
    : [titleWithHint(report, colors, width, detail !== fullDetail), ...explanations(report).map(lines)];
  const metrics = metricSection(report, colors, width, detail.serverTimings);
  const all = join([...start, metrics, [...table.lines, ...totals], ...findings]);
  return { text: all.join('\n'), rows: all.length, rowsFromTotal: table.linesOfTotal + rowsAfterTable };
}

/** The JSON result has the phases of all steps. */
const maxPhaseRows = { verbose: 20, brief: 3 };

const tableSection =
  (table: Table): Section =>
  (_report, colors, width) =>
    table.rows.length === 0 ? [] : tableLines(withoutMinorColumns(table, width), colors, width);

const allSections = (report: RunReport): readonly Section[] => [
  timeline,
  tableSection(compactLoadTable(report)),
  iterationCounts,
  majorityGaps,
  regionSection,
  nodes,
  usage,
  events,
  slowest,
  (...given) => phaseSection(...given, maxPhaseRows.verbose),
  failuresByStep,
  errors,
  ...featureTables(report).map(tableSection),
  allTotals,
];

/** Chooses the sections that explain the verdict, or without which the table of steps would mislead. */
function explanations(report: RunReport): readonly Section[] {
  const { verdict, missing, loadChanges, loads = [] } = report;
  const isLimited = verdict.kind === 'generator-limited';
  const isDegraded = verdict.kind === 'degraded';
  const lacksNodes = missing.length > 0 || report.nodes.some(({ lost }) => lost !== null);
  const sections: readonly (Section | false)[] = [
    isDoubtful(verdict) && iterationCounts,
    isDegraded && majorityGaps,
    (lacksNodes || (isDegraded && report.nodes.length > 1)) && nodes,
    isLimited && verdict.limitedBy === undefined && usage,
    (isDegraded || verdict.limitedBy === 'stall' || loadChanges.length > 0) && events,
    verdict.limitedBy === 'inFlight' && !verdict.regions && ((...given) => phaseSection(...given, maxPhaseRows.brief)),
    loads.length > 1 && tableSection(compactLoadTable(report)),
    regionSection,
    // A stream is judged by the time to its first event, which the table of steps lacks.
    tableSection(stream.table!(stepsOf(report))),
  ];
  return sections.filter((section) => section !== false);
}

function title({ run }: RunReport, colors: Colors, width: number): TextLines {
  const how = run.ended === null ? run.state : run.state === 'aborted' ? 'aborted' : run.ended;
  const parts = [
    shortName(run.planName ?? run.planFile ?? null) ?? 'unnamed plan',
    profileText(run),
    `run ${run.id}`,
    runTimeText(run),
    how,
    run.load,
  ].filter((part) => part !== undefined);
  const target = run.target === undefined ? [] : wrap(`target ${run.target}`, width, '  ');
  return [colors.bold(clip(parts.join('  ·  '), width)), ...target];
}

/** Mentions `--verbose` after the target. That may take a line of its own only if details were left out for lack of room. */
function titleWithHint(report: RunReport, colors: Colors, width: number, isShortened: boolean): TextLines {
  const [name = '', ...target] = title(report, colors, width);
  const hint = '--verbose shows more';
  const suffix = `  ·  ${hint}`;
  if (target.length === 1 && widthOf(target[0]! + suffix) <= width) return [name, target[0]! + colors.dim(suffix)];
  return [name, ...target, ...(isShortened ? [colors.dim(hint)] : [])];
}

const maxBriefWarnings = 3;

function warnings(report: RunReport, colors: Colors, width: number, most = Infinity): TextLines {
  const all = report.warnings ?? [];
  const lines = all.slice(0, most).flatMap((text) => wrap(`warning: ${text}`, width, '  '));
  const more = all.length > most ? [colors.dim(`--verbose shows all ${all.length} warnings`)] : [];
  return [...lines.map((line) => colors.yellow(line)), ...more];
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
