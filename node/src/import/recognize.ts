import { isNestedDeeper } from '../lib/text/json-depth.ts';
import { planLimits } from '../load/plan/limits.ts';
import { otherLogRemedy } from './log/other-logs.ts';
import { parseLenientJson, parseLenientYaml } from './pasted/documents.ts';
import { isCurl, isDocument, isJson, withoutWrapping } from './pasted/wrapping.ts';
import { refuse } from './reader.ts';
import { recordOf } from './text/json.ts';

export type Format = 'HAR' | 'curl' | 'OpenAPI' | 'Postman';

/** Parsing YAML takes a hundred times its size in memory. */
const maxYamlBytes = 10 * 1024 * 1024;

/**
 * Detects the format of a file and parses it, even if it was pasted from a web page or a word processor. Throws
 * PLAN_INVALID with the cause if the format is unknown.
 */
export function recognize(file: string): { readonly format: Format; readonly content: unknown } {
  const text = withoutWrapping(file);
  if (text.trim() === '') throw refuse(file.trim() === '' ? 'it is empty' : 'it has nothing but comments');
  if (!isDocument(text) && isCurl(text)) return { format: 'curl', content: text };
  const content = recordOf(isDocument(text) ? parseDocument(text) : null);
  if (Array.isArray(recordOf(content.log).entries)) return { format: 'HAR', content };
  if ('openapi' in content || 'swagger' in content) return { format: 'OpenAPI', content };
  // Postman's API wraps the collection in an object, whereas its app exports the collection itself.
  const collection = recordOf(content.collection ?? content);
  if (Array.isArray(collection.item)) return { format: 'Postman', content: collection };
  if (Array.isArray(content.values))
    throw refuse('it is a Postman environment; import the collection, with this file as --environment');
  if (Array.isArray(content.requests))
    throw refuse('it is a Postman collection of version 1; export it as version 2.1');
  const [before] = /^\s*[^\s{][^{]*\n(?=\s*\{\s*")/.exec(text.slice(0, 2000)) ?? [];
  if (before !== undefined)
    throw refuse(`it has other text before the JSON in line ${before.split('\n').length}; remove that text`);
  throw refuse(
    `it is not a HAR file, a curl command, an OpenAPI document or a Postman collection. If it is a log: ${otherLogRemedy}`,
  );
}

function parseDocument(text: string): unknown {
  if (isJson(text) && isNestedDeeper(text, planLimits.jsonDepth))
    throw refuse(`it is nested more than ${planLimits.jsonDepth} levels deep; remove the deepest part`);
  if (isJson(text)) return parseLenientJson(text);
  if (text.length > maxYamlBytes)
    throw refuse(`it has more than ${maxYamlBytes / 1024 ** 2} MiB, the limit for YAML; convert it to JSON`);
  return parseLenientYaml(text);
}
