import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { planLimits } from '../../node/src/load/plan/limits.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { threeContinents } from '../support/distance/network.ts';
import { distantClusterForTest } from './support/distant-cluster.ts';
import { planFile } from './support/plan-file.ts';

const usual = { laptopMbit: 2.5, nodeMbit: 10, lossPercent: 0, seconds: 12, transport: 'grpc' };
const paths = [
  usual,
  { ...usual, laptopMbit: 1, nodeMbit: 1, seconds: 60 },
  { ...usual, laptopMbit: 1, lossPercent: 1, seconds: 30, transport: 'tcp' },
];
const steps = 5;
/** The setup has as many steps as a scenario. */
const scenarios = planLimits.stepsInAll / steps - 1;
const rate = 30;

/** Random text, which compression shortens by only a quarter. */
const noise = (length: number): string => randomBytes(length).toString('base64url').slice(0, length);

/** Writes a plan at the limits for its text, its files, its steps and the values of its setup. */
function writeLargestPlan(directory: string, baseUrl: string, seconds: number): string {
  const rows = Array.from({ length: planLimits.filesBytes / 1024 - 1 }, (_, id) =>
    `${id},${noise(1024)}`.slice(0, 1023),
  );
  writeFileSync(join(directory, 'rows.csv'), `id,note\n${rows.join('\n')}\n`);
  const scenario = (_: unknown, index: number): object => ({
    name: `scenario ${index}`,
    ...(index === 0 && { dataFile: { path: 'rows.csv' } }),
    steps: Array.from({ length: steps }, (_step, step) => ({
      name: `step ${step}`,
      request: {
        method: 'GET',
        path: `/hit/\${iteration}/${step}?value=\${value.endsWith("!")}${index === 0 ? '&row=${id}' : ''}`,
      },
    })),
  });
  const text = JSON.stringify({
    version: '1.0',
    config: { baseUrl, duration: `${seconds}s` },
    load: { model: 'rps', target: rate },
    setup: [
      ...Array.from({ length: steps - 1 }, (_, step) => ({ request: { method: 'GET', path: `/setup/${step}` } })),
      {
        request: { method: 'GET', path: '/setup?bytes=4000000' },
        extract: [{ type: 'jsonPath', name: 'value', jsonPath: '$.text' }],
      },
    ],
    scenarios: Array.from({ length: scenarios }, scenario),
  });
  return planFile(directory, `${text}\n# ${noise(planLimits.textBytes - text.length - 3)}`);
}

it.for(paths)(
  'the largest plan runs from a laptop at $laptopMbit Mbit/s, with $nodeMbit Mbit/s between continents ($transport)',
  { timeout: 900_000 },
  async ({ laptopMbit, nodeMbit, lossPercent, seconds, transport }, context) => {
    const { cluster, network, target, urlOf, tuttiIn } = await distantClusterForTest(context, {
      roundTrips: {
        ...threeContinents,
        laptop: { us: 100, eu: 20, asia: 250 },
        late: { us: 150, eu: 200, asia: 200 },
        site: {},
      },
      nodes: { us: 'us', eu: 'eu', asia: 'asia', late: 'late' },
      targetRegion: 'site',
    });
    const flags = { timings: 'auto', transport, 'config-timeout-secs': '' };
    const first = ['us', 'eu', 'asia'];
    for (const id of first) cluster.startNode(id, flags);
    const { node_id: leader, term } = await cluster.until('all three to follow one leader', async () => {
      const views = await Promise.all(first.map((id) => cluster.health(id)));
      return views.every((view) => view.applied_index > 0) && (views.find(({ state }) => state === 'leader') ?? false);
    });
    const follower = leader === 'asia' ? 'eu' : 'asia';
    await network.shape({ mbitPerSecond: nodeMbit, lossPercent });
    await network.shapeBothWays({ mbitPerSecond: laptopMbit }, 'laptop');
    await network.shapeBothWays({ mbitPerSecond: 0, lossPercent: 0 }, 'site');
    const plan = writeLargestPlan(cluster.directory, target.baseUrl, seconds);
    // The first node is a follower, so plan and result cross another ocean.
    const fromLaptop = ['--json', '--node', [follower, ...first].map(urlOf).join()];

    const submitted = await tuttiIn('laptop', ['submit', plan, ...fromLaptop]);
    expect(submitted.code, submitted.stderr).toBe(0);
    expect(JSON.parse(submitted.stdout)).toMatchObject({ created: true, node_id: follower });
    expect(JSON.parse(submitted.stdout)).not.toHaveProperty('warning');
    const planBytes = planLimits.textBytes + planLimits.filesBytes;
    expect(await network.bytes(follower, leader), 'the plan is forwarded once').toBeLessThan(1.5 * planBytes);

    await cluster.runReaches('running', 0, 300_000);
    // If this plan entered the log, the horizon would wait behind it for most of a minute.
    if (nodeMbit === 1)
      expect((await tuttiIn(leader, ['submit', plan, '--node', urlOf(leader)])).stderr).toContain('is in progress');
    await cluster.runReaches('finished', 0, 300_000);

    const snapshot = await cluster.postTo(leader, '/admin/snapshot', {});
    expect(snapshot.status, snapshot.text).toBe(200);
    cluster.startNode('late', flags);
    const result = await tuttiIn('laptop', ['result', ...fromLaptop]);
    expect(result.code, result.stderr).toBe(0);
    const { books, totals } = JSON.parse(result.stdout) as RunReport;
    expect(books, JSON.stringify(totals.errors)).toMatchObject({
      planned: rate * seconds,
      lost: 0,
      notFired: 0,
      failed: 0,
      balanced: true,
    });
    const hits = (await target.hits()).filter(({ path }) => path.includes('value=true'));
    expect(hits).toHaveLength(steps * books.fired);
    expect(new Set(hits.map(({ path }) => path)).size).toBe(hits.length);
    expect(new Set(hits.map(({ region }) => region))).toEqual(new Set(first));

    await cluster.until('the late node to get the snapshot', () =>
      cluster.log('late').some(({ msg }) => msg.startsWith('continuing from the snapshot')),
    );
    expect((await cluster.health('us')).term, 'no election').toBe(term);
  },
);

it('a distant node that has just connected gets a large plan compressed', async (context) => {
  const { cluster, network, target } = await distantClusterForTest(context);
  for (const id of ['us', 'eu']) cluster.startNode(id, { timings: 'auto' });
  const leader = await cluster.leader();
  await cluster.submit(`${target.plan('1s')}# ${'x'.repeat(1_000_000)}`, 'key');
  const { applied_index: index } = await cluster.health(leader);
  await network.shape({ mbitPerSecond: 1 });
  cluster.startNode('asia', { timings: 'auto' });
  await cluster.until('asia to have the plan', async () => (await cluster.health('asia')).applied_index >= index);
  expect(await network.bytes(leader, 'asia')).toBeLessThan(500_000);
});
