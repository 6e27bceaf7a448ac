import { describe, expect, it } from 'vitest';
import { depth } from '../../support/depth.ts';
import type { Run } from '../../../node/src/cluster/state/state.ts';
import { timingProfiles } from '../../../node/src/consensus/raft/types.ts';
import { checkFinished } from './checks.ts';
import { closedPlanText, others, planText, runningAt, SimulatedCluster } from './simulated-cluster.ts';

describe('a node that shuts down in an orderly way during a run', () => {
  it.each(depth === 'quick' ? [1, 5] : [1, 2, 3, 4, 5, 6, 7, 8])(
    'fires its stripe until the others take it over, and reports everything it measured, so nothing is missing (seed %i)',
    async (seed) => {
      const sim = await runningAt(2_000 + 137 * seed, { seed });
      const leader = sim.leader()!;
      const ending = seed % 2 === 0 ? leader.id : others(sim, leader.id)[0]!;
      void sim.end(ending);
      expect(await sim.until(() => !sim.nodes.has(ending), 5_000)).toBe(true);
      expect(await sim.untilOver()).toBe(true);
      const { report } = checkFinished(sim);
      expect(report.books).toMatchObject({ planned: 500, fired: 500, lost: 0, notFired: 0 });
      expect(report.nodes.map(({ state }) => state)).toEqual(['finished', 'finished', 'finished']);
      expect(report.stripeChanges.map(({ reason }) => reason)).toEqual([`${ending} is shutting down`]);
    },
  );

  it('aborts the run if it is alone, and waits for nobody', async () => {
    const sim = await runningAt(2_000, { size: 1 });
    const sinceMs = sim.world.nowMs;
    let run: Run | null = null;
    const consensus = sim.nodes.get('n0')!.consensus;
    void sim.end('n0').then(() => (run = consensus.replicated.state().run));
    expect(await sim.until(() => run !== null)).toBe(true);
    expect(run!).toMatchObject({ phase: { name: 'aborted', reason: 'no node is left that can send load' } });
    expect(sim.world.nowMs - sinceMs).toBeLessThan(1_000);
  });

  it('ends even if no other node hears it', async () => {
    const sim = await runningAt(2_000);
    const sinceMs = sim.world.nowMs;
    for (const id of others(sim, 'n0')) sim.kill(id);
    void sim.end('n0');
    expect(await sim.until(() => !sim.nodes.has('n0'))).toBe(true);
    expect(sim.world.nowMs - sinceMs).toBeLessThan(9_000);
  });

  it('does not wait if it has no part in a run', async () => {
    const sim = new SimulatedCluster(1, 3);
    await sim.untilFormed();
    const sinceMs = sim.world.nowMs;
    void sim.end('n1');
    expect(await sim.until(() => !sim.nodes.has('n1'))).toBe(true);
    expect(sim.world.nowMs).toBe(sinceMs);
  });
});

