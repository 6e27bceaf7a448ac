import { headerProblem } from './headers.ts';
import { planLimits } from './limits.ts';
import type { Finding, Path } from './problems.ts';
import { at, entriesAt, listAt } from './raw-values.ts';

const bodies = ['body', 'bodySize', 'bodyFile', 'json', 'form', 'multipart'];

export function requestFindings(request: unknown, path: Path): readonly Finding[] {
  const [first, ...others] = bodies.filter((key) => at(request, key) !== undefined);
  const findings = others.map((key): Finding => ({
    path: [...path, key],
    at: 'key',
    message: `cannot be combined with ${first!}; remove one of them`,
  }));
  listAt(request, 'multipart').forEach((part, index) => {
    const hasFile = at(part, 'file') !== undefined;
    if (hasFile !== (at(part, 'value') !== undefined)) return;
    const message = hasFile ? 'has both a value and a file; remove one of them' : 'needs a "value" or a "file"';
    findings.push({ path: [...path, 'multipart', index], message });
  });
  const seen = new Set<string>();
  const entries = entriesAt(request, 'headers');
  if (entries.length > planLimits.itemsPerList) {
    findings.push({
      path: [...path, 'headers'],
      at: 'key',
      message: `has more than ${planLimits.itemsPerList} headers; remove some`,
    });
    return findings;
  }
  for (const [name, value] of entries) {
    const headerPath = [...path, 'headers', name];
    const problem = headerProblem(name, typeof value === 'string' ? value : '');
    if (problem !== null) findings.push({ path: headerPath, at: 'key', message: problem });
    if (name.toLowerCase() === 'content-type' && at(request, 'multipart') !== undefined) {
      const message = 'tutti sets this header for a multipart form, because it says where each part ends; remove it';
      findings.push({ path: headerPath, at: 'key', message });
    }
    if (seen.has(name.toLowerCase())) {
      findings.push({
        path: headerPath,
        at: 'key',
        message: 'repeats a header above (letter case does not matter); remove one of them',
      });
    }
    seen.add(name.toLowerCase());
  }
  return findings;
}

/** A text of the document that can contain variables. */
export interface PlacedTemplate {
  readonly path: Path;
  readonly text: string;
  /** Whether the text is a key or a value of the document. The default is a value. */
  readonly at?: 'key' | 'value';
  readonly isRegex?: boolean;
}

/** Lists the texts of a request that can contain variables. */
export function requestTemplates(request: unknown, path: Path): readonly PlacedTemplate[] {
  const plain = ['path', 'body', 'queryParams', 'headers'].flatMap((key) => textsIn(at(request, key), [...path, key]));
  const parts = listAt(request, 'multipart').flatMap((part, index) =>
    ['name', 'value', 'filename'].flatMap((key) => textsIn(at(part, key), [...path, 'multipart', index, key])),
  );
  const withNames = ['json', 'form'].flatMap((key) => textsIn(at(request, key), [...path, key], true));
  return [...plain, ...withNames, ...parts];
}

/** Lists the texts in a value of the document, whatever its depth. */
export function textsIn(value: unknown, path: Path, withNames = false): readonly PlacedTemplate[] {
  if (typeof value === 'string') return [{ path, text: value }];
  if (typeof value !== 'object' || value === null) return [];
  const isList = Array.isArray(value);
  return Object.entries(value).flatMap(([key, child]) => {
    const place = [...path, isList ? Number(key) : key];
    const name: readonly PlacedTemplate[] = withNames && !isList ? [{ path: place, text: key, at: 'key' }] : [];
    return [...name, ...textsIn(child, place, withNames)];
  });
}
