import { expect, it } from 'vitest';
import { nodeEnvironment } from '../../../../../node/src/api-server/hosts/process/node-environment.ts';
import { checkNodeSettings, readSettings } from '../../../../../node/src/settings/read.ts';

const host = { id: 'node-2', clusterPort: 7102, apiPort: 8081 };
const place = { baseUrl: 'http://127.0.0.1:7070', directory: '/hosts/node-2', founds: false, secretFile: null };

it('a node gets the settings of the api-server, except those that it needs for itself', () => {
  const given = { CLUSTER_REGION: 'eu', GENERATORS: '2', CLUSTER_CONFIG_SOURCE: '', LOG_LEVEL: 'warn' };
  const others = {
    CLUSTER_NODES: 'a,b',
    CLUSTER_NODE_ID: 'x',
    CLUSTER_BIND_ADDR: '10.0.0.1:7000',
    DISCOVERY_MODE: 'gce',
  };
  const environment = nodeEnvironment({ ...given, ...others }, host, place);
  const read = readSettings(environment);
  expect(read).toMatchObject({
    region: 'eu',
    generators: 2,
    configSource: 'api',
    logLevel: 'warn',
    nodes: null,
    nodeId: 'node-2',
    discoveryMode: 'api-server',
    bindAddress: { host: '127.0.0.1', port: 7102 },
    bootstrapHost: false,
  });
  expect(checkNodeSettings(read, environment)).toEqual([]);
});

it('a node may send the token to any address of its own machine', () => {
  const given = { API_AUTH_TOKEN: 'correct-horse-battery' };
  const environment = nodeEnvironment(given, host, { ...place, baseUrl: 'http://192.0.2.1:7070' });
  expect(readSettings(environment).trustNetwork).toBe(true);
});
