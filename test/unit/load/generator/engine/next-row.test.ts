import { expect, it } from 'vitest';
import { RowStock } from '../../../../../node/src/load/generator/engine/stock/row-stock.ts';
import { problemsOf, refusalsOf } from '../../plan/a-plan.ts';
import { get, runFlow } from '../scenario/flow/run-flow.ts';

const rows = (count: number) => ({ rows: Array.from({ length: count }, (_, id) => ({ id })) });
const next = { nextRow: 'item' };
const send = get('/${item.id}');
const thrice = { repeat: { times: 3 }, steps: [next, send] };
const load = { model: 'rps', target: 2 };
const sent = (scenario: object, item: object = rows(5), config = {}): string =>
  runFlow(scenario, undefined, { load, data: { item }, config }).paths.join('');

it.each([
  ['skips no row if nextRow comes first', [thrice], '/0/1/2/3/4/0'],
  ['sends the row of the iteration before nextRow', [send, next, send, send], '/0/1/1/2/3/3'],
  ['keeps the first row for an iteration that skips nextRow', [{ ...next, if: 'iteration == 1' }, send], '/0/2'],
  ['keeps the first row for an empty loop', [{ ...next, forEach: { in: '[]', as: 'n' } }, send], '/0/1'],
  ['reads the new row in until', [{ repeat: { until: 'item.id % 2 == 1', max: 9 }, steps: [next, send] }], '/0/1/2/3'],
  [
    'gives each round of a parallel loop its own row',
    [{ forEach: { in: '[1, 2]', as: 'n', parallel: 2 }, steps: [{ ...next, thinkTime: '${n * 50}ms' }, send] }],
    '/0/1/2/3',
  ],
])('%s', (_, steps, expected) => expect(sent({ steps })).toBe(expected));

it('starts with a row if a general header or "finally" reads the set', () => {
  expect(sent({ steps: [next, send] }, rows(5), { customHeaders: 'X-Item: ${item.id}' })).toBe('/1/3');
  expect(sent({ steps: [next, send], finally: [send] })).toBe('/1/1/3/3');
});

it('draws a random row at each nextRow', () => {
  const ids = sent({ steps: [thrice] }, { ...rows(1_000), strategy: 'random' })
    .slice(1)
    .split('/')
    .map(Number);
  expect(new Set(ids).size).toBe(6);
  expect(Math.max(...ids) - Math.min(...ids)).toBeGreaterThan(100);
});

it('serves waiting steps in order, and fails the rest once no generator gives rows back', () => {
  const got: (number | null)[] = [];
  let wanted = 0;
  const stock = new RowStock(2, (report) => (wanted = report.wanted));
  for (let step = 0; step < 3; step++) stock.takeLater(0, (row) => got.push(row));
  stock.review(0, []);
  expect(wanted).toBe(3);
  stock.receive([[7, 9]], { undealt: 0, isShort: false });
  stock.review(10, []);
  expect(got).toEqual([7, 8]);
  stock.review(3_000, []);
  expect(got).toEqual([7, 8, null]);
});

const textOf = (steps: readonly object[], item: object = {}, more: object = {}): string =>
  JSON.stringify({
    version: '1.0',
    config: { baseUrl: 'http://shop.example', duration: '2s' },
    load,
    data: { item: { ...rows(5), ...item } },
    scenarios: [{ name: 'a', steps }],
    ...more,
  });

it.each([
  ['did you mean "item"?', textOf([{ nextRow: 'items' }, send])],
  ['remove "per: user"', textOf([thrice], { per: 'user' })],
  ['only iterations take rows', textOf([send], {}, { setup: [next] })],
  ['"nextRow" takes further rows', textOf([thrice], {}, { load: { ...load, iterations: 'rows' } })],
  ["replace each other's row", textOf([{ parallel: [thrice, thrice] }])],
  ['give each a step of its own', textOf([{ ...next, ...send }])],
])('refuses a plan with: %s', (message, text) => expect(problemsOf(text)).toEqual([expect.stringContaining(message)]));

it('counts further rows when it refuses too few', () => {
  const refusals = refusalsOf(textOf([thrice], { strategy: 'unique' }));
  expect(refusals).toEqual([expect.stringContaining('has 5 rows, but "a" needs about 12')]);
});
