import { hostname } from 'node:os';
import { beforeEach, describe, expect, it } from 'vitest';
import { openPlatform } from '../../../../../node/src/api-server/hosts/docker/open.ts';
import type { OpenedPlatform } from '../../../../../node/src/api-server/hosts/machines/platform.ts';
import { checkNodes } from '../../../../../node/src/api-server/hosts/open-provider.ts';
import { readSettings } from '../../../../../node/src/settings/read.ts';
import { FakeEngine } from './fake-engine.ts';

const insecure = { CLUSTER_INSECURE: 'true' };
const mount = { Type: 'bind', Destination: '/run/secrets/token', RW: false };
let engine: FakeEngine;

beforeEach(() => {
  engine = new FakeEngine();
});

/** Adds the container that the api-server runs in. */
function addOwn(network = 'shop_tutti'): void {
  engine.add(
    'shop-api-server-1',
    { 'com.docker.compose.project': 'shop' },
    {
      Config: { Hostname: hostname(), Labels: { 'com.docker.compose.project': 'shop' } },
      HostConfig: { ExtraHosts: ['host.docker.internal:host-gateway'] },
      NetworkSettings: { Networks: { [network]: {} }, Ports: {} },
      Mounts: [
        { ...mount, Source: '/keys/token' },
        { ...mount, Source: '/var/run/docker.sock', Destination: '/var/run/docker.sock' },
        { Type: 'volume', Name: 'hosts', Source: '/hosts', Destination: '/hosts', RW: true },
      ],
    },
  );
  engine.containers.set(hostname(), engine.containers.get('shop-api-server-1')!);
}

const open = (
  environment: Record<string, string> = {},
  forNodes: Record<string, string> = {},
): Promise<OpenedPlatform> =>
  openPlatform(engine.client, {
    settings: readSettings(environment),
    apiScheme: 'http',
    environment: { ...insecure, CLUSTER_REGION: 'eu', ...forNodes },
    check: checkNodes,
  });

