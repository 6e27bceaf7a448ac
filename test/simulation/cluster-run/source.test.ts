import { describe, expect, it } from 'vitest';
import type { TuttiError } from '../../../node/src/lib/errors.ts';
import { checkFinished } from './checks.ts';
import { SourcedCluster } from './shared-source.ts';
import { closedPlanText, planText } from './simulated-cluster.ts';

/** Differs in more than its load. */
const otherPlan = (ratePerSecond: number, seconds: number): string =>
  planText(ratePerSecond, seconds).replace('path: /', 'path: /other');

const wrongPlan = 'version: "1.0"\nload: 7\n';

describe('a source that all nodes share', () => {
  it('is read once, by the leader alone, and its plan is run', async () => {
    const cluster = new SourcedCluster();
    cluster.source.put(planText(50, 3));
    expect(await cluster.sim.untilOver()).toBe(true);
    checkFinished(cluster.sim);
    expect(cluster.source.reads).toHaveLength(1);
    expect(cluster.problems()).toEqual([null, null, null]);
  });

  it('is neither read nor run again by a new leader if the old one died after reading it', async () => {
    const cluster = new SourcedCluster();
    cluster.source.put(planText(50, 6));
    const { sim } = cluster;
    expect(await sim.until(() => (sim.runMs() ?? -1) > 1_000)).toBe(true);
    const { id: runId } = cluster.state().run!;
    const [leader] = cluster.source.reads;
    cluster.source.put(planText(10, 1));
    cluster.kill(leader!);
    expect(await sim.untilOver()).toBe(true);
    expect([...sim.nodes.keys()].map((id) => sim.run(id)?.id)).toEqual([runId, runId]);
    await sim.until(() => false, 60_000);
    expect(cluster.source.reads).toHaveLength(1);
    expect(sim.leader()!.consensus.replicated.state().run!.id).toBe(runId);
  });

  it('with an invalid plan starts no run, is reported by every node, and is read again after growing pauses', async () => {
    const cluster = new SourcedCluster();
    const { sim, source } = cluster;
    source.put(wrongPlan);
    await sim.until(() => source.reads.length === 1);
    const { term } = sim.leader()!.consensus.status();
    await sim.until(() => false, 60_000);
    expect(cluster.state().run).toBe(null);
    expect(sim.leader()!.consensus.status().term).toBe(term);
    expect(new Set(source.reads)).toEqual(new Set([sim.leader()!.id]));
    for (const reason of cluster.problems()) expect(reason).toMatch(/consul-kv:k:2:7 load:/);
    // At most 1 + 2 + 4 + 8 + 16 + 30 s, and at least half of that.
    expect(source.reads.length).toBeGreaterThanOrEqual(5);
    expect(source.reads.length).toBeLessThanOrEqual(9);
    const told = sim.lines.filter(({ level, message }) => level === 'error' && message.includes('cannot run a plan'));
    expect(told).toHaveLength(1);
    source.put(planText(50, 2));
    expect(await sim.untilOver()).toBe(true);
    checkFinished(sim);
    expect(cluster.problems()).toEqual([null, null, null]);
  });

  it('is read again by a new leader if its plan was never read', async () => {
    const cluster = new SourcedCluster();
    const { sim, source } = cluster;
    source.fail(true);
    await sim.until(() => source.reads.length === 2);
    const [first] = source.reads;
    cluster.kill(first!);
    await sim.until(() => source.reads.some((node) => node !== first));
    source.put(planText(50, 2));
    source.fail(false);
    expect(await sim.untilOver()).toBe(true);
    checkFinished(sim);
  });

  it('is read at once when a client asks any node for that, and the client gets the answer', async () => {
    const cluster = new SourcedCluster();
    const { sim, source } = cluster;
    await sim.untilFormed();
    await sim.until(() => source.reads.length === 7);
    expect(await cluster.reload('n1')).toMatchObject({ code: 'SOURCE_FAILED' });
    source.put(wrongPlan);
    expect(await cluster.reload('n2')).toMatchObject({ code: 'PLAN_INVALID' });
    source.put(planText(50, 2));
    const answer = await cluster.reload('n0');
    const { runId } = answer as { readonly runId: string };
    expect(answer).toEqual({ runId, created: true, missing: [], waitsFor: null, changed: false });
    expect(await cluster.reload('n1')).toEqual({ runId, created: false, missing: [], waitsFor: null, changed: false });
    expect(await sim.untilOver()).toBe(true);
    expect(await cluster.reload('n1')).toMatchObject({ runId, created: false });
    checkFinished(sim);
  });

  it('is read at once when a client asks, even if it has not answered the leader yet', async () => {
    const cluster = new SourcedCluster();
    const { sim, source } = cluster;
    source.hang(true);
    await sim.until(() => source.reads.length === 1);
    source.hang(false);
    expect(await cluster.reload('n1')).toMatchObject({ code: 'SOURCE_FAILED' });
    // The leader goes on looking for a plan.
    source.put(planText(50, 2));
    expect(await sim.untilOver()).toBe(true);
    checkFinished(sim);
  });

  it('is run at once when a client asks, even if the leader is still waiting for a missing member', async () => {
    const cluster = new SourcedCluster();
    const { sim, source } = cluster;
    cluster.kill('n2');
    source.put(planText(50, 2));
    expect(await sim.until(() => source.reads.length === 1)).toBe(true);
    const readAtMs = sim.world.nowMs;
    expect(await cluster.reload('n0')).toMatchObject({ waitsFor: null });
    // It waits no longer than a new leader does for any submission.
    expect(sim.world.nowMs - readAtMs).toBeLessThan(6_000);
    expect(cluster.state().run).not.toBe(null);
    expect(await sim.untilOver()).toBe(true);
    expect(checkFinished(sim).report.missing).toEqual(['n2']);
  });

  it("starts nothing later if a client's request fails after the cluster has had its plan", async () => {
    const cluster = new SourcedCluster();
    const { sim, source } = cluster;
    source.put(planText(50, 2));
    expect(await sim.untilOver()).toBe(true);
    source.fail(true);
    expect(await cluster.reload('n1')).toMatchObject({ code: 'CONSUL_FAILED' });
    source.fail(false);
    source.put(planText(10, 1));
    const reads = source.reads.length;
    await sim.until(() => false, 60_000);
    expect(source.reads).toHaveLength(reads);
  });

  it("without a plan is reported once by a follower, with the leader's reason", async () => {
    const cluster = new SourcedCluster();
    const { sim } = cluster;
    await sim.until(() => false, 100_000);
    const warned = sim.lines.filter(({ message }) => message.includes('no plan from the leader'));
    const { id: leader } = sim.leader()!;
    expect(warned.map(({ node }) => node).sort()).toEqual(['n0', 'n1', 'n2'].filter((id) => id !== leader));
    expect(warned[0]!.message).toMatch(new RegExp(`the leader ${leader} .*30 s: there is no key k`));
  });

  it("exit: ends the leader's process with the error", async () => {
    const errors: TuttiError[] = [];
    const cluster = new SourcedCluster({ onConfigError: (error) => errors.push(error) });
    await cluster.sim.until(() => false, 30_000);
    expect(errors.map(({ code }) => code)).toEqual(['SOURCE_FAILED']);
  });
});

