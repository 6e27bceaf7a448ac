import { expect, it } from 'vitest';
import { parsePlan } from '../../../../../node/src/load/plan/parse.ts';
import { TableRows } from '../../../../../node/src/load/plan/files/table.ts';
import { minimal } from '../a-plan.ts';

const base64 = (content: string | Buffer): string => Buffer.from(content).toString('base64');
const plan = (dataFile: string, path = '/'): string =>
  minimal.replace('    steps:', `    dataFile: ${dataFile}\n    steps:`).replace('path: /}', `path: "${path}"}`);

/** Returns the rows as the scenario gets them, or the problems. */
function read(dataFile: string, content: string | Buffer = '', name = 'users.csv'): unknown {
  const result = parsePlan(plan(dataFile), { [name]: base64(content) });
  if (!result.ok) return result.problems.map(({ line, field, message }) => `${line} ${field}: ${message}`);
  const table = result.plan.tables![result.plan.scenarios[0]!.data!.table]!;
  const rows = new TableRows(table);
  return Array.from({ length: table.rowCount }, (_row, index): unknown =>
    Object.fromEntries(
      rows.row(index).map(({ text, isJson }, at) => [table.columns[at], isJson ? { json: text } : text]),
    ),
  );
}
const csv = (content: string | Buffer): unknown => read('{path: ./users.csv}', content);

const users = [
  { name: 'Zoë', note: 'a; b' },
  { name: 'ben', note: 'two\nlines' },
];
const text = 'name;note\r\nZoë;"a; b"\r\nben;"two\nlines"\r\n';

it.each([
  ['UTF-8', Buffer.from(text)],
  ['UTF-8 with a byte-order mark', Buffer.from(`\ufeff${text}`)],
  ['UTF-16', Buffer.from(`\ufeff${text}`, 'utf16le')],
  ['UTF-16, big-endian', Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
  ['old Mac line ends', text.replaceAll('\r\n', '\r')],
  ['tabs', text.replaceAll(/;(?! b)/g, '\t')],
  ['commas', text.replaceAll(/;(?! b)/g, ',')],
  ['a line with the separator', `sep=;\r\n${text}`],
  ['empty rows and columns', `;;\r\n\r\n${text.replaceAll('\r\n', ';;\r\n')};;;\r\n`],
  ['blanks around values', text.replace('Zoë;', ' Zoë ; ')],
])('reads CSV in %s', (_kind, content) => {
  expect(csv(content)).toEqual(users);
});

it('does not guess a code page', () => {
  const content = Buffer.from(text, 'latin1');
  expect(csv(content)).toEqual([
    expect.stringMatching(/the file cannot be read: this is not UTF-8 text; .*"encoding: windows-1252"$/) as string,
  ]);
  expect(read('{path: users.csv, encoding: windows-1252}', content)).toEqual(users);
  expect(read('{path: users.csv, encoding: windows-1252}', Buffer.from(`\ufeff${text}`))).toEqual(users);
});

it('reads other encodings if the plan names them', () => {
  const content = Buffer.from([...Buffer.from('name\n'), 0xc0, 0xed, 0xed, 0xe0]);
  expect(read('{path: users.csv, encoding: windows-1251}', content)).toEqual([{ name: 'Анна' }]);
  expect(read('{path: users.csv, encoding: klingon}', content)).toEqual([
    '8 scenarios[0].dataFile.encoding: is not the name of an encoding; write, for example, windows-1251 or shift_jis',
  ]);
});

it('keeps the digits and types of JSON, and the text of CSV', () => {
  const content = '[{"id": 8412345678901234567, "price": 10.50, "sku": "007"}, {"id": true, "sku": "a\\tb\\\\n"}]';
  const rows = [
    { id: { json: '8412345678901234567' }, price: { json: '10.50' }, sku: '007' },
    { id: { json: 'true' }, price: '', sku: 'a\tb\\n' },
  ];
  expect(read('{path: data/products.json}', content, 'data/products.json')).toEqual(rows);
  expect(read('{path: products, format: json}', content, 'products')).toEqual(rows);
  expect(csv('id,price\n007,10.50\n')).toEqual([{ id: '007', price: '10.50' }]);
});

it('reads data written in the plan', () => {
  expect(read('{rows: [{name: ann, id: 1.50}, {name: ben}]}')).toEqual([
    { name: 'ann', id: { json: '1.50' } },
    { name: 'ben', id: '' },
  ]);
  expect(read('{content: "name,id\\nann,7\\n"}')).toEqual([{ name: 'ann', id: '7' }]);
});

it.each([
  ['', 'is empty; the first row must name the columns'],
  ['name\n', 'has no rows below its header'],
  [
    'List of users,\nname,password\nann,secret\n',
    'seems to begin with a title, because its first row has one value and line 2 has more; remove it',
  ],
  ['name,id\n\nann,1,x\n', 'has a value in line 3, column 3, which has no name in the first row'],
  ['name,name\nann,x\n', 'has two columns for ${name}; rename one of them'],
  ['name,x\nann,5" wide\n', 'has a quotation mark in line 2 that does not enclose a whole value'],
])('refuses %j', (content, message) => {
  const problems = csv(content) as readonly string[];
  expect(problems).toHaveLength(1);
  expect(problems[0]).toContain(`8 scenarios[0].dataFile.path: the file ${message}`);
  expect(problems[0]).not.toContain('secret');
});

it('a missing file is one problem, at the line that names it', () => {
  const result = parsePlan(plan('{path: users.csv}', '/${name}'));
  expect(result).toMatchObject({ ok: false, problems: [{ line: 8, field: 'scenarios[0].dataFile.path' }] });
});

it('knows the columns as variables', () => {
  const files = { 'users.csv': base64('First name,id\nann,7\n') };
  expect(parsePlan(plan('{path: users.csv}', '/${First_name}/${id}'), files).ok).toBe(true);
  expect(parsePlan(plan('{path: users.csv}', '/${First_nam}'), files)).toMatchObject({
    problems: [{ message: 'no earlier step of the scenario sets ${First_nam}; did you mean ${First_name}?' }],
  });
});

it('a plan contains a file once, even if several scenarios use it', () => {
  const scenario = (name: string): string =>
    `  - name: ${name}\n    dataFile: {path: ${name === 'a' ? '' : './x/../'}users.csv}\n    steps: [{request: {method: GET, path: /}}]\n`;
  const result = parsePlan(minimal + scenario('a') + scenario('b'), { 'users.csv': base64('id\n7\n') });
  expect(result).toMatchObject({ ok: true, plan: { tables: [{ name: 'users.csv', rowCount: 1 }] } });
  expect(result.ok && result.plan.scenarios.map(({ data }) => data?.table)).toEqual([undefined, 0, 0]);
});
