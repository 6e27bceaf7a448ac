import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { threeContinents } from '../support/distance/network.ts';
import type { Hit } from '../support/distance/target.ts';
import { distantClusterForTest, type DistantCluster } from './support/distant-cluster.ts';
import { monotonicNowMs } from './support/pause-recorder.ts';
import { Started } from './support/started.ts';
import { tuttiPath } from '../support/tutti-path.ts';

/** The horizon is then 15 s ahead. */
const wan = { timings: 'wan' };
/** Leaves a busy machine time beyond the promised second, but ends before an election could. */
const stoppedWithinMs = 3_000;

const sendersAfter = (hits: readonly Hit[], stopMs: number): readonly string[] => [
  ...new Set(hits.filter(({ atMs }) => atMs > stopMs + stoppedWithinMs).map(({ region }) => region)),
];

/** Waits for the result, and checks that the target counted the same for each node that reported to the end. */
async function outcomeOf({ cluster, target }: DistantCluster, earlierHits = 0) {
  await cluster.runReaches('finished');
  const report = await cluster.report();
  const hits = (await target.hits()).slice(earlierHits);
  expect(new Set(hits.map(({ path }) => path)).size).toBe(hits.length);
  for (const { node, books } of report.nodes.filter(({ state }) => state === 'finished'))
    expect(hits.filter(({ region }) => region === node).length, node).toBe(books.fired);
  expect([report.books.balanced, report.run.ended]).toEqual([true, 'stopped']);
  return { report, hits };
}

it('a stop ends the load on three continents at once, with a leader and without', async (context) => {
  // The target has its own region, so that a node that is cut off from its peers still reaches it.
  const roundTrips = { ...threeContinents, site: { us: 2, eu: 100, asia: 190 } };
  const distant = await distantClusterForTest(context, { roundTrips, targetRegion: 'site' });
  const { cluster, network, target } = distant;
  await distant.start(wan);
  const steps = [{ request: { method: 'GET', path: '/hit/${iteration}' } }];
  const scenarios = [
    { name: 'rate', load: { model: 'rps', target: 30 }, steps },
    { name: 'users', load: { model: 'concurrent', users: 3 }, steps },
    { name: 'batch', load: { model: 'concurrent', users: 3, iterations: 9_000 }, steps },
  ];
  const plan = JSON.stringify({ version: '1.0', config: { baseUrl: target.baseUrl, duration: '5m' }, scenarios });
  const file = join(cluster.directory, 'plan.yaml');
  writeFileSync(file, plan);
  const job = new Started([
    tuttiPath,
    'submit',
    file,
    '--wait',
    '--stop-on-exit',
    '--node',
    cluster.member('asia').api,
  ]);
  context.onTestFinished(() => job.killGroup());
  await cluster.runReaches('running', 2_000);
  const interruptedMs = monotonicNowMs();
  job.signalGroup('SIGINT');
  expect(await job.closed, job.stderr).toBe(105);
  const first = await outcomeOf(distant);
  expect(sendersAfter(first.hits, interruptedMs)).toEqual([]);
  expect(first.report.books).toMatchObject({ fired: first.hits.length, lost: 0 });

  await cluster.submit(plan, 'second');
  await cluster.runReaches('running', 2_000);
  const leader = await cluster.leader();
  for (const { id } of cluster.members) if (id !== leader) await network.cut(leader, id);
  const stopMs = monotonicNowMs();
  const { text } = await cluster.postTo(leader === 'eu' ? 'asia' : 'eu', '/stop', {});
  expect(JSON.parse(text)).toMatchObject({ unconfirmed: [leader] });
  const second = await outcomeOf(distant, first.hits.length);
  expect(sendersAfter(second.hits, stopMs)).toEqual([leader]);
  expect(second.report.lateStops!.map(({ node }) => node)).toContain(leader);
});

it('a stop without a majority logs the users out, and holds after all nodes were killed', async (context) => {
  const { cluster, start, target } = await distantClusterForTest(context, { nodes: { a: 'us', b: 'us' } });
  const flags = { 'resume-within-secs': '300' };
  await start(flags);
  const get = (name: string) => ({ request: { method: 'GET', path: `/${name}/\${iteration}` } });
  const steps = [{ ...get('read'), thinkTime: '2m' }, get('buy')];
  const plan = {
    version: '1.0',
    config: { baseUrl: target.baseUrl, duration: '5m' },
    load: { model: 'concurrent', users: 40 },
    scenarios: [{ name: 'member', steps, finally: [get('tidy')], onStop: [get('out')] }],
  };
  const count = async (name: string): Promise<number> =>
    (await target.hits()).filter(({ path }) => path.startsWith(`/${name}/`)).length;
  await cluster.submit(JSON.stringify(plan), 'first');
  await cluster.until('all users to think', async () => (await count('read')) === 40);
  await cluster.until(
    'the timeline to count them',
    async () => (await cluster.report()).timeline?.at(-1)?.users === 40,
  );
  await cluster.processes.kill('b', 'SIGKILL');
  await cluster.until('the stop to be stored', async () => {
    const text = await (await fetch(`http://${cluster.member('a').api}/stop`, { method: 'POST' })).text();
    return text.includes('has stopped on a') && !text.includes('not stored');
  });
  await cluster.until('the users of a to log out', async () => (await count('out')) === 20);
  await cluster.processes.kill('a', 'SIGKILL');
  await start(flags);
  await cluster.runReaches('finished');
  expect((await cluster.report()).run.ended).toBe('stopped');
  expect(await Promise.all(['read', 'buy', 'tidy', 'out'].map(count))).toEqual([40, 0, 20, 20]);
});
