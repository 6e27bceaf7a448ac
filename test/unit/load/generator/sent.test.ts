import { parse } from 'csv-parse/sync';
import { describe, expect, it } from 'vitest';
import { StepRecorder } from '../../../../node/src/load/generator/scenario/sent/step-recorder.ts';
import { createStep } from '../../../../node/src/load/measure/merge.ts';
import { distinctCount, sentCount, sentValues, type SentValues } from '../../../../node/src/load/measure/sent.ts';
import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { renderCsv } from '../../../../node/src/report/csv.ts';
import { dataTable, sentTable } from '../../../../node/src/report/tables/sent.ts';
import { sentWarning } from '../../../support/sent-warnings.ts';
import { planOf } from '../plan/a-plan.ts';
import { runAgainst, type Site } from './simulated-site.ts';

const numbers = (length: number, from = 0): number[] => Array.from({ length }, (_, at) => from + at);
const data = (rows: number, keys = ''): string =>
  `data: { item: { rows: ${JSON.stringify(numbers(rows).map((id) => ({ id })))}, ${keys} } }`;
const get = (path: string, keys = ''): string => `{ name: ask, request: { method: GET, path: '${path}' }, ${keys} }`;
const post = '{ name: ask, request: { method: POST, path: /orders, body: x } }';
const readItem = get('/${item.id}');
const when = (condition: string, step: string): string => `{ if: '${condition}', steps: [${step}] }`;
const eachOf = (length: number, keys = '', step = get('/')): string =>
  `{ set: { all: [${numbers(length).join()}] } }, { forEach: { in: all, as: one, ${keys} }, steps: [${step}] }`;
const thrice = (steps: string): string => `{ repeat: { times: 3 }, steps: [${steps}] }`;
const unique = data(9, 'strategy: unique');
const search = '{ request: { path: / }, extract: [{ type: regex, name: found, regex: "(a)", pick: all }] }';
const eachFound = `{ forEach: { in: found, as: one }, steps: [${get('/')}] }`;

const planWith = (steps: string, top = '', iterations: number | string = 20, other = ''): Plan =>
  planOf(`version: '1.0'
config: { baseUrl: 'https://127.0.0.1', duration: 1s, traceparent: true }
load: { model: rps, target: ${iterations} }
${top}
scenarios: [{ name: visit, steps: [${steps}] }, ${other}]`);

const reportOf = (plan: Plan, answer?: Site['answer']): RunReport =>
  runAgainst({ responseMs: () => 1, ...(answer && { answer }) }, plan).report();

function expectWarning({ warnings = [] }: RunReport, expected: string | null): void {
  expect(warnings).toEqual(expected === null ? [] : [expect.stringContaining(expected)]);
  for (const warning of warnings) expect(warning).toMatch(sentWarning);
}

