import { shownSplits } from '../../load/figures/split-rows.ts';
import { mapTexts, visibleText } from '../../lib/escape/terminal.ts';
import {
  type Headline,
  isDoubtful,
  isLimitedByTarget,
  overviewOf,
  ownDelayNote,
  verdictText,
} from '../../load/judgement.ts';
import { stepsOf } from '../../load/figures/steps.ts';
import { actualLoadText, runTimeText } from '../../load/figures/run.ts';
import { shortName } from '../../load/plan/limits.ts';
import { findingsOf } from '../../load/result/findings.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { type Detail, fullDetail, levelsOfLong, levelsOfShort } from './detail.ts';
import { failuresByStep, slowest, whatFailed } from './failure-sections.ts';
import { allTotals, errors, mainTotals, metricSection, steps } from './measurement-sections.ts';
import { events, iterationCounts, majorityGaps, nodes, timeline } from './run-sections.ts';
import { thresholdSection } from './threshold-section.ts';
import { type Colors, colorsFor, headlineLines, joinSections, listLines, type TextLines, wrap } from './layout.ts';
import { clip, widthOf } from './width.ts';
import { featureTables } from '../kinds/kinds.ts';
import { stream } from '../kinds/stream.ts';
import type { Table } from '../tables/table.ts';
import { phaseSection } from './phase-bars.ts';
import { headingOf, tableLines, withoutMinorColumns, withTitle } from './table.ts';
import { compactLoadTable } from './load-table.ts';
import { labelledId, profileText } from '../title.ts';
import { regionSection } from './region-section.ts';
import { redirectList } from '../content/redirects.ts';
import { arrange, type Content } from '../sections.ts';
import { usageTable } from '../tables/usage.ts';
import { briefSplit, wholeSplit } from './split-section.ts';
import { stageSection } from './stage-section.ts';

export interface TextOptions {
  /** Whether to use ANSI colours. The caller checks NO_COLOR and whether it writes to a terminal. */
  readonly color: boolean;
  /** The width of the terminal in columns. */
  readonly width: number;
  /** The height of the terminal in rows. Omitted if the text does not go to a terminal. */
  readonly height?: number | undefined;
  /** Whether to show every section, and not only those that explain the outcome. */
  readonly verbose?: boolean | undefined;
  /** Replaces the run's own outcome, for a caller that judges more than the run, as a stack does. */
  readonly outcome?: Omit<Headline, 'notes'> | undefined;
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
  if (report.verdict.kind === 'aborted')
    return joinSections(
      [title, ...allSections(report), outcomeWith(options)].map((each) => each(report, colorsFor(color), width)),
    );
  const draw = (detail: Detail): Page => pageOf(report, options, detail);
  if (verbose) return draw(fullDetail).text;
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
    joinSections([...(detail.hasGaps ? sections : [sections.flat()]), lines(outcomeWith(options))]).split('\n');
  const sections = verbose ? allSections(report) : summarySections(report, detail);
  const explanations = sections.slice(0, sections.indexOf(placeOfSteps)).map(lines);
  const findings = sections.slice(explanations.length + 1).map(lines);
  const totals = verbose ? [] : lines(mainTotals);
  const rowsAfterTable = join([totals, ...findings]).length;
  const { kind, notes } = report.verdict;
  const hasDelays = notes !== undefined || ownDelayNote(report) !== null;
  const table = steps(report, colors, width, {
    splitsSteps: detail.splitsTimes,
    splitsTotal: verbose || kind === 'generator-limited' || (hasDelays && detail.splitsTimes),
    room: height - rowsAfterTable - rowsAfterSummary,
  });
  const head = verbose ? lines(title) : titleWithHint(report, colors, width, detail !== fullDetail);
  const all = join([head, ...explanations, [...table.lines, ...totals], ...findings]);
  return { text: all.join('\n'), rows: all.length, rowsFromTotal: table.linesOfTotal + rowsAfterTable };
}

/** The JSON result has the phases of all steps. */
const maxPhaseRows = { verbose: 20, brief: 3 };

const tableSection =
  (table: Table): Section =>
  (_report, colors, width) =>
    table.rows.length === 0 ? [] : tableLines(withoutMinorColumns(table, width), colors, width);

/** The table of steps is drawn last, because it depends on the room that the sections below it leave. */
const placeOfSteps: Section = () => [];

const contentSection =
  (content: Content): Section =>
  (report, colors, width) => {
    if ('items' in content) return listLines(headingOf(content.title), content.items, colors, width);
    const note = content.rows.length > 0 && content.note !== null ? wrap(content.note, width, '') : [];
    return [...tableSection(withTitle(content))(report, colors, width), ...note.map(colors.dim)];
  };

const allSections = (report: RunReport): readonly Section[] =>
  arrange<'verbose', Section | Section[]>('verbose', report, contentSection, {
    charts: timeline,
    endings: contentSection(redirectList(report)),
    loads: tableSection(compactLoadTable(report)),
    accounting: iterationCounts,
    majority: majorityGaps,
    regions: regionSection,
    nodes,
    usage: contentSection(usageTable(report)),
    events,
    slowest,
    phases: (...given) => phaseSection(...given, maxPhaseRows.verbose),
    failures: failuresByStep,
    errors,
    kinds: featureTables(report).map(tableSection),
    stages: (...given) => stageSection(...given, Infinity),
    splits: shownSplits(report).map((split) => (_report, colors, width) => wholeSplit(report, split, colors, width)),
    figures: allTotals,
    metrics: (...given) => metricSection(...given),
    steps: placeOfSteps,
    details,
    warnings,
    thresholds: (...given) => thresholdSection(...given, Infinity),
  }).flat();

