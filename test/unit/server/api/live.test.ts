import { afterEach, describe, expect, it } from 'vitest';
import { checkPlanHere } from '../../../../node/src/load/validate/check-plan.ts';
import type { LiveView } from '../../../../node/src/load/result/progress.ts';
import type { ApiBackend } from '../../../../node/src/server/api/backend.ts';
import { planText } from '../../cluster/state/reducer/script.ts';
import { call, closeServers, start, yaml } from './api-server.ts';
import { fakeBackend } from './fake-backend.ts';

afterEach(closeServers);

const json = { 'content-type': 'application/json' };

describe('GET /live', () => {
  it('answers without a leader, and says where a browser finds the other nodes', async () => {
    const peer = (nodeId: string, address: string, apiAddress: string) => ({
      address,
      expectedId: nodeId,
      state: 'connected',
      problem: null,
      lastHeardMs: 0,
      identity: { nodeId, region: 'us', apiAddress },
    });
    const peers = [
      peer('b', '192.0.2.2:7000', '0.0.0.0:8080'),
      peer('c', '192.0.2.3:7000', '127.0.0.1:8080'),
      peer('d', '127.0.0.1:7003', '127.0.0.1:8084'),
      peer('e', '[2001:db8::5]:7000', '[::]:8080'),
      peer('f', '192.0.2.6:7000', ''),
    ] as unknown as ReturnType<ApiBackend['peers']>;
    const server = await start({ ...fakeBackend({ status: { leaderId: null } }), peers: () => peers });
    const view = JSON.parse((await call(server, 'GET', '/live')).body) as LiveView;
    expect(view).toMatchObject({ nodeId: 'a', leaderId: null, isStandalone: false, run: null });
    expect(view.members.map(({ url }) => url)).toEqual([
      null,
      'http://192.0.2.2:8080',
      null,
      'http://127.0.0.1:8084',
      'http://[2001:db8::5]:8080',
      null,
    ]);
  });
});

describe('POST /load', () => {
  async function withChanges(token: string | null = null) {
    const changes: unknown[] = [];
    const changeLoad = (request: unknown): Promise<void> => Promise.resolve(void changes.push(request));
    return { changes, server: await start(fakeBackend({ runs: { changeLoad } }), token) };
  }

  it('needs the token', async () => {
    const { changes, server } = await withChanges('secret');
    const body = '{"run_id":"r","scenario":"a","rate":2.5,"duration_ms":9000}';
    expect((await call(server, 'POST', '/load', json, body)).status).toBe(401);
    expect((await call(server, 'POST', '/load', { ...json, authorization: 'Bearer secret' }, body)).status).toBe(200);
    expect(changes).toEqual([{ runId: 'r', change: { scenario: 'a', ratePerSecond: 2.5, durationMs: 9_000 } }]);
  });

  it.each(['{"rate":5}', '{"run_id":"r"}', '{"run_id":"r","rate":"5"}', '{"run_id":"r","rate":5,"rps":5}', '[]'])(
    'refuses %s, and says what to send',
    async (body) => {
      const { changes, server } = await withChanges();
      const reply = await call(server, 'POST', '/load', json, body);
      expect(reply).toEqual({ status: 400, body: expect.stringContaining('at least one of') as string });
      expect(changes).toEqual([]);
    },
  );
});

it('POST /validate needs the token, and names the problems of a plan at their lines', { tags: 'long' }, async () => {
  const validate = async (plan: { planText: string; fileName?: string }) => {
    await checkPlanHere(plan.planText, plan.fileName);
    return ['too few workers'];
  };
  const server = await start(fakeBackend({ runs: { validate } }), 'secret');
  const headers = { ...yaml, authorization: 'Bearer secret' };
  expect((await call(server, 'POST', '/validate', yaml, planText)).status).toBe(401);
  expect(await call(server, 'POST', '/validate', headers, planText)).toEqual({
    status: 200,
    body: '{"status":"valid","warnings":["too few workers"]}',
  });
  const refused = await call(
    server,
    'POST',
    '/validate?file=a.yaml',
    headers,
    planText.replace('target: 50', 'target: x'),
  );
  expect(refused).toEqual({ status: 400, body: expect.stringContaining('a.yaml:7:') as string });
  expect(JSON.parse(refused.body)).toMatchObject({ error: { problems: [{ line: 7, field: 'load.target' }] } });
  const withProfiles = `${planText.replace('target: 50', "target: '${rate}'")}\nprofiles: { smoke: { rate: 1 } }`;
  expect((await call(server, 'POST', '/validate', headers, withProfiles)).body).toContain('choose a profile');
  expect((await call(server, 'POST', '/validate?profile=smoke', headers, withProfiles)).status).toBe(200);
});
