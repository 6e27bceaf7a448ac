import { describe, expect, it } from 'vitest';
import { decodeSnapshot, encodeSnapshot } from '../../../node/src/cluster/state/snapshot.ts';
import { byDepth, variants } from '../../support/depth.ts';
import { SourcedCluster, type Sourcing } from './shared-source.ts';
import { planText } from './simulated-cluster.ts';

const plan = (path: string, seconds = 2): string => planText(10, seconds).replace('path: /', `path: /${path}`);

function pass({ sim }: SourcedCluster, ms: number): Promise<boolean> {
  // The world's time advances only with events.
  sim.world.after(ms, () => undefined);
  return sim.until(() => false, ms);
}

async function idle(sourcing: Sourcing = {}): Promise<SourcedCluster> {
  const cluster = new SourcedCluster({ isWatched: true, onReload: 'next', ...sourcing });
  await cluster.sim.untilFormed();
  return cluster;
}

async function running(sourcing: Sourcing = {}): Promise<SourcedCluster> {
  const cluster = await idle(sourcing);
  cluster.source.put(plan('first', 30));
  await cluster.sim.until(() => (cluster.sim.runMs() ?? -1) > 3_000);
  return cluster;
}

/** Lets everything end, and returns the records as "STATE VERSION (EXIT CODE)". */
async function story(cluster: SourcedCluster): Promise<string> {
  await pass(cluster, 70_000);
  expect(cluster.sim.bugs).toEqual([]);
  const lines = cluster
    .records()
    .map(({ state, plan: version, exitCode }) => [state, version?.split('@')[1], exitCode && `(${exitCode})`]);
  return lines.map((words) => words.filter(Boolean).join(' ')).join(', ');
}

describe('status records', () => {
  it('answer each version, in the order of the events, and survive a snapshot', async () => {
    const cluster = await running();
    for (const text of [plan('first', 20), plan('b'), 'load: 7', plan('c'), null, plan('d')]) {
      cluster.source.put(text);
      await pass(cluster, 1_000);
    }
    expect(await story(cluster)).toBe(
      'started 1, applied 2, queued 3, superseded 3, refused 4, queued 5, superseded 5, queued 7, ended 1, started 7, ended 7',
    );
    expect(decodeSnapshot(encodeSnapshot(cluster.state())).journal?.records).toEqual(cluster.records());
  });

  it('keep a refused plan from starting at a later election, until a person asks for it', async () => {
    const cluster = await idle();
    const { sim, source } = cluster;
    for (const id of sim.nodes.keys()) sim.notSetUp.add(id);
    source.put(plan('a'));
    await pass(cluster, 1_000);
    sim.notSetUp.clear();
    cluster.restart(sim.leader()!.id);
    await pass(cluster, 5_000);
    source.fail(true);
    source.fail(false);
    expect(await story(cluster)).toBe('refused 1');
    await cluster.reload('n0');
    expect(await story(cluster)).toBe('refused 1, started 1, ended 1');
  });

  it('supersede a waiting plan whose deletion the watch has not noticed yet', async () => {
    const cluster = await running();
    cluster.source.put(plan('b'));
    await pass(cluster, 500);
    cluster.source.put(null, false);
    expect(await story(cluster)).toBe('started 1, queued 2, ended 1, superseded 2');
  });

  it('leave a plan refused that a client submits later', async () => {
    const cluster = await running({ onReload: 'refuse' });
    cluster.source.put(plan('b'));
    await story(cluster);
    await cluster.sim.submit(plan('b'));
    cluster.sim.cluster.depose();
    expect(await story(cluster)).toBe('started 1, refused 2, ended 1, ended');
  });

  const seeds = Array.from({ length: byDepth({ all: 8, soak: 200 }) }, (_, at) => at + 1);
  // With seed 158, a leader answers the first upload before it has learned the version of another member.
  it.each([...new Set([...seeds, 158])])(
    'are neither lost nor repeated when leaders die and the bucket fails (seed %i)',
    { tags: 'long' },
    async (seed) => {
      const cluster = await idle({ seed });
      const { sim, source } = cluster;
      const { random } = sim.world;
      const killLeader = () => cluster.restart(sim.leader()?.id ?? 'n0');
      for (let version = 1; version <= 12; version++) {
        cluster.isBucketDown = random.chance(0.4);
        source.put(random.pick(['load: 7', plan('a', 4), plan('a', 6), plan(`v${version}`)]));
        await pass(cluster, random.between(0, random.pick([40, 400])));
        killLeader();
        const isAnswered = () => cluster.state().journal?.records.some((each) => each.plan?.endsWith(`@${version}`));
        expect(await sim.until(() => isAnswered() === true)).toBe(true);
        if (random.chance(0.3) && (await sim.untilOver(10_000))) killLeader();
        if (random.chance(0.3)) source.stop(random.pick(['stop', 'stop all']));
        await pass(cluster, random.between(0, 3_000));
      }
      cluster.isBucketDown = false;
      await story(cluster);
      const records = cluster.records();
      for (let version = 1; version <= 12; version++) {
        const states = records.filter((each) => each.plan?.endsWith(`@${version}`)).map(({ state }) => state);
        expect(states.join(' '), `version ${version}`).toMatch(
          /^(queued )*(refused|superseded|applied|started ended)$/,
        );
      }
      const runs = new Set(cluster.state().submissions.map(({ runId }) => runId));
      expect(records.filter(({ state }) => state === 'ended').map(({ run }) => run)).toEqual([...runs]);
    },
  );
});