it.each<[string, string | null, ...Parameters<typeof planWith>]>([
  ['rows in turn', null, readItem, data(10)],
  ['random rows', null, readItem, data(20, 'strategy: random')],
  ['two reads of one row', null, when('iteration % 10 == 0', readItem), data(10)],
  [
    'rows that a branch skips',
    '5 iterations used only 1 of the 4 rows of the set "item"',
    when('iteration % 4 == 0', readItem),
    data(4),
  ],
  ['a large set', '8 iterations used only 4 of the 120 rows', when('iteration % 30 == 0', readItem), data(120), 240],
  [
    'a unique row in a loop',
    'ran 6 times with only 2 of the unique rows of the set "item"',
    get('/${item.id}', 'repeat: { times: 3 }'),
    data(9, 'strategy: unique'),
    2,
  ],
  [
    'a copy of a unique row in a loop',
    'ran 6 times with only 2',
    `{ set: { code: '\${item.id}' } }, ${get('/${code}', 'repeat: { times: 3 }')}`,
    data(9, 'strategy: unique'),
    2,
  ],
  [
    'the pages of a unique row',
    null,
    `{ set: { page: 0 } }, { repeat: { times: 3 }, steps: [{ set: { page: '\${page + 1}' } }, ${get('/${item.id}/${page}')}] }`,
    data(9, 'strategy: unique'),
    2,
  ],
  [
    'a row that a loop writes',
    'ran 6 times with only 2 of the 9 rows',
    eachOf(3, '', readItem.replace('GET', 'PUT')),
    data(9),
    2,
  ],
  ['a row that a loop reads', null, eachOf(3, '', readItem), data(9), 2],
  ['a constant column', null, readItem, data(10).replace(/\d/g, '7')],
  ['a run too short for a branch', null, when('scenarioIteration % 100 == 99', post)],
  ['a run too short for a change', null, get('/${iteration / 100}')],
  [
    'a copy of numbers with gaps',
    'iteration % 2 had only 1',
    `{ set: { n: '\${int(iteration)}' } }, ${get('/${n % 2}')}`,
    '',
    20,
    `{ name: other, load: { model: rps, target: 1 }, steps: [${get('/')}] }`,
  ],
  ...(
    [
      ['a remainder of vars', 'iteration % 2 had only 1', get('/${vars.iteration % 2}')],
      ['a remainder in a string', null, get('/${"iteration % 2"}')],
      ['a remainder in a loop', null, get('/${[1].map(iteration, iteration % 2)[0]}')],
      ['a copy with spaces', 'iteration % 2 had only 1', `{ set: { n: '\${int( iteration )}' } }, ${get('/${n % 2}')}`],
    ] as const
  ).map(([title, expected, steps]): [string, string | null, ...Parameters<typeof planWith>] => [
    title,
    expected,
    steps,
    '',
    20,
    `{ name: other, load: { model: rps, target: 1 }, steps: [${get('/')}] }`,
  ]),
  [
    'a string that only looks like a fresh value',
    'ran 6 times with only 2 of the unique rows',
    get('/${item.id}/${"uuid"}', 'repeat: { times: 3 }'),
    data(9, 'strategy: unique'),
    2,
  ],
  [
    'a fresh value in a loop',
    null,
    get('/${item.id}/${vars.uuid}', 'repeat: { times: 3 }'),
    data(9, 'strategy: unique'),
    2,
  ],
  ['a unique row for each element', null, eachOf(3, '', get('/${item.id}/${one}')), data(9, 'strategy: unique'), 2],
  [
    'numbers with gaps',
    'iteration % 10 had only 5 of its 10 values in "visit"',
    get('/${iteration % 10 == 1}'),
    '',
    20,
    `{ name: other, load: { model: rps, target: 1 }, steps: [${get('/')}] }`,
  ],
  [
    'a list that gaps skip',
    'iteration % 2 had only 1',
    `{ set: { names: [a, b] } }, ${get('/${names[iteration % size(names)]}')}`,
    '',
    20,
    `{ name: other, load: { model: rps, target: 1 }, steps: [${get('/')}] }`,
  ],
  [
    'a branch that no row takes',
    '"ask" of "visit" never ran in 20 iterations, because its condition on ${item.id}',
    when('item.id > 99', post),
    data(10),
  ],
  ['a branch that is switched off', null, when('writes', post), 'variables: { writes: false }'],
  ['a list that the plan leaves empty', null, eachOf(0)],
  ['a list that a variable leaves empty', null, eachFound, 'variables: { found: [] }'],
  ['a search that finds nothing', 'was always empty', `${search}, ${eachFound}`],
  ['a search that is meant to find nothing', '"if: size(found) > 0"', `${search}, ${eachFound}`],
  ['a search that may find nothing', null, `${search}, ${when('size(found) > 0', eachFound)}`],
  [
    'the products of a cart',
    null,
    thrice(`{ nextRow: product }, ${get('/${item.id}/${product.id}')}`),
    unique.replace('{', '{ product: { content: "id\\n1\\n2" },'),
    2,
  ],
  ['a new id in each round', null, thrice(get('/${item.id}/${uuid}')), unique, 2],
  [
    'a random value in each round',
    null,
    thrice(`{ set: { n: '\${randomInt(1, 9)}' } }, ${get('/${item.id}/${n}')}`),
    unique,
    2,
  ],
  ['a response in each round', null, thrice(`${search}, ${get('/${item.id}/${size(found)}')}`), unique, 2],
  [
    'a copy of the row in each round',
    '"nextRow: item"',
    thrice(`{ set: { n: '\${item.id}' } }, ${get('/${n}')}`),
    unique,
    2,
  ],
  ['a loop with an iteration for each row', 'remove the loop', thrice(readItem), unique, '9, iterations: rows'],
  ['a max that the plan has chosen', null, eachOf(3, 'max: 2'), '', 1],
])('the warning for %s is %s', (_case, expected, ...plan) => {
  expectWarning(reportOf(planWith(...plan)), expected);
});

