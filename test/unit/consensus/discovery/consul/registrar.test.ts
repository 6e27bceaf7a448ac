import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { registrationOf } from '../../../../../node/src/consensus/discovery/consul/registration.ts';
import { Registrar } from '../../../../../node/src/consensus/discovery/consul/registrar.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { type ReceivedRequest, FakeConsul } from '../../../integrations/consul/fake-consul.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';

const patience = { timeout: 10_000, interval: 5 };
const register = '/v1/agent/service/register';
const own = 'svc-c-a-01234567';
const node = {
  serviceName: 'svc',
  cluster: 'c',
  nodeId: 'a',
  incarnation: '0123456789',
  region: 'north',
  host: '10.0.0.1',
  port: 7000,
  apiAddress: '10.0.0.1:8080',
  healthUrl: 'http://10.0.0.1:8080/health/cluster',
};

/** Returns the answer of Consul's agent for a service. */
const known = (role: string, check: object = { Status: 'passing', Output: '' }, address = '10.0.0.1'): string =>
  JSON.stringify({ Service: { Address: address, Port: 7000, Tags: [role, 'cluster-c'] }, Checks: [check] });

describe('the registration of a node with Consul', () => {
  let consul: FakeConsul;
  let registrar: Registrar;
  let clock: ManualClock;
  let warned: string[];

  beforeEach(async () => {
    consul = await FakeConsul.start();
    clock = new ManualClock();
    warned = [];
    const log = { ...silentLog, warn: (_fields: object, message: string): void => void warned.push(message) };
    registrar = new Registrar({ consul: consul.address, node, clock, random: () => 0, log });
  });
  afterEach(() => consul.stop());

  const ok = (request: ReceivedRequest): void => request.answer(200, null, '');
  /** Resolves with the request of this number, and lets time pass until it arrives. */
  const question = async (number: number): Promise<ReceivedRequest> => {
    await vi.waitFor(() => {
      if (consul.requests.length < number) clock.advance(1_000);
      expect(consul.requests).toHaveLength(number);
    }, patience);
    return consul.requests[number - 1]!;
  };

  it('has the node’s role, and changes only with it', async () => {
    registrar.set('forming');
    ok(await question(1));
    await registrar.known(1_000_000);
    registrar.set('forming');
    registrar.set('leader');
    const second = await question(2);
    expect([consul.requests[0]!.path, second.path]).toEqual([register, register]);
    ok(second);
    await registrar.known(1_000_000);
  });

  it('asks Consul to remove the node after half a minute of failed checks', () => {
    const { check } = registrationOf(node, 'leader');
    expect(check).toMatchObject({ interval: '5s', timeout: '2s' });
    expect(check).toMatchObject({ status: 'passing', deregistercriticalserviceafter: '1m' });
  });

  it('has a health check that speaks the protocol of the API', () => {
    expect(registrationOf(node, 'leader').check).toMatchObject({ http: 'http://10.0.0.1:8080/health/cluster' });
    const secure = registrationOf({ ...node, healthUrl: 'https://10.0.0.1:8080/health/cluster' }, 'leader').check;
    expect(secure).toMatchObject({ http: 'https://10.0.0.1:8080/health/cluster', tlsskipverify: true });
  });

  it('is repeated after a failure, and callers wait until it succeeds', async () => {
    registrar.set('leader');
    const order: string[] = [];
    const known = registrar.known(1_000_000).then(() => order.push('known'));
    (await question(1)).answer(500, null, 'no cluster leader');
    const again = await question(2);
    order.push('asked again');
    ok(again);
    await known;
    expect(order).toEqual(['asked again', 'known']);
  });

  it('is not waited for longer than requested', async () => {
    registrar.set('leader');
    await question(1);
    const known = registrar.known(2_000);
    clock.advance(2_000);
    expect(await known).toBe(false);
  });

  it('has Consul connect to the port of a member without a health URL', () => {
    const { check } = registrationOf({ ...node, healthUrl: null }, 'leader');
    expect(check).toMatchObject({ tcp: '10.0.0.1:7000' });
    expect(check).not.toHaveProperty('http');
  });

  it.each([
    ['nothing', 404, 'unknown service ID'],
    ['another role', 200, known('leader')],
    ['another address', 200, known('follower', undefined, '10.0.0.2')],
  ])('is repeated when Consul has %s', async (_, status, body) => {
    registrar.set('follower');
    ok(await question(1));
    const look = await question(2);
    expect(look.path).toBe(`/v1/agent/health/service/id/${own}`);
    look.answer(status, null, body);
    const again = await question(3);
    expect(again.path).toBe(register);
    ok(again);
    await registrar.known(1_000_000);
  });

  it('logs once that the health check fails, until it passes again', async () => {
    registrar.set('follower');
    ok(await question(1));
    let request = 1;
    for (const [status, state, warnings] of [
      [200, 'passing', 0],
      [503, 'critical', 1],
      [503, 'critical', 1],
      [200, 'passing', 1],
      [503, 'critical', 2],
    ] as const) {
      const check = { Status: state, Output: 'Get "http://10.0.0.1:8080/": connection refused\n' };
      (await question((request += 1))).answer(status, null, known('follower', check));
      // The next request follows only after the node has handled this answer.
      await question(request + 1);
      expect(warned).toHaveLength(warnings);
    }
    expect(warned[0]).toMatch(/connection refused.*http:\/\/10\.0\.0\.1:8080\/health\/cluster.*CLUSTER_HEALTH_ADDR/);
  });

  it('is removed at the end, but only if there was one, because another process may have the same id', async () => {
    await registrar.close();
    expect(consul.requests).toEqual([]);
  });

  it('is removed at the end, after a registration that is still under way', async () => {
    registrar.set('follower');
    const first = await question(1);
    const closed = registrar.close();
    expect(consul.requests).toHaveLength(1);
    ok(first);
    const last = await question(2);
    expect(last.path).toBe(`/v1/agent/service/deregister/${own}`);
    ok(last);
    await closed;
    registrar.set('leader');
    expect(consul.requests).toHaveLength(2);
  });
});
