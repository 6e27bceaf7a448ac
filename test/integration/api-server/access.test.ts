import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { LocalApiServer } from './local-api-server.ts';

let server: LocalApiServer;
beforeEach(async () => {
  server = await LocalApiServer.prepare();
});
afterEach(() => server.end());

const token = 'correct-horse-battery';

describe('the API of the api-server', () => {
  it('needs the token for everything but the questions of supervisors', async () => {
    await server.start({ environment: { API_AUTH_TOKEN: token } });
    for (const path of ['/health', '/ready']) expect((await server.call('GET', path)).status).toBe(200);
    const others = [
      ['GET', '/desired_state'],
      ['PUT', '/desired_state'],
      ['GET', '/hosts'],
      ['GET', '/current_hosts'],
    ] as const;
    for (const [method, path] of others) {
      expect(await server.call(method, path), path).toMatchObject({
        status: 401,
        body: { error: { code: 'UNAUTHORIZED', retryable: false } },
      });
    }
    expect((await server.call('POST', '/desired_hosts', { numDesiredHosts: 64 })).status).toBe(401);
    expect((await server.call('DELETE', '/current_hosts/127.0.0.1:7101')).status).toBe(401);
    expect((await server.call('GET', '/current_hosts', undefined, token)).body).toHaveLength(3);
  });

  it('changes the desired state, and refuses what is none', { tags: 'long' }, async () => {
    await server.start();
    expect((await server.call('GET', '/desired_state')).body).toEqual({ numberReplicas: 3, runningSince: null });
    const beforeMs = Date.now();
    const { status, body } = await server.call('PUT', '/desired_state', { runningSince: 'now' });
    expect(status).toBe(200);
    expect(Date.parse((body as { runningSince: string }).runningSince)).toBeGreaterThanOrEqual(beforeMs);
    expect((await server.call('GET', '/desired_state')).body).toEqual(body);
    const bad = { status: 400, body: { error: { code: 'BAD_REQUEST', retryable: false } } };
    expect(await server.call('PUT', '/desired_state', { numberReplicas: 65 })).toMatchObject(bad);
    expect(await server.call('PUT', '/desired_state')).toMatchObject(bad);
    for (const request of [{}, { numDesiredHosts: 0 }, { numDesiredHosts: 65 }, { numDesiredHosts: 3, more: 1 }, []])
      expect(await server.call('POST', '/desired_hosts', request)).toMatchObject(bad);
    for (const type of ['application/json', 'text/plain', 'application/x-www-form-urlencoded']) {
      const post = (count: string, more = {}): Promise<Response> =>
        fetch(`http://127.0.0.1:${server.port}/desired_hosts`, {
          method: 'POST',
          headers: { 'content-type': type, ...more },
          body: count,
        });
      expect(await (await post('3\n')).json()).toEqual({ numDesiredHosts: 3 });
      for (const count of ['0', '65', '2.5', 'three', '']) expect((await post(count)).status).toBe(400);
      if (type !== 'application/json') expect(await (await post('three')).text()).toContain('send N or');
      expect((await post('3', { origin: 'https://page.example' })).status).toBe(403);
    }
    expect((await server.call('PUT', '/desired_state', { RunningSince: 'now' })).status).toBe(200);
    expect((await server.call('DELETE', '/desired_state')).status).toBe(405);
    expect((await server.call('DELETE', '/current_hosts/nobody')).status).toBe(202);
  });
});

describe('the api-server starts nothing', () => {
  const refused = (code: string, message: string): object => ({
    code,
    message: expect.stringContaining(message) as string,
  });

  it('with settings that no node accepts', async () => {
    const start = server.start({ environment: { CLUSTER_CONFIG_SOURCE: 'file' } });
    await expect(start).rejects.toMatchObject(refused('SETTINGS_INVALID', 'CLUSTER_CONFIG_FILE: required'));
  });

  it('in a directory that another one uses', async () => {
    await server.start();
    const other = await LocalApiServer.prepare();
    const start = other.start({ flags: { apiServerDataDirectory: server.directory } });
    await expect(start).rejects.toMatchObject(refused('DATA_DIR_UNUSABLE', 'another api-server uses'));
    await other.end();
  });

  it('if another program has its port, or its list of hosts is damaged', async () => {
    writeFileSync(join(server.directory, 'hosts.json'), '{');
    await expect(server.start()).rejects.toMatchObject(refused('DATA_DIR_UNUSABLE', 'hosts.json does not contain'));
    const other = createServer();
    await new Promise<void>((resolve) => other.listen(server.port, '127.0.0.1', resolve));
    writeFileSync(join(server.directory, 'hosts.json'), '{"count":0,"next":1,"hosts":[]}');
    await expect(server.start()).rejects.toMatchObject(refused('ADDRESS_IN_USE', 'API_SERVER_ADDR: 127.0.0.1'));
    other.close();
    await server.start();
    expect(await server.names()).toHaveLength(3);
  });
});
