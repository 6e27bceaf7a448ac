import { describe, expect, test } from 'vitest';
import { differInLoadAlone } from '../../../../../node/src/cluster/state/reducer/load-change.ts';
import { trafficOf } from '../../../../../node/src/load/generator/traffic/plan-traffic.ts';
import { indexCsv } from '../../../../../node/src/load/plan/files/index-table.ts';
import { readList } from '../../../../../node/src/load/plan/files/read-list.ts';
import type { Cell } from '../../../../../node/src/load/plan/files/table.ts';
import { withRowCounts } from '../../../../../node/src/load/plan/found-rows.ts';
import { RunSecrets } from '../../../../../node/src/load/secrets/run-secrets.ts';
import { describePlan } from '../../../../../node/src/load/validate/describe-plan.ts';
import { planOf, problemsOf } from '../a-plan.ts';

const shown = (rows: readonly (readonly Cell[])[]): string =>
  rows.map((row) => row.map(({ text }) => `<${text}>`).join('')).join(' ');
const outcomeOf = (read: ReturnType<typeof indexCsv>): string =>
  read.ok ? shown(Array.from({ length: read.value.rowCount }, (_, at) => read.value.row(at))) : read.message;

test.each([
  ['ann,1\r\n\r\n,\r\nben,2', '<ann><1> <ben><2>'],
  ['Smith, Ann, Dr.;1,5\nBen;2', '<Smith, Ann, Dr.><1,5> <Ben><2>'],
  ['ann\t1,5\t\t\nben\t2,5\t\t', '<ann><1,5> <ben><2,5>'],
  ['"a;b",1\nben', '<a;b><1> <ben><>'],
  ['sep=;\nann;1,5', '<ann><1,5>'],
  ['ann;1,5', 'add a first line such as sep=;'],
  ['ann,1\nben,2,3', 'has 3 values in line 2, but "columns" names 2'],
  ['Prices\nann;1', 'has 1 value in line 1'],
  ['Name,Price\nann,1', 'has the names of its columns in line 1'],
  ['\n', 'has no rows'],
])('reads %j without a header', (text, expected) => {
  expect(outcomeOf(indexCsv(Buffer.from(text), false, ['name', 'price']))).toContain(expected);
});

describe('rows from the setup', () => {
  test.each([
    ['[{"id":12345678901234567890,"a b":[1]},{"id":1.50}]', ['id', 'a_b'], '<12345678901234567890><[1]> <1.50><>'],
    ['["a",7]', ['id'], '<a> <7>'],
    ['["a"]', ['id', 'name'], 'has only one column'],
    ['[{"id":1}]', ['di'], 'no object with the field "di"'],
    ['[{"id":1},null]', ['id'], 'mixes objects'],
    ['[[{"id":1}]]', ['id'], 'end its JSONPath with [*]'],
    ['[]', ['id'], 'empty list'],
    ['7', ['id'], 'pick: all'],
  ])('%s with the columns %j', (text, columns, expected) => {
    expect(outcomeOf(readList({ text, isJson: true }, columns))).toContain(expected);
  });

  const text = `version: '1.0'
config: { baseUrl: 'http://shop.example' }
load: { model: rps, target: 5, iterations: rows }
data: { item: { from: tokens, strategy: unique } }
setup:
  - request: { method: GET, path: /items }
    extract: [{ type: jsonPath, name: tokens, jsonPath: $.items }]
scenarios: [{ name: a, steps: [{ request: { method: GET, path: '/\${item.id}/\${item.count-1}' } }] }]
`;

  test('are described and estimated before their number is known', () => {
    const plan = planOf(text);
    expect(plan.tables![0]!.columns).toEqual(['id', 'count']);
    expect(describePlan(plan)).toEqual([
      ['requests', '1 for each row that the setup finds'],
      ['data', 'item: the rows in ${tokens} of the setup, unique, one for each iteration'],
      ['setup', expect.any(String)],
    ]);
    expect(trafficOf(plan).hasAssumedValues).toBe(true);
  });

  test('let an upload change the rate of their run', () => {
    expect(differInLoadAlone(withRowCounts(planOf(text), [7]), planOf(text.replace('target: 5', 'target: 9')))).toBe(
      true,
    );
  });

  test('are secret if their list is', () => {
    const held = { variables: [{ name: 'item.id', text: 'opensesame' }], secrets: [], headers: [], sent: [] };
    expect(new RunSecrets(planOf(text)).maskFor(held).text('no opensesame here')).toBe('no *** here');
  });

  test('need a variable of the setup, but no column', () => {
    expect(problemsOf(text.replace('from: tokens', 'from: token')).join()).toContain('did you mean "tokens"?');
    expect(problemsOf(text.replace('item.id', 'item'))).toEqual([]);
  });
});
