import { type Markup, markup } from '../../lib/escape/markup.ts';
import type { ShownPlan } from '../formats.ts';
import { storyOf } from '../content/story.ts';
import { factsOf, keyFigures, titleOf } from '../content/summary.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { capitalized } from '../../lib/text/format-number.ts';
import { headlineOf, headlineText } from '../../load/judge/findings/headline.ts';
import { timeNotes } from '../../load/result/times.ts';
import { verdictText } from '../../load/judge/findings/verdict-text.ts';
import { exitCodeOf } from '../../load/judge/exit-code.ts';
import { storyMarks } from './chart.ts';
import { documentOf } from './document.ts';
import * as sections from './sections.ts';
import { note } from './table.ts';

/** How every such file begins. */
export const htmlStart = '<!doctype html>\n<!-- tutti.report/1 -->\n';

/** Renders the report as one page that needs no scripts and no other files. */
export function renderHtml(report: RunReport, plan: ShownPlan): string {
  const { run } = report;
  const parts = Object.entries(partsOf(report, plan))
    .filter(([, content]) => content !== null)
    .map(([title, content]) => ({ title, content, id: title.toLowerCase().replaceAll(' ', '-') }));
  const body = markup`<header>
<p class="note">Load test report</p>
<h1>${titleOf(report)}</h1>
<dl class="facts">${factsOf(report).map(([label, value]) => markup`<div><dt>${label}</dt><dd>${value}</dd></div>`)}</dl>
</header>
<main>
${verdict(report)}
${report.verdict.kind === 'aborted' ? null : figures(report)}
<nav aria-label="Sections">${parts.map(({ id, title }) => markup`<a href="#${id}">${title}</a> `)}</nav>
${parts.map(({ id, title, content }) => markup`<section id="${id}"><h2>${title}</h2>\n${content}</section>\n`)}</main>
<footer>Made by tutti · plan ${run.planHash.slice(0, 12)}${run.ended === null ? null : ` · exit code ${exitCodeOf(report)}`}</footer>`;
  return htmlStart + documentOf(`${titleOf(report)} · ${headlineOf(report).outcome}`, body);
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
    Thresholds: sections.thresholds(report),
    Charts: sections.charts(report, axis),
    'Story of the run': sections.story(story),
    Steps: sections.steps(report, axis),
    'Time by phase': sections.phases(report),
    'Slowest requests': sections.slowest(report),
    Errors: sections.errors(report),
    'Failed assertions': sections.assertions(report),
    Regions: sections.regions(report, axis),
    Nodes: sections.nodes(report),
    ...last,
  };
}

function verdict(report: RunReport): Markup {
  const headline = headlineOf(report);
  const { sentence, reasons } = verdictText(report);
  return markup`<div class="verdict ${headline.tone}"><h2>${headlineText(headline)}</h2>
${headline.notes.map((note) => markup`<p>${capitalized(note)}.</p>`)}<p class="note">Measurement ${sentence}.</p>
${reasons.length === 0 ? null : markup`<ul>${reasons.map((reason) => markup`<li>${reason}</li>`)}</ul>`}</div>`;
}

function figures(report: RunReport): Markup {
  const tiles = keyFigures(report).map(
    ({ label, value, isBad }) =>
      markup`<div><dt>${label}</dt><dd${isBad === true ? markup` class="bad"` : null}>${value}</dd></div>`,
  );
  return markup`<dl class="figures">${tiles}</dl>${timeNotes(report).map(note)}`;
}
