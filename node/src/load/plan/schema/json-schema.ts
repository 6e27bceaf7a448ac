import * as z from 'zod';
import { sizeSyntax } from '../../../lib/text/units.ts';
import type { Path } from '../problems.ts';
import type { Mask } from '../mask.ts';
import { shareSyntax } from './fields.ts';
import { planSchema } from './schema.ts';

/** The part of JSON Schema (2020-12) that zod generates for the plan. */
export interface JsonSchema {
  readonly $ref?: string;
  readonly $defs?: Readonly<Record<string, JsonSchema>>;
  readonly title?: string;
  readonly description?: string;
  readonly type?: string | readonly string[];
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
  readonly items?: JsonSchema;
  readonly additionalProperties?: JsonSchema | false;
  readonly anyOf?: readonly JsonSchema[];
  readonly oneOf?: readonly JsonSchema[];
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly minimum?: number;
  readonly exclusiveMinimum?: number;
  readonly maximum?: number;
  readonly maxLength?: number;
  readonly default?: unknown;
  readonly mask?: Mask;
  readonly hasSyntax?: true;
  readonly namesFile?: true;
  readonly takesVariable?: true;
}

const variablePattern = String.raw`\$\{`;

/** Returns the JSON Schema of a plan for editors (docs/plan.schema.json) and for the reference page. */
export function jsonSchema(): JsonSchema {
  const schema = z.toJSONSchema(planSchema, {
    io: 'input',
    override({ jsonSchema: field, zodSchema }) {
      // zod drops the examples of a field that is transformed, but editors offer them as completions.
      const { examples } = z.globalRegistry.get(zodSchema) ?? {};
      if (Array.isArray(examples)) field.examples = examples;
      delete field['mask'];
      delete field['hasSyntax'];
      delete field['namesFile'];
      if (field['takesVariable'] === true)
        Object.assign(field, { type: [...new Set([field.type, 'string'].flat())], pattern: variablePattern });
      delete field['takesVariable'];
    },
  }) as JsonSchema;
  return JSON.parse(JSON.stringify(schema), (key, value: unknown) => {
    if (key === 'properties') Object.values(value as Record<string, JsonSchema>).forEach(allowVariables);
    if ((key === 'items' || key === 'additionalProperties') && value !== false) allowVariables(value as JsonSchema);
    return value;
  }) as JsonSchema;
}

/** Lets a figure be a text with `${...}`. zod never sees such a text, because its value is filled in before. */
function allowVariables(field: JsonSchema): void {
  const pattern = variablePattern;
  const takesText = (field.anyOf ?? [field]).some(
    (each) => typesOf(each).includes('string') && each.const === undefined,
  );
  if (!isFigure(field) || takesText) return;
  const { anyOf } = field;
  Object.assign(
    field,
    anyOf ? { anyOf: [...anyOf, { type: 'string', pattern }] } : { type: [...typesOf(field), 'string'], pattern },
  );
}

/** Lists the types of JSON that a field takes. */
export const typesOf = ({ type = [], anyOf = [] }: JsonSchema): readonly string[] =>
  [type, ...anyOf.map(typesOf)].flat();

/** Returns whether a field takes a number, a share, a duration, a size or a switch, and so may use the plan's variables. */
export function isFigure(field: JsonSchema): boolean {
  const types = typesOf(field);
  // A field that takes any scalar is text, such as the value of a header.
  if (types.includes('boolean')) return !types.includes('string');
  return types.includes('number') || types.includes('integer') || [sizeSyntax, shareSyntax].includes(field.title ?? '');
}

let annotated: JsonSchema | null = null;

/**
 * Returns the JSON Schema with the keywords of tutti, which editors would not know. Masks and messages come from it. It
 * has cycles in place of references.
 */
export const annotatedSchema = (): JsonSchema =>
  (annotated ??= withoutReferences(z.toJSONSchema(planSchema, { io: 'input' }) as JsonSchema));

function withoutReferences(schema: JsonSchema): JsonSchema {
  const references: JsonSchema[] = [];
  const collect = (value: unknown): void => {
    if (typeof value !== 'object' || value === null) return;
    if ('$ref' in value) references.push(value as JsonSchema);
    Object.values(value).forEach(collect);
  };
  collect(schema);
  for (const reference of references) Object.assign(reference, schema.$defs![reference.$ref!.split('/').at(-1)!]);
  return schema;
}

/** Returns the schema of the field that `path` leads to in `root`, or null if there is none. */
export function schemaAt(path: Path, root: unknown): JsonSchema | null {
  let schema: JsonSchema | null = annotatedSchema();
  let value: unknown = root;
  for (const part of path) {
    schema = branchOf(schema, value);
    const child: JsonSchema | false | undefined =
      typeof part === 'number' ? itemsOf(schema) : (schema.properties?.[part] ?? schema.additionalProperties);
    if (!child) return null;
    schema = child;
    value = typeof value === 'object' && value !== null ? (value as Record<string | number, unknown>)[part] : undefined;
  }
  const branch = branchOf(schema, value);
  return branch.title === undefined && schema.title !== undefined ? { ...branch, title: schema.title } : branch;
}

/** Returns the schema of the items of a field that takes a list, possibly among other types. */
export const itemsOf = ({ items, anyOf }: JsonSchema): JsonSchema | undefined =>
  items ?? anyOf?.find((each) => each.items !== undefined)?.items;

/** Lists the values that a discriminated union accepts for its discriminator, such as statusCode and responseTime. */
export function optionsOf(schema: JsonSchema | null, discriminator: string): readonly string[] {
  return (schema?.oneOf ?? []).map((option) => String(option.properties?.[discriminator]?.const));
}

/**
 * Selects the branch of a union that a mapping belongs to, by its `type` or `model` if the union has one. Returns the
 * schema itself if there is no such branch.
 */
export function branchOf(schema: JsonSchema, value: unknown): JsonSchema {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return schema;
  const options = schema.oneOf ?? schema.anyOf ?? [];
  const branch = options.find(({ properties, additionalProperties }) => {
    if (properties === undefined) return additionalProperties !== undefined;
    const constants = Object.entries(properties).filter(([, property]) => property.const !== undefined);
    return constants.every(([key, property]) => (value as Record<string, unknown>)[key] === property.const);
  });
  return branch ?? schema;
}
