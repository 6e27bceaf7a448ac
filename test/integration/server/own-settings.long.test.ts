import { afterEach, expect, it } from 'vitest';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { takePort } from '../../support/ports.ts';
import { LocalNodes } from './local-nodes.ts';

let nodes: LocalNodes;
afterEach(() => nodes.stopAll());

const cannotTell = /^cannot tell whether there is a leader: 2 of 3 members must vote/;
/** These messages would alarm an operator without reason while the other nodes have a leader. */
const alarms = /no leader can be elected|empty the data directories/;

it('a member that restarts with a wrong setting reports that it cannot see the leader, and why, but not that the cluster is down', async () => {
  nodes = await LocalNodes.prepare(3);
  for (const id of nodes.ids) await nodes.start(id);
  // A node that stops before it has heard of the founding starts again as one that never belonged to a cluster.
  await nodes.reports('c', 'its cluster', ({ cluster_formed: isFormed }) => isFormed);
  const wrong = [
    { flags: { secret: 'a-secret-nobody-else-has' }, why: /cluster secret/ },
    {
      flags: { bindAddress: `127.0.0.1:${takePort()}` },
      why: /has not connected to this node/,
    },
  ];
  for (const { flags, why } of wrong) {
    await nodes.restart('c', flags);
    const { problems } = await nodes.reports(
      'c',
      'that it cannot tell',
      ({ members, problems: all }) =>
        members.every(({ id, reason }) => id === 'c' || why.test(reason ?? '')) &&
        all.some(({ reason }) => cannotTell.test(reason)),
    );
    expect(problems.filter(({ reason }) => alarms.test(reason))).toEqual([]);
    // For a moment, a may still name c.
    await nodes.reports('a', 'a or b as the leader', ({ leader_id: leader }) => leader === 'a' || leader === 'b');
  }
  for (const text of [`its entry in CLUSTER_NODES is c=${nodes.raft('c')}: `, 'has not connected to this node'])
    await waitFor(`the log of c to say ${text}`, 40_000, () =>
      Promise.resolve(nodes.log('c').some((line) => line.includes(text))),
    );
  expect(nodes.log('c').filter((line) => alarms.test(line) || /cannot reach a node/.test(line))).toEqual([]);
});
