import { describe, expect, it } from 'vitest';
import { stepsOf } from '../../../node/src/import/plan/draft-plan.ts';
import { noLessons } from '../../../node/src/import/reader.ts';
import { Marks } from '../../../node/src/import/values/marks.ts';
import { Omissions } from '../../../node/src/import/omissions.ts';
import { readOpenApi } from '../../../node/src/import/openapi/read-openapi.ts';
import { Secrets } from '../../../node/src/import/values/secrets.ts';
import { imported } from './imported.ts';
import { api, object, post, returning } from './openapi-documents.ts';

describe('an OpenAPI document', () => {
  const document = `
swagger: 2.0
info: { title: Shop }
host: shop.example
basePath: /v1
consumes: [application/json]
produces: [application/json]
securityDefinitions: { app: { type: oauth2, flow: application, tokenUrl: 'https://shop.example/token', scopes: {} } }
security: [{ app: [] }]
definitions:
  Order:
    type: object
    required: [count]
    properties: { id: { type: integer, readOnly: true }, count: { type: integer, minimum: 2 }, parent: { $ref: '#/definitions/Order' } }
paths:
  /orders/{id}:
    parameters: [{ name: id, in: path, type: integer, required: true }]
    delete: { tags: [orders] }
    get: { tags: [orders], operationId: getOrder }
  /orders:
    post:
      tags: [orders]
      parameters: [{ name: body, in: body, schema: { $ref: '#/definitions/Order' } }]
      responses: { 201: { description: made, schema: { $ref: '#/definitions/Order' } } }
  /shelves/{name}:
    get:
      parameters:
        - { name: name, in: path, type: string, required: true, default: top }
        - { name: size, in: query, type: string, required: true, enum: [big] }
        - { name: page, in: query, type: integer }
  /remote:
    post: { parameters: [{ name: body, in: body, schema: { type: object, properties: { a: { $ref: 'https://other.example/a.json' } } } }] }
`;

  it('takes ids from the operations that create them, and follows no reference to the network', async () => {
    const { config, steps, variables, leftOut } = await imported(document);
    expect(config).toMatchObject({
      baseUrl: 'https://shop.example/v1',
      auth: { type: 'oauth2', clientSecret: '${secret.client_secret}' },
    });
    expect(steps).toMatchObject([
      { request: { method: 'POST', json: { count: 2 } }, extract: [{ name: 'orderId', jsonPath: '$.id' }] },
      { name: 'getOrder', request: { path: '/orders/${orderId}' } },
      { request: { path: '/shelves/${shelveName}', queryParams: { size: 'big' } } },
    ]);
    expect(variables).toEqual({ shelveName: 'top' });
    expect(leftOut).toEqual(['DELETE /orders/{id}', expect.stringMatching(/^POST \/remote: /)]);
  });

  it('chooses by tag or path, and deletes last if asked to', async () => {
    const names = async (options: object) => (await imported(document, options)).steps.map(({ name }) => name);
    expect(await names({ tag: ['Orders'], deletes: true })).toEqual([
      'POST /orders',
      'getOrder',
      'DELETE /orders/{id}',
    ]);
    expect(await names({ path: ['/shelves'] })).toEqual(['GET /shelves/{name}']);
  });
});

const text = { type: 'string' };
const integer = { type: 'integer' };
const inPath = (schemas: Record<string, object>) =>
  Object.entries(schemas).map(([name, schema]) => ({ name, in: 'path', required: true, schema }));
const get = (schemas: Record<string, object>) => ({ get: { parameters: inPath(schemas) } });