describe('a stop request', () => {
  it.each(
    variants(
      [
        ['stop\n', 'stopping, ended 1 (105), started 2, ended 2'],
        ['\ufeff"Stop all" \r\n', 'stopping, superseded 2, ended 1 (105)'],
        ['stop RUN', 'stopping, ended 1 (105), started 2, ended 2'],
        ['stop run-other', 'ignored, ended 1, started 2, ended 2'],
        ['stop\nCentral Station\n', 'ignored, ended 1, started 2, ended 2'],
      ],
      2,
    ),
  )('%j, with a waiting plan, leads to: %s', async (text, expected) => {
    const cluster = await running();
    cluster.source.put(plan('next', 8));
    await pass(cluster, 500);
    cluster.source.stop(text.replace('RUN', cluster.state().run!.id));
    expect(await story(cluster)).toBe(`started 1, queued 2, ${expected}`);
  });

  it('is followed by the next leader', async () => {
    const cluster = await running();
    cluster.kill(cluster.sim.leader()!.id);
    cluster.source.stop();
    expect(await story(cluster)).toBe('started 1, stopping, ended 1 (105)');
  });

  it.each([
    [
      'an upload',
      (cluster: SourcedCluster) => Promise.resolve(cluster.source.put(plan('a', 20))),
      'ignored, started 1, ended 1',
    ],
    ['a client', (cluster: SourcedCluster) => cluster.sim.submit(plan('a', 20)), 'ignored, ended'],
  ])(
    'that is still unread does not stop the later run of %s, under any leader',
    { tags: 'long' },
    async (_, start, expected) => {
      const cluster = await idle();
      cluster.source.stop();
      await start(cluster);
      await pass(cluster, 5_000);
      cluster.sim.cluster.depose();
      expect(await story(cluster)).toBe(expected);
    },
  );

  it('that is followed by another load ends the run, and that load starts the next', async () => {
    const cluster = await running({ onReload: 'refuse' });
    cluster.source.stop();
    cluster.source.put(plan('first', 20));
    expect(await story(cluster)).toBe('started 1, stopping, queued 2, ended 1 (105), started 2, ended 2');
  });

  it('that follows an unread change of the load keeps it from starting a run', async () => {
    const cluster = await running();
    cluster.source.put(plan('first', 20), false);
    cluster.source.stop();
    await pass(cluster, 8_000);
    cluster.source.fail(false);
    expect(await story(cluster)).toBe('started 1, stopping, superseded 2, ended 1 (105)');
  });

  it('drops a plan that was uploaded just before it, even if the first check fails', async () => {
    const cluster = await idle();
    cluster.source.failingStopReads = 1;
    cluster.source.put(plan('a'));
    cluster.source.stop();
    expect(await story(cluster)).toBe('superseded 1');
    expect(cluster.state().run).toBe(null);
  });

  it("is implied once when the stack's marker disappears, but not when it cannot be read", async () => {
    const cluster = await running();
    const { source } = cluster;
    source.put(plan('b'));
    await pass(cluster, 500);
    source.fail(true);
    await pass(cluster, 5_000);
    expect(cluster.state().run!.phase.name).toBe('running');
    source.fail(false);
    source.hasMarker = false;
    await story(cluster);
    source.put(plan('c', 8));
    expect(await story(cluster)).toBe('started 1, queued 2, stopping, superseded 2, ended 1 (105), started 3, ended 3');
  });
});

