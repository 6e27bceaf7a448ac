import { describe, expect, it } from 'vitest';
import { JsonTemplate } from '../../../node/src/load/generator/scenario/values/json-template.ts';
import { someVariables } from '../load/generator/scenario/a-response.ts';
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
      ['POST /login', 'next', 'access-token', 'log in', 'the test script of log in'],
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

  it.each<[string, unknown, unknown]>([
    ['{"a":1, // "x\n"b":"a//b" /* {{no}} */}', '', { a: 1, b: 'a//b' }],
    ['{"a":{{v}}}', '[1,2]', { a: [1, 2] }],
    ['[{{v}}]', [1, 2], [1, 2]],
    ['[{{v}}]', '{"n":{{inner}}}', [{ n: [5] }]],
    ['["{{v}}"]', 'a\\nb', ['a\nb']],
    ['{{v}}', '{"password":"tiger"}', { password: '${secret.password}' }],
  ])('the body %j with %j is the same', async (raw, value, json) => {
    const { steps, untranslated } = await one(raw, value);
    expect([(steps[1]!.request as { json: unknown }).json, untranslated]).toEqual([json, []]);
  });

  it('names a dynamic variable that it cannot generate, and a header that Postman leaves out', async () => {
    const item = {
      name: 'a',
      protocolProfileBehavior: { disabledSystemHeaders: { 'content-type': true, accept: false } },
      request: 'http://shop.example/?c={{$randomColor}}',
    };
    const { omissions } = await imported({ info: { name: 'Shop' }, item: [item] });
    expect([...omissions.untranslated]).toEqual([
      [expect.stringContaining('dynamic variables'), ['$randomColor']],
      [expect.stringContaining('headers'), ['content-type']],
    ]);
  });

  const extraction = 'pm.environment.set("v", pm.response.json().id)';

  it.each([
    ['17', extraction],
    ['null', extraction],
    ['[1,2]', extraction],
    ['1700000000000', 'pm.environment.set("v", Date.now())'],
  ])('the value %s stays in its quotes', async (text, exec) => {
    const { json } = (await one('["{{v}}"]', '', exec)).steps.at(-1)!.request as { json: unknown };
    const variables = someVariables({});
    variables.set('v', text, true);
    expect(new JsonTemplate(JSON.stringify(json)).render(variables)).toBe(`["${text}"]`);
  });

  it.each([
    ['[{{v}}]', '', extraction, {}, 'v'],
    ['a={{v}}', 'a%2Fb', '', { header: 'Content-Type: application/x-www-form-urlencoded' }, 'v'],
  ])('the variable in the body %s gets a note', async (raw, value, exec, more, note) => {
    expect((await one(raw, value, exec, more)).untranslated).toEqual([note]);
  });

  it.each([
    ['[1]', ['GET /']],
    ['', []],
  ])('a GET goes without its body %j', async (raw, notes) => {
    const { steps, untranslated } = await one(raw, '', '', { method: 'GET' });
    expect([steps[1]!.request, untranslated]).toEqual([{ method: 'GET', path: '/' }, notes]);
  });

  it('a part of a form keeps its type', async () => {
    const formdata = [{ key: 'a', value: '{}', contentType: 'application/json' }];
    const { steps } = await one('', '', '', { body: { mode: 'formdata', formdata } });
    expect(steps[1]!.request).toMatchObject({ multipart: [{ name: 'a', contentType: 'application/json' }] });
  });

  const token = '${secret.access_token}';
  const fetched = { grant_type: 'client_credentials', accessTokenUrl: 'http://shop.example/t', clientId: 'a' };

  it.each([
    [{}, { headers: { Authorization: `Bearer ${token}` } }, []],
    [{ headerPrefix: 'Token ' }, { headers: { Authorization: `Token ${token}` } }, []],
    [{ headerPrefix: '' }, { headers: { Authorization: token } }, []],
    [{ addTokenTo: 'queryParams' }, { queryParams: { access_token: token } }, []],
    [{ ...fetched, headerPrefix: 'Token' }, {}, ['POST /']],
  ])('OAuth 2.0 with %j replaces the header of the request', async (given, sent, notes) => {
    const auth = { type: 'oauth2', oauth2: { accessToken: 'tiger', ...given } };
    const { steps, untranslated } = await one('', '', '', { auth, header: 'Authorization: old' });
    expect([steps[1]!.request, untranslated]).toEqual([{ method: 'POST', path: '/', ...sent }, notes]);
  });

  const withScripts = (listen: string, ofCollection: string, ofRequest: string) =>
    imported({
      info: { name: 'a' },
      event: [{ listen, script: { exec: ofCollection } }],
      item: [{ name: 'first', request: 'http://shop.example/', event: [{ listen, script: { exec: ofRequest } }] }],
    });
  const oneOf = (...statuses: number[]) => `pm.expect(pm.response.code).to.be.oneOf([${statuses.join()}]);`;

  it.each([
    [oneOf(200, 201), oneOf(201), 201, []],
    ['', oneOf(200, 201, 204) + oneOf(201, 204, 404), [201, 204], []],
    [oneOf(200), oneOf(404), 404, ['first']],
  ])('a status must pass both %j and %j', async (ofCollection, ofRequest, expected, notes) => {
    const { steps, untranslated } = await withScripts('test', ofCollection, ofRequest);
    expect([steps[0]!.assertions, untranslated]).toEqual([[{ type: 'statusCode', expected }], notes]);
  });

  it('a script that reads a cookie before the request is named', async () => {
    const { untranslated } = await withScripts('prerequest', '', 'pm.variables.set("a", pm.cookies.get("b"))');
    expect(untranslated).toEqual(['the pre-request script of first']);
  });

  it.each([
    ['/?q={{v}}', '', extraction],
    ['/{{v}}', '', ''],
    ['/?q={{v}}', 'a%20b', ''],
    ['/?q={{v}}', '#fff', ''],
    ['/{{v}}', 'a', 'pm.globals.set("v", "b")'],
  ])('the variable in %s with %j gets a note', async (path, value, exec) => {
    expect((await one('', value, exec, { url: `http://shop.example${path}` })).untranslated).toEqual(['v']);
  });

  it.each([
    'let a = 1; a += 1',
    'let a = 1; if (b) a = 2',
    'const a = pm.response.json().id || 3',
    'const a = pm.request.headers.add({})',
    'const a = pm.variables.replaceIn("{{$guid}}"); pm.variables.set("b", a); pm.variables.set("c", a)',
    'pm.variables.set("a", "{{$guid}}")',
    'try {} finally { f() }',
    'pm.variables.set("a", f())',
  ])('the script %s is named', async (exec) => {
    const { untranslated, plan } = await one('', '', exec);
    expect(untranslated).toContain('the test script of first');
    expect(plan).toContain('# Only partly understood: the test script of first.');
  });
});
