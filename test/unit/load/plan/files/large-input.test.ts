import { expect, it } from 'vitest';
import { protobuf } from '../../../../../node/src/load/syntax/protobuf/protobuf.ts';
import { parsePlan } from '../../../../../node/src/load/plan/parse.ts';

const times = (length: number, item: (at: number) => string, separator = ','): string =>
  Array.from({ length }, (_, at) => item(at)).join(separator);

/** Returns the first problem of a plan, or an empty text. */
function problemOf(scenario: string, files: Readonly<Record<string, string>> = {}): string {
  const text = `version: '1.0'
config: { baseUrl: 'http://127.0.0.1', duration: 1s }
load: { model: rps, target: 1 }
scenarios: [{ name: s, ${scenario} }]`;
  const parsed = parsePlan(text, Object.fromEntries(Object.entries(files).map(([name, file]) => [name, btoa(file)])));
  return parsed.ok ? '' : parsed.problems[0]!.message;
}

const dataProblem = (path: string, content: string): string =>
  problemOf(`dataFile: { path: ${path} }, steps: [{ request: { method: GET, path: / } }]`, { [path]: content });

const grpcProblem = (fields: string, message: string): string =>
  problemOf(`steps: [{ grpc: { proto: m.proto, method: S/Get, message: { ${message} } } }]`, {
    'm.proto': `syntax = "proto3"; message M { ${fields} } service S { rpc Get(M) returns (M); }`,
  });
const fields = (count: number): string => times(count, (at) => `string f${at} = ${at + 1};`, ' ');

it('reads the fields of a message without indexing them anew for each, and still finds a number that is used twice', () => {
  const { Field, Type } = protobuf();
  const type = new Type('M');
  const indexes = Array.from({ length: 5 }, (_, at) => type.add(new Field(`f${at}`, at + 1, 'string')).fieldsById);
  expect([new Set(indexes).size, Object.keys(type.fieldsById).join()]).toEqual([1, '1,2,3,4,5']);
  expect(grpcProblem(`${fields(3)} string again = 2;`, '')).toContain('duplicate id 2');
});

it('refuses a message that would take too long to check', () => {
  const message = times(500, (at) => `an_unknown_field_${at}: a`);
  expect(grpcProblem(fields(2_000), message)).toContain('has too many values');
});

it('refuses test data that are too deep, or that grow when they are read', () => {
  expect(dataProblem('d.json', `[{"a":${'['.repeat(50_000)}${']'.repeat(50_000)}}]`)).toContain('2500 levels deep');
  const sparse = `[{${times(200, (at) => `"k${at}":1`)}},${times(100_000, () => '{}')}]`;
  expect(dataProblem('d.json', sparse)).toContain('more than 20 million values');
});

it('refuses aliases that repeat a long text', () => {
  const json = `[&a ${'x'.repeat(100_000)}, ${times(20_000, () => '*a')}]`;
  expect(problemOf(`steps: [{ request: { method: POST, path: /, json: ${json} } }]`)).toContain('larger than 32 MiB');
});
