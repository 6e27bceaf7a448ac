import { expect, it, onTestFinished } from 'vitest';
import { imported } from '../../unit/import/imported.ts';
import { api, object, post, returning } from '../../unit/import/openapi-documents.ts';
import { openServer, runIterations } from '../load/generator/run-iterations.ts';

const string = { type: 'string' };
const tagged = (operation: object) => ({ tags: ['shop'], ...operation });
const creating = (schema: object, responses: object) => ({ post: tagged({ ...post(schema).post, responses }) });
const link = { operationId: 'track', parameters: { code: '$response.body#/shipment/ref' } };
const stay = object({ start: { ...string, format: 'date' }, end: { ...string, format: 'date-time' } });

const document = {
  ...api({
    '/carts/{cart_id}': { get: tagged({}) },
    '/carts': creating(stay, { 201: { headers: { Location: {} } } }),
    '/parcels/{code}': { get: tagged({ operationId: 'track' }) },
    '/orders': creating(object({ cartId: { type: 'integer' } }), { 201: { links: { link } } }),
    '/shelves': creating(object({ name: string }), { 204: {} }),
    '/shelves/{name}': { get: tagged({}) },
    '/auth/logout': { post: {} },
    '/auth/login': creating(
      { properties: { email: string, password: string } },
      returning(object({ data: object({ refreshToken: string, accessToken: string }) })),
    ),
  }),
  security: [{ jwt: [] }],
  components: { securitySchemes: { jwt: { type: 'http', scheme: 'bearer' } } },
};

it('makes a plan that logs in once, and uses ids from a Location, a link and its own request', async () => {
  const seen: { line: string; authorization: string | undefined; body: string }[] = [];
  const server = await openServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      seen.push({
        line: `${request.method!} ${request.url!}`,
        authorization: request.headers.authorization,
        body: Buffer.concat(chunks).toString(),
      });
      response.writeHead(request.url === '/carts' ? 201 : 200, { Location: '/carts/41/?new=1' });
      response.end(JSON.stringify({ data: { accessToken: 'T' }, shipment: { ref: 'P9' } }));
    });
  });
  onTestFinished(server.close);
  const { plan, needs, leftOut } = await imported(document, { baseUrl: server.url });
  expect([needs.toSorted(), leftOut]).toEqual([
    ['secret.password', 'secret.user'],
    ['POST /auth/logout', 'POST /auth/login'],
  ]);

  const { failed } = await runIterations(plan.replace(/\$\{secret\.(\w+)\}/g, 'my-$1'), [[0], [0]]);
  expect(failed, plan).toBe(0);
  const bodies = (line: string) =>
    seen.filter((each) => each.line === line).map(({ body }) => JSON.parse(body) as Record<string, string>);
  const shelves = bodies('POST /shelves').map(({ name }) => name!);
  expect(new Set(shelves).size).toBe(2);
  expect(seen.map(({ line }) => line)).toEqual([
    'POST /auth/login',
    ...shelves.flatMap((name) => [
      'POST /carts',
      'GET /carts/41',
      'POST /orders',
      'GET /parcels/P9',
      'POST /shelves',
      `GET /shelves/${name}`,
    ]),
  ]);
  expect(seen.map(({ authorization }) => authorization)).toEqual([undefined, ...Array<string>(12).fill('Bearer T')]);
  expect(bodies('POST /auth/login')).toEqual([{ email: 'my-user', password: 'my-password' }]);
  expect(bodies('POST /orders')[0]).toEqual({ cartId: 41 });
  const [{ start, end }] = bodies('POST /carts') as [{ start: string; end: string }];
  expect(Date.parse(start)).toBeLessThan(Date.parse(end));
});