describe('an id', () => {
  const member = { id: integer, number: integer, name: text };
  it.each([
    ['index', integer, object(member), '$.number'],
    ['thing_id', integer, object(member), '$.id'],
    ['thing', text, object(member), '$.name'],
    ['thing', text, object({ name: text, id: text }), '$.id'],
    ['id', integer, object({ owner: object(member), thingId: integer }), '$.thingId'],
    ['id', integer, object({ status: text, data: { allOf: [object(member)] } }), '$.data.id'],
    ['id', integer, {}, '$.id'],
  ])('called {%s} comes from the operation that creates it (%#)', async (name, schema, created, jsonPath) => {
    const { steps, omissions } = await imported(
      api({ [`/things/{${name}}`]: get({ [name]: schema }), '/things': { post: { responses: returning(created) } } }),
    );
    expect(steps).toMatchObject([{ extract: [{ jsonPath }] }, { request: { method: 'GET' } }]);
    expect([...omissions.fixed]).toEqual([]);
  });

  const forge = api({
    '/projects/{owner}/{project}/tickets': {
      post: {
        ...post(
          object({ label_ids: { type: 'array', items: integer }, team_id: integer, board: object({ id: integer }) }),
        ).post,
        parameters: [
          ...inPath({ owner: text, project: text }),
          { name: 'labelId', in: 'query', required: true, schema: integer },
        ],
      },
    },
    '/labels': { post: { responses: { ...returning(object({ id: integer })), 302: {}, 404: {} } } },
    '/me/projects': {
      post: { responses: returning(object({ id: integer, name: text, owner: object({ id: integer, login: text }) })) },
    },
    '/labels/{year}/report': get({ year: integer }),
  });

  it('comes from a creator elsewhere, also for bodies and queries, and is listed if none gives it', async () => {
    const { steps, omissions } = await imported(forge);
    expect(steps.slice(0, 3)).toMatchObject([
      {
        extract: [
          { name: 'owner', jsonPath: '$.owner.login' },
          { name: 'project', jsonPath: '$.name' },
        ],
      },
      { extract: [{ name: 'labelId', jsonPath: '$.id' }] },
      {
        request: {
          path: '/projects/${owner}/${project}/tickets',
          queryParams: { labelId: '${labelId}' },
          json: { label_ids: ['${labelId}'], team_id: 1 },
        },
      },
    ]);
    expect([...omissions.fixed]).toEqual([
      'team_id = 1 in POST /projects/{owner}/{project}/tickets',
      'board.id = 1 in POST /projects/{owner}/{project}/tickets',
      '{year} = 1 in GET /labels/{year}/report',
    ]);
  });

  it('stays a guess if its creator was not chosen, which is named', async () => {
    const { steps, omissions } = await imported(forge, { path: ['/projects'] });
    expect(steps).toHaveLength(1);
    expect([...omissions.fixed][0]).toMatch(/^\{owner\} = sample in POST .*--path \/me\/projects/);
  });

  it('has a step that knows its documented statuses', () => {
    const { scenarios } = readOpenApi(forge, {
      options: { path: ['/labels'] },
      omissions: new Omissions(),
      secrets: new Secrets(),
      marks: new Marks(),
      lessons: noLessons,
    });
    expect(stepsOf(scenarios).map((step) => step.documentedStatuses)).toEqual([[201, 302], undefined]);
  });
});

describe('a login', () => {
  const account = object({ username: text, password: { type: 'string', format: 'password' } });
  const secured = (scheme: object, paths: object) => ({
    ...api({ '/me': { get: {} }, ...paths }),
    servers: [{ url: 'http://shop.example/v1' }],
    security: [{ main: [] }],
    components: { securitySchemes: { main: scheme } },
  });
  const flow = (tokenUrl: string) => ({ type: 'oauth2', flows: { password: { tokenUrl, scopes: {} } } });

  it.each(['token', '/token', '/v1/token', 'http://shop.example/v1/token'])(
    'at %s is no step, and takes two secrets',
    async (url) => {
      const change = object({ old_password: text, new_password: text });
      const { config, steps, needs, hints, leftOut } = await imported(
        secured(flow(url), { '/token': post(account), '/me/password': post(change) }),
      );
      expect(config.auth).toEqual({
        type: 'oauth2',
        tokenUrl: '/token',
        clientId: 'tutti',
        user: '${secret.user}',
        password: '${secret.password}',
      });
      expect([steps.length, leftOut, needs.toSorted()]).toEqual([
        2,
        ['POST /token'],
        ['secret.password', 'secret.user'],
      ]);
      expect(hints.get('secret.user')).not.toBe(hints.get('secret.password'));
    },
  );

  it('asks for the credentials of the client if the token operation requires them, each with its own hint', async () => {
    const form = object({ username: text, password: text, client_id: text, client_secret: text });
    const hook = object({ webhook_secret: text, api_token: text });
    const { needs, hints } = await imported(secured(flow('token'), { '/token': post(form), '/hooks': post(hook) }));
    expect(needs).toHaveLength(6);
    expect(new Set(needs.map((name) => hints.get(name))).size).toBe(6);
  });

  it('outside the path of the server is found at the root', async () => {
    expect((await imported(secured(flow('/oauth/token'), {}))).config.auth).toMatchObject({
      tokenUrl: 'http://shop.example/oauth/token',
    });
  });
});

it.each([
  ['ann@example.com', ['POST /members: email']],
  [undefined, []],
])('says whether the address %s repeats', async (example, notes) => {
  const schema = { type: 'object', required: ['email'], properties: { email: { type: 'string', example } } };
  const post = { requestBody: { required: true, content: { 'application/json': { schema } } } };
  expect((await imported({ openapi: '3.0.3', paths: { '/members': { post } } })).untranslated).toEqual(notes);
});
