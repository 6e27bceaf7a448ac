import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { TestAuthority } from '../integration/consensus/transport/support/certificates.ts';
import { TestCluster } from './support/cluster.ts';
import { recorderForTest } from './support/for-test.ts';
import { planFile } from './support/plan-file.ts';
import { type Ended, tutti } from './support/tutti.ts';

const token = 'sixteen-characters-long';
let cluster: TestCluster;
let ask: (args: readonly string[], environment?: Record<string, string>) => Promise<Ended>;
let ca: string;

beforeAll(async () => {
  cluster = await TestCluster.prepare(1);
  const { cert, key, ca: authority } = new TestAuthority().keysOf('a', { days: 30 });
  const file = (name: string, text: string | Buffer, mode = 0o600): string => {
    writeFileSync(join(cluster.directory, name), text, { mode });
    return join(cluster.directory, name);
  };
  ca = file('ca.pem', authority);
  const flags = { 'api-tls-cert-file': file('api.pem', cert), 'api-tls-key-file': file('api.key', key, 0o644) };
  cluster.startNode('a', flags, { API_AUTH_TOKEN: token, CLUSTER_MIN_PEERS: '1' });
  ask = (args, environment = { TUTTI_CA_FILE: ca }) =>
    tutti(args, { TUTTI_NODES: `https://${cluster.member('a').api}`, API_AUTH_TOKEN: token, ...environment });
  await cluster.until('a leader', async () => (await ask(['status'])).code === 0);
});
afterAll(() => cluster.stop());

it.each(['--ca', 'SSL_CERT_FILE', 'NODE_EXTRA_CA_CERTS'])(
  'tutti trusts the authority that %s names for an https address',
  async (where) => {
    const ended = await (where.startsWith('--') ? ask(['status', where, ca], {}) : ask(['status'], { [where]: ca }));
    expect(ended).toMatchObject({ code: 0, stdout: expect.stringContaining('as seen by a') as string });
  },
);

it('the node warns of a key that other users can read, and of a setting of another mode', () => {
  const warnings = cluster.log('a').flatMap(({ level, msg }) => (level === 'warn' ? [msg] : []));
  expect(warnings).toContainEqual(expect.stringMatching(/^API_TLS_KEY_FILE: .*chmod 600/));
  expect(warnings).toContainEqual(expect.stringMatching(/^CLUSTER_MIN_PEERS: .*unset this one$/));
});

it('a run is submitted, stopped and reported over HTTPS, and the log says from where', async () => {
  const plan = planFile(cluster.directory, (await recorderForTest()).plan('10m', 1));
  const submitted = await ask(['submit', plan, '--json']);
  const { run_id: run } = JSON.parse(submitted.stdout) as { run_id: string };
  expect((await ask(['stop'])).stdout).toBe(`stopping ${run}\n`);
  const result = await ask(['result', '--json']);
  expect(JSON.parse(result.stdout)).toMatchObject({ run: { id: run } });
  const fromHere = cluster.log('a').filter((line) => 'from' in line && line.from === '127.0.0.1');
  expect(fromHere.map((line) => line.run)).toEqual([run, run]);
});