describe('between regions, where the horizon lies further ahead than a node can stay', { tags: 'long' }, () => {
  async function runningFarAt(
    runMs: number,
    seed: number,
    plan = planText(20, 40),
    prepare?: (sim: SimulatedCluster) => unknown,
  ) {
    const sim = new SimulatedCluster(seed, 3, timingProfiles.wan.electionTimeoutMaxMs);
    Object.assign(sim.cluster, { distanceMs: 150, maxCommitMs: 300 });
    prepare?.(sim);
    await sim.untilFormed();
    await sim.submit(plan);
    await sim.until(() => (sim.runMs() ?? -Infinity) >= runMs);
    return sim;
  }

  /** Stops a node as the cloud does: it is killed after ten seconds, of which leaving the membership may need one. */
  async function stop(sim: SimulatedCluster, id: string): Promise<void> {
    void sim.end(id);
    expect(await sim.until(() => !sim.nodes.has(id), 9_000)).toBe(true);
  }

  async function finished(sim: SimulatedCluster) {
    expect(await sim.untilOver()).toBe(true);
    return checkFinished(sim);
  }

  const follower = (sim: SimulatedCluster): string => others(sim, sim.leader()!.id)[0]!;

  // From 25 s on the horizon is the end of the plan.
  const stopsMs = [-200, 9_100, 33_500, 700, 20_300, 27_000];
  it.each(stopsMs)('a stop at %i ms costs no arrival', async (atMs) => {
    for (const isLeader of [false, true]) {
      const sim = await runningFarAt(atMs, atMs + Number(isLeader));
      const id = isLeader ? sim.leader()!.id : follower(sim);
      await stop(sim, id);
      const { report } = await finished(sim);
      expect(report.books).toMatchObject({ planned: 800, fired: 800 });
      // Iterations take up to 1.5 s, and none is cut off.
      expect(report.books.answered).toBe(800);
      expect(report.nodes.map(({ state }) => state)).toEqual(['finished', 'finished', 'finished']);
      expect(report.events!.filter(({ kind }) => kind !== 'leaderElected')).toMatchObject([
        { kind: 'nodeLost', graceful: true },
      ]);
    }
  });

  it.each([1, 2, 3, 4])(
    'a stop costs no arrival if the node has not yet heard of the start (seed %i)',
    async (seed) => {
      for (const phase of ['ready', 'scheduled']) {
        const sim = await runningFarAt(-Infinity, seed);
        await sim.until(() => sim.run(sim.leader()!.id)!.phase.name === phase);
        const behind = others(sim, sim.leader()!.id).find((id) => !('start' in sim.run(id)!.phase));
        await stop(sim, behind!);
        expect((await finished(sim)).report.books).toMatchObject({ planned: 800, fired: 800 });
      }
    },
  );

  it.each([2_000, 3_900, 5_000])('a stop costs no arrival while another node prepares for %i ms', async (ms) => {
    const sim = await runningFarAt(-Infinity, 1, undefined, ({ slowStartMs }) => slowStartMs.set('n0', ms));
    await sim.until(() => sim.run('n0')?.acknowledgements.some(({ agent }) => agent.node === 'n1') === true);
    await stop(sim, 'n1');
    expect((await finished(sim)).report.books).toMatchObject({ planned: 800, fired: 800 });
  });

  it.each([1, 2, 3])(
    'a rolling restart costs no arrival, although heirs leave too (seed %i)',

    async (seed) => {
      const sim = await runningFarAt(1_000, seed, planText(20, 60));
      for (const id of ['n0', 'n1', 'n2']) {
        await stop(sim, id);
        sim.boot(id);
        await sim.until(() => false, 3_000);
      }
      expect((await finished(sim)).report.books).toMatchObject({ planned: 1_200, fired: 1_200 });
    },
  );

  it('a stop costs no arrival after the run was told to stop', async () => {
    const sim = await runningFarAt(5_000, 1);
    void sim.leader()!.runtime.runs.stop({ tenant: null, runId: null });
    await sim.until(() => sim.run(follower(sim))!.phase.name === 'draining');
    await stop(sim, follower(sim));
    const { books } = (await finished(sim)).report;
    expect(books.fired).toBe(books.planned);
  });

  it('virtual users go on at another node without a pause', async () => {
    const sim = await runningFarAt(5_000, 1, closedPlanText(12, 30));
    await stop(sim, follower(sim));
    const { run, report } = await finished(sim);
    expect(run.phase).toMatchObject({ lostSpans: [] });
    expect(report.books.heldUserMs).toBe(0);
    // 12 users start 75 iterations a second, and the 8 of two nodes 50.
    expect(run.firedPerSecond.slice(9, 19).reduce((sum, each) => sum + each) / 10).toBeGreaterThan(68);
  });

  it('nothing is handed over, and so nothing repeated, if the generators read their order too late', async () => {
    const sim = await runningFarAt(5_000, 1);
    sim.nodes.get(follower(sim))!.generators!.readsAfterMs = 3_500;
    await stop(sim, follower(sim));
    expect((await finished(sim)).report.books.lost).toBeGreaterThan(0);
  });
});
