import { describe, expect, it } from 'vitest';
import { JsonTemplate } from '../../../../node/src/load/generator/scenario/values/json-template.ts';
import { Variables } from '../../../../node/src/load/generator/scenario/values/variables.ts';
import { dataWarnings } from '../../../../node/src/load/validate/warnings/data-warnings.ts';
import { schedulesOf } from '../../../../node/src/load/plan/schedules.ts';
import { maskPlan } from '../../../../node/src/load/secrets/mask-plan.ts';
import { RunSecrets } from '../../../../node/src/load/secrets/run-secrets.ts';
import { minimal, planOf, problemsOf } from './a-plan.ts';
import { textsOf } from '../../../support/sent-warnings.ts';

const account = { content: 'name,first-name\nann,Ann\nbob,Bob', per: 'user', strategy: 'unique' };
const term = { content: 'text,n\nhat,1\nR&D,2\ncap,3', strategy: 'unique' };
const config = { baseUrl: 'http://shop.example', duration: '10s' };
const get = (path: string, more = {}): object => ({ request: { method: 'GET', path }, ...more });
const using = (path: string, more = {}): object => ({ steps: [get(path)], ...more });
const users = (more: object): object => ({ load: { model: 'concurrent', ...more } });
const both = '/${account.name}/${term.text}';

const textOf = (scenarios: readonly object[], more = {}): string =>
  JSON.stringify({
    version: '1.0',
    config,
    data: { account, term },
    scenarios: scenarios.map((each, at) => ({ name: `s${at}`, ...users({ users: 1 }), ...each })),
    ...more,
  });

