import { once } from 'node:events';
import { createServer, setGlobalProxyFromEnv } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { connectApiServer } from '../../../../node/src/cli/cluster/connect-api-server.ts';
import { clientOf } from '../../../../node/src/cli/cluster/connect.ts';
import { ApiServerClient } from '../../../../node/src/integrations/api-server/client.ts';
import { openServer } from '../../../integration/load/generator/run-iterations.ts';

/** Returns the clients of a command and of a node, for a server that gives this response below /behind/proxy. */
async function clientsFor(status: number, body: string): Promise<Record<'command' | 'node', ApiServerClient>> {
  const server = createServer(({ url }, response) =>
    response.writeHead(url!.startsWith('/behind/proxy/desired_') ? status : 404).end(body),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const apiServer = `http://127.0.0.1:${(server.address() as AddressInfo).port}/behind/proxy/`;
  return { command: connectApiServer({ apiServer }).client, node: new ApiServerClient(new URL(apiServer), () => null) };
}

it("commands and nodes keep the path of the api-server's URL, and the fields that they do not know", async () => {
  const state = { numberReplicas: 5, runningSince: null, newer: true };
  const { command, node } = await clientsFor(200, JSON.stringify(state));
  expect([await command.change({ numberReplicas: 5 }), await node.desiredState()]).toEqual([state, state]);
});

it('a request for hosts needs no body in its response', async () => {
  const { node } = await clientsFor(202, '');
  await expect(node.requestHosts(3)).resolves.toBeUndefined();
});

it.each([
  [200, '<html>', 'PEER_UNREACHABLE', 'is this the address of'],
  [200, '{}', 'PEER_UNREACHABLE', 'is this the address of'],
  [401, '{"error":{"code":"UNAUTHORIZED","message":"no"}}', 'UNAUTHORIZED', 'the same API_AUTH_TOKEN'],
  [400, '{"error":{"code":"BAD_REQUEST","message":"no"}}', 'PEER_FAILED', 'responded with 400'],
])('the response %i %s is %s for a command, and API_SERVER_FAILED for a node', async (status, body, code, reason) => {
  const { command, node } = await clientsFor(status, body);
  await expect(command.desiredState()).rejects.toMatchObject({ code });
  const message = expect.stringContaining(reason) as string;
  await expect(node.desiredState()).rejects.toMatchObject({ code: 'API_SERVER_FAILED', message });
});

it.each([
  'http://me:hunter2@127.0.0.1:1',
  'me:hunter2@127.0.0.1:1',
  'ftp://me:hunter2@127.0.0.1',
  'http://me:hunter2,x@127.0.0.1:1',
  'http://me:hunter2/x@127.0.0.1:1',
  'http://me:12#hunter2@127.0.0.1:1',
])('%s is refused without its password', (url) => {
  const message = /^(?!.*hunter2).*user name or password/;
  expect(() => connectApiServer({ apiServer: url })).toThrow(message);
  expect(() => clientOf({ node: url })).toThrow(message);
});

it('a node does not log the password in the URL of the api-server', async () => {
  const client = new ApiServerClient(new URL('http://me:hunter2@127.0.0.1:1'), () => null);
  await expect(client.desiredState()).rejects.toThrow(/^(?!.*hunter2).*user name or password/);
});

it('a node takes the token to loopback directly, although Node.js is told to use a proxy', async () => {
  const { node } = await clientsFor(200, '{"numberReplicas":3}');
  const proxy = await openServer((_request, response) => response.writeHead(502).end());
  onTestFinished(proxy.close);
  onTestFinished(setGlobalProxyFromEnv({ http_proxy: proxy.url }));
  await expect(node.desiredState()).resolves.toMatchObject({ numberReplicas: 3 });
});
