import type { Markup } from '../../lib/escape/markup.ts';
import { pictureStyle } from '../picture/draw.ts';
import { colors } from '../series-colors.ts';

const palette = (scheme: 0 | 1): string =>
  Object.entries(colors)
    .map(([name, values]) => `.${name} { color: ${values[scheme]} }`)
    .join(' ');

const maxColumns = 16;
const cellLabels = Array.from({ length: maxColumns - 1 }, (_, at) => at + 2)
  .map((column) => `td:nth-child(${column})::before { content: var(--label${column}) }`)
  .join(' ');

export const style: Markup = {
  source: `
:root { color-scheme: light; --page: #f5f6f8; --card: #fff; --text: #181c25; --muted: #565e6d; --line: #dfe2e8;
  --good: #17753f; --warning: #935800; --bad: #c0272d; --link: #1d4ed8 }
${palette(0)}
@media screen and (prefers-color-scheme: dark) {
  :root { color-scheme: dark; --page: #0f1218; --card: #181c25; --text: #e8eaef; --muted: #a3abba; --line: #2d3442;
    --good: #58cd8b; --warning: #efb650; --bad: #ff8a8a; --link: #8ab8ff }
  ${palette(1)}
}
* { box-sizing: border-box }
body { max-width: 1440px; margin: 0 auto; padding: 12px clamp(12px, 3vw, 36px) 40px; background: var(--page);
  color: var(--text); font: 15px/1.5 system-ui, -apple-system, "Segoe UI", Roboto, sans-serif; overflow-wrap: anywhere }
h1 { margin: 0 0 6px; font-size: clamp(22px, 4vw, 26px); line-height: 1.2 }
h2 { margin: 26px 0 10px; font-size: 19px }
h3 { margin: 22px 0 8px; font-size: 15px }
p, dl, dd, figure, pre, ul { margin: 0 }
a { color: var(--link); text-decoration: none }
a:hover { text-decoration: underline }
nav { display: flex; flex-wrap: wrap; gap: 4px 20px; margin-top: 18px; font-size: 14px }
footer { margin-top: 24px }
dt, footer, .note { color: var(--muted); font-size: 13px }
.note { margin-top: 6px }
.facts { display: flex; flex-wrap: wrap; gap: 4px 26px; margin-bottom: 12px; font-size: 14px; line-height: 1.35 }
.verdict, .figures div, figure, .table, pre { border: 1px solid var(--line); border-radius: 8px; background: var(--card) }
.verdict { padding: 10px 18px; line-height: 1.4; border-left: 5px solid currentColor }
.verdict h2 { margin: 0 0 2px; font-size: clamp(18px, 3vw, 20px) }
.verdict p { color: var(--text) }
.verdict .note, .verdict ul { color: var(--muted); font-size: 13px }
.verdict ul { margin-top: 2px; padding-left: 20px }
.verdict dl { display: grid; grid-template-columns: max-content minmax(0, 1fr); gap: 4px 20px; align-items: baseline; margin-top: 6px; color: var(--text) }
.verdict dt { font-weight: 600 }
.verdict dd p + p { margin-top: 2px }
.verdict details { margin-top: 4px; color: var(--muted); font-size: 13px }
.good { color: var(--good) } .warning { color: var(--warning) } .bad { color: var(--bad) }
.figures { display: grid; grid-template-columns: repeat(6, 1fr); gap: 12px; margin-top: 12px }
.figures div { padding: 10px 14px }
.figures dd { font-size: clamp(18px, 2vw, 24px); font-weight: 600; white-space: nowrap }
.charts { display: flex; flex-wrap: wrap; gap: 12px }
.charts > * { flex: 1 1 40%; min-width: 0 }
@media (min-width: 1240px) { .charts:has(> :nth-child(5)) > * { flex-basis: 30% } }
.compared { display: grid; grid-template-columns: minmax(0, 1fr); gap: 12px }
@media (min-width: 1140px) { .compared { grid-template-columns: 660px minmax(0, 1fr) } }
figure { padding: 12px 14px }
.picture { margin-top: 12px }${pictureStyle}figcaption { display: flex; flex-wrap: wrap; gap: 0 12px; align-items: baseline; font-size: 13px }
.legend { margin-bottom: 8px; font-size: 13px }
.legend span, figcaption span span { margin-right: 6px; white-space: nowrap }
figcaption strong { margin-right: auto; font-size: 15px }
.plot { padding: 24px 14px 22px 42px; color: var(--muted) }
svg { display: block; overflow: visible; print-color-adjust: exact }
.lane { padding: 4px 14px 0 42px; color: var(--muted); font-size: 12px; overflow-wrap: anywhere }
.lane svg { display: block; border-bottom: 1px solid var(--line) }
section > figure { margin-bottom: 12px }
#thresholds .charts, #metrics .charts { margin-top: 12px }
.plot br { display: none }
.legend svg, figcaption svg { display: inline }
.tips rect:hover { fill-opacity: .15 }
.mark line { opacity: .7; pointer-events: none }
.mark text { fill: var(--text); font-weight: 600 }
/* The shadow at the right edge shows that there is more to scroll to. */
.table { overflow-x: auto; background: linear-gradient(to left, var(--card) 50%, transparent) right / 40px 100% no-repeat local,
  linear-gradient(to left, #8888, transparent) right / 16px 100% no-repeat, var(--card) }
.table + .table, .note + .table { margin-top: 12px }
table { width: 100%; border-collapse: collapse; font-size: 13px; font-variant-numeric: tabular-nums }
th, td { padding: 5px 12px; text-align: left; vertical-align: top; white-space: nowrap }
th { color: var(--muted); font-size: 13px; font-weight: 600 }
tbody td, tbody th { border-top: 1px solid var(--line) }
td svg { margin-top: 2px }
td.bad, td.warning, td.good { font-weight: 600 }
.long { min-width: 170px; white-space: normal }
.bar { width: 40%; min-width: 110px }
#splits td:has(> svg) { min-width: 260px; padding-right: 28px }
@media screen and (max-width: 1100px) { #splits td:has(> svg) { min-width: 170px } #splits text:nth-child(even) { display: none } }
#splits h2 + h3 { margin-top: 0 }
#splits thead svg { color: var(--muted) }
.n { width: 1%; text-align: right }
.rows .n { padding-left: 4px }
summary, button { cursor: pointer }
summary::marker { color: var(--muted) }
section { position: relative }
main > details, section > details { margin-top: 14px }
section > details > summary { margin-bottom: 10px }
summary h2 { display: inline; margin-left: 4px; font-size: 16px }
section > .rest { margin-top: 6px; font-size: 13px }
button { padding: 0; border: 0; background: none; color: inherit; font: inherit }
button:hover { text-decoration: underline }
section > button { position: absolute; top: 5px; right: 2px; color: var(--link); font-size: 14px }
[aria-sort] { color: var(--text) }
[aria-sort=descending] button::after { content: " \\2193" }
[aria-sort=ascending] button::after { content: " \\2191" }
.rows { container-type: inline-size }
[scope=row] { min-width: 220px; padding-left: calc(28px + var(--depth) * 18px); color: inherit; font: inherit; white-space: normal }
[scope=row] summary { list-style-position: outside }
[scope=row] small { margin-left: 4px; color: var(--muted); font-size: 12px; font-weight: 400 }
.rows tbody[data-rank] > :first-child:hover { background: #8881 }
.group > :first-child, .scenario > :first-child, .total > :first-child { background: #8881 }
:is(.group, .scenario, .total) > tr > [scope=row], .total > :first-child { font-weight: 600 }
.trend { width: 1% }
.sorted [scope=row] { padding-left: 28px }
.sorted .within { display: inline; color: var(--muted) }
.sorted :is(.group, .scenario) summary { list-style: none; cursor: auto }
.more > td { padding: 0; background: var(--page); white-space: normal }
/* The details keep the width of the window while the columns above them scroll. */
.more > td > div { position: sticky; left: 0; width: 100cqw; padding: 12px 14px 16px; contain: inline-size }
.more h3 { margin: 14px 0 6px; font-size: 13px }
.more > td > div > :first-child { margin-top: 0 }
.more .charts + p, .more .legend { margin: 10px 0 0 }
.more figcaption strong { font-size: 13px }
@media screen {
  tr:has(> th > details:not([open])) + .more { display: none }
  .tall { max-height: 90vh }
  .tall > table > thead { position: sticky; top: 0; z-index: 1; background: var(--card); box-shadow: 0 1px var(--line) }
}
pre { padding: 14px; font: 13px/1.5 ui-monospace, Menlo, Consolas, monospace; white-space: pre-wrap }
@media screen and (max-width: 860px) {
  .charts > * { flex-basis: 100% }
  .figures { grid-template-columns: repeat(3, 1fr); gap: 8px }
  .figures div { padding: 8px 10px }
}
/* On a phone, each row wraps and its cells carry their own labels, so that nothing needs scrolling. */
@media screen and (max-width: 520px) {
  .minor, .trend, td:empty, .table > table > thead:not(:has(button)) { display: none }
  table, thead, tbody, .verdict dl { display: block }
  .verdict dt { margin-top: 8px }
  tr { display: flex; flex-wrap: wrap; gap: 2px 14px; padding: 7px 10px; box-shadow: 0 -1px var(--line) }
  tr > :is(th, td), tr > .n, .rows .n { width: auto; min-width: 54px; padding: 0; border: 0; text-align: left; white-space: normal }
  .rows thead :is(th, .n) { min-width: 28px; line-height: 24px }
  thead tr::before { content: "Sort by"; color: var(--muted); line-height: 24px }
  tbody > tr > :first-child:not(.n), tr > .bar { width: 100%; font-weight: 600 }
  tbody > tr > [scope=row] { padding-left: calc(14px + var(--depth) * 8px) }
  td::before { display: block; color: var(--muted); font-size: 11px; font-weight: 400 }
  .n:first-child:is(td)::before { content: var(--label1) }
  ${cellLabels}
  .more { padding: 0 }
  .more > td > div { padding-inline: 8px; font-weight: 400 }
  .legend span, figcaption span span, .figures dd { display: inline-block; white-space: normal }
  .tall { max-height: none }
}
@media print {
  body { padding: 0; background: none; zoom: .72 }
  nav, section > button, .trend, .rest > summary { display: none }
  /* Chromium repeats the headings on each page, but not a button in them. */
  th button { display: contents }
  figure, tr:not(.more), .verdict { break-inside: avoid }
  h2, h3, summary { break-after: avoid }
  summary, [scope=row] summary { list-style: none }
  .table { overflow: visible; background: none; container-type: normal }
  /* Paper has the details of the steps that failed, and of the rows that the reader has opened. */
  tbody:not(.failing) > tr:has(> th > details:not([open])) + .more { display: none }
  .more > td { background: none }
  .more > td > div { position: static; width: auto }
  ::details-content { content-visibility: visible }
}
`,
};
