import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import { expect, it, onTestFinished, vi } from 'vitest';
import { credentialsMount } from '../../infra/src/boot/credentials.ts';
import { machineSettings } from '../../infra/src/boot/settings.ts';
import { issueCertificate, makeAuthority } from '../../node/src/lib/net/certificates.ts';
import { definitionOf } from '../../infra/src/cloud/stacks/flags.ts';
import { readPlanValues } from '../../infra/src/plan-file.ts';
import { planCluster } from '../../infra/src/plan/cluster-plan.ts';
import { syncCredentials } from '../../node/src/integrations/google/secrets/sync.ts';
import { FakeGoogle } from '../unit/integrations/google/storage/fake-google.ts';
import { FakeSecrets } from '../unit/integrations/google/storage/fake-secrets.ts';
import { collectorForTest } from './support/collector.ts';
import { clusterForTest } from './support/for-test.ts';
import { smallPlan } from './support/plan-file.ts';

const timeout = 300_000;

it('a node gets a certificate, an authority and a secret header from --setting', { timeout }, async () => {
  const [cluster, collector, google] = await Promise.all([clusterForTest(1), collectorForTest(), FakeGoogle.start()]);
  onTestFinished(() => google.stop());
  const authority = makeAuthority('private', 1);
  const [own, client] = ['IP:127.0.0.1', 'DNS:client'].map((name) => issueCertificate(authority, [name], 1));
  const callers: unknown[] = [];
  const tls = { cert: own!.certificate, key: own!.key, ca: authority.certificate, requestCert: true };
  const target = createServer(tls, (request, response) => {
    callers.push((request.socket as TLSSocket).getPeerCertificate().subjectaltname);
    response.end();
  });
  await once(target.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => target.close().closeAllConnections());

  const files = { CLIENT_CERT_PATH: client!.certificate, CLIENT_KEY_PATH: client!.key, NODE_EXTRA_CA_CERTS: tls.ca };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cluster.directory, name), text);
  const setting = [
    ...Object.keys(files).map((name) => `${name}=${join(cluster.directory, name)}`),
    'OTLP_ENABLED=true',
    'OTEL_EXPORTER_OTLP_ENDPOINT=https://collector.example',
    'OTEL_EXPORTER_OTLP_HEADERS',
  ];
  const { config } = definitionOf({ project: 'my-project', regions: 'us-east1', setting }, 'dev');
  vi.stubEnv('OTEL_EXPORTER_OTLP_HEADERS', 'api-key=the-key-of-the-collector');
  onTestFinished(() => void vi.unstubAllEnvs());
  const secrets = { keys: null, token: null, planValues: 'projects/my-project/secrets/values' };
  new FakeSecrets(google).add(secrets.planValues, JSON.stringify(readPlanValues(config)));
  vi.unstubAllEnvs();
  const folder = join(cluster.directory, 'credentials');
  await syncCredentials({ ...secrets, access: google.access, folder }, new AbortController().signal);

  const { nodes } = planCluster(config);
  const setup = { node: nodes[0]!, nodes, configBucket: 'a', planObject: 'b', resultsBucket: 'c', secrets };
  const ofStack = machineSettings({ ...setup, given: { settings: {}, secretSettings: [] } }, 'founders.txt');
  const added = Object.entries(machineSettings({ ...setup, given: config }, 'founders.txt'))
    .filter(([name]) => !(name in ofStack))
    .map(([name, value]) => [name, value.replace(credentialsMount, folder)] as const);
  cluster.startNode('a', {}, { ...Object.fromEntries(added), OTEL_EXPORTER_OTLP_ENDPOINT: collector.endpoint });
  await cluster.formed();
  const baseUrl = `https://127.0.0.1:${(target.address() as AddressInfo).port}`;
  await cluster.submit(smallPlan.replace('http://127.0.0.1:9', baseUrl).replace('1s', '5m'), 'one');
  await cluster.until('a request and a push', () => callers.length > 0 && collector.pushed.length > 0);
  expect([callers[0], collector.pushed[0]!.headers['api-key']]).toEqual(['DNS:client', 'the-key-of-the-collector']);
});
