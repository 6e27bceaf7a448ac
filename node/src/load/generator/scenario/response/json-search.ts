import { JsonDocument } from './json-document.ts';
import { compileJsonPath, type JsonNode } from './json-path.ts';
import type { ResponseView } from './response-view.ts';

/** The nodes that a JSONPath has found, and the document that gives their text. */
interface JsonMatches {
  readonly json: JsonDocument;
  readonly nodes: readonly JsonNode[];
}

/**
 * Returns null if the body is not JSON, or if a variable in the path has no usable value; `Variables.problem` then says
 * why. Throws LimitExceeded if the search takes too much work.
 */
type JsonSearch = (view: ResponseView) => JsonMatches | null;

const noMatches: JsonMatches = { json: JsonDocument.parse('null')!, nodes: [] };

/** Compiles a JSONPath for responses. A path of names and indexes parses only the value that it finds in the bytes. */
export function compileJsonSearch(text: string): JsonSearch {
  const pathFor = compileJsonPath(text);
  // If the step parses its bodies anyway, as for an expression or a filter, scanning them first only adds work.
  let isWorthScanning = true;
  const stopScanning = (): void => void (isWorthScanning = false);
  return (view) => {
    const path = pathFor(view.variables);
    if (path === null) return null;
    const scanned = path.segments !== null && isWorthScanning ? view.scanJson(stopScanning) : null;
    if (scanned !== null) {
      const found = scanned.textAt(path.segments!);
      if (found === null) return noMatches;
      // The same holds for a value that makes up most of the body.
      if (found.length > scanned.length / 2) stopScanning();
      const json = JsonDocument.parse(found)!;
      return { json, nodes: [{ value: json.value, path: [] }] };
    }
    const { json } = view;
    return json === null ? null : { json, nodes: path.find(json.value) };
  };
}
