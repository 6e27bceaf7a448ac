import { parse as parseYaml } from 'yaml';
import { TuttiError } from '../lib/errors.ts';
import { recordOf } from './texts.ts';

export type Format = 'HAR' | 'curl' | 'OpenAPI' | 'Postman';

/** Parsing YAML takes a hundred times its size in memory. */
const maxYamlBytes = 10 * 1024 * 1024;

const refuse = (message: string): TuttiError => new TuttiError('PLAN_INVALID', message);

/** Tells the format of a file and parses it. Throws PLAN_INVALID, with the cause, if it is none of the formats. */
export function recognize(file: string): { readonly format: Format; readonly content: unknown } {
  const text = file.replace(/^\ufeff/, '');
  if (text.trim() === '') throw refuse('it is empty');
  const isDocument = /^\s*[[{]/.test(text) || /^["']?(?:openapi|swagger)["']? *:/m.test(text);
  if (!isDocument && /^[ \t]*(?:\$ )?curl(?:\.exe)?\s/im.test(text)) return { format: 'curl', content: text };
  const content = recordOf(isDocument ? parseDocument(text) : null);
  if (Array.isArray(recordOf(content.log).entries)) return { format: 'HAR', content };
  if ('openapi' in content || 'swagger' in content) return { format: 'OpenAPI', content };
  // Postman's API wraps what its app exports.
  const collection = recordOf(content.collection ?? content);
  if (Array.isArray(collection.item)) return { format: 'Postman', content: collection };
  if (Array.isArray(content.values))
    throw refuse('it is a Postman environment; import the collection, with this file as --environment');
  if (Array.isArray(content.requests))
    throw refuse('it is a Postman collection of version 1; export it as version 2.1');
  throw refuse('it is not a HAR file, a curl command, an OpenAPI document or a Postman collection');
}

function parseDocument(text: string): unknown {
  const isJson = /^\s*[[{]/.test(text);
  if (!isJson && text.length > maxYamlBytes)
    throw refuse(`it has more than ${maxYamlBytes / 1024 ** 2} MiB, the limit for YAML; convert it to JSON`);
  try {
    return isJson
      ? JSON.parse(text)
      : parseYaml(text, { uniqueKeys: false, merge: true, logLevel: 'error', maxAliasCount: 10_000 });
  } catch (error) {
    // The rest of the message quotes the file, which may have a password there.
    const [place = ''] =
      / at (?:position|line) \d+(?:, column \d+| \(line \d+ column \d+\))?/.exec((error as Error).message) ?? [];
    throw refuse(`it is not valid ${isJson ? 'JSON' : 'YAML'}${place}; is it complete?`);
  }
}
