import { capacityHtmlStart, capacityMarkdownStart } from './capacity/render.ts';
import { comparisonHtmlStart } from './compare/render-html.ts';
import { comparisonMarkdownStart } from './compare/render-markdown.ts';
import { htmlStart, renderHtml } from './html/page.ts';
import type { RunReport } from '../load/result/schema/report.ts';
import { csvStart, renderCsv } from './csv.ts';
import type { DerivedFormat, ShownPlan } from './formats.ts';
import { junitStart, renderJunit } from './junit.ts';
import { markdownStart, renderMarkdown } from './markdown/markdown.ts';

const noPlan: ShownPlan = { missing: 'the program that wrote this report did not have it' };
const renderers = { html: renderHtml, csv: renderCsv, xml: renderJunit, md: renderMarkdown } as const;

/** Renders a report as the content of a file. Only HTML shows the plan. A large report takes 100 ms or more. */
export function renderAs(format: DerivedFormat, report: RunReport, plan = noPlan): string {
  return renderers[format](report, plan);
}

const starts = [
  htmlStart,
  csvStart,
  `\ufeff${csvStart}`,
  junitStart,
  markdownStart,
  comparisonHtmlStart,
  comparisonMarkdownStart,
  capacityHtmlStart,
  capacityMarkdownStart,
];

/** Returns whether tutti wrote the text as a report, a comparison or a capacity result, in any report format. */
export function isReport(text: string): boolean {
  if (starts.some((start) => text.startsWith(start))) return true;
  try {
    const content = JSON.parse(text) as { readonly schema?: unknown } | null;
    return typeof content?.schema === 'string' && /^tutti\.(report|capacity)\//.test(content.schema);
  } catch (error) {
    if (error instanceof SyntaxError) return false;
    throw error;
  }
}