describe('a source that is watched', () => {
  it('starts a run for a changed plan, but not for the same one', async () => {
    const cluster = new SourcedCluster({ isWatched: true });
    const { sim, source } = cluster;
    await sim.untilFormed();
    source.put(planText(50, 2));
    expect(await sim.untilOver()).toBe(true);
    const first = cluster.state().run!.id;
    source.fail(true);
    await sim.until(() => cluster.problems().every((reason) => reason === 'Consul is away'));
    source.fail(false);
    await sim.until(() => cluster.problems().every((reason) => reason === null));
    expect(cluster.state().run!.id).toBe(first);
    source.put(planText(20, 2));
    expect(await sim.until(() => cluster.state().run!.id !== first)).toBe(true);
    expect(await sim.untilOver()).toBe(true);
  });

  it('is watched by a new leader from the known plan on, without reading that one again', async () => {
    const cluster = new SourcedCluster({ isWatched: true });
    const { sim, source } = cluster;
    source.put(planText(50, 6));
    await sim.until(() => (sim.runMs() ?? -1) > 1_000);
    const [leader] = source.reads;
    expect(source.reads).toEqual([leader]);
    cluster.kill(leader!);
    expect(await sim.untilOver()).toBe(true);
    expect(source.reads).toEqual([leader]);
    source.put(planText(20, 1));
    expect(await sim.until(() => source.reads.length === 2)).toBe(true);
  });

  it('refuses a plan that changes during a run, with a warning, until a client asks for it', async () => {
    const cluster = new SourcedCluster({ isWatched: true });
    const { sim, source } = cluster;
    await sim.untilFormed();
    source.put(planText(50, 5));
    await sim.until(() => (sim.runMs() ?? -1) > 1_000);
    const { id: runId } = cluster.state().run!;
    source.put(otherPlan(20, 2));
    await sim.until(() =>
      cluster.problems().every((reason) => reason?.includes(`run ${runId} was in progress`) === true),
    );
    expect(await sim.untilOver()).toBe(true);
    await sim.until(() => false, 60_000);
    expect(cluster.state().run!.id).toBe(runId);
    const answer = (await cluster.reload('n1')) as { readonly runId: string };
    expect(answer).toMatchObject({ created: true });
    expect(answer.runId).not.toBe(runId);
    expect(await sim.until(() => cluster.problems().every((reason) => reason === null))).toBe(true);
    expect(await cluster.reload('n2')).toMatchObject({ runId: answer.runId, created: false });
  });

  it.each([true, false])(
    'next: is run after the current run, even if the leader changes in between (watched: %s)',
    async (isWatched) => {
      const cluster = new SourcedCluster({ isWatched, onReload: 'next' });
      const { sim, source } = cluster;
      source.put(planText(50, 6));
      await sim.until(() => (sim.runMs() ?? -1) > 1_000);
      const { id: runId } = cluster.state().run!;
      source.put(otherPlan(20, 2));
      if (!isWatched)
        expect(await cluster.reload('n1')).toMatchObject({ waitsFor: runId, version: 'consul-kv:k@2', created: false });
      await sim.until(() =>
        cluster.problems().every((reason) => reason?.includes(`until run ${runId} has ended`) === true),
      );
      cluster.kill(sim.leader()!.id);
      const isNext = (id: string): boolean => (sim.run(id)?.id ?? runId) !== runId;
      expect(await sim.until(() => [...sim.nodes.keys()].every(isNext))).toBe(true);
      expect(await sim.untilOver()).toBe(true);
      expect(cluster.problems()).toEqual([null, null]);
    },
  );
});

