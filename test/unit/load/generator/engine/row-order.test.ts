import { expect, it } from 'vitest';
import { refusalsOf } from '../../plan/a-plan.ts';
import { get, runFlow } from '../scenario/flow/run-flow.ts';

const upTo = (count: number): number[] => [...Array(count).keys()];
const rows = (count: number) => ({ rows: upTo(count).map((id) => ({ id })) });
const sentTo = (prefix: string, paths: readonly string[]): number[] =>
  paths.filter((path) => path.startsWith(prefix)).map((path) => Number(path.slice(prefix.length)));
const onStart = [get('/in/${account.id}')];
const cached = get('/in/${id}', { cache: { ttl: '1h' } });

it.each([
  ['per: user', { onStart, steps: [get('/work')] }, { account: { ...rows(4), per: 'user' } }],
  ['a set that only onStart reads', { onStart, steps: [get('/work')] }, { account: rows(4) }],
  ['a file that only onStart reads', { dataFile: rows(4), onStart: [get('/in/${id}')], steps: [get('/work')] }, {}],
  ['a cached login', { dataFile: rows(4), steps: [cached, get('/work')] }, {}],
  ['a cached login and onStop', { dataFile: rows(4), steps: [cached, get('/work')], onStop: [get('/out')] }, {}],
])('gives each new user of a rate the next row, with %s', (_, scenario, data) => {
  // Every fourth iteration keeps its user busy, so new users come only now and then. The fifth starts the rows again.
  const { paths } = runFlow(scenario, (path, count) => ({ ms: path === '/work' && count % 4 === 0 ? 5_000 : 1 }), {
    load: { model: 'rps', target: 16 },
    data,
  });
  expect(sentTo('/in/', paths)).toEqual([0, 1, 2, 3, 0]);
});

const twoUsers = { model: 'concurrent', users: 2 };

it('tries a failed onStart again with a row that no other user has', () => {
  const { paths } = runFlow({ onStart, steps: [get('/work')] }, (path) => ({ status: path === '/in/0' ? 401 : 200 }), {
    load: twoUsers,
    data: { account: rows(4) },
  });
  expect(sentTo('/in/', paths)).toEqual([0, 1, 2]);
});

function withSlowUser(rowCount: number): readonly string[] {
  const steps = [get('/${user}/${item.id}')];
  const options = { load: twoUsers, data: { item: rows(rowCount) } };
  return runFlow({ steps }, (path) => ({ ms: path.startsWith('/1') ? 450 : 100 }), options).paths;
}

it('goes through the rows in order, although one user is slow', () => {
  expect(withSlowUser(10).map((path) => Number(path.slice(3)))).toEqual([...upTo(10), 0, 1, 2]);
});

it('skips the row that a slow user still has', () => {
  expect(withSlowUser(3).slice(0, 8)).toEqual(['/0/0', '/1/1', '/0/2', '/0/0', '/0/2', '/0/0', '/1/1', '/0/2']);
});

it('leaves each user its own row if there are as many rows as users', () => {
  expect(new Set(withSlowUser(2))).toEqual(new Set(['/0/0', '/1/1']));
});

it.each([{ iterationsPerUser: 8 }, {}])('points to per: user if only onStart reads unique rows (%o)', (limit) => {
  const refusalsWith = (per: string) =>
    refusalsOf(
      JSON.stringify({
        version: '1.0',
        config: { baseUrl: 'http://127.0.0.1', duration: '1m' },
        load: { ...twoUsers, ...limit },
        data: { account: { ...rows(12), strategy: 'unique', per } },
        scenarios: [{ name: 'member', onStart, steps: [get('/work')] }],
      }),
    );
  expect(refusalsWith('iteration')).toEqual([expect.stringMatching(/set "account".*add "per: user"/)]);
  expect(refusalsWith('user')).toEqual([]);
});
