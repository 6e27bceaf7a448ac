import { expect, test } from 'vitest';
import { parsePlan } from '../../../../../node/src/load/plan/parse.ts';
import { annotatedSchema, type JsonSchema } from '../../../../../node/src/load/plan/schema/json-schema.ts';

// The manual promises variables in every field that takes a number, a share, a duration, a size, or true or false. A
// field counts as one of these if the parser accepts such a value there, and refuses a word.

const figures = [2, '5%', '2s', '2KB', true, 0.5, 200];
const word = 'banana';

const base = {
  config: { baseUrl: 'http://shop.example', duration: '10s' },
  load: { model: 'concurrent' },
  scenarios: [{ name: 'look', steps: [{ request: { path: '/' } }] }],
};

/** Without these, a key is refused before its value is looked at. */
const companions: Record<string, object> = { start: { stages: [{ target: 1, duration: '10s' }] } };

interface Key {
  readonly field: string;
  readonly title: string;
  readonly planWith: (value: unknown) => object;
}

/** Lists every place of the schema, each with the base plan around it. The keys of a mapping are visited only once. */
function* keysOf(schema: JsonSchema, around: unknown, key: Key, seen: Set<unknown>): Generator<Key> {
  const { field, planWith } = key;
  yield key;
  for (const branch of [schema, ...(schema.oneOf ?? []), ...(schema.anyOf ?? [])]) {
    const { items, additionalProperties, properties = {} } = branch;
    const inner = (child: JsonSchema, path: string, given: unknown, wrap: (value: unknown) => unknown) =>
      keysOf(child, given, { field: path, title: child.title ?? '', planWith: (value) => planWith(wrap(value)) }, seen);
    if (items) yield* inner(items, `${field}[0]`, (around as unknown[] | undefined)?.[0], (value) => [value]);
    if (additionalProperties) yield* inner(additionalProperties, `${field}.a`, undefined, (a) => ({ a }));
    if (seen.has(properties)) continue;
    seen.add(properties);
    const chosen = Object.entries(properties).filter(([, each]) => each.const !== undefined);
    const others = { ...(around as object), ...Object.fromEntries(chosen.map(([name, each]) => [name, each.const])) };
    for (const [name, child] of Object.entries(properties))
      if (child.const === undefined)
        yield* inner(child, field ? `${field}.${name}` : name, others[name], (value) => ({
          ...others,
          ...companions[name],
          [name]: value,
        }));
  }
}

function outcomeOf(plan: object): { readonly plan?: object; readonly problems: readonly (readonly string[])[] } {
  const result = parsePlan(JSON.stringify(plan));
  if (result.ok) return { plan: { ...result.plan, warnings: undefined, profile: undefined }, problems: [] };
  return { problems: result.problems.map(({ field, message }) => [field, message]) };
}

const problemAt = ({ field, planWith }: Key, value: unknown): string | undefined =>
  outcomeOf(planWith(value)).problems.find(([at]) => at === field)?.[1];

test('every key that takes a figure takes a variable and a profile, with the same result', () => {
  const root = { field: '', title: '', planWith: (plan: unknown) => plan as object };
  const keys = [...keysOf(annotatedSchema(), base, root, new Set())].slice(1);
  const unchecked = keys.filter((key) => {
    const refusal = problemAt(key, word);
    // A key may be refused whatever its value, because the base plan lacks another key that it needs.
    const isTaken = (value: unknown): boolean => !/^expected|^must|^".*" is/.test(problemAt(key, value) ?? '');
    const figure = refusal === undefined || isTaken(word) ? undefined : figures.find(isTaken);
    if (figure === undefined) return true;
    const written = key.planWith('${given}');
    const profiles = { profile: 'other', profiles: { other: { given: figure } } };
    const expected = outcomeOf(key.planWith(figure));
    expect.soft(outcomeOf({ variables: { given: figure }, ...written }), key.field).toEqual(expected);
    expect.soft(outcomeOf({ variables: { given: word }, ...profiles, ...written }), key.field).toEqual(expected);
    expect
      .soft(outcomeOf({ variables: { given: word }, ...written }).problems, key.field)
      .toContainEqual([key.field, refusal]);
    return false;
  });
  const promises = /^(?:0, or )?a (?:whole )?(?:number|share|duration|size)|^true or false/;
  expect(unchecked.filter(({ title }) => promises.test(title)).map(({ field }) => field)).toEqual([]);
});
