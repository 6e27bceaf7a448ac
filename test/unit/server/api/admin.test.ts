import { afterEach, describe, expect, it } from 'vitest';
import { initialState } from '../../../../node/src/cluster/state/reducer/reducer.ts';
import type { ClusterState, Run } from '../../../../node/src/cluster/state/state.ts';
import type { AdminBackend } from '../../../../node/src/consensus/admin/endpoints.ts';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import { createAdminBackend, withoutPlan } from '../../../../node/src/server/api/member-backend.ts';
import { MemoryCluster } from '../../consensus/member/memory-cluster.ts';
import { call, closeServers, start } from './api-server.ts';
import { fakeBackend } from './fake-backend.ts';

afterEach(closeServers);

const json = { 'content-type': 'application/json' };
const token = 'correct-horse-battery';

describe('the admin API of a node', () => {
  it('serves clients that have the token', async () => {
    const cluster = await MemoryCluster.open('a');
    const { consensus } = await cluster.leader();
    const admin = createAdminBackend(consensus, () => initialState);
    const server = await start(fakeBackend({ admin: () => admin }), token);
    for (const path of ['/apply', '/read', '/snapshot', '/nodes/add', '/leadership/stepdown'])
      expect((await call(server, 'POST', `/admin${path}`, json, '{}')).status).toBe(401);
    const authorized = { ...json, authorization: `Bearer ${token}` };
    const refused = await call(server, 'POST', '/admin/apply', authorized, '{}');
    expect([refused.status, JSON.parse(refused.body)]).toMatchObject([409, { error: { code: 'NOT_SET_UP' } }]);
    expect(refused.body).toContain('POST /config');
    const paths = ['/health', '/health/detailed', '/status', '/metrics', '/leader', '/nodes'];
    for (const path of paths) expect((await call(server, 'GET', `/admin${path}`, authorized)).status).toBe(200);
    const text = await call(server, 'GET', '/admin/metrics', { ...authorized, accept: 'text/plain' });
    expect(text.body).toContain('\nconsensus_is_leader 1\n');
  });

  it('says which condition an error is, and which request is invalid', async () => {
    const notStarted = (): never => {
      throw new TuttiError('NO_LEADER', 'this node belongs to no cluster yet', { reason: 'notStarted' });
    };
    const forming = await start(fakeBackend({ admin: notStarted }));
    const early = await call(forming, 'GET', '/admin/health');
    expect([early.status, JSON.parse(early.body)]).toMatchObject([503, { error: { reason: 'notStarted' } }]);
    const unknown = new TuttiError('TRANSFER_FAILED', 'd is not a voter', { reason: 'nodeNotFound' });
    const admin = { leader: { perform: () => Promise.reject(unknown) } } as unknown as AdminBackend;
    const server = await start(fakeBackend({ admin: () => admin }));
    const transfer = (body: string): ReturnType<typeof call> =>
      call(server, 'POST', '/admin/leadership/transfer', json, body);
    const { status, body } = await transfer('{"target_node_id": "d"}');
    expect([status, JSON.parse(body)]).toEqual([
      404,
      { error: { code: 'TRANSFER_FAILED', message: 'd is not a voter', retryable: false, reason: 'nodeNotFound' } },
    ]);
    const invalid = await transfer('{}');
    expect([invalid.status, JSON.parse(invalid.body)]).toMatchObject([400, { error: { code: 'BAD_REQUEST' } }]);
  });

  it('refuses the content types of forms, and says which one to send', async () => {
    const admin = { leader: { perform: () => Promise.resolve({ message: 'done' }) } } as unknown as AdminBackend;
    const server = await start(fakeBackend({ admin: () => admin }));
    const path = '/admin/leadership/stepdown';
    for (const type of ['application/x-www-form-urlencoded', 'text/plain', 'multipart/form-data; boundary=x', null]) {
      const { status, body } = await call(server, 'POST', path, type === null ? {} : { 'content-type': type }, '{}');
      expect([status, body]).toEqual([415, expect.stringContaining('Content-Type: application/json')]);
    }
    expect((await call(server, 'POST', path, json, '{}')).status).toBe(200);
    expect((await call(server, 'POST', path)).status).toBe(200);
  });

  it('shows the replicated state without the plan, which may contain passwords', () => {
    const secret = {
      planText: 'hunter2',
      plan: { baseUrl: 'hunter2' },
      regions: ['hunter2'],
      timeline: {},
    } as unknown as Run;
    const state: ClusterState = { ...initialState, run: { ...secret, id: 'run-1', planHash: 'abc' } };
    const shown = withoutPlan(state);
    expect(shown).toEqual({ ...initialState, run: { id: 'run-1', planHash: 'abc' } });
  });
});
