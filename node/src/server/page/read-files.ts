import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import module from 'node:module';
import { extname, posix } from 'node:path';
import { parentPort } from 'node:worker_threads';

/** A worker thread that reads the files of the live page, posts them, and ends. */

/** The page's files by URL path. Nothing else is served. */
export type PageFiles = ReadonlyMap<string, PageFile>;

interface PageFile {
  readonly text: string;
  readonly headers: Readonly<Record<string, string>> & { readonly etag: string };
}

/** node/src in a clone, node/dist in an installed package. */
const root = new URL('../../', import.meta.url);
const main = `web/main${extname(import.meta.url)}`;
const relativeImports = /^(?:import |(?:import|export)\s[^;'"]*?\bfrom )['"](\.[^'"]+)['"]/gm;
/** Matches the modules that the page imports only when they are needed. */
const lazyImports = /\bimport\(['"](\.[^'"]+)['"]\)/g;
const comments = /^ *(?:\/\*\*[^]*?\*\/|\/\/.*)/gm;
const icon = '/page/icon.svg';

const read = (url: URL | string): string => readFileSync(new URL(url), 'utf8');
const sha256 = (text: string): string => createHash('sha256').update(text).digest('base64');

function pageFiles(): PageFiles {
  const libraries = {
    preact: read(import.meta.resolve('preact')),
    'preact/hooks': read(import.meta.resolve('preact/hooks')),
    // uPlot's own module is not minified, and three times as large.
    uplot: `${read(import.meta.resolve('uplot/dist/uPlot.iife.min.js'))}\nexport default uPlot;`,
  };
  const scripts = new Map<string, string>();
  const imports: Record<string, string> = {};
  for (const [name, text] of Object.entries(libraries)) {
    imports[name] = `/page/packages/${name}.js`;
    scripts.set(imports[name], text.replace(/^\/\/# sourceMappingURL=.*$/m, ''));
  }
  addModule(main, scripts);
  const preloaded = [...scripts.keys()];
  for (const [path, text] of scripts)
    for (const [, name] of text.matchAll(lazyImports))
      addModule(posix.join(path, '..', name!).slice('/page/'.length), scripts);
  const importMap = JSON.stringify({ imports });
  const styles = read(import.meta.resolve('uplot/dist/uPlot.min.css')) + read(new URL('web/page.css', root));
  return new Map([
    ['/', file('text/html', html(importMap, preloaded), policy(importMap))],
    [icon, file('image/svg+xml', read(new URL('web/icon.svg', root)))],
    ['/page/page.css', file('text/css', withoutIndentation(styles))],
    ...[...scripts].map(([path, text]) => [path, file('text/javascript', text)] as const),
  ]);
}

/** Adds a module and all that it imports. */
function addModule(path: string, scripts: Map<string, string>): void {
  if (scripts.has(`/page/${path}`)) return;
  const source = read(new URL(path, root)).replace(comments, (comment) => comment.replace(/[^\n]/g, ''));
  // Stripping types and comments keeps their line breaks, so line numbers in the browser match the source.
  const text = path.endsWith('.ts') ? withoutTypes(source) : source;
  scripts.set(`/page/${path}`, withoutIndentation(text));
  for (const [, name] of text.matchAll(relativeImports)) addModule(posix.join(path, '..', name!), scripts);
}

/** Node.js replaces each type by as many spaces, which the browser need not download. */
const withoutTypes = (source: string): string =>
  module
    .stripTypeScriptTypes(source)
    .replace(/ {2,}/g, (spaces, at: number) => (source.startsWith(spaces, at) ? spaces : ' '))
    .replace(/ +$/gm, '');

/** Leaves a file unchanged if it may have a template literal of several lines, in which spaces matter. */
const withoutIndentation = (text: string): string =>
  text.split('\n').some((line) => line.split('`').length % 2 === 0) ? text : text.replace(/^ +/gm, '');

function file(type: string, text: string, allowed: readonly string[] = []): PageFile {
  const denied = ["default-src 'none'", "base-uri 'none'", "form-action 'none'", "frame-ancestors 'none'"];
  return {
    text,
    headers: {
      'content-type': `${type}; charset=utf-8`,
      'content-security-policy': [...denied, ...allowed].join('; '),
      'x-content-type-options': 'nosniff',
      'x-frame-options': 'DENY',
      // With no-referrer, browsers may send "Origin: null", which the API refuses.
      'referrer-policy': 'same-origin',
      'cache-control': 'no-cache',
      etag: `"${sha256(text)}"`,
    },
  };
}

/**
 * Allows the icon from any host. The page finds another node by loading that node's icon, and members may join at any
 * address after the page was loaded.
 */
const policy = (importMap: string): readonly string[] => [
  `script-src 'self' 'sha256-${sha256(importMap)}'`,
  "style-src 'self'",
  "connect-src 'self'",
  `img-src 'self' http://*:*${icon} https://*:*${icon}`,
];

/** Preloads the modules of the first view, which saves a distant browser a round trip for each level of imports. */
const html = (importMap: string, scripts: readonly string[]): string => `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>tutti</title>
<link rel="icon" href="${icon}">
<link rel="stylesheet" href="/page/page.css">
<script type="importmap">${importMap}</script>
${scripts.map((path) => `<link rel="modulepreload" href="${path}">`).join('\n')}
<script type="module" src="/page/${main}"></script>
</head>
<body><noscript>This page needs JavaScript. In a terminal, use tutti watch.</noscript></body>
</html>
`;

parentPort?.postMessage(pageFiles());
