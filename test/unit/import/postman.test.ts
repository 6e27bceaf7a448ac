import { describe, expect, it } from 'vitest';
import { imported } from './imported.ts';

describe('a Postman collection', () => {
  const script = (listen: string, ...exec: string[]) => ({ listen, script: { exec } });
  const collection = {
    info: { name: 'Shop' },
    variable: [
      { key: 'host', value: 'https://wrong.example' },
      { key: 'count', value: '2' },
    ],
    auth: { type: 'bearer', bearer: [{ key: 'token', value: '{{access-token}}' }] },
    item: [
      {
        name: 'log in',
        event: [
          script('prerequest', `pm.variables.set('ref', pm.variables.replaceIn('r-{{$guid}}'))`),
          script(
            'test',
            'const { data } = pm.response.json();',
            `pm.test('ok', () => { pm.response.to.have.status(201); pm.expect(data).to.be.an('object') });`,
            `if (data) pm.environment.set('access-token', data.tokens[0]['the value']);`,
            `pm.environment.set('next', data.page + 1); postman.setNextRequest('x')`,
          ),
        ],
        request: {
          method: 'POST',
          url: '{{host}}/login',
          auth: { type: 'noauth' },
          body: {
            mode: 'raw',
            raw: '{"password":"{{pw}}","n":{{count}},"ref":"{{ref}}","at":"{{$isoTimestamp}}","text":"${x}"}',
          },
        },
      },
      {
        name: 'orders',
        item: [
          {
            name: 'one',
            request: {
              url: {
                raw: '{{host}}/orders/:id?a=1',
                variable: [{ key: 'id', value: '7' }],
                query: [
                  { key: 'a', value: '1' },
                  { key: 'b', disabled: true },
                ],
              },
            },
          },
          { name: 'broken', request: {} },
          { name: 'all', request: '{{host}}/orders' },
        ],
      },
    ],
  };
  const environment = {
    values: [
      { key: 'host', value: 'https://shop.example/api' },
      { key: 'pw', value: 'tiger' },
    ],
  };

  it('keeps folders, variables, auth, and what its scripts keep and check', async () => {
    const { config, steps, variables, plan, leftOut, untranslated } = await imported(collection, { environment });
    const headers = { Authorization: 'Bearer ${accessToken}' };
    expect([config.baseUrl, variables]).toEqual(['https://shop.example/api', { count: '2' }]);
    expect(steps).toEqual([
      { set: { ref: 'r-${uuid}' } },
      {
        name: 'log in',
        request: {
          method: 'POST',
          path: '/login',
          json: { password: '${secret.pw}', n: '${count}', ref: '${ref}', at: '${now()}', text: '$${x}' },
        },
        extract: [{ type: 'jsonPath', name: 'accessToken', jsonPath: '$.data.tokens[0]["the value"]' }],
        assertions: [{ type: 'statusCode', expected: 201 }],
      },
      {
        name: 'orders',
        steps: [
          { name: 'one', request: { method: 'GET', path: '/orders/7', queryParams: { a: '1' }, headers } },
          { name: 'all', request: { method: 'GET', path: '/orders', headers } },
        ],
      },
    ]);
    expect(plan).toContain('n: ${count}\n');
    expect([leftOut, untranslated]).toEqual([
      ['broken: it has no address'],
      ['POST /login', 'next', 'log in', 'the test script of log in'],
    ]);
  });
});

describe('compared with Newman 6', () => {
  const one = (raw: string, value: unknown, exec = '', more = {}) =>
    imported({
      info: { name: 'a' },
      variable: [
        { key: 'v', value },
        { key: 'inner', value: '[5]' },
      ],
      item: [
        { name: 'first', request: 'http://shop.example/', event: [{ listen: 'test', script: { exec } }] },
        {
          request: {
            method: 'POST',
            url: 'http://shop.example/',
            body: { mode: 'raw', raw, options: { raw: { language: 'json' } } },
            ...more,
          },
        },
      ],
    });

  it.each<[string, unknown, unknown, string?, object?]>([
    ['{"a":1, // "x\n"b":"a//b" /* {{no}} */}', '', { a: 1, b: 'a//b' }],
    ['{"a":{{v}}}', '[1,2]', { a: [1, 2] }],
    ['[{{v}}]', [1, 2], [1, 2]],
    ['[{{v}}]', '{"n":{{inner}}}', [{ n: [5] }]],
    ['["{{v}}"]', 'a\\nb', ['a\nb']],
    ['{{v}}', '{"password":"tiger"}', { password: '${secret.password}' }],
    ['["{{v}}"]', '', ['${string(v)}'], 'pm.environment.set("v", pm.response.json().id)'],
    ['[1]', '', undefined, '', { method: 'GET' }],
  ])('the body %j with %j is the same', async (raw, value, json, exec = '', more = {}) => {
    const { steps, untranslated } = await one(raw, value, exec, more);
    expect([(steps[1]!.request as { json: unknown }).json, untranslated]).toEqual([json, []]);
  });

  it.each([
    ['/{{v}}', '', ''],
    ['/?q={{v}}', 'a%20b', ''],
    ['/{{v}}', 'a', 'pm.globals.set("v", "b")'],
  ])('the variable in %s with %j gets a note', async (path, value, exec) => {
    expect((await one('', value, exec, { url: `http://shop.example${path}` })).untranslated).toEqual(['v']);
  });

  it.each([
    'let a = 1; a += 1',
    'let a = 1; if (b) a = 2',
    'const a = pm.response.json().id || 3',
    'const a = pm.request.headers.add({})',
    'try {} finally { f() }',
    'pm.variables.set("a", f())',
  ])('the script %s is named', async (exec) => {
    const { untranslated, plan } = await one('', '', exec);
    expect(untranslated).toContain('the test script of first');
    expect(plan).toContain('# Only partly understood: the test script of first.');
  });
});
