import { expect, it } from 'vitest';
import { reflect } from '../../../../../node/src/load/generator/protocols/grpc/reflection/reflect.ts';
import { fromStoredPlan, toStoredPlan } from '../../../../../node/src/load/plan/shape/stored-plan.ts';
import { packFiles } from '../../../../../node/src/load/syntax/protobuf/descriptors.ts';
import { encodeMessage, messageToJson } from '../../../../../node/src/load/syntax/protobuf/json-mapping.ts';
import { unpackDefinitions } from '../../../../../node/src/load/syntax/protobuf/protobuf.ts';
import type { Plan } from '../../../../../node/src/load/plan/plan.ts';
import { secretsIn } from '../../../../../node/src/load/plan/secrets.ts';
import { type ReflectingOptions, serveReflection, sources } from './reflecting-server.ts';
import { iterate, planWith } from './run-steps.ts';

const reflected = async (plan: Plan): Promise<Plan> => ({
  ...plan,
  protos: await reflect(plan, { seed: 1, secrets: { 'env.ADMIN': 'sesame' } }),
});
const put = (keys = '', stepKeys = ''): string => `- { grpc: { method: shop.Orders/Put, ${keys} }, ${stepKeys} }`;
const chat = (steps: string): string => `- { grpc: { method: shop.Orders.Chat }, steps: [${steps}] }`;

it.each(['v1', 'v1alpha'] as const)('reflection %s sends and reads the same as the .proto files', async (version) => {
  const { url, seen } = await serveReflection({ version });
  const rest = {
    counts: { a: 1 },
    rank: 0,
    extra: { a: [1, 'b', null] },
    gift: { '@type': 'x/gifts.Card', text: 'hi' },
  };
  const message = `message: { order_id: 18446744073709551615, prices: [{}], ${JSON.stringify(rest).slice(1)}`;
  const extract = 'extract: [{ type: regex, name: body, regex: ".+" }]';
  const steps = `${put(message, extract)}\n${chat('{ send: { json: { rank: "${user}" } } }, { receive: {} }')}`;
  const { failure, values } = await iterate(await reflected(planWith(url, steps, 'connections: perUser')));
  expect(failure).toBe('');
  expect(JSON.parse(values['body']!)).toEqual({ orderId: '18446744073709551615', prices: [{ netCents: 0 }], ...rest });
  expect(seen.questions).toEqual(['shop.Orders', 'money.proto', 'options.proto', 'gifts.Card']);

  const all = Object.entries({ ...sources, 'all.proto': 'import "shop.proto"; import "gifts.proto";' });
  const files = Object.fromEntries(all.map(([name, text]) => [name, btoa(text)]));
  await iterate(planWith(url, steps.replaceAll('method:', 'proto: all.proto, method:'), '', files));
  expect(seen.orders.slice(2)).toEqual(seen.orders.slice(0, 2));
});

it.each(['page_size', 'pageSize'])('takes %s for a field that a Node.js server reflects in camel case', (name) => {
  const messageType = [{ name: 'Page', field: [{ name: 'pageSize', number: 1, label: 1, type: 5 }] }];
  const type = unpackDefinitions(packFiles([{ name: 'a.proto', dependency: [], messageType }])).lookupType('Page');
  const bytes = encodeMessage(type, { [name]: 7 });
  expect([...bytes]).toEqual([8, 7]);
  expect(messageToJson(type, type.decode(bytes))).toEqual({ pageSize: 7 });
});

it('the request has auth and the metadata that is known before the run, but another server gets no auth', async () => {
  const [own, other] = [await serveReflection(), await serveReflection()];
  const steps = [
    '- set: { later: a }',
    put('metadata: { x-tenant: north, x-later: "${later}" }'),
    put(`url: '${other.url}'`),
  ];
  await reflected(planWith(own.url, steps.join('\n'), 'auth: { type: bearer, token: "${env.ADMIN}" }'));
  expect(own.seen.metadata).toEqual({ 'user-agent': 'tutti', authorization: 'Bearer sesame', 'x-tenant': 'north' });
  expect(other.seen.metadata).toEqual({ 'user-agent': 'tutti' });
});

it('reflectMetadata serves all steps of a service, survives the log, and stays out of the calls', async () => {
  const { url, seen } = await serveReflection({ authorization: 'sesame' });
  const steps = `${put()}\n${put('reflectMetadata: { authorization: "${env.ADMIN}" }')}`;
  const plan = fromStoredPlan(toStoredPlan(planWith(url, steps, 'auth: { type: bearer, token: user }')));
  expect(secretsIn(plan)).toEqual(['env.ADMIN']);
  expect((await iterate(await reflected(plan))).failure).toBe('');
  expect(seen.metadata).toMatchObject({ authorization: 'Bearer user' });
});

it.each<[string, string, ReflectingOptions?]>([
  ['- grpc: { method: shop.Orders/Putt }', '"shop.Orders/Put"?); this service has shop.Orders/Chat, shop.Orders/Put'],
  ['- grpc: { method: a.B/C }', 'no service a.B; its methods are shop.Orders/Chat, shop.Orders/Put'],
  ['- grpc: { method: Orders/Put }', 'no service Orders (did you mean "shop.Orders/Put"?)'],
  [put('message: { orderid: 1 }'), '"Step 1", grpc.message.orderid: shop.Order has no such field; did you mean'],
  [put('until: "true"'), 'grpc.until: shop.Orders/Put returns no stream'],
  [put('', 'steps: [{ receive: {} }]'), '"Step 1", steps: shop.Orders/Put has no stream'],
  ['- grpc: { method: shop.Orders/Chat }', 'takes a stream of messages; add "steps"'],
  [chat('{ if: "true", name: say, send: { json: { rank: x } } }'), '"say", send.json.rank: must be a whole number'],
  [chat('{ send: { text: x } }'), 'send.text: is not a gRPC message'],
  [`- set: { host: a }\n${put('url: "${host}"')}`, '${host} is not set; name the .proto file'],
  [put(), 'does not offer reflection; turn it on', { version: 'none' }],
  [put(), 'it lacks the imports money.proto', { withoutFile: 'money.proto' }],
  [put(), 'does not describe shop.Orders', { withoutFile: 'shop.proto' }],
  [
    put('metadata: { authorization: Bearer hunter22 }'),
    '(UNAUTHENTICATED, got ***); send credentials',
    { authorization: 'x', version: 'v1alpha' },
  ],
])('%s is refused before any call: %s', async (steps, message, options) => {
  const { url } = await serveReflection(options);
  await expect(reflected(planWith(url, steps))).rejects.toThrow(message);
});

it('says that the server may not use TLS', async () => {
  const { url } = await serveReflection();
  await expect(reflected(planWith(url.replace('http', 'https'), put()))).rejects.toThrow('without TLS needs http://');
});

it.each(['importPaths: [a]', 'proto: a.proto, reflectMetadata: { a: b }'])('refuses %s', (keys) => {
  expect(() => planWith('http://127.0.0.1', put(keys))).toThrow('has no effect');
});
