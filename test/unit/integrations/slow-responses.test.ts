import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { sendRequest } from '../../../node/src/cli/cluster/node-request.ts';
import { noCredentials } from '../../../node/src/integrations/google/credentials.ts';
import { loadStorageClient } from '../../../node/src/integrations/google/storage/client.ts';
import { readObject } from '../../../node/src/integrations/google/storage/read-object.ts';
import { neverAborted } from '../../../node/src/lib/async/backoff.ts';
import { systemClock } from '../../../node/src/lib/clock.ts';
import { keysBeside } from '../../../node/src/server/plan-source/consul-kv.ts';
import { ManualClock } from '../../support/manual-clock.ts';

const plain = { token: null, ca: null, cert: null, key: null, serverName: null, verify: true };
const readers: Record<string, (url: URL) => Promise<unknown>> = {
  'a node': (url) => sendRequest(url.origin, { method: 'GET', path: '/runs/1/report', headers: {}, body: null }, 3_000),
  Consul: (url) => keysBeside({ consul: { url, ...plain }, key: 'plan.yaml' })('users.csv', neverAborted),
  async 'Cloud Storage'(endpoint) {
    const client = await loadStorageClient({ endpoint, credentials: noCredentials });
    return readObject({ client, bucket: 'plans', object: 'plan.yaml', maxBytes: 1e6 }, null, neverAborted);
  },
};

it.each(Object.entries(readers))('a response from %s may take any time, but must not stall', async (_, read) => {
  const clock = new ManualClock();
  vi.spyOn(systemClock, 'nowMs').mockImplementation(() => clock.nowMs());
  vi.spyOn(systemClock, 'at').mockImplementation((atMs, callback) => clock.at(atMs, callback));
  let stallsAt = Infinity;
  const server = createServer((_request, response) => {
    response.writeHead(200, { 'x-goog-generation': '1' });
    let pieces = 0;
    const timer = setInterval(() => {
      clock.advance(250);
      if (++pieces === 60) response.end('[{ "ModifyIndex": 1, "Value": "eA==" }]');
      else if (pieces < Math.min(60, stallsAt)) response.write(' '.repeat(2_000));
    }, 1);
    response.on('close', () => clearInterval(timer));
  }).listen(0, '127.0.0.1');
  onTestFinished(() => {
    vi.restoreAllMocks();
    server.close().closeAllConnections();
  });
  await once(server, 'listening');
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  await expect(read(url)).resolves.not.toBeNull();
  stallsAt = 20;
  await expect(read(url)).rejects.toThrow(/no (answer|response) within/);
});
