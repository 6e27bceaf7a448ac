import { type Markup, markup, type MarkupPart } from '../../lib/escape/markup.ts';
import { style } from './style.ts';
import { capitalized, joinUnits } from '../../lib/text/format-number.ts';
import { type Headline, headlineText } from '../../load/judgement.ts';
import type { Fact } from '../kinds/kind.ts';

/** The page is self-contained, so this policy forbids browsers to load anything, or to run any script but the page's own. */
const contentPolicy =
  "default-src 'none'; style-src 'unsafe-inline'; img-src data:; base-uri 'none'; form-action 'none'";

/** Matches the text after a tag, but not the plan, the styles or the script, which must stay as they are. */
const proseAfterTag = /(?<=<(?!pre>|style>|script>)[^<>]*>)[^<]+/g;

export interface Page {
  /** The type of the page, such as "Load test report". */
  readonly caption: string;
  readonly title: string;
  readonly facts: readonly Fact[];
  readonly headline: Headline;
  /** Follows the notes of the headline, in the same box. */
  readonly explanation: MarkupPart;
  readonly content: MarkupPart;
  readonly footer?: string;
  /** Rules that follow the style sheet. */
  readonly rules?: Markup;
  readonly script?: { readonly source: string; readonly hash: string };
}

/** Returns a whole HTML document with its style sheet. The caller adds the doctype. */
export function documentOf(page: Page): string {
  const { caption, title, facts, headline, explanation, content, footer = '', rules = null, script } = page;
  return markup`<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${contentPolicy}${script ? `; script-src '${script.hash}'` : null}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${title} · ${headline.outcome} · tutti</title>
<link rel="icon" href="data:,">
<style>${style}${rules}</style>
</head>
<body>
<header>
<p class="note">${caption}</p>
<h1>${title}</h1>
<dl class="facts">${facts.map(([label, value]) => markup`<div><dt>${label}</dt><dd>${value}</dd></div>`)}</dl>
</header>
<main>
<div class="verdict ${headline.tone}"><h2>${headlineText(headline)}</h2>
${headline.notes.map((note) => markup`<p>${capitalized(note)}.</p>`)}${explanation}</div>
${content}</main>
<footer>Made by tutti${footer}</footer>
${script ? markup`<script>${script}</script>\n` : null}</body>
</html>\n`.source.replace(proseAfterTag, joinUnits);
}
