import { type Markup, markup } from '../../lib/escape/markup.ts';
import type { ShownPlan } from '../formats.ts';
import { storyOf } from '../content/story.ts';
import { factsOf, keyFigures } from '../content/summary.ts';
import { titleOf } from '../title.ts';
import { exitCodeOf, headlineOf, type RunReport, timeNotes, verdictText } from '../../load/results.ts';
import { storyMarks } from './chart.ts';
import { documentOf } from './document.ts';
import * as sections from './sections.ts';
import { script } from './script.ts';
import { foldingStyle, stepTable } from './step-table.ts';
import { note, shortTable, table } from './table.ts';
import { type StepRow, stepRows } from '../tables/steps.ts';
import { assertionTable } from '../tables/requests.ts';
import { slowestTable } from '../tables/details.ts';
import { errorTable, storyTable } from '../tables/run.ts';

/** Every HTML report starts with this text. */
export const htmlStart = '<!doctype html>\n<!-- tutti.report/1 -->\n';

/** Renders the report as one page that needs no other files, and a script only for sorting. */
export function renderHtml(report: RunReport, plan: ShownPlan): string {
  const { run } = report;
  const steps = stepRows(report);
  const parts = partsOf(report, steps, plan)
    .filter(({ content }) => content !== null)
    .map((part) => ({ ...part, id: part.title.toLowerCase().replaceAll(' ', '-') }));
  const { sentence, reasons } = verdictText(report);
  const document = documentOf({
    caption: 'Load test report',
    title: titleOf(report),
    facts: factsOf(report),
    headline: headlineOf(report),
    explanation: markup`<p class="note">Measurement ${sentence}.</p>
${reasons.length === 0 ? null : markup`<ul>${reasons.map((reason) => markup`<li>${reason}</li>`)}</ul>`}`,
    content: markup`${report.verdict.kind === 'aborted' ? null : figures(report)}
<nav aria-label="Sections">${parts.map(({ id, title }) => markup`<a href="#${id}">${title}</a> `)}</nav>
${parts.map(section)}`,
    rules: foldingStyle(steps),
    script,
    footer: ` · plan ${run.planHash.slice(0, 12)}${run.ended === null ? '' : ` · exit code ${exitCodeOf(report)}`}`,
  });
  return htmlStart + document;
}

interface Part {
  readonly title: string;
  readonly content: Markup | null;
  /** Set if the section folds: whether it begins open. */
  readonly isOpen?: boolean;
}

function section({ id, title, content, isOpen }: Part & { readonly id: string }): Markup {
  const heading = markup`<h2>${title}</h2>`;
  return isOpen === undefined
    ? markup`<section id="${id}">${heading}\n${content}</section>\n`
    : markup`<section id="${id}"><details${isOpen ? markup` open` : null}><summary>${heading}</summary>\n${content}</details></section>\n`;
}

/** Longer lists would push the next section off the screen. They begin with what matters most. */
const rowsShown = 4;

function partsOf(report: RunReport, steps: readonly StepRow[], plan: ShownPlan): readonly Part[] {
  const { verdict, books } = report;
  const items = (report.warnings ?? []).map((text) => markup`<li>${text}</li>`);
  const warnings = { title: 'Warnings', content: items.length === 0 ? null : markup`<ul>${items}</ul>` };
  const last = [
    { title: 'Accounting', content: sections.accounting(report), isOpen: report.run.ended !== null && !books.balanced },
    { title: 'Plan', content: sections.plan(plan, report), isOpen: false },
  ];
  // A run that never started has no measurements, and a page of empty charts would look like a result.
  if (verdict.kind === 'aborted') return [warnings, ...last];
  const { run, timeline, endedPerSecond } = report;
  const story = storyOf(report);
  const measuredMs = timeline?.at(-1)?.toMs ?? endedPerSecond.length * 1_000;
  const endMs = Math.max(1_000, run.durationMs, measuredMs);
  const axis = {
    endMs,
    loadEndMs: run.ended === null ? endMs : run.durationMs,
    marks: storyMarks(story),
    stalls: report.stalls ?? [],
  };
  return [
    warnings,
    { title: 'Thresholds', content: sections.thresholds(report, axis, rowsShown) },
    { title: 'Metrics', content: sections.metrics(report, axis) },
    { title: 'Loads', content: sections.loads(report, axis) },
    { title: 'Steps', content: stepTable(report, 'steps', steps, axis) },
    { title: 'Errors', content: shortTable(errorTable(report), rowsShown) },
    { title: 'Failed assertions', content: shortTable(assertionTable(report), rowsShown) },
    { title: 'Slowest requests', content: run.traceUrl ? shortTable(slowestTable(report), 2 * rowsShown) : null },
    { title: 'Charts', content: sections.charts(report, axis) },
    axis.marks.length > 0
      ? { title: 'Story of the run', content: shortTable(storyTable(story), rowsShown) }
      : { title: 'Story of the run', content: table(storyTable(story)), isOpen: false },
    { title: 'Regions', content: sections.regions(report, axis) },
    { title: 'Nodes', content: sections.nodes(report), isOpen: false },
    ...last,
  ];
}

function figures(report: RunReport): Markup {
  const tiles = keyFigures(report).map(
    ({ label, value, isBad }) =>
      markup`<div><dt>${label}</dt><dd${isBad === true ? markup` class="bad"` : null}>${value}</dd></div>`,
  );
  return markup`<dl class="figures">${tiles}</dl>${timeNotes(report).map(note)}`;
}