describe('nodes in containers', () => {
  it('send the token in plain HTTP to the container of the api-server, and elsewhere only on a trusted network', async () => {
    addOwn();
    const token = { API_AUTH_TOKEN: 'correct-horse-battery' };
    const { platform } = await open({}, token);
    await platform.start(await platform.create(1, true));
    expect(engine.created[0]!.Env).toContain('TUTTI_TRUST_NETWORK=true');
    const elsewhere = { API_SERVER_BASE_URL: 'http://api-server.example:7070' };
    await expect(open(elsewhere, token)).rejects.toThrow(/unencrypted.*--trust-network/);
    await expect(open(elsewhere, { ...token, TUTTI_TRUST_NETWORK: 'true' })).resolves.toBeDefined();
  });

  it('take over image, network and read-only files of the api-server, but not the socket of the engine', async () => {
    addOwn();
    const { baseUrl, platform } = await open();
    expect(baseUrl).toBe('http://shop-api-server-1:7070');
    await platform.start(await platform.create(1, true));
    const [created] = engine.created;
    expect(created).toMatchObject({ name: 'shop-node-1', Image: 'sha256:1', Labels: { 'tutti.cluster': 'shop' } });
    expect(created!.HostConfig).toMatchObject({
      Mounts: [
        { Type: 'volume', Source: 'shop-node-1', Target: '/data' },
        { Type: 'bind', Source: '/keys/token', Target: '/run/secrets/token', ReadOnly: true },
      ],
      NetworkMode: 'shop_tutti',
      ExtraHosts: ['host.docker.internal:host-gateway'],
    });
    const settings = ['BOOTSTRAP_HOST=true', 'HOST_NAME=shop-node-1:7000', 'CLUSTER_REGION=eu'];
    expect(created!.Env).toEqual(expect.arrayContaining(settings));
    expect(await platform.list()).toEqual([
      {
        id: 'shop-node-1',
        number: 1,
        name: 'shop-node-1:7000',
        isFounder: true,
        isRunning: true,
        apiUrl: 'http://shop-node-1:8080',
        publishedUrl: 'http://127.0.0.1:8081',
        startedAt: '2026-01-31T12:00:00.123Z',
        exitCode: null,
      },
    ]);
  });

  it('are started again as they are, and created again for their volume with other settings', async () => {
    addOwn();
    const { platform } = await open();
    await platform.start(await platform.create(1, true));
    engine.end('shop-node-1', 137);
    expect((await platform.list())[0]).toMatchObject({ isRunning: false, exitCode: 137 });
    await platform.start('shop-node-1');
    expect(engine.created).toHaveLength(1);
    engine.end('shop-node-1', 134);
    engine.networks.set('shop_tutti', 'network-2');
    await (await open()).platform.start('shop-node-1');
    expect(engine.created).toHaveLength(2);
    expect(engine.calls).toEqual([1, 1, 0, 1].map((starts) => `${starts === 1 ? 'start' : 'delete'} shop-node-1`));
  });

  it('get their secrets as a file, which is current at each start', async () => {
    addOwn();
    for (const PASSWORD of ['hunter2', 'hunter3']) {
      const secrets = { API_AUTH_TOKEN: PASSWORD.repeat(3), PASSWORD };
      const { platform } = await open({}, secrets);
      await platform.start(await platform.create(1, true));
      const { path, archive } = engine.archives.get('shop-node-1')!;
      expect(engine.created[0]!.Env).toContain(`CLUSTER_SETTINGS_FROM=${path}/secret-settings.json`);
      expect(archive.toString()).toContain(JSON.stringify(secrets));
      engine.end('shop-node-1', 0);
    }
    expect(JSON.stringify(engine.created)).not.toContain('hunter');
  });

  it('say why they ended', async () => {
    addOwn();
    const { platform } = await open();
    const id = await platform.create(1, true);
    expect(await platform.whyEnded(id)).toBe('its container was deleted');
    await platform.start(id);
    engine.lastWords = '{"level":50,"msg":"the disk is full"}';
    engine.end(id, 1);
    expect(await platform.whyEnded(id)).toBe('exit code 1: the disk is full');
    engine.end(id, 137);
    expect(await platform.whyEnded(id)).toBe('exit code 137');
  });

  it('keep their volume when the api-server stops, and lose it when the cluster has removed them', async () => {
    addOwn();
    const { platform } = await open();
    for (const number of [1, 2]) await platform.start(await platform.create(number, false));
    engine.calls.length = 0;
    await platform.stop('shop-node-1');
    await platform.remove('shop-node-2');
    await platform.remove('shop-node-2');
    expect(engine.calls.slice(0, 5)).toEqual([
      'SIGUSR2 shop-node-1',
      'delete shop-node-1',
      'SIGTERM shop-node-2',
      'delete shop-node-2',
      'delete the volume shop-node-2',
    ]);
    expect((await platform.list()).map(({ id }) => id)).toEqual(['shop-node-1']);
  });

  it('never touch what belongs to somebody else', async () => {
    addOwn();
    const { platform } = await open();
    engine.volumes.set('shop-node-1', null);
    engine.volumes.set('other-node-1', { 'tutti.cluster': 'other' });
    engine.add('shop-node-2', {});
    await expect(platform.create(1, true)).rejects.toThrow('a volume shop-node-1 that does not belong to this cluster');
    const id = await platform.create(2, true);
    await expect(platform.start(id)).rejects.toThrow('The container name "/shop-node-2" is already in use');
    await platform.stop(id);
    await platform.remove(id);
    expect(engine.calls).toEqual(['delete the volume shop-node-2']);
    expect(engine.containers.get('shop-node-2')?.State.Running).toBe(true);
  });

  it('join several networks, and get further labels', async () => {
    engine.networks.set('back', 'network-2');
    const { baseUrl, platform } = await open({
      API_SERVER_DOCKER_IMAGE: 'tutti:2',
      API_SERVER_DOCKER_NETWORKS: 'shop_tutti, back',
      API_SERVER_DOCKER_LABELS: 'team=a, cost=',
      API_SERVER_BASE_URL: 'http://172.18.0.1:7070',
    });
    expect(baseUrl).toBe('http://172.18.0.1:7070');
    await platform.start(await platform.create(3, false));
    expect(engine.created[0]).toMatchObject({ Image: 'sha256:2', Labels: { team: 'a', cost: '' } });
    expect(engine.calls).toEqual(['connect tutti-node-3 to back', 'start tutti-node-3']);
    expect((await platform.list())[0]!.apiUrl).toBe('http://127.0.0.1:8081');
  });
});

describe('a container for nodes is refused', () => {
  const all = { API_SERVER_DOCKER_IMAGE: 'tutti:2', API_SERVER_DOCKER_NETWORKS: 'shop_tutti' };

  it.each([
    [{}, 'set API_SERVER_DOCKER_IMAGE, because this api-server does not run in a container'],
    [{ API_SERVER_DOCKER_IMAGE: 'tutti:2' }, 'set API_SERVER_DOCKER_NETWORKS'],
    [all, 'set API_SERVER_BASE_URL'],
    [
      { ...all, API_SERVER_DOCKER_IMAGE: 'tutti:3' },
      'there is no image tutti:3; build it, or run: docker pull tutti:3',
    ],
    [{ ...all, API_SERVER_DOCKER_NETWORKS: 'front' }, 'there is no network front; run: docker network create front'],
  ])('with %o', async (environment, message) => {
    const opening = open(environment);
    await expect(opening).rejects.toMatchObject({ code: 'SETTINGS_INVALID' });
    await expect(opening).rejects.toThrow(`API_SERVER_PROVIDER=docker: ${message}`);
  });

  it('in a network without names', async () => {
    addOwn('bridge');
    await expect(open()).rejects.toThrow('containers in the network "bridge" cannot find each other by name');
  });

  it('with the reason why the engine does not answer', async () => {
    const error = Object.assign(new Error('connect'), { code: 'EACCES', address: '/var/run/docker.sock' });
    const client = {
      getContainer: () => ({ inspect: () => Promise.reject(error) }),
    } as unknown as typeof engine.client;
    const options = { settings: readSettings({}), apiScheme: 'http', environment: {}, check: checkNodes } as const;
    await expect(openPlatform(client, options)).rejects.toThrow(
      'the Docker engine at /var/run/docker.sock does not respond (EACCES: run as a user who may use Docker)',
    );
  });
});
