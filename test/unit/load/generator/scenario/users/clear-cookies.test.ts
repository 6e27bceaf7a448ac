import { expect, it } from 'vitest';
import { get, runFlow } from '../flow/run-flow.ts';

const clear = { clearCookies: true };

/** Returns the path and the cookies of the first six requests of one user. */
function sent(scenario: object): string {
  const { paths, cookies } = runFlow(
    scenario,
    (path, count) => ({ headers: path === '/' ? [] : [`Set-Cookie: ${path.slice(1)}=${count}`] }),
    { load: { model: 'concurrent', users: 1 } },
  );
  return paths
    .slice(0, 6)
    .map((path, at) => `${path} ${cookies[at]!}`.trim())
    .join(', ');
}

it('starts a new session, in which a cached login is sent again', () => {
  const steps = [get('/login', { cache: { ttl: '1h' } }), { clearCookies: false }, get('/'), clear, get('/')];
  expect(sent({ steps })).toBe('/login, / login=1, /, /login, / login=2, /');
});

it('begins each iteration of a new visitor with the cookies that onStart has left', () => {
  const scenario = { onStart: [get('/a'), clear, get('/b')], steps: [get('/'), clear, get('/')] };
  expect(sent({ ...scenario, config: { cookies: 'perIteration' } })).toBe('/a, /b, / b=1, /, / b=1, /');
  expect(sent(scenario)).toBe('/a, /b, / b=1, /, /, /');
});
