import { describe, expect, it } from 'vitest';
import { imported } from './imported.ts';
import { api, object, post } from './openapi-documents.ts';

const bodyOf = ({ request }: Record<string, unknown>) => (request as { json: Record<string, unknown> }).json;
const ref = (name: string) => ({ $ref: `#/components/schemas/${name}` });

async function sampleOf(schema: object, schemas?: object) {
  const { steps, untranslated } = await imported(api({ '/a': post(object({ field: schema })) }, schemas));
  return { value: bodyOf(steps[0]!).field, problems: untranslated };
}

describe('a sample', () => {
  it.each([
    [String.raw`^[A-Z]{2}-\d{5}$`, 0, 99],
    [String.raw`^(?:ab|c)+\.(x|yz)\1$`, 9, 9],
    [String.raw`^(?=.*[A-Z])(?=.*\d.*\d)(?=.*[#?])\S{8,}$`, 0, 12],
    [String.raw`^(?!a)[a-c]\-\p{Lu}[^\w\s]$`, 0, 99, /^[bc]-\p{Lu}[^\w\s]$/u],
    [String.raw`\A(?P<x>[[:digit:]]+)\z`, 3, 3, /^\d+$/],
    [String.raw`^\+?[1-9]\d{1,14}$`, 10, 99],
    [String.raw`^[\u4e10-\u4e20]{2}$`, 0, 99],
    [String.raw`\.pdf$`, 12, 12],
  ])('matches %s within its lengths', async (pattern, minLength, maxLength, same?: RegExp) => {
    const { value, problems } = await sampleOf({ type: 'string', pattern, minLength, maxLength, example: '' });
    expect(value).toMatch(same ?? new RegExp(pattern));
    expect(value).toMatch(new RegExp(`^.{${minLength},${maxLength}}$`));
    expect(problems).toEqual([]);
  });

  it.each([
    [{ type: 'number', exclusiveMinimum: 0, exclusiveMaximum: 1 }, 0.5],
    [{ type: 'integer', minimum: 5, exclusiveMinimum: true, multipleOf: 5 }, 10],
    [{ type: 'number', minimum: 0.25, maximum: 0.35, multipleOf: 0.1 }, 0.3],
    [{ type: 'integer', exclusiveMaximum: -2, default: 0 }, -3],
    [
      {
        allOf: [
          { type: 'number', multipleOf: 4 },
          { type: 'integer', multipleOf: 6, minimum: 13 },
        ],
      },
      24,
    ],
    [{ allOf: [{ enum: ['a', 'b'] }, { enum: ['b', 'c'] }, { enum: [] }] }, 'b'],
    [{ anyOf: [{ type: 'null' }, { type: 'string', maxLength: 2 }] }, 'sa'],
    [{ oneOf: [{ type: 'integer', minimum: 2, maximum: 1 }, { const: 'x' }] }, 'x'],
    [{ type: ['null', 'string'], format: 'ipv4' }, '192.0.2.1'],
    [{ type: 'string', format: 'byte' }, btoa('sample 1')],
    [{ type: 'array', minItems: 3, uniqueItems: true, items: { type: 'string', pattern: '^[x-z]$' } }, ['x', 'y', 'z']],
    [{ type: 'array', minItems: 2, uniqueItems: true, items: { type: 'integer', minimum: 7, example: 8 } }, [8, 7]],
    [{ type: 'array', maxItems: '0' }, []],
    [
      { oneOf: [ref('Cat')], discriminator: { propertyName: 'kind', mapping: { cat: ref('Cat').$ref } } },
      { kind: 'cat' },
    ],
  ])('satisfies %j', async (schema, value) => {
    expect(await sampleOf(schema, { Cat: object({ kind: { type: 'string' } }) })).toEqual({ value, problems: [] });
  });

  it.each([
    [{ type: 'string', pattern: '^a{3}$', maxLength: 2 }, 'field: found no value'],
    [{ type: 'string', pattern: '^((a{999}){999}){999}$' }, 'field: found no value that satisfies pattern'],
    [
      { type: 'array', minItems: 3, uniqueItems: true, items: { type: 'boolean' } },
      'field: found no list that satisfies uniqueItems',
    ],
    [{ type: 'array', minItems: 1e9 }, 'the schema requires too many'],
    [ref('Loop'), 'field.next.next: the schema is endlessly recursive'],
  ])('names the field if it cannot satisfy %j', async (schema, problem) => {
    expect((await sampleOf(schema, { Loop: object({ next: ref('Loop') }) })).problems).toEqual([
      expect.stringContaining(problem),
    ]);
  });

  it.each([
    ['optional', (links: object) => ({ properties: links })],
    ['required', object],
    ['merged', (links: object) => ({ allOf: Object.values(links) })],
    [
      'alternative',
      (links: object) => object({ a: { oneOf: Object.values(links) }, b: { anyOf: Object.values(links) } }),
    ],
  ])('stays small if each schema has many %s links to the others', async (_, schemaOf) => {
    const each = <Value>(count: number, name: string, value: (at: number) => Value) =>
      Object.fromEntries(Array.from({ length: count }, (__, at) => [`${name}${at}`, value(at)]));
    const schemas = each(40, 'S', (at) => schemaOf(each(15, 'link', (step) => ref(`S${(at + step + 1) % 40}`))));
    const { steps } = await imported(api({ '/a': post({ type: 'object', ...ref('S0') }) }, schemas));
    expect(JSON.stringify(bodyOf(steps[0]!)).length).toBeLessThan(1000);
  });

  it('changes one harmless field to another value than the one that created it', async () => {
    const properties = {
      name: { type: 'string' },
      owner_id: { type: 'integer' },
      notes: { type: 'string', example: 'hi' },
    };
    const { post: operation } = post({ properties });
    const [created, changed] = (await imported(api({ '/a': { post: operation, patch: operation } }))).steps.map(bodyOf);
    expect(created).toEqual({ name: expect.stringContaining('randomString') as string, notes: 'hi' });
    expect(changed).toEqual({ notes: 'sample2' });
  });

  it('obeys the schemas of parameters, and of the fields of a form in OpenAPI 2.0', async () => {
    const parameters = [
      { name: 'zip', in: 'formData', required: true, type: 'string', pattern: '^\\d{5}$' },
      {
        name: 'sizes',
        in: 'query',
        required: true,
        type: 'array',
        collectionFormat: 'pipes',
        minItems: 2,
        items: { type: 'integer', minimum: 3 },
      },
    ];
    const { steps } = await imported({
      swagger: '2.0',
      host: 'shop.example',
      paths: { '/a': { post: { parameters } } },
    });
    expect(steps).toMatchObject([{ request: { queryParams: { sizes: '3|3' }, form: { zip: '11111' } } }]);
  });
});
