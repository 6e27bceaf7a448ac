import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { exposureProblem, startApiServer } from '../../../node/src/api-server/start.ts';
import { silentLog } from '../../../node/src/lib/log.ts';
import { readSettings } from '../../../node/src/settings/read.ts';
import { FakeGoogleCloud } from '../../support/cloud/fake-google-cloud.ts';

it('an address that other machines can reach needs a token or CLUSTER_INSECURE', () => {
  const at = (host: string, apiAuthToken: string | null, insecure: boolean): string | null =>
    exposureProblem({ apiServerAddress: { host, port: 7070 }, apiAuthToken, insecure });
  expect(at('0.0.0.0', null, false)).toContain('API_SERVER_ADDR: 0.0.0.0 is not loopback');
  expect(at('127.0.0.1', null, false)).toBeNull();
  expect(at('0.0.0.0', 'correct-horse-battery', false)).toBeNull();
  expect(at('0.0.0.0', null, true)).toBeNull();
});

it('starts no instances that would send the token to it over an untrusted network', async () => {
  const [google, directory] = [await FakeGoogleCloud.start(), mkdtempSync(join(tmpdir(), 'tutti-hosts-'))];
  onTestFinished(async () => {
    await google.stop();
    rmSync(directory, { recursive: true });
  });
  google.templates.set('projects/p/global/instanceTemplates/node', {});
  const environment = {
    ...google.environment,
    API_AUTH_TOKEN: 'correct-horse-battery',
    API_SERVER_BASE_URL: 'http://api-server.example:7070',
    API_SERVER_DATA_DIR: directory,
    API_SERVER_PROVIDER: 'gce',
    API_SERVER_GCE_PROJECT: 'p',
    API_SERVER_GCE_ZONE: 'z',
    API_SERVER_GCE_TEMPLATE: 'node',
  };
  const started = startApiServer({ settings: readSettings(environment), environment, log: silentLog });
  await expect(started).rejects.toThrow(/api-server\.example:7070 unencrypted.*API_TLS_CERT_FILE.*--trust-network/);
  expect(google.machines).toEqual([]);
});
