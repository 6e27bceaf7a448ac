import { defaultHeaders, headerProblem } from '../../../syntax/values/headers.ts';
import { planLimits } from '../../limits.ts';
import { type Violation, type Path, atKey, missing } from '../../problems.ts';
import { type StepDraft, keysIn } from '../../draft/draft.ts';

const bodies = ['body', 'bodySize', 'bodyFile', 'json', 'form', 'multipart', 'bodyTemplate'] as const;

/** `generalHeaders` are the names of the headers that `config` adds to each request, in lower case. */
export function requestViolations(
  request: StepDraft['request'],
  path: Path,
  generalHeaders: readonly string[],
): readonly Violation[] {
  const [first, ...others] = keysIn(request, bodies);
  const violations = others.map((key) =>
    atKey([...path, key], `cannot be combined with ${first!}; remove one of them`),
  );
  // curl sends a body with POST, so a silent GET would not be what its users expect.
  if (first !== undefined && request?.method === undefined)
    violations.push(
      missing([...path, 'method'], 'a request with a body needs one, so add "method: POST" or another method'),
    );
  if (request?.rawPath === true && !/^(?:\/|\$\{)/.test(request.path ?? '/'))
    violations.push({ path: [...path, 'path'], message: 'must begin with "/", because rawPath appends it to baseUrl' });
  (request?.multipart ?? []).forEach((part, index) => {
    const sources = keysIn(part, ['value', 'each', 'file']).map((key) => (key === 'each' ? '"each"' : `a ${key}`));
    if (sources.length === 1) return;
    const message =
      sources.length === 0
        ? 'needs a "value" or a "file"'
        : `has both ${sources[0]!} and ${sources[1]!}; remove one of them`;
    violations.push({ path: [...path, 'multipart', index], message });
  });
  const entries = Object.entries(request?.headers ?? {});
  for (const [name, value] of entries.slice(0, planLimits.itemsPerList)) {
    const headerPath = [...path, 'headers', name];
    const lowerName = name.toLowerCase();
    if (lowerName === 'content-type' && request?.multipart !== undefined) {
      const message = 'tutti sets this header for a multipart form, because it says where each part ends; remove it';
      violations.push(atKey(headerPath, message));
    }
    if (value === null && !generalHeaders.includes(lowerName) && !defaultHeaders.includes(lowerName)) {
      // In { Cookie: a,b } YAML reads b as a name of its own, so the name may be part of a secret.
      const message =
        'a name here has no value; add one, or put text that contains a comma in quotes (null leaves out a header of customHeaders, but this header is not there)';
      violations.push({ path: headerPath, shownPath: [...path, 'headers'], at: 'key', message });
    }
  }
  return [...violations, ...headerViolations(entries, [...path, 'headers'])];
}

/** Checks the entries of a mapping of headers. */
export function headerViolations(entries: readonly (readonly [string, unknown])[], path: Path): readonly Violation[] {
  if (entries.length > planLimits.itemsPerList)
    return [atKey(path, `has more than ${planLimits.itemsPerList} headers; remove some`)];
  const names = entries.map(([name]) => name.toLowerCase());
  return entries.flatMap(([name, value], index) => {
    const isRepeated = names.indexOf(names[index]!) < index;
    const problems = [
      headerProblem(name, typeof value === 'string' ? value : ''),
      isRepeated ? 'repeats a header above (letter case does not matter); remove one of them' : null,
    ];
    return problems.flatMap((message): Violation[] => (message === null ? [] : [atKey([...path, name], message)]));
  });
}
