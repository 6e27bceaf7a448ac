import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { openGce } from '../../../../../node/src/api-server/hosts/gce/open.ts';
import type { OpenedPlatform, Platform } from '../../../../../node/src/api-server/hosts/machines/platform.ts';
import { checkNodes } from '../../../../../node/src/api-server/hosts/open-provider.ts';
import type { Clock } from '../../../../../node/src/lib/clock.ts';
import { addStoredSettings } from '../../../../../node/src/server/keys/stored-settings.ts';
import { readSettings } from '../../../../../node/src/settings/read.ts';
import { FakeGoogleCloud } from '../../../../support/cloud/fake-google-cloud.ts';
import { Principal } from '../../../../support/cloud/iam/principal.ts';

const template = 'projects/p/global/instanceTemplates/node';
const userData = { key: 'user-data', value: '#cloud-config' };
const boot = { deviceName: 'boot', autoDelete: true };
const scopes = ['https://www.googleapis.com/auth/cloud-platform'];
const serviceAccounts = [{ email: 'default', scopes }];
const secret = 'projects/p/secrets/tutti-z-settings';
const computeRoles = ['roles/compute.instanceAdmin.v1', 'roles/iam.serviceAccountUser'];
const token = 'a token of 16 characters';
const settings = {
  API_SERVER_ADDR: '10.0.0.9:7070',
  API_SERVER_GCE_PROJECT: 'p',
  API_SERVER_GCE_ZONE: 'z',
  API_SERVER_GCE_TEMPLATE: 'node',
  API_AUTH_TOKEN: token,
};
let google: FakeGoogleCloud;

beforeEach(async () => {
  google = await FakeGoogleCloud.start();
  google.user = Principal.user(...computeRoles, 'roles/secretmanager.admin');
  google.templates.set(template, {
    labels: { team: 'a' },
    metadata: { items: [userData] },
    disks: [boot],
    serviceAccounts,
  });
});
afterEach(() => google.stop());

/** Returns a clock that skips each pause. */
function skippingClock(): Clock {
  let nowMs = 0;
  return {
    nowMs: () => nowMs,
    at(atMs, callback) {
      nowMs = atMs;
      const timer = setImmediate(callback);
      return () => clearImmediate(timer);
    },
  };
}

function open(
  changes: Readonly<Record<string, string>> = {},
  forNodes: Readonly<Record<string, string>> = {},
): Promise<OpenedPlatform> {
  return openGce({
    settings: readSettings({ ...settings, ...google.environment, SECRET_MANAGER_API_ENDPOINT: google.url, ...changes }),
    apiScheme: 'http',
    environment: {
      CLUSTER_REGION: 'eu',
      CLUSTER_SECRET: 'a secret of 16 characters',
      GOOGLE_APPLICATION_CREDENTIALS: '/key',
      TUTTI_TRUST_NETWORK: 'true',
      ...forNodes,
    },
    check: checkNodes,
  });
}

async function opened(changes: Readonly<Record<string, string>> = {}): Promise<Platform> {
  return (await open(changes)).platform;
}

const settingsOf = (index: number): readonly string[] =>
  google.machines[index]!.metadata!.items.find(({ key }) => key === 'tutti-settings')!.value.split('\n');

