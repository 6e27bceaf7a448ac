import { isDeepStrictEqual } from 'node:util';
import { jsonSchema, type JsonSchema } from '../../../node/src/load/plan/schema/json-schema.ts';
import { notSupported } from '../../../node/src/load/plan/schema/not-supported.ts';
import { table } from './table.ts';

const introduction = `# Keys of a plan

\`npm run docs\` generates this page from the schema of a [plan](plan.md). Keys without "required" are optional. A template may contain
[variables](data.md#variables) and [expressions](expressions.md). [Durations and sizes](plan.md#durations-and-sizes) have units. A scalar is text,
a number, true or false.`;

interface Mapping {
  readonly place: string;
  readonly schema: JsonSchema;
}

/** Returns the page of keys: a table for each different mapping of a plan, and one for the keys that are not supported yet. */
export function planKeysPage(): string {
  const root = jsonSchema();
  const found = [...mappings(root, ''), ...mappings(root.$defs!['step']!, 'steps[]')];
  const distinct = [...Map.groupBy(found, ({ schema }) => contentOf(schema)).values()].map(([first]) => first!);
  const sections = distinct.map(
    ({ place, schema }) => `## ${place === '' ? 'The plan' : `\`${place}\``}\n\n${section(schema, distinct)}`,
  );
  const byRemedy = Map.groupBy(notSupported, ({ instead }) => instead);
  const refused = [...byRemedy].map(([instead, keys]) => [keys.map(({ at }) => `\`${at}\``).join(', '), instead]);
  return [introduction, ...sections, '## Not supported yet', table(['key', 'instead'], refused)].join('\n\n');
}

const contentOf = ({ properties, oneOf }: JsonSchema): string => JSON.stringify(properties ?? oneOf);
const anchorOf = ({ place }: Mapping): string => `#${place.replaceAll(/\W/g, '').toLowerCase()}`;

/** Describes a mapping. If it only adds keys to another mapping, it refers to that one for the rest. */
function section(schema: JsonSchema, all: readonly Mapping[]): string {
  const own = schema.properties ?? {};
  const base = all.find(({ schema: other }) => {
    const keys = Object.entries(other.properties ?? {});
    return other !== schema && keys.length > 0 && keys.every(([key, value]) => isDeepStrictEqual(own[key], value));
  });
  if (base === undefined) return keysTable(schema, all);
  const properties = Object.fromEntries(Object.entries(own).filter(([key]) => !(key in base.schema.properties!)));
  return `Also takes the keys of [\`${base.place}\`](${anchorOf(base)}).\n\n${keysTable({ ...schema, properties }, all)}`;
}

/** The keys of a mapping. If its `type` or `model` decides which keys it has, that comes first in each row. */
function keysTable(schema: JsonSchema, all: readonly Mapping[]): string {
  if (schema.oneOf === undefined) return table(['key', 'value', 'meaning'], keyRows(schema, all));
  const discriminator = discriminatorOf(schema.oneOf[0]!);
  const rows = schema.oneOf.flatMap((branch) => {
    const value = `\`${String(branch.properties![discriminator]!.const)}\``;
    const about = branch.description === undefined ? [] : [[value, '', '', branch.description]];
    return [...about, ...keyRows(branch, all).map((row) => [value, ...row])];
  });
  // A key that several branches share is listed once, at its last place.
  const sharing = ([, ...row]: readonly string[]): readonly string[][] =>
    rows.filter(([, ...other]) => other.join() === row.join());
  const merged = rows
    .filter((row) => sharing(row).at(-1) === row)
    .map((row) => {
      const values = sharing(row).map(([value]) => value);
      return [values.length === schema.oneOf!.length ? 'any' : values.join(', '), ...row.slice(1)];
    });
  return table([`\`${discriminator}\``, 'key', 'value', 'meaning'], merged);
}

function keyRows(schema: JsonSchema, all: readonly Mapping[]): readonly (readonly string[])[] {
  const keys = Object.entries(schema.properties ?? {}).filter(([, property]) => property.const === undefined);
  return keys.map(([key, property]) => {
    const note = schema.required?.includes(key) === true ? '; required' : defaultOf(property);
    return [`\`${key}\``, `${linkedExpectation(property, all)}${note}`, property.description ?? ''];
  });
}

function discriminatorOf(branch: JsonSchema): string {
  return Object.entries(branch.properties ?? {}).find(([, property]) => property.const !== undefined)![0];
}

/** Finds all mappings at and below a place, in the order of the schema. */
function* mappings(schema: JsonSchema, place: string): IterableIterator<Mapping> {
  if (schema.oneOf !== undefined || schema.properties !== undefined) yield { place, schema };
  if (schema.items !== undefined) yield* mappings(schema.items, `${place}[]`);
  // A field of a form may be a mapping with `each`, which the description of the form explains.
  if (typeof schema.additionalProperties === 'object' && schema.additionalProperties.anyOf === undefined)
    yield* mappings(schema.additionalProperties, `${place}.NAME`);
  for (const branch of schema.anyOf ?? []) yield* mappings(branch, place);
  for (const { properties = {} } of schema.oneOf ?? [schema])
    for (const [key, child] of Object.entries(properties))
      yield* mappings(child, place === '' ? key : `${place}.${key}`);
}

/** What a value must be. If it has keys of its own, a link to their table replaces the mention of them. */
function linkedExpectation(property: JsonSchema, all: readonly Mapping[]): string {
  const [inner] = mappings(property, '');
  if (inner === undefined) return expectation(property);
  const described = all.find(({ schema }) => contentOf(schema) === contentOf(inner.schema))!;
  return `[${expectation(property).replace(/ with .*/, '')}](${anchorOf(described)})`;
}

/** Shortens the title that error messages use: common kinds of values need no example here. */
function expectation({ title = '', maxLength }: JsonSchema): string {
  const short = title
    .replace(/^(an? (?:duration|size|JSONPath|XPath|path)) such as .*/, '$1')
    .replace('text, a number, true or false', 'a scalar')
    .replace(/ of (?:header )?names to [\w ]+/, '');
  return short === 'text' && maxLength !== undefined ? `text of up to ${maxLength} characters` : short;
}

function defaultOf({ default: value }: JsonSchema): string {
  const isEmpty = value === undefined || (typeof value === 'object' && Object.keys(value ?? {}).length === 0);
  return isEmpty ? '' : `; default \`${typeof value === 'string' ? value : JSON.stringify(value)}\``;
}