describe('data sets', () => {
  it('gives each scenario the sets that it uses anywhere', () => {
    const scenarios = [
      using('/'),
      using('/', { auth: { type: 'bearer', token: 't' } }),
      using('/', users({ pacing: '${term.n}' })),
      using('/${[{"text": 1}].map(term, term.text)[0]}'),
      using('/', { finally: [get('/', { if: 'term["text"] == "hat"' })] }),
    ];
    const setsWith = (more: object): unknown =>
      planOf(textOf(scenarios, { config: { ...config, ...more } })).scenarios.map(({ sets = [] }) => sets);
    expect(setsWith({ auth: { type: 'bearer', token: '${account.first-name}' } })).toEqual([
      [0],
      [],
      [0, 1],
      [0],
      [0, 1],
    ]);
    expect(setsWith({ customHeaders: { 'X-Term': '${term.text}' } })).toEqual([[1], [1], [1], [1], [1]]);
  });

  it('reads columns in expressions, and writes an unquoted one into JSON as a value', () => {
    const set =
      "      - set:\n          x:\n            - ${term.n}\n            - '${term.n}'\n            - ${int(term['n']) + 1}\n";
    const [, node] = planOf(`${minimal}${set}data: ${JSON.stringify({ term })}`).scenarios[0]!.flow!;
    const variables = new Variables({ unixMs: () => 0, uuid: () => '' });
    variables.set('term.n', '7');
    expect(node?.type === 'set' && new JsonTemplate(node.values[0]!.value).render(variables)).toBe('[7,"7",8]');
  });

  it('replaces only declared sets where unknown names stay text', () => {
    const text = '${term.text} ${urlEncode(account.name)} ${shop.name} ${base64Url(term.text)}';
    const plan = planOf(textOf([{ steps: [get('/', { assertions: [{ type: 'bodyContains', text }] })] }]));
    expect(plan.scenarios[0]!.steps[0]!.assertions).toMatchObject([
      { text: '${term.text} ${urlEncode(account.name)} $${shop.name} ${base64Url(term.text)}' },
    ]);
  });

  const rows = users({ iterations: 'rows' });
  it.each<[string, readonly object[], object?]>([
    ['has no column "nme"; did you mean account.name?', [using('/${account.nme}')]],
    [
      'has no column "zzz"; its columns: text, n',
      [using('/')],
      { config: { ...config, customHeaders: 'A: ${term.zzz}' } },
    ],
    ['did you mean account?', [using('/${acount.name}')]],
    ['did you mean ${term.text}?', [using('/${text}')]],
    ['has no value of its own', [using('/${term}')]],
    ['bool(term.n) turns it into true or false', [using('/${term.n == true}')]],
    ['bool(term.n) turns it into true or false', [using('/${!term.n}')]],
    ['int(term.n) is its number, or double(term.n) if it has decimals', [using('/${term.n + 1}')]],
    ["write account['first-name']", [using('/${size(account.first-name)}')]],
    ['the setup and the teardown get no row', [using('/')], { teardown: [get('/${account.name}')] }],
    ['"onStop" gets no row of the set "term"', [using('/', { onStop: [get(both)] })]],
    ['"term" is already the name of a variable', [using('/', { onStop: [{ set: { term: 1 } }] })]],
    ['"user" is already the name of a variable', [using('/')], { data: { user: term } }],
    ['"env" is a reserved word', [using('/')], { data: { env: term } }],
    ['is not a valid name for a set', [using('/')], { data: { 'a-b': term } }],
    ['data.term.path', [using('/${term.text}')], { data: { term: { path: 'gone.csv' } } }],
    ['expected a mapping with path', [using('/${term.text}')], { data: { term: 'terms.csv' } }],
    ['needs the same data', [using('/${account.name}', rows)]],
    ['cannot tell whose rows', [using(both, { ...rows, dataFile: term })]],
    ['another load takes rows', [using(both, rows), using(both)]],
  ])('refuses a plan with: %s', (message, scenarios, more) => {
    expect(problemsOf(textOf(scenarios, more))).toEqual([expect.stringContaining(message)]);
  });

  it('counts the rows of each load', () => {
    const plan = planOf(textOf([using(both, rows), using('/', { ...rows, dataFile: { rows: [{ a: 1 }] } })]));
    expect(schedulesOf(plan).map(({ load }) => load.iterations)).toEqual([3, 1]);
  });

  const login = (path: string): object => get(path, { cache: { ttl: '1m' } });
  const fileOnly = { data: {} };
  it.each<[string | null, readonly object[], object?]>([
    [null, [using(both), using(both)]],
    ['no scenario uses the set "term"', [using('/${account.name}')]],
    ['has 2 rows, but "s0" and "s1" need about 3, because', [using(both), using(both, users({ users: 2 }))]],
    [
      'has 3 rows, but "s0" and "s1" need about 6 at the planned pace',
      [
        using(both, { load: { model: 'rps', target: 2, duration: 2 } }),
        using(both, users({ users: 1, pacing: 2, after: 6 })),
      ],
    ],
    [
      'always sends the same ${text}; log in under "onStart"',
      [{ dataFile: term, steps: [login('/${n}'), get('/${n}/${text}')] }],
      fileOnly,
    ],
    [
      null,
      [
        {
          dataFile: term,
          steps: [
            { set: { id: '${n}' } },
            login('/${id}'),
            get('/${n}', { assertions: [{ type: 'bodyContains', text: '${text}' }] }),
          ],
        },
      ],
      fileOnly,
    ],
    ['the set "term" gives each iteration another row', [{ steps: [login(both), get('/')] }]],
  ])('warns: %s', (message, scenarios, more) => {
    const plan = planOf(textOf(scenarios, more));
    expect(textsOf(dataWarnings(plan))).toEqual(message === null ? [] : [expect.stringContaining(message)]);
  });

  it('hides the rows of a shared plan, but not how they are used', () => {
    const data = { account, path: { rows: [{ path: 'hunter2' }] }, term: { path: 'terms.csv' }, odd: 'hunter3' };
    const masked = maskPlan(textOf([using('/?q=${term.text}')], { data }));
    expect(masked).not.toMatch(/hunter|bob/);
    for (const kept of ['per: user', 'terms.csv', '?q=${term.text}']) expect(masked).toContain(kept);
  });

  it('hides the columns that are named or sent as credentials', () => {
    const row = { auth: 'first-value', word: 'second-value', order: 'a8Fk29Lq0Zx7Pw3Rt6Yb1' };
    const plan = planOf(textOf([using('/?password=${a.word}')], { data: { a: { rows: [row] } } }));
    const variables = Object.entries(row).map(([column, text]) => ({ name: `a.${column}`, text }));
    const mask = new RunSecrets(plan).maskFor({ variables, secrets: [], headers: [], sent: [] });
    expect(mask.withoutKnown(Object.values(row).join(' '))).toBe(`*** *** ${row.order}`);
  });
});
