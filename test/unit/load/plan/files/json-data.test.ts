import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import { compileData } from '../../../../../node/src/load/generator/scenario/values/data-source.ts';
import { JsonTemplate } from '../../../../../node/src/load/generator/scenario/values/json-template.ts';
import type { Plan } from '../../../../../node/src/load/plan/plan.ts';
import { summarizeFile } from '../../../../../node/src/load/validate/summarize-file.ts';
import { someVariables } from '../../generator/scenario/a-response.ts';
import { minimal, planOf, refusalsOf } from '../a-plan.ts';

const rows = ['{"id":8412345678901234567,"a b":"x\\ty"}', '{"id":1.50}'];
const list = `[${rows.join()}]`;
const textOf = (set: string, json = '${order}'): string =>
  `${minimal}      - request: {method: POST, path: /, json: '${json}'}\ndata: {order: {${set}}}\n`;
const withFile = (path: string, content: string, json?: string): Plan =>
  planOf(textOf(`path: ${path}`, json), { [path]: Buffer.from(content).toString('base64') });

function bodiesOf(plan: Plan, json = '"${order}"'): readonly (string | null)[] {
  const [set] = compileData(plan, { shared: [{ name: 'found', text: list, isJson: true }] })[0]!.sets;
  return rows.map((_, row) => {
    const variables = someVariables({});
    set!.setRow(row, variables);
    return new JsonTemplate(json).render(variables);
  });
}

it.each([
  ['JSON Lines', () => withFile('a.jsonl', rows.join('\n'))],
  ['JSON Lines from Windows', () => withFile('A.NDJSON', `\ufeff${rows.join('\r\n\r\n\ufeff')}\r\n`)],
  ['JSON', () => withFile('a.json', list)],
  ['the plan', () => planOf(textOf(`rows: ${list}`))],
  ['the setup', () => planOf(`${textOf('from: found')}setup: [{request: {path: /}}, {set: {found: []}}]`)],
])('a whole row of %s is a body', (_, read) => {
  expect(bodiesOf(read())).toEqual(rows);
});

it.each(['${order}', '${order.id}'])('columns mean the same beside %s', (json) => {
  expect(bodiesOf(withFile('a.jsonl', rows.join('\n'), json), '"${size(order.a_b)}"')).toEqual(['3', '0']);
});

it('keys that would share a column are sent in whole rows, and each has its own column', () => {
  const lines = ['{"名前":1,"住所":2,"@id":3,"_id":4,"_id_1":5}', '{"_id":6}'];
  const read = (json?: string): Plan => withFile('a.jsonl', lines.join('\n'), json);
  expect(bodiesOf(read())).toEqual(lines);
  expect(bodiesOf(planOf(textOf(`rows: [${lines.join()}]`)))).toEqual(lines);
  expect(bodiesOf(read(), '"${order.__2} ${order._id_2} ${order._id} ${order._id_1}"')[0]).toBe('"2 3 4 5"');
  expect(() => read('${order._}')).toThrow('has no column "_"');
});

it.each([
  ['v${order.api.v}', [expect.stringContaining('order.api.v in row 2')]],
  ['v${double(order.api.v)} ${order.api.n} ${order.api.text} ${order.v}', []],
  ['${order}', []],
  ['v${toJson(order)}', []],
])('%s is refused only if a nested number is sent as a text in another spelling', (json, refusals) => {
  const lines = '{"v":1.10,"api":{"v":1}}\n{"v":1,"api":{"v":1.10,"n":1.5,"text":"1.10"}}';
  const files = { 'a.jsonl': Buffer.from(lines).toString('base64') };
  expect(refusalsOf(textOf('path: a.jsonl', json), files)).toEqual(refusals);
});

it('a gzipped file is refused with that cause', () => {
  expect(() => planOf(textOf('path: a.gz'), { 'a.gz': gzipSync(list).toString('base64') })).toThrow('gunzip');
});

it('a large file of JSON Lines works like a small one', () => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-lines-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const location = join(folder, 'a.jsonl');
  writeFileSync(location, rows.join('\n'));
  const files = { 'a.jsonl': summarizeFile(location, [{ format: 'jsonl', encoding: null }]) };
  const plan = planOf(textOf('path: a.jsonl'), files);
  expect(bodiesOf({ ...plan, largeFiles: [{ ...plan.largeFiles![0]!, location }] })).toEqual(rows);
  expect(refusalsOf(textOf('path: a.jsonl', 'v${order.a_b}'), files)).toEqual([
    expect.stringMatching(/^row 2 of a\.jsonl has no field/),
  ]);
});

it.each([
  ['a.json', '[\n{"a":1},\n]', /line 3, column 1: the comma/],
  ['a.json', '[\r\n{"a":1}\r\n{"a":2}]', /line 3, column 1: a comma/],
  ['a.json', '[\n// hunter2\n]', /line 2.*no comments/],
  ['a.json', '[{"a":[1,","]},\n"hunter2"]', /element 2 in line 2 is a single value/],
  ['a.json', '[\n{"a":.5}]', /line 2/],
  ['a.jsonl', '{"a":1}\n\n{"a":\'hunter2\'}', /line 3, column 6.*double quotes/],
  ['a.jsonl', '{"a":1}\n{"a":"hunter2', /line 2.*ends too early/],
  ['a.jsonl', '{\n  "a": 1\n}\n', /spans several lines, from line 1.*jq -c/],
  ['a.jsonl', '{"a":007}', /leading zero/],
  ['a.jsonl', '{"hunter2":1,"hunter2":2}', /same key twice/],
  ['a.jsonl', list, /format: json"/],
  ['a.json', rows.join('\n'), /format: jsonl/],
  ['a.txt', rows.join('\n'), /format: jsonl/],
])('%s with %j is refused with its cause, and without a value', (path, content, message) => {
  expect(() => withFile(path, content)).toThrow(message);
  expect(() => withFile(path, content)).not.toThrow('hunter2');
});
