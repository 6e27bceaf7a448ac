import { type Markup, markup } from '../../lib/escape/markup.ts';
import { capitalized, formatCounted } from '../../lib/text/format-number.ts';
import type { ShownPlan } from '../formats.ts';
import { redirectList } from '../content/redirects.ts';
import { storyOf } from '../content/story.ts';
import { factsOf, keyFigures } from '../content/summary.ts';
import { titleOf } from '../title.ts';
import { exitCodeOf, type Overview, overviewOf, timeNotes } from '../../load/judgement.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { storyMarks } from './chart.ts';
import { documentOf } from './document.ts';
import { pictureMarkup } from './picture.ts';
import { runPicture } from '../picture/run-picture.ts';
import * as sections from './sections.ts';
import { script } from './script.ts';
import { splitSection } from './splits.ts';
import { foldingStyle, stepTable } from './step-table.ts';
import { note, shortTable, table } from './table.ts';
import { type StepRow, stepRows } from '../tables/steps.ts';
import { slowestTable } from '../tables/details.ts';
import { errorTable, storyTable } from '../tables/run.ts';
import { episodeGaugeTable, gaugeTables } from '../tables/gauges.ts';
import { gaugedStages, stageGaugeTitle, stageTable } from '../tables/stages.ts';
import { arrange, type Content } from '../sections.ts';

/** Every HTML report starts with this text. */
export const htmlStart = '<!doctype html>\n<!-- tutti.report/1 -->\n';

/** Renders the report as one page that needs no other files, and a script only for sorting. */
export function renderHtml(report: RunReport, plan: ShownPlan): string {
  const { run } = report;
  const steps = stepRows(report);
  const parts = partsOf(report, steps, plan)
    .filter(({ content }) => content !== null)
    .map((part) => ({ ...part, id: part.title.toLowerCase().replaceAll(' ', '-') }));
  const overview = overviewOf(report);
  const document = documentOf({
    caption: 'Load test report',
    title: titleOf(report),
    facts: factsOf(report),
    headline: overview.headline,
    explanation: explanation(overview),
    content: markup`${pictureMarkup(runPicture(report))}${report.verdict.kind === 'aborted' ? null : figures(report)}
<nav aria-label="Sections">${parts.map(({ id, title }) => markup`<a href="#${id}">${title}</a> `)}</nav>
${parts.map(section)}`,
    rules: foldingStyle(steps),
    script,
    footer: ` · plan ${run.planHash.slice(0, 12)}${run.ended === null ? '' : ` · exit code ${exitCodeOf(report)}`}`,
  });
  return htmlStart + document;
}

function explanation({ why, trust, details }: Overview): Markup {
  const sentences = (texts: readonly string[]): readonly string[] => texts.map((text) => `${capitalized(text)}.`);
  const causes = markup`<dt>Why</dt><dd>${sentences(why).map((text) => markup`<p>${text}</p>`)}</dd>`;
  const more = markup`<details><summary>${formatCounted(details.length, 'more detail')}</summary>${list(sentences(details))}</details>`;
  return markup`<dl>${why.length > 0 ? causes : null}
<dt>Measurement</dt><dd><strong>${trust.answer}</strong> ${trust.verdict}.${list(sentences(trust.reasons))}</dd></dl>
${details.length > 0 ? more : null}`;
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

const list = (items: readonly string[]): Markup | null =>
  items.length === 0 ? null : markup`<ul>${items.map((item) => markup`<li>${item}</li>`)}</ul>`;

const draw = (content: Content): Part => ({
  title: content.title,
  content: 'items' in content ? list(content.items) : shortTable(content, rowsShown),
});

function partsOf(report: RunReport, steps: readonly StepRow[], plan: ShownPlan): readonly Part[] {
  const { run, books, timeline, endedPerSecond } = report;
  const story = storyOf(report);
  const measuredMs = timeline?.at(-1)?.toMs ?? endedPerSecond.length * 1_000;
  const endMs = Math.max(1_000, run.durationMs, measuredMs);
  const axis = {
    endMs,
    loadEndMs: run.ended === null ? endMs : run.durationMs,
    marks: storyMarks(story),
    stalls: report.stalls ?? [],
  };
  const [events, slowest, gauges] = [storyTable(story), slowestTable(report), episodeGaugeTable(report)];
  const stages = table(stageTable(report), { maxRows: Infinity });
  const splits = splitSection(report);
  const isUnbalanced = run.ended !== null && !books.balanced;
  return arrange('html', report, draw, {
    thresholds: { title: 'Thresholds', content: sections.thresholds(report, axis, rowsShown) },
    gauges: { title: gauges.title, content: shortTable(gauges, 3 * rowsShown) },
    metrics: { title: 'Metrics', content: sections.metrics(report, axis) },
    loads: { title: 'Loads', content: sections.loads(report, axis) },
    steps: { title: 'Steps', content: stepTable(report, 'steps', steps, axis, splits) },
    splits: { title: 'Splits', content: splits },
    stages: {
      title: 'Stages',
      content:
        stages && markup`${stages}${gaugeTables(stageGaugeTitle, gaugedStages(report)).map((each) => table(each))}`,
      isOpen: (report.stages?.length ?? 0) <= maxOpenStages,
    },
    endings: draw(redirectList(report)),
    errors: draw(errorTable(report)),
    slowest: { title: slowest.title, content: run.traceUrl ? shortTable(slowest, 2 * rowsShown) : null },
    charts: { title: 'Charts', content: sections.charts(report, axis) },
    events: axis.marks.length > 0 ? draw(events) : { title: events.title, content: table(events), isOpen: false },
    regions: { title: 'Regions', content: sections.regions(report, axis) },
    nodes: { title: 'Nodes', content: sections.nodes(report), isOpen: false },
    accounting: { title: 'Accounting', content: sections.accounting(report), isOpen: isUnbalanced },
    plan: { title: 'Plan', content: sections.plan(plan, report), isOpen: false },
  });
}

/** More stages would push the errors a whole screen down. */
const maxOpenStages = 24;

function figures(report: RunReport): Markup {
  const tiles = keyFigures(report).map(
    ({ label, value, isBad }) =>
      markup`<div><dt>${label}</dt><dd${isBad === true ? markup` class="bad"` : null}>${value}</dd></div>`,
  );
  return markup`<dl class="figures">${tiles}</dl>${timeNotes(report).map(note)}`;
}
