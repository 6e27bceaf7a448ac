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
    expect([leftOut, untranslated]).toEqual([['broken: it has no address'], ['next', 'log in', 'log in']]);
  });
});