const redirectedPost = (status: number, location: string, step = post): RunReport =>
  reportOf(planWith(step, '', 2), (_, request) =>
    request.startsWith('POST') ? { status, headers: [`Location: ${location}`] } : { status: 200 },
  );

it.each([
  [301, '/thanks'],
  [302, '/orders'],
  [302, '/orders?saved'],
  [302, '/orders/?saved'],
  [302, '/orders/7'],
  [303, '/orders/'],
])('a POST that gets %i to %s counts as redirected, and succeeds', (status, location) => {
  const report = redirectedPost(status, location);
  expect(sentTable(report).rows[0]!.cells).toEqual(['ask', '2', '1', '2 redirected to GET']);
  expect(report.totals.failedRequests).toBe(0);
});

it.each([
  [301, '/orders/', 'https://127.0.0.1/orders/'],
  [302, '/orders/', 'https://127.0.0.1/orders/'],
  [302, 'https://127.0.0.1:8443/orders', 'https://127.0.0.1:8443/orders'],
])('a POST that gets %i to %s fails, and names the address', (status, location, address) => {
  const report = redirectedPost(status, location);
  expect(report.totals.failedRequests).toBe(2);
  expect(JSON.stringify(report.scenarios)).toContain(`redirects to ${address}, which would get a GET`);
  const unfollowed = post.replace('name: ask', 'name: ask, followRedirects: false');
  expect(redirectedPost(status, location, unfollowed).totals.failedRequests).toBe(0);
});

it.each([
  ['type: statusCode, expected: 302, not: true', 302, 2],
  ['type: statusCode, expected: 3xx, not: true', 301, 2],
  ['type: expression, expect: "response.status != 302"', 302, 2],
  ['type: expression, expect: "response.status == 302", not: true', 302, 2],
  ['type: statusCode, expected: 302, not: true }, { type: statusCode, expected: 200', 301, 0],
  ['type: expression, expect: "response.status != 302 && response.status == 200"', 301, 0],
])('the assertion { %s } sees only the redirects that it rules out: %i', (assertion, status, failed) => {
  const report = reportOf(planWith(get('/account', `assertions: [{ ${assertion} }]`), '', 2), (_, request) =>
    request.startsWith('GET /account') ? { status, headers: ['Location: /login'] } : { status: 200 },
  );
  expect(report.totals.failedRequests).toBe(failed);
});

it('tables and CSV show the figures, which stop at 100', () => {
  const report = reportOf(planWith(readItem, data(200), 101));
  expect(dataTable(report).rows[0]!.cells).toEqual(['item', 'visit', '101', '200', '100+']);
  const [, step] = parse<object>(renderCsv(report), { columns: true });
  expect(step).toMatchObject({ distinct_requests: '100', distinct_is_lower_bound: 'true', never_ran: '' });
});

describe('the digests of requests', () => {
  function recorded(key: string | null, values: readonly number[], bytes = 200): SentValues {
    const step = createStep();
    const recorder = new StepRecorder(step, key);
    for (const value of values)
      recorder.request({ path: '/', headers: [], body: Buffer.alloc(bytes).fill(value, 150, 151) });
    return sentValues.decode(sentValues.encode(step.sent!), 'step');
  }
  const together = (one: SentValues, other: SentValues): number =>
    distinctCount(sentValues.add(one, other), 'requests');

  it('match only under the same key', () => {
    expect(together(recorded('a', numbers(70)), recorded('a', numbers(70, 30)))).toBe(100);
    expect(together(recorded('a', numbers(30)), recorded('b', numbers(30)))).toBe(60);
    expect(sentValues.encode(recorded(null, [1, 2]))).toEqual({ uncompared: 2 });
  });

  it('take bounded room and work', () => {
    const sum = sentValues.add(recorded('a', numbers(70)), recorded('a', numbers(70, 31)));
    expect(sentValues.encode(sum)).toEqual({ requests: 'many' });
    const large = recorded('a', numbers(3), 9 * 1024 * 1024);
    expect([distinctCount(large, 'requests'), sentCount(large, 'uncompared')]).toEqual([2, 1]);
  });
});
