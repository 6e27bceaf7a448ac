import { type Markup, markup } from '../../lib/escape/markup.ts';
import type { ShownPlan } from '../formats.ts';
import { storyOf } from '../content/story.ts';
import { factsOf, keyFigures, titleOf } from '../content/summary.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { headlineOf } from '../../load/judge/findings/headline.ts';
import { timeNotes } from '../../load/result/times.ts';
import { verdictText } from '../../load/judge/findings/verdict-text.ts';
import { exitCodeOf } from '../../load/judge/exit-code.ts';
import { storyMarks } from './chart.ts';
import { documentOf } from './document.ts';
import * as sections from './sections.ts';
import { note, table } from './table.ts';
import { assertionTable, slowestTable } from '../tables/details.ts';
import { storyTable, thresholdTable } from '../tables/run.ts';

/** Every HTML report starts with this text. */
export const htmlStart = '<!doctype html>\n<!-- tutti.report/1 -->\n';

/** Renders the report as one page that needs no scripts and no other files. */
export function renderHtml(report: RunReport, plan: ShownPlan): string {
  const { run } = report;
  const parts = Object.entries(partsOf(report, plan))
    .filter(([, content]) => content !== null)
    .map(([title, content]) => ({ title, content, id: title.toLowerCase().replaceAll(' ', '-') }));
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
${parts.map(({ id, title, content }) => markup`<section id="${id}"><h2>${title}</h2>\n${content}</section>\n`)}`,
    footer: ` · plan ${run.planHash.slice(0, 12)}${run.ended === null ? '' : ` · exit code ${exitCodeOf(report)}`}`,
  });
  return htmlStart + document;
}

function partsOf(report: RunReport, plan: ShownPlan): Readonly<Record<string, Markup | null>> {
  const last = { Accounting: sections.accounting(report), Plan: sections.plan(plan, report) };
  // A run that never started has no measurements, and a page of empty charts would look like a result.
  if (report.verdict.kind === 'aborted') return last;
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
  return {
    Thresholds: table(thresholdTable(report)),
    Charts: sections.charts(report, axis),
    'Story of the run': table(storyTable(story)),
    Steps: sections.steps(report, axis),
    'Time by phase': sections.phases(report),
    'Slowest requests': table(slowestTable(report)),
    Errors: sections.errors(report),
    'Failed assertions': table(assertionTable(report)),
    Regions: sections.regions(report, axis),
    Nodes: sections.nodes(report),
    ...last,
  };
}

function figures(report: RunReport): Markup {
  const tiles = keyFigures(report).map(
    ({ label, value, isBad }) =>
      markup`<div><dt>${label}</dt><dd${isBad === true ? markup` class="bad"` : null}>${value}</dd></div>`,
  );
  return markup`<dl class="figures">${tiles}</dl>${timeNotes(report).map(note)}`;
}