describe('a plan whose load alone changes during a run', () => {
  it.each([true, false])(
    'changes that run from the horizon on, and the change is marked (watched: %s)',
    async (isWatched) => {
      const cluster = new SourcedCluster({ isWatched, onReload: 'next' });
      const { sim, source } = cluster;
      source.put(planText(50, 6));
      await sim.until(() => (sim.runMs() ?? -1) > 1_000);
      const { id: runId } = cluster.state().run!;
      source.put(planText(200, 4));
      if (!isWatched) expect(await cluster.reload('n1')).toMatchObject({ runId, created: false, changed: true });
      expect(await sim.untilOver()).toBe(true);
      const { run, report } = checkFinished(sim);
      expect(run.id).toBe(runId);
      expect(report.run.plannedDurationMs).toBe(4_000);
      expect(report.loadChanges).toMatchObject([{ ratePerSecond: 200, durationMs: 4_000 }]);
      const { fromMs } = report.loadChanges[0]!;
      expect(Math.abs(report.books.planned! - (fromMs * 50 + (4_000 - fromMs) * 200) / 1_000)).toBeLessThanOrEqual(1);
      expect(report.verdict.kind).toBe('valid');
      expect(cluster.problems()).toEqual([null, null, null]);
    },
  );

  it('waits for the start if the run is still being prepared, and changes it then', async () => {
    const cluster = new SourcedCluster({ isWatched: true });
    const { sim, source } = cluster;
    source.put(planText(50, 5));
    await sim.until(() => cluster.state().run?.phase.name === 'preparing');
    source.put(planText(10, 5));
    expect(await sim.untilOver()).toBe(true);
    const { report } = checkFinished(sim);
    expect(report.loadChanges).toMatchObject([{ ratePerSecond: 10 }]);
  });

  it('is refused once, with a warning, if it has fewer users than there are nodes', async () => {
    const cluster = new SourcedCluster({ isWatched: true });
    const { sim, source } = cluster;
    source.put(closedPlanText(9, 5));
    await sim.until(() => (sim.runMs() ?? -1) > 1_000);
    source.put(closedPlanText(2, 5));
    const isTold = (reason: string | null): boolean => reason?.includes('cannot share 2 workers') === true;
    expect(await sim.until(() => cluster.problems().every(isTold))).toBe(true);
    expect(await sim.untilOver()).toBe(true);
    expect(checkFinished(sim).report.loadChanges).toEqual([]);
  });
});
