import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';

/** Replaces a text in a source file. */
export type Edit = readonly [file: string, text: string, replacement: string];

/** Brings back the fault that a fix has mended, with `editWhileLoading`. */
export function undo(fixes: Readonly<Record<string, { readonly edits: readonly Edit[] }>>, name: string): void {
  const fix = fixes[name];
  assert.ok(fix !== undefined, `expected one of ${Object.keys(fixes).join(', ')}`);
  editWhileLoading(fix.edits);
}

/** Edits the source as it is loaded, so call this first. Throws if an edit no longer fits its file. */
export function editWhileLoading(edits: readonly Edit[]): void {
  const sources = editedSources(edits);
  registerHooks({
    load: (url, context, next) => ({ ...next(url, context), ...(sources.has(url) && { source: sources.get(url)! }) }),
  });
}

/** Returns the edited files by their URLs. Throws if an edit no longer fits. */
export function editedSources(edits: readonly Edit[]): ReadonlyMap<string, string> {
  const sources = new Map<string, string>();
  for (const [file, text, replacement] of edits) {
    const url = new URL(`../../${file}`, import.meta.url);
    const source = sources.get(url.href) ?? readFileSync(url, 'utf8');
    assert.ok(source.includes(text), `${file} no longer has: ${text}`);
    sources.set(url.href, source.replace(text, replacement));
  }
  return sources;
}