describe('nodes on instances of Compute Engine', () => {
  it('come from a template, and find their settings in their metadata', async () => {
    const { baseUrl, platform } = await open();
    expect(baseUrl).toBe('http://10.0.0.9:7070');
    expect(await platform.create(1, true)).toBe('tutti-node-1');
    expect(google.machines[0]).toMatchObject({
      labels: { team: 'a', 'tutti-cluster': 'tutti', 'tutti-founder': 'true' },
      metadata: { items: [userData, { key: 'tutti-settings' }] },
    });
    expect(settingsOf(0).toSorted()).toEqual([
      '',
      'API_SERVER_BASE_URL=http://10.0.0.9:7070',
      'BOOTSTRAP_HOST=true',
      'CLUSTER_BIND_ADDR=0.0.0.0:7000',
      'CLUSTER_CONFIG_SOURCE=api',
      'CLUSTER_HEALTH_ADDR=0.0.0.0:8080',
      'CLUSTER_LEAVE_ON_STOP=true',
      'CLUSTER_NODE_ID=tutti-node-1',
      'CLUSTER_REGION=eu',
      `CLUSTER_SETTINGS_FROM=${secret}/versions/1`,
      'DISCOVERY_MODE=api-server',
      'TUTTI_TRUST_NETWORK=true',
    ]);
    const { lastStartTimestamp } = google.machines[0]!;
    expect(await platform.list()).toEqual([
      {
        id: 'tutti-node-1',
        number: 1,
        name: '127.0.1.1:7000',
        apiUrl: 'http://127.0.1.1:8080',
        publishedUrl: null,
        isFounder: true,
        isRunning: true,
        startedAt: lastStartTimestamp,
        exitCode: null,
      },
    ]);
  });

  it('start again with the same disk and the current settings', async () => {
    await (await opened()).create(1, false);
    google.machines[0]!.status = 'TERMINATED';
    const platform = await opened({ API_SERVER_BASE_URL: 'http://api-server:7070' });
    expect(await platform.list()).toMatchObject([{ isRunning: false }]);
    google.asked.length = 0;
    await platform.start('tutti-node-1');
    expect(settingsOf(0)).toContain('API_SERVER_BASE_URL=http://api-server:7070');
    expect(google.machines[0]!.metadata!.items[0]).toEqual(userData);
    google.machines[0]!.status = 'SUSPENDED';
    await platform.start('tutti-node-1');
    await platform.start('tutti-node-1');
    const changes = google.asked.flatMap((what) => /^POST .*instances\/(.+)$/.exec(what)?.[1] ?? []);
    expect(changes).toEqual(['setMetadata', 'start', 'resume'].map((verb) => `tutti-node-1/${verb}`));
  });

  it('of an earlier release learn at their next start that the network is trusted', async () => {
    const platform = await opened();
    await platform.create(1, false);
    const items = [{ key: 'tutti-settings', value: 'DISCOVERY_MODE=api-server\n' }];
    Object.assign(google.machines[0]!, { status: 'TERMINATED', metadata: { ...google.machines[0]!.metadata, items } });
    await platform.start('tutti-node-1');
    expect(settingsOf(0)).toContain('TUTTI_TRUST_NETWORK=true');
  });

  it('say why they ended or cannot start', async () => {
    const platform = await opened();
    await platform.create(1, false);
    expect(await platform.whyEnded('tutti-node-1')).toContain('preempted');
    google.lastOperation = 'compute.instances.guestTerminate';
    expect(await platform.whyEnded('tutti-node-1')).toContain('gcloud logging read resource.labels.instance_id=10');
    expect(await platform.whyEnded('tutti-node-2')).toBe('its instance was deleted');
    google.machines[0]!.status = 'TERMINATED';
    google.operationErrors.push('ZONE_RESOURCE_POOL_EXHAUSTED');
    await expect(platform.start('tutti-node-1')).rejects.toThrow(
      'cannot start tutti-node-1: ZONE_RESOURCE_POOL_EXHAUSTED',
    );
  });

  it('are stopped with their disk, or deleted with it', async () => {
    const platform = await opened();
    await Promise.all([1, 2].map((number) => platform.create(number, false)));
    await platform.stop('tutti-node-1');
    await platform.remove('tutti-node-2');
    await platform.remove('tutti-node-2');
    expect(google.machines.map(({ name, status }) => `${name} ${status}`)).toEqual(['tutti-node-1 TERMINATED']);
  });

  it('never touch an instance of somebody else', async () => {
    const platform = await opened();
    google.machines.push({ name: 'tutti-node-1', zone: 'z', labels: { 'tutti-cluster': 'b' }, status: 'RUNNING' });
    expect(await platform.list()).toEqual([]);
    await expect(platform.create(1, true)).rejects.toThrow('tutti-node-1 already exists');
    await expect(platform.start('tutti-node-1')).rejects.toThrow('it was deleted');
    await platform.stop('tutti-node-1');
    await platform.remove('tutti-node-1');
    expect(google.machines).toMatchObject([{ status: 'RUNNING' }]);
  });

  it('can come from a regional template of another project', async () => {
    google.templates.set('projects/q/regions/r/instanceTemplates/t', { disks: [], serviceAccounts });
    const selfLink = 'https://www.googleapis.com/compute/v1/projects/q/regions/r/instanceTemplates/t';
    await (await opened({ API_SERVER_GCE_TEMPLATE: selfLink })).create(1, true);
    expect(google.machines).toHaveLength(1);
  });

  it('are created once, even if the answer is lost', async () => {
    const platform = await opened();
    google.failures.push({ status: 503, body: 'try again' });
    await platform.create(1, true);
    expect(google.machines).toHaveLength(1);
  });
});

