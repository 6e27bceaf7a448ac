import { afterEach, expect, it } from 'vitest';
import { parsePlan } from '../../../node/src/load/parsing.ts';
import { closeAll, http } from '../load/generator/a-client.ts';
import { runIterations } from '../load/generator/run-iterations.ts';

afterEach(closeAll);

const assertions = [{ type: 'statusCode', expected: '2xx', logged: '${status}' }];
const planOf = (port: number, variables: object, step: object): string =>
  JSON.stringify({
    config: { baseUrl: `http://127.0.0.1:${port}`, duration: 1 },
    load: { model: 'rps', target: 1 },
    scenarios: [{ name: 'log', steps: [{ set: variables }, step] }],
  });

it.each([
  ['/204', 404, []],
  ['/404', 404, []],
  ['/302', 302, []],
  ['/404', 200, ['client_error']],
  ['/429', 404, ['client_error']],
  ['/500', 500, ['server_error']],
  ['/302', 200, ['assertion_failed']],
  ['ORIGIN/200', 200, ['template_error']],
  ['/200\\x0D\\x0A', 200, ['template_error']],
  ['/200 x', 200, ['template_error']],
])('the raw path %s with the logged status %i has the errors %j', async (path, status, errors) => {
  const port = await http(({ url }, response) =>
    response.writeHead(Number(url!.slice(1, 4)), { location: '/503' }).end(),
  );
  const variables = { path: path.replace('ORIGIN', `http://127.0.0.1:${port}`), status };
  const { steps } = await runIterations(
    planOf(port, variables, { request: { path: '${path}', rawPath: true }, assertions }),
    [[0]],
  );
  expect([...steps[0]!.errors.keys()]).toEqual(errors);
});

it.each(['//', '/\\', '///'])(
  'a raw path that begins with %s and a host goes to the base URL as it is',
  async (start) => {
    const arrived: string[] = [];
    const serve = (name: string) =>
      http(({ url }, response) => {
        arrived.push(`${name} ${url}`);
        response.end();
      });
    const [base, other] = [await serve('base'), await serve('other')];
    const path = `${start}127.0.0.1:${other}/a`;
    for (const written of [path, '${path}'])
      await runIterations(planOf(base, { path }, { request: { path: written, rawPath: true } }), [[0]]);
    expect(arrived).toEqual([`base ${path}`, `base ${path}`]);
  },
);

it.each([
  [{ request: { path: 'http://a.test/', rawPath: true } }, 'because rawPath'],
  [{ request: { path: '/' }, assertions }, 'assertions[0].logged'],
  [{ websocket: { path: '/' }, assertions }, 'works only in a step'],
])('refuses the step %j', (step, message) => {
  expect(JSON.stringify(parsePlan(planOf(1, { path: '/' }, step)))).toContain(message);
});
