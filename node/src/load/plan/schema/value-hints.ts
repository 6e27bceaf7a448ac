import { nearest } from '../../../lib/text/nearest.ts';
import { translateThresholds } from '../other-tools/thresholds.ts';
import { ourChoicesFor, ourKeysFor } from '../other-tools/words.ts';
import type { Path } from '../problems.ts';
import { isMapping } from '../resolve/fields.ts';
import { type JsonSchema, schemaAt, typesOf } from './json-schema.ts';

/** Valid values by their key. For a list, the example is one item. */
const examples = new Map(
  Object.entries({
    config: "{ baseUrl: 'https://shop.example', duration: 1m }",
    load: '{ model: rps, target: 10 }',
    stages: '{ target: 10, duration: 5s }',
    scenarios: '{ name: browse, steps: [{ request: { path: /items } }] }',
    steps: '{ request: { path: /items } }',
    request: '{ method: GET, path: /items }',
    headers: '{ Accept: application/json }',
    customHeaders: '{ Accept: application/json }',
    queryParams: '{ page: 2 }',
    variables: '{ page: 2 }',
    auth: "{ type: bearer, token: '${env.TOKEN}' }",
    assertions: '{ type: statusCode, expected: 200 }',
    extract: '{ type: jsonPath, name: id, jsonPath: $.id }',
    thresholds: '{ metric: responseTime, expect: p95 < 500ms }',
    thinkTime: '{ min: 1s, max: 3s }',
    repeat: '{ times: 3 }',
    cache: '{ ttl: 5m }',
    splitBy: '{ instance: { header: X-Served-By } }',
    dataFile: '{ path: accounts.csv }',
  }),
);

/** Returns a valid value for the field at `path` as YAML, or null if there is no example. */
export function exampleFor(path: Path, root: unknown): string | null {
  const keyAt = path.findLastIndex((part) => typeof part === 'string');
  const key = String(path[keyAt]);
  const example = examples.get(key);
  // A name that the user chose, or the `config` of a scenario, only looks like one of these keys.
  const isOurKey =
    schemaAt(path.slice(0, keyAt), root)?.properties?.[key] !== undefined && (key !== 'config' || keyAt === 0);
  if (example === undefined || !isOurKey) return null;
  return schemaAt(path, root)?.type === 'array' ? `[${example}]` : example;
}

/** Returns the choice that a misspelled word, or the word of another tool, stands for. Returns null if there is none. */
export function meantChoice(written: unknown, choices: readonly string[]): string | null {
  if (typeof written !== 'string') return null;
  return ourChoicesFor(written)?.find((each) => choices.includes(each)) ?? nearest(written, choices);
}

/** Says how to write a value that does not fit the field at `path`. Returns null unless the field would accept the result. */
export function valueHint(path: Path, root: unknown, input: unknown): string | null {
  const schema = schemaAt(path, root) ?? {};
  const hint = hintOfKey(path, schema, input) ?? (typeof input === 'object' ? shapeHint : scalarHint)(schema, input);
  const example = exampleFor(path, root);
  return hint ?? (example === null ? null : `write, for example, ${example}`);
}

function hintOfKey(path: Path, schema: JsonSchema, input: unknown): string | null {
  if (schema.mask === 'expression') return 'put it in quotes';
  const [parent, key] = [path.at(-2), path.at(-1)];
  if (parent === 'request' && key === 'form' && typeof input === 'string')
    return 'write { name: value }, or send the text as "body"';
  if (parent === 'request' && key === 'body' && typeof input === 'object')
    return 'to send it as JSON, write "json" instead of "body", or "form" for a form';
  if (parent === 'config' && key === 'cookies' && typeof input === 'boolean')
    return input
      ? 'to let each user keep its cookies, write perUser'
      : 'to start each iteration without cookies, write perIteration';
  if (parent === 'config' && key === 'splitBy' && (input === false || /^(?:none|off|no)$/i.test(String(input))))
    return 'to switch the default splits off, write "defaultSplits: false" instead';
  const thresholds = path[0] === 'thresholds' && path.length <= 2 ? translateThresholds(input) : null;
  if (thresholds === null) return null;
  return path.length === 1 ? `write [${thresholds.join(', ')}]` : `write ${thresholds.join(' and ')}`;
}

function scalarHint(schema: JsonSchema, input: unknown): string | null {
  const text = String(input).trim();
  if (schema.type === 'boolean') {
    if (text === 'true' || text === 'false') return 'remove the quotes';
    return /^(?:true|yes|on|1)$/i.test(text) ? 'write true' : /^(?:false|no|off|0)$/i.test(text) ? 'write false' : null;
  }
  if (typeof input !== 'string')
    return schema.type === 'string' && schema.hasSyntax !== true && schema.enum === undefined
      ? 'put it in quotes'
      : null;
  return /^-?\d+(\.\d+)?$/.test(text) && takesNumber(schema, Number(text)) ? 'remove the quotes' : null;
}

function takesNumber(schema: JsonSchema, number: number): boolean {
  const { type, anyOf, minimum = -Infinity, exclusiveMinimum = -Infinity, maximum = Infinity } = schema;
  if (anyOf !== undefined) return anyOf.some((each) => takesNumber(each, number));
  const hasType = type === 'number' || (type === 'integer' && Number.isInteger(number));
  const isInRange = number >= minimum && number > exclusiveMinimum && number <= maximum;
  return hasType && isInRange && (schema.const ?? number) === number;
}

/** Finds a list that is meant as a mapping, and the reverse. */
function shapeHint(schema: JsonSchema, input: unknown): string | null {
  if (!Array.isArray(input)) return schema.items && resembles(input, schema.items) ? 'begin each item with "- "' : null;
  if (input.length === 0 || !input.every((item) => resembles(item, schema))) return null;
  const keys = input.flatMap((item: object) => Object.keys(item));
  // A list of { name, value } would become two headers, which are called "name" and "value".
  return new Set(keys).size < keys.length || keys.includes('value') ? null : 'remove the "-" or the brackets';
}

/** Returns whether a value is a mapping with a key that the schema takes, under our name or that of another tool. */
function resembles(value: unknown, schema: JsonSchema): boolean {
  const branches = schema.oneOf ?? schema.anyOf;
  if (branches !== undefined) return branches.some((branch) => resembles(value, branch));
  if (!isMapping(value) || !typesOf(schema).includes('object')) return false;
  const { properties, additionalProperties: entry } = schema;
  if (properties === undefined)
    return !entry || entry.type !== 'object' || Object.values(value).every((each) => resembles(each, entry));
  return Object.keys(value).some((key) =>
    [key, ...(ourKeysFor(key) ?? [])].some((each) => Object.hasOwn(properties, each)),
  );
}