/** Chooses the sections that explain the verdict, or without which the table of steps would mislead. */
function summarySections(report: RunReport, detail: Detail): readonly Section[] {
  const { verdict, missing, loadChanges, loads = [] } = report;
  const isLimited = verdict.kind === 'generator-limited';
  const isDegraded = verdict.kind === 'degraded';
  const lacksNodes = missing.length > 0 || report.nodes.some(({ lost }) => lost !== null);
  const isTargetSlow = verdict.limitedBy === 'inFlight' && !verdict.regions;
  return arrange<'summary', Section | Section[] | false>('summary', report, contentSection, {
    accounting: isDoubtful(verdict) && iterationCounts,
    majority: isDegraded && majorityGaps,
    endings: contentSection(redirectList(report)),
    nodes: (lacksNodes || (isDegraded && report.nodes.length > 1)) && nodes,
    usage:
      isLimited && verdict.limitedBy === undefined && !isLimitedByTarget(report) && contentSection(usageTable(report)),
    events: (isDegraded || verdict.limitedBy === 'stall' || loadChanges.length > 0) && events,
    phases: isTargetSlow && ((...given) => phaseSection(...given, maxPhaseRows.brief)),
    loads: loads.length > 1 && tableSection(compactLoadTable(report)),
    regions: regionSection,
    stages: (...given) => stageSection(...given, detail.stages),
    splits: shownSplits(report).map(
      (split) => (_report, colors, width) => briefSplit(split, colors, width, detail.splitRows),
    ),
    // A stream is judged by the time to its first event, which the table of steps lacks.
    kinds: tableSection(stream.table!(stepsOf(report))),
    metrics: (...given) => metricSection(...given, detail),
    steps: placeOfSteps,
    details,
    warnings: (...given) => warnings(...given, maxBriefWarnings),
    errors: (...given) => whatFailed(...given, detail),
    thresholds: (...given) => thresholdSection(...given, detail.thresholds),
  })
    .flat()
    .filter((section) => section !== false);
}

function title(report: RunReport, colors: Colors, width: number): TextLines {
  const [{ run }, load] = [report, actualLoadText(report)];
  const how = run.ended === null ? run.state : run.state === 'aborted' ? 'aborted' : run.ended;
  const parts = [
    shortName(run.planName ?? run.planFile ?? null) ?? 'unnamed plan',
    profileText(run),
    `run ${labelledId(run)}`,
    runTimeText(run),
    how,
  ];
  const line = (some: readonly (string | undefined)[]): string =>
    some.filter((part) => part !== undefined).join('  ·  ');
  const target = run.target === undefined ? [] : wrap(`target ${run.target}`, width, '  ');
  const whole = line([...parts, load]);
  if (load === undefined || widthOf(whole) <= width) return [colors.bold(clip(whole, width)), ...target];
  // The load is the question that the run answers, so it is never cut off.
  const shared = line([load, ...target]);
  const below = target.length <= 1 && widthOf(shared) <= width ? [shared] : [...wrap(load, width, '  '), ...target];
  return [colors.bold(clip(line(parts), width)), ...below];
}

/** Mentions `--verbose` after the target. That may take a line of its own only if details were left out for lack of room. */
function titleWithHint(report: RunReport, colors: Colors, width: number, isShortened: boolean): TextLines {
  const lines = title(report, colors, width);
  const hint = '--verbose shows more';
  const suffix = `  ·  ${hint}`;
  const last = lines.at(-1)!;
  if (lines.length > 1 && widthOf(last + suffix) <= width) return [...lines.slice(0, -1), last + colors.dim(suffix)];
  return [...lines, ...(isShortened ? [colors.dim(hint)] : [])];
}

const maxBriefWarnings = 3;

function warnings(report: RunReport, colors: Colors, width: number, most = Infinity): TextLines {
  // The command has warned of skipped thresholds before the run, and the list of thresholds shows them.
  const told = findingsOf(report, 'warning').filter(({ code }) => code === 'baseline_missing');
  const all = (report.warnings ?? []).filter((warning) => told.every(({ text }) => text !== warning));
  const lines = all.slice(0, most).flatMap((text) => wrap(`warning: ${text}`, width, '  '));
  const more = all.length > most ? [colors.dim(`--verbose shows all ${all.length} warnings`)] : [];
  return [...lines.map((line) => colors.yellow(line)), ...more];
}

/** A terminal cannot fold, and is read from the bottom, so the details stand further up than the outcome. */
function details(report: RunReport, _colors: Colors, width: number): TextLines {
  return overviewOf(report).details.flatMap((text) => wrap(`note: ${text}`, width, '  '));
}

/** The verdict starts a line of its own, because scripts look for it there. */
const outcomeWith =
  ({ outcome }: TextOptions): Section =>
  (report, colors, width) => {
    const { headline, why, trust } = overviewOf(report);
    return [
      ...headlineLines({ ...headline, ...(outcome && mapTexts(outcome, visibleText)) }, colors, width),
      ...why.flatMap((text) => wrap(`WHY: ${text}`, width, '  ')),
      ...wrap(verdictText(report).sentence, width, '  '),
      ...trust.reasons.flatMap((each) => wrap(`  - ${each}`, width, '    ')),
    ];
  };
