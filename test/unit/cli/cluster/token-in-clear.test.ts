import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { connectApiServer } from '../../../../node/src/cli/cluster/connect-api-server.ts';
import { clientOf } from '../../../../node/src/cli/cluster/connect.ts';
import { tutti } from '../../../e2e/support/tutti.ts';
import { openServer } from '../../../integration/load/generator/run-iterations.ts';

/** These tests only make the clients, so nothing is sent to any address. */
const clients = [
  ['--node', (url: string, flags = {}) => clientOf({ node: `127.0.0.1:8080,${url}`, ...flags })],
  ['--api-server', (url: string, flags = {}) => connectApiServer({ apiServer: url, ...flags })],
] as const;

beforeEach(() => {
  for (const name of ['API_AUTH_TOKEN_FILE', 'TUTTI_TRUST_NETWORK', 'TUTTI_CA_FILE', 'SSL_CERT_FILE'])
    vi.stubEnv(name, '');
  vi.stubEnv('API_AUTH_TOKEN', 'correct-horse-battery');
});
afterEach(() => vi.unstubAllEnvs());

it.each(clients)('%s takes the token only over HTTPS or loopback', (_, connect) => {
  for (const url of ['http://192.0.2.1:8080', 'node.example', 'HTTP://127.0.0.1.example', 'http://[2001:db8::1]'])
    expect(() => connect(url), url).toThrow(/unencrypted.*ssh -L.*--trust-network/);
  for (const url of ['https://node.example', 'http://localhost:8080', '127.0.0.2:8080', 'http://[::1]:8080'])
    expect(() => connect(url), url).not.toThrow();
});

it.each(clients)('%s takes plain HTTP on a trusted network, or without a token', (_, connect) => {
  const url = 'http://node.example';
  expect(() => connect(url, { trustNetwork: true })).not.toThrow();
  vi.stubEnv('TUTTI_TRUST_NETWORK', 'true');
  expect(() => connect(url)).not.toThrow();
  vi.stubEnv('TUTTI_TRUST_NETWORK', 'false');
  expect(() => connect(url)).toThrow('unencrypted');
  vi.stubEnv('API_AUTH_TOKEN', '');
  expect(() => connect(url)).not.toThrow();
});

it('takes the token to loopback directly, although Node.js is told to use a proxy', { tags: 'long' }, async () => {
  const seen: string[] = [];
  const [node, proxy] = await Promise.all(
    ['node', 'proxy'].map(async (name) => {
      const { url, close } = await openServer((_request, response) => {
        seen.push(name);
        response.writeHead(403).end('{"error":{"code":"FORBIDDEN","message":"no"}}');
      });
      onTestFinished(close);
      return url;
    }),
  );
  const proxied = { NODE_USE_ENV_PROXY: '1', HTTP_PROXY: proxy!, http_proxy: proxy!, NO_PROXY: '', no_proxy: '' };
  await tutti(['status', '--node', node!], { ...proxied, API_AUTH_TOKEN: 'correct-horse-battery' });
  expect(new Set(seen)).toEqual(new Set(['node']));
});
