import { visibleLines, visibleText } from './terminal.ts';

/** HTML or XML in which all text has been escaped. */
export interface Markup {
  readonly source: string;
}

/** Null renders as an empty string. */
export type MarkupPart = Markup | string | number | null | readonly MarkupPart[];

/**
 * A template tag for HTML or XML. It escapes every string that is put into it, for elements and for attributes in
 * quotes. Characters that XML forbids, or that change the direction of the text, appear as escapes such as \u0000.
 */
export function markup(template: TemplateStringsArray, ...parts: readonly MarkupPart[]): Markup {
  return { source: template.reduce((source, text, index) => source + sourceOf(parts[index - 1]!) + text) };
}

/** Escapes a text that keeps its line breaks and tabs. */
export function markupLines(text: string): Markup {
  return { source: withEntities(visibleLines(text)) };
}

function sourceOf(part: MarkupPart): string {
  if (part === null) return '';
  if (typeof part !== 'object') return withEntities(visibleText(String(part)));
  return 'source' in part ? part.source : part.map(sourceOf).join('');
}

const entities: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

const withEntities = (text: string): string => text.replace(/[&<>"']/g, (character) => entities[character]!);
