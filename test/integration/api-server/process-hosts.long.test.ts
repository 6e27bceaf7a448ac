import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { LocalApiServer } from './local-api-server.ts';

let server: LocalApiServer;
beforeEach(async () => {
  server = await LocalApiServer.prepare();
});
afterEach(() => server.end());

const kill = (pids: readonly unknown[]): void => {
  for (const pid of pids) process.kill(Number(pid), 'SIGKILL');
};

describe('the api-server', () => {
  it('begins with three nodes, of which the first founds the cluster', async () => {
    await server.start();
    const nodes = await server.running(3);
    expect(nodes.map(({ BOOTSTRAP_HOST }) => BOOTSTRAP_HOST)).toEqual(['true', 'false', 'false']);
    expect(nodes.map(({ HOST_NAME }) => HOST_NAME)).toEqual(await server.names());
    expect(new Set(nodes.map(({ CLUSTER_SECRET_FILE }) => CLUSTER_SECRET_FILE)).size).toBe(1);
    expect(nodes[0]).toMatchObject({ DISCOVERY_MODE: 'api-server', CLUSTER_LEAVE_ON_STOP: 'true' });
  });

  it('starts killed nodes again with their disks', async () => {
    await server.start();
    const before = await server.running(3);
    kill([before[0]!.pid, before[1]!.pid]);
    const after = await waitFor('new processes', 30_000, async () => {
      const nodes = await server.running(3);
      return nodes.every(({ pid }, at) => (at === 2) === (pid === before[at]!.pid)) && nodes;
    });
    expect(after.map(({ HOST_NAME }) => HOST_NAME)).toEqual(before.map(({ HOST_NAME }) => HOST_NAME));
    expect(server.starts()).toEqual({ 'node-1': 2, 'node-2': 2, 'node-3': 1 });
  });

  it('adds hosts on demand, and deletes one only when the cluster has removed it', async () => {
    await server.start();
    await server.running(3);
    const six = { numDesiredHosts: 6 };
    expect(await server.call('POST', '/desired_hosts', six)).toEqual({ status: 202, body: six });
    expect(await server.call('POST', '/desired_hosts', six)).toEqual({ status: 202, body: six });
    await server.running(6);
    await server.call('POST', '/desired_hosts', { numDesiredHosts: 5 });
    const names = await server.names();
    expect(names).toHaveLength(6);
    expect((await server.call('DELETE', `/current_hosts/${names[0]}`)).status).toBe(202);
    expect((await server.call('DELETE', `/current_hosts/${names[0]}`)).status).toBe(202);
    expect(await server.names()).toEqual(names.slice(1));
    await waitFor('the disk to be deleted', 30_000, () => !('node-1' in server.starts()));
  });

  it('brings back the same hosts after a stop', async () => {
    await server.start();
    const before = await server.running(3);
    await server.stop();
    for (const { pid } of before) expect(() => process.kill(Number(pid), 0)).toThrow('ESRCH');
    await server.start();
    const after = await server.running(3);
    expect(after.map(({ HOST_NAME }) => HOST_NAME)).toEqual(before.map(({ HOST_NAME }) => HOST_NAME));
    expect(server.starts()).toEqual({ 'node-1': 2, 'node-2': 2, 'node-3': 2 });
  });

  it('finds its nodes again after it was killed, and goes on looking after them', async () => {
    const process = await server.startProcess();
    const before = await server.running(3);
    await process.kill();
    await server.start();
    expect((await server.running(3)).map(({ pid }) => pid)).toEqual(before.map(({ pid }) => pid));
    kill([before[1]!.pid]);
    await waitFor('a new process', 30_000, async () => (await server.running(3))[1]!.pid !== before[1]!.pid);
    expect(server.starts()).toEqual({ 'node-1': 1, 'node-2': 2, 'node-3': 1 });
  });

  it('puts a new host in the place of one that keeps failing, and deletes its disk when all others run', async () => {
    const patience = { failures: 2, recoveredAfterMs: 1_000, pauses: { firstMs: 10, maxMs: 50 } };
    await server.start({ patience });
    const names = await server.names();
    await server.running(3);
    await server.stop();
    await server.start({ patience, environment: { FAILING_NODES: 'node-2' } });
    const after = await waitFor('a new host', 30_000, async () => {
      const nodes = await server.running(3);
      return nodes.every(({ CLUSTER_NODE_ID }) => CLUSTER_NODE_ID !== 'node-2') && nodes;
    });
    expect(after.at(-1)).toMatchObject({ BOOTSTRAP_HOST: 'false' });
    expect(await server.names()).not.toContain(names[1]);
    expect(server.log.join('\n')).toMatch(/node-2 has ended: exit code 1: this disk is broken/);
    await waitFor('the disk to be deleted', 30_000, () => !('node-2' in server.starts()));
  });

  it('never lets a founder that has lost its disk found a second cluster', async () => {
    await server.start();
    await server.running(3);
    await server.stop();
    rmSync(join(server.directory, 'node-1'), { recursive: true });
    await server.start();
    expect((await server.running(3)).map(({ BOOTSTRAP_HOST }) => BOOTSTRAP_HOST)).toEqual(['false', 'false', 'false']);
  });

  it('tells nodes of its new address by starting them again', async () => {
    const process = await server.startProcess();
    const before = await server.running(3);
    await process.kill();
    await server.move();
    await server.start();
    const after = await waitFor('new processes', 30_000, async () => {
      const nodes = await server.running(3);
      return nodes.every(({ pid }, at) => pid !== before[at]!.pid) && nodes;
    });
    expect(after[0]!.API_SERVER_BASE_URL).toBe(`http://127.0.0.1:${server.port}`);
    expect(after[0]!.API_SERVER_BASE_URL).not.toBe(before[0]!.API_SERVER_BASE_URL);
  });
});
