import { describe, expect, it, onTestFinished } from 'vitest';
import { type HookResult, runHook } from '../../../../node/src/load/generator/single-iteration.ts';
import { parseAndWarn } from '../../../../node/src/load/validate/check-plan.ts';
import { planOf } from '../../../unit/load/plan/a-plan.ts';
import { openServer } from './run-iterations.ts';

const logIn = { request: { method: 'POST', path: '/login', form: { user: 'ann', password: 'made-up' } } };
const send = (method: string, path: string, more = {}): object => ({ request: { method, path }, ...more });
const taking = (name: string, more = {}): object => ({
  extract: [{ type: 'jsonPath', name, jsonPath: '$.id', ...more }],
});
const create = (name: string, more = {}): object => send('POST', '/items', taking(name, more));
const remove = (path: string): object => send('DELETE', path);
const fail = send('POST', '/broken');

const textOf = (parts: object, baseUrl = 'http://shop.example', config = {}): string =>
  JSON.stringify({
    config: { baseUrl, duration: '1s', ...config },
    load: { model: 'rps', target: 1 },
    scenarios: [{ name: 'visit', steps: [send('GET', '/')] }],
    ...parts,
  });

/** Runs the setup, and the teardown as a run would. Returns the DELETE requests with their cookies. */
async function run(parts: object): Promise<{ readonly setup: HookResult; readonly deleted: readonly string[] }> {
  const deleted: string[] = [];
  let id = 0;
  const server = await openServer(({ method, url, headers }, response) => {
    if (method === 'DELETE') deleted.push(`${url!} ${headers.cookie ?? ''}`.trim());
    if (url === '/login') response.setHeader('set-cookie', `session=${headers.cookie ? 'again' : 'ann'}; Max-Age=600`);
    response.writeHead(url!.startsWith('/broken') ? 500 : 200).end(url === '/items' ? `{"id":${++id}}` : '{}');
  });
  onTestFinished(server.close);
  const plan = planOf(textOf(parts, server.url));
  const setup = await runHook(plan, 'setup', { seed: 1 });
  if (setup.ok) await runHook(plan, 'teardown', { seed: 1, values: structuredClone(setup.values) });
  return { setup, deleted };
}

it('the teardown has the cookies of the setup, unless it logs in itself', async () => {
  expect((await run({ setup: [logIn], teardown: [remove('/a')] })).deleted).toEqual(['/a session=ann']);
  expect((await run({ setup: [logIn], teardown: [logIn, remove('/a')] })).deleted).toEqual(['/a session=ann']);
});

describe('after a failed setup, the teardown', () => {
  it('deletes what the setup has created, in its session, and nothing else', async () => {
    const { setup, deleted } = await run({
      variables: { item: 99 },
      setup: [logIn, create('shop'), fail, create('item', { keep: false })],
      teardown: [remove('/all'), remove('/items/${item}'), remove('/shops/${shop}/${item}'), remove('/shops/${shop}')],
    });
    expect(deleted).toEqual(['/shops/1 session=ann']);
    expect(setup).toMatchObject({
      ok: false,
      message: expect.stringContaining('status 500') as string,
      teardown: { state: 'succeeded' },
    });
  });

  it('logs in for the steps that it runs, and only for them', async () => {
    const teardown = [logIn, remove('/sessions'), remove('/shops/${shop}')];
    expect((await run({ setup: [create('shop'), fail], teardown })).deleted).toEqual(['/shops/1 session=ann']);
    expect((await run({ setup: [fail, create('shop')], teardown })).setup).not.toHaveProperty('teardown');
  });

  it('follows values through lists, loops and its own steps', async () => {
    const { deleted } = await run({
      setup: [
        { set: { ids: [] } },
        { repeat: { times: 2 }, steps: [create('id'), { set: { ids: '${ids + [id]}' } }] },
        fail,
      ],
      teardown: [
        {
          forEach: { in: 'ids', as: 'each' },
          steps: [remove('/all'), { set: { url: '/items/${each}' } }, remove('${url}')],
        },
        { forEach: { in: '[7]', as: 'other' }, ...remove('/items/${other}') },
      ],
    });
    expect(deleted).toEqual(['/items/1', '/items/2']);
  });

  it.each<[string, object[], object]>([
    ['a default', [send('POST', '/none', taking('id', { default: 1 }))], remove('/items/${id}')],
    ['a constant', [{ set: { id: 1 } }], remove('/items/${id}')],
    ['a token', [create('token')], remove('/all?token=${token}')],
    ['a header', [create('id')], { request: { method: 'DELETE', path: '/all', headers: { 'X-As': '${id}' } } }],
  ])('does not take %s for something that the setup created', async (_, setup, step) => {
    const ended = await run({ setup: [...setup, fail], teardown: [step] });
    expect(ended.deleted).toEqual([]);
    expect(ended.setup).not.toHaveProperty('teardown');
  });

  it('reports its own failure', async () => {
    const { setup } = await run({ setup: [create('id'), fail], teardown: [remove('/broken/${id}')] });
    expect(setup).toMatchObject({ ok: false, teardown: { state: 'failed' } });
  });
});

describe('a plan whose setup logs in', () => {
  it.each([{ setup: [logIn] }, { setup: [logIn, create('id')] }])('is refused if its users do not: %#', (parts) => {
    expect(parseAndWarn(textOf(parts))).toMatchObject({
      problems: [
        {
          field: 'setup[0]',
          message: expect.stringMatching(/log in under "onStart".*"cookies: perIteration"/) as string,
        },
      ],
    });
  });

  const cookie = { extract: [{ type: 'cookie', name: 's', cookie: 's' }] };

  it.each<[object, object?]>([
    [{ scenarios: [{ name: 'visit', onStart: [logIn], steps: [send('GET', '/')] }] }],
    [{}, { cookies: 'perIteration' }],
    [{ setup: [logIn, create('id')] }, { cookies: 'perIteration' }],
    [
      {
        setup: [{ ...logIn, ...taking('token') }],
        scenarios: [{ name: 'visit', steps: [send('GET', '/?t=${token}')] }],
      },
    ],
    [{ setup: [{ ...logIn, ...cookie }] }, { customHeaders: { Cookie: 's=${s}' } }],
  ])('is valid with %j %j', (parts, config) => {
    expect(parseAndWarn(textOf({ setup: [logIn], ...parts }, undefined, config))).toMatchObject({ ok: true });
  });
});
