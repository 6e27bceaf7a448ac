import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { annotatedSchema, type JsonSchema } from '../../../../node/src/load/plan/schema/json-schema.ts';
import { notSupported } from '../../../../node/src/load/plan/schema/not-supported.ts';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';
import { builtinVariables } from '../../../../node/src/load/syntax/template.ts';

const page = readFileSync('docs/reference/plan-keys.md', 'utf8');

/** Lists every key of the schema with its path. Items and branches of a union belong to the path of their key. */
function* keysOf(schema: JsonSchema, place = ''): IterableIterator<readonly [string, JsonSchema]> {
  // Steps hold steps.
  if (/\[\]\.steps\[\]\.(?:steps|else|parallel)$|^\.(?:setup|teardown)$|\.(?:onStart|finally|onStop)$/.test(place))
    return;
  for (const branch of [...(schema.oneOf ?? []), ...(schema.anyOf ?? [])]) yield* keysOf(branch, place);
  if (schema.items !== undefined) yield* keysOf(schema.items, `${place}[]`);
  for (const [key, child] of Object.entries(schema.properties ?? {})) {
    yield [`${place}.${key}`, child];
    yield* keysOf(child, `${place}.${key}`);
  }
}

describe.each([...keysOf(annotatedSchema())])('the key %s', (place, schema) => {
  test('has a title and a description, and is on the page', () => {
    const name = place.split('.').at(-1)!;
    if (schema.const !== undefined) {
      expect(page).toContain(`| \`${schema.const as string}\``);
      return;
    }
    expect(schema.title).toBeTruthy();
    expect(schema.description).toBeTruthy();
    expect(page).toContain(`| \`${name}\``);
  });
});

test('every key says how it is masked, or is below one that does', () => {
  const keys = [...keysOf(annotatedSchema())];
  const masked = keys.filter(([, { mask }]) => mask !== undefined).map(([place]) => place);
  const isAtOrBelow = (place: string, other: string): boolean =>
    `${place.replaceAll('[]', '')}.`.startsWith(`${other.replaceAll('[]', '')}.`);
  const isCovered = (place: string): boolean =>
    /\.(?:setup|teardown|onStart|finally|onStop|steps|else|parallel)$/.test(place) ||
    masked.some((each) => isAtOrBelow(place, each) || isAtOrBelow(each, place));
  expect(keys.map(([place]) => place).filter((place) => !isCovered(place))).toEqual([]);
});

test.each(builtinVariables)('the variable %s is on the page', (name) => {
  expect(readFileSync('docs/reference/data.md', 'utf8')).toContain(`\`\${${name}}\``);
});

describe.each(notSupported)('$at', ({ at, what }) => {
  test('is refused by name', () => {
    const result = parsePlan(at.split('.').reduceRight((inner, key) => `{${key}: ${inner}}`, 'x'));
    const messages = result.ok ? [] : result.problems.map((problem) => problem.message);
    expect(messages).toContainEqual(expect.stringContaining(`(${what}) is not supported yet`));
  });
});
