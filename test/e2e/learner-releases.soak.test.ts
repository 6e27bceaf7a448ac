import { setTimeout as delay } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { releaseNames, releaseOrSkip } from '../support/releases.ts';
import { TestCluster } from './support/cluster.ts';
import { expectFiredOnce } from './support/fired-once.ts';
import { startRecorder } from './support/recorder.ts';

const current = 'node/bin/tutti';

it.for(['current', 'first'] as const)(
  'keeps learners of all releases connected under a leader of the %s one',
  { timeout: 600_000 },
  async (leader, context) => {
    const programs = [leader === 'current' ? current : await releaseOrSkip(context, leader), current, current];
    for (const release of releaseNames) programs.push(await releaseOrSkip(context, release));
    const [cluster, recorder] = await Promise.all([TestCluster.prepare(programs.length), startRecorder()]);
    context.onTestFinished(() => cluster.stop().then(() => recorder.stop()));
    const nodes = cluster.members.map(({ id, raft }, index) => `${id}=${raft}${index === 0 ? '' : '/learner'}`).join();
    for (const [index, { id }] of cluster.members.entries())
      cluster.startNode(id, { nodes, timings: 'wan' }, {}, programs[index]);
    for (const { id } of cluster.members) {
      await cluster.until(`${id} to reach all others`, async () => {
        const { cluster_formed, members } = await cluster.health(id);
        return cluster_formed && members.length === programs.length;
      });
    }

    // An earlier release would close a connection whose pings pause.
    const linesBefore = cluster.log('b').length;
    await delay(10_000);
    expect(
      cluster
        .log('b')
        .slice(linesBefore)
        .filter(({ msg }) => msg.startsWith('lost: ')),
    ).toEqual([]);

    await cluster.submit(recorder.plan('5s', 28), 'mixed');
    expect((await cluster.runReaches('finished')).nodes).toHaveLength(programs.length);
    await expectFiredOnce(cluster, recorder, 140);
  },
);
