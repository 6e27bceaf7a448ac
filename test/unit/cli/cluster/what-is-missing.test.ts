import { expect, it } from 'vitest';
import { type ClusterView, whatIsMissing } from '../../../../node/src/cli/cluster/reach-desired-state.ts';
import type { Host } from '../../../../node/src/api-server/hosts/host-provider.ts';
import type { ClusterHealth } from '../../../../node/src/server/api/health.ts';

const startedAt = '2026-01-31T12:00:00.000Z';
const host = (name: string): Host => ({ name, apiUrl: `http://${name}`, runningSince: startedAt, problem: null });
const sees = (peers: number, isFormed = true): ClusterHealth =>
  ({ peers, cluster_formed: isFormed, problems: [] }) as Partial<ClusterHealth> as ClusterHealth;
const whole: ClusterView = {
  desired: { numberReplicas: 2, runningSince: startedAt },
  hosts: [host('a'), host('b')],
  health: [sees(2), sees(2)],
};

it('nothing is missing once every node sees the whole cluster', () => {
  expect(whatIsMissing(whole)).toBeNull();
});

const wanted = (numberReplicas: number, runningSince: string | null): Partial<ClusterView> => ({
  desired: { numberReplicas, runningSince },
});
const failed = { ...host('b'), runningSince: null, problem: 'exit code 1' };
const stuck = {
  ...sees(2, false),
  problems: [{ address: 'b', reason: 'run `tutti recover`', no_quorum: 'no leader' }],
};

it.each<[Partial<ClusterView>, string]>([
  [wanted(3, null), '2 hosts instead of 3'],
  [wanted(1, null), '2 hosts instead of 1'],
  [wanted(2, '2026-01-31T12:00:00.001Z'), '2 of 2 nodes still have to restart'],
  [
    {
      ...wanted(2, '2026-01-31T13:00:00.000Z'),
      health: [{ ...sees(2), running_since: '2026-01-31T13:00:01.000Z' }, sees(2)],
    },
    '1 of 2 nodes still have to restart',
  ],
  [{ health: [stuck, sees(1, false)] }, 'run `tutti recover`'],
  [{ health: [stuck, null] }, '0 of 2 nodes see the whole cluster'],
  [{ health: [stuck, { ...sees(2), state: 'leader' }] }, '1 of 2 nodes see the whole cluster'],
  [{ health: [sees(2), null] }, '1 of 2 nodes see the whole cluster'],
  [{ health: [sees(2), sees(2, false)] }, '1 of 2 nodes see the whole cluster'],
  [{ health: [sees(3), sees(3)] }, '0 of 2 nodes see the whole cluster'],
  [{ ...wanted(2, null), hosts: [host('a'), failed] }, 'the node at b is not running: exit code 1'],
])('%j is told', (change, message) => {
  expect(whatIsMissing({ ...whole, ...change })).toBe(message);
});