describe.each([300, 5_000])('a shutdown, with elections of %i ms,', { tags: 'long' }, (electionTimeoutMaxMs) => {
  /** Kills each node that takes more than ten seconds, as a supervisor does. */
  async function shutDown(cluster: SourcedCluster, ids: readonly string[], gapMs = 0): Promise<void> {
    for (const id of ids) {
      void cluster.end(id);
      cluster.sim.world.after(10_000, () => cluster.sim.nodes.has(id) && cluster.sim.bugs.push(`${id} took too long`));
      await pass(cluster, gapMs);
    }
    await pass(cluster, 10_001);
  }
  const all = ['n0', 'n1', 'n2'];

  it.each([0, 700, 2_500, 11_000])('of all nodes, %i ms apart, saves the run', async (gapMs) => {
    const cluster = await running({ electionTimeoutMaxMs });
    await shutDown(cluster, all, gapMs);
    expect(await story(cluster)).toBe('started 1, ended 1 (123)');
  });

  it('saves the run if a node has died before', async () => {
    const cluster = await running({ electionTimeoutMaxMs });
    cluster.kill('n0');
    await shutDown(cluster, ['n1', 'n2']);
    expect(await story(cluster)).toBe('started 1, ended 1 (123)');
  });

  it.each([100, 20_000])(
    'right after the deletion of the marker stops iterations of %i ms, and starts no plan',
    async (ms) => {
      const cluster = await running({ electionTimeoutMaxMs });
      cluster.sim.target.iterationMs = () => ms;
      cluster.source.put(plan('b'));
      await pass(cluster, 500);
      cluster.source.hasMarker = false;
      await shutDown(cluster, all);
      expect(await story(cluster)).toBe('started 1, queued 2, ended 1 (105)');
    },
  );

  it('ends in time if nothing can be saved', async () => {
    const cluster = await running({ electionTimeoutMaxMs });
    cluster.isBucketDown = true;
    await shutDown(cluster, all);
    expect(await story(cluster)).toBe('started 1');
  });

  it.each([
    ['of a node that is cut off', ['n0'], 0],
    ['of a majority', ['n0', 'n1'], 0],
    ['of nodes that may resume', all, 60_000],
  ])('%s does not end the run', async (_, ids, resumeWithinMs) => {
    const cluster = await running({ electionTimeoutMaxMs, resumeWithinMs });
    if (ids.length === 1) cluster.sim.cluster.cutOff('n0');
    await shutDown(cluster, ids);
    expect(cluster.records()).toHaveLength(1);
    for (const id of ids) cluster.restart(id);
    expect(await story(cluster)).toMatch(/^started 1, ended 1( \(121\))?$/);
  });
});