describe('the secrets of instances', () => {
  const role = 'roles/secretmanager.secretAccessor';
  const forNodes = {
    PASSWORD: 'two\nlines',
    OTEL_EXPORTER_OTLP_HEADERS: 'key=hunter2',
    CONSUL_HTTP_TOKEN: 'hunter2',
    https_proxy: 'http://ann:hunter2@proxy',
  };

  it('are only named in the metadata, and a node with the granted role reads them', async () => {
    await (await open({}, { ...forNodes, SECRET_MANAGER_API_ENDPOINT: google.url })).platform.create(1, true);
    expect(JSON.stringify(google.machines)).not.toMatch(/hunter2|lines|16 characters/);
    const members = ['serviceAccount:123-compute@developer.gserviceaccount.com'];
    expect(google.secretPolicies.get(secret)).toEqual({ etag: 'ACAB', bindings: [{ role, members }] });

    google.user = new Principal('the node', [{ role, on: secret }]);
    const ofNode = Object.fromEntries(settingsOf(0).map((line) => line.split('=') as [string, string]));
    // The node asks every ten seconds, so this role takes five minutes.
    google.failures.push(...Array.from({ length: 30 }, () => ({ status: 403, body: 'the role has no effect yet' })));
    const told: string[] = [];
    await addStoredSettings(readSettings(ofNode), ofNode, (text) => told.push(text), skippingClock());
    expect(told).toEqual([expect.stringMatching(/^waiting for a new role .*add-iam-policy-binding/s)]);
    expect(ofNode).toMatchObject({ ...forNodes, API_AUTH_TOKEN: token, CLUSTER_SECRET: 'a secret of 16 characters' });
  });

  it('get a new version only when they change, and keep their other readers', async () => {
    const others = { role, members: ['user:ann@example.com'] };
    google.secrets.set(secret, []);
    google.secretPolicies.set(secret, { bindings: [others] });
    google.templates.set(template, { serviceAccounts: [{ email: 'node@p.iam.gserviceaccount.com', scopes }] });
    await open();
    await open({}, { CLUSTER_REGION: 'us' });
    await (await open({}, forNodes)).platform.create(1, true);
    expect(settingsOf(0)).toContain(`CLUSTER_SETTINGS_FROM=${secret}/versions/2`);
    const own = { role, members: ['serviceAccount:node@p.iam.gserviceaccount.com'] };
    expect(google.secretPolicies.get(secret)).toEqual({ bindings: [others, own] });
  });
});

describe('instances are refused', () => {
  it('if the api-server cannot store their secrets', async () => {
    google.user = Principal.user(...computeRoles);
    await expect(open()).rejects.toThrow('--role=roles/secretmanager.admin');
  });

  it.for([{}, { serviceAccounts: [{ email: 'default', scopes: [`${scopes[0]!}.read-only`] }] }])(
    'if they could not read their secrets (%#)',
    async (properties) => {
      google.templates.set(template, properties);
      await expect(open()).rejects.toThrow('with a service account and --scopes=cloud-platform');
    },
  );

  it.each([
    [{ API_SERVER_GCE_ZONE: '' }, 'set API_SERVER_GCE_PROJECT, API_SERVER_GCE_ZONE and API_SERVER_GCE_TEMPLATE'],
    [{ API_SERVER_ADDR: '127.0.0.1:7070' }, 'no instance can reach API_SERVER_ADDR; set it to 0.0.0.0:7070'],
    [{ API_SERVER_GCE_TEMPLATE: 'none' }, 'there is no instance template none'],
  ])('with %o', async (changes, message) => {
    const opening = open(changes);
    await expect(opening).rejects.toMatchObject({ code: 'SETTINGS_INVALID' });
    await expect(opening).rejects.toThrow(`API_SERVER_PROVIDER=gce: ${message}`);
  });

  it('with settings that do not fit into their metadata', async () => {
    await expect(open({}, { https_proxy: 'a\nb' })).rejects.toThrow('https_proxy must not contain a line break');
  });

  it('if their disks would remain', async () => {
    google.templates.set(template, { disks: [boot, { deviceName: 'data', autoDelete: false }] });
    await expect(open()).rejects.toThrow('the disk data of the template node would remain');
  });
});
