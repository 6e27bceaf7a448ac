import { describe, expect, it } from 'vitest';
import type { Submitted } from '../../../node/src/cluster/coordinator/run-service.ts';
import type { TuttiError } from '../../../node/src/lib/errors.ts';
import { reportInput } from '../../../node/src/cluster/state/views.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { exitCodeOf } from '../../../node/src/load/judge/exit-code.ts';
import { checkFinished } from './checks.ts';
import { others, planText, runningAt, SimulatedCluster } from './simulated-cluster.ts';

describe('a run that is submitted while the cluster is still forming', () => {
  it.each([1, 2, 3, 4, 5])(
    'waits a moment for the other listed nodes, whichever node received it (seed %i)',
    async (seed) => {
      const sim = new SimulatedCluster(seed, 3);
      sim.cluster.cutOff('n2');
      sim.world.after(3_500, () => sim.cluster.heal('n2'));
      // A follower that is asked holds the request longer than the interval for asking the leader again.
      await sim.until(() => sim.leader() !== null);
      await sim.submit(planText(50, 3), others(sim, sim.leader()!.id)[0]);
      expect(await sim.untilOver()).toBe(true);
      const { run, report } = checkFinished(sim);
      expect(run.tables[0]!.slots).toHaveLength(3);
      expect(report.missing).toEqual([]);
    },
  );

  it('continues without nodes that are missing by then, and the answer, the log and the report name them', async () => {
    const sim = new SimulatedCluster(1, 3);
    sim.cluster.cutOff('n2');
    const answers: Submitted[] = [];
    const submit = (): void => {
      const submission = { planText: planText(50, 3), submissionId: 'the same' };
      void sim.nodes
        .get('n0')!
        .runtime.runs.submit(submission)
        .then((answer) => answers.push(answer));
    };
    submit();
    expect(await sim.until(() => answers.length === 1)).toBe(true);
    expect(answers[0]).toMatchObject({ created: true, missing: ['n2'] });
    expect(sim.world.nowMs).toBeLessThan(7_000);
    sim.world.after(1_000, () => sim.cluster.heal('n2'));
    expect(await sim.untilOver()).toBe(true);
    const { report } = checkFinished(sim);
    expect(report.missing).toEqual(['n2']);
    expect(sim.lines.find((line) => line.message.startsWith('starting without'))!.fields).toMatchObject({
      missing: ['n2'],
    });
    submit();
    expect(await sim.until(() => answers.length === 2)).toBe(true);
    expect(answers[1]).toEqual({ runId: answers[0]!.runId, created: false, missing: [] });
  });
});

describe('the service on any node', () => {
  it('aborts a run that has not begun, and tells callers that wait for it that it was stopped', async () => {
    const sim = new SimulatedCluster(1, 3);
    await sim.untilFormed();
    await sim.submit(planText(50, 5));
    sim.nodes
      .get('n0')!
      .runtime.runs.stop({ tenant: null, runId: null })
      .catch((error: unknown) => sim.bugs.push(error));
    expect(await sim.untilOver()).toBe(true);
    expect(sim.bugs).toEqual([]);
    const report = buildReport(reportInput(sim.run('n0')!));
    expect(report.run).toMatchObject({ state: 'aborted', ended: 'stopped' });
    const books = { planned: 250, notFired: 250, balanced: true };
    expect(report).toMatchObject({ verdict: { kind: 'aborted', reasons: ['it was stopped'] }, books });
    expect(exitCodeOf(report)).toBe(105);
    expect(sim.witness.firedBy.size).toBe(0);
    await sim.until(() => false, 1_000);
    expect(sim.lines.filter(({ level }) => level === 'warn' || level === 'error')).toEqual([]);
  });

  it.each([1, 2, 3, 4, 5])(
    'stops a run whose start time has come like a running one, even if the log does not show the start yet (seed %i)',
    async (seed) => {
      const sim = new SimulatedCluster(seed, 3);
      await sim.untilFormed();
      await sim.submit(planText(50, 5));
      const leader = sim.leader()!;
      await sim.until(() => sim.run(leader.id)?.phase.name === 'scheduled');
      sim.cluster.maxCommitMs = 500;
      await sim.until(() => leader.runtime.runMs(sim.run(leader.id)!.id)! >= 0);
      expect(sim.run(leader.id)!.phase.name).toBe('scheduled');
      const stopped = leader.runtime.runs.stop({ tenant: null, runId: null });
      expect(await sim.untilOver()).toBe(true);
      const { report } = checkFinished(sim);
      expect((await stopped).runId).toBe(report.run.id);
      expect(report.run.ended).toBe('stopped');
      expect(report.books.fired).toBeGreaterThan(0);
    },
  );

  it.each([1, 2, 3, 4, 5, 6, 7, 8])(
    'stops a run that is about to start, and counts whatever is still fired (seed %i)',
    async (seed) => {
      const sim = new SimulatedCluster(seed, 3);
      await sim.untilFormed();
      await sim.submit(planText(200, 5));
      const leader = sim.leader()!;
      const phase = (): string => sim.run(leader.id)!.phase.name;
      await sim.until(() => phase() === 'scheduled');
      sim.cluster.maxCommitMs = 100;
      await sim.until(() => leader.runtime.runMs(sim.run(leader.id)!.id)! >= -10 * seed);
      expect(phase()).toBe('scheduled');
      const stopped = leader.runtime.runs.stop({ tenant: null, runId: null });
      expect(await sim.untilOver()).toBe(true);
      const { report } = checkFinished(sim);
      expect((await stopped).runId).toBe(report.run.id);
      expect(report.run.ended).toBe('stopped');
      expect(report.run.durationMs).toBeLessThan(100);
      expect(report.books.fired).toBe(sim.witness.firedBy.size);
    },
  );

  it.each([1, 2, 3, 4, 5, 6])('stops no earlier than a horizon that is being committed (seed %i)', async (seed) => {
    const sim = await runningAt(2_000 + 41 * seed, { seed });
    // Slow, so that the next horizon is proposed as soon as the last one is committed.
    sim.cluster.maxCommitMs = 500;
    await sim.until(() => sim.runMs()! >= 3_500 + 97 * seed);
    const stopped = sim.leader()!.runtime.runs.stop({ tenant: null, runId: null });
    expect(await sim.untilOver()).toBe(true);
    // This also checks that the stop lies at or beyond every horizon.
    const { report } = checkFinished(sim);
    expect((await stopped).runId).toBe(report.run.id);
    expect(report.run.ended).toBe('stopped');
  });

  it('treats a repeated submission as one run, and refuses another while it is in progress', async () => {
    const sim = new SimulatedCluster(1, 3);
    await sim.untilFormed();
    const outcomes: unknown[] = [];
    const submit = (node: string, submissionId: string): void => {
      const { runs } = sim.nodes.get(node)!.runtime;
      runs.submit({ planText: planText(50, 3), submissionId }).then(
        (answer) => outcomes.push(answer.created),
        (error: unknown) => outcomes.push((error as TuttiError).code),
      );
    };
    submit('n0', 'same');
    await sim.until(() => outcomes.length === 1);
    submit('n1', 'same');
    await sim.until(() => outcomes.length === 2);
    submit('n2', 'other');
    await sim.until(() => outcomes.length === 3);
    expect(outcomes).toEqual([true, false, 'RUN_IN_PROGRESS']);
    expect(await sim.untilOver()).toBe(true);
    checkFinished(sim);
  });

  it('refuses an invalid plan before it reaches the log', async () => {
    const sim = new SimulatedCluster(1, 3);
    await sim.untilFormed();
    const entries = sim.cluster.log.length;
    await expect(sim.submit('version: "1.0"\nload: 7\n', 'n1')).rejects.toMatchObject({ code: 'PLAN_INVALID' });
    expect([sim.cluster.log.length, sim.run('n0')]).toEqual([entries, null]);
  });

  it('returns NO_LEADER after ten seconds instead of hanging', async () => {
    const sim = new SimulatedCluster(1, 3);
    await sim.untilFormed();
    for (const id of others(sim, 'n0')) sim.kill(id);
    sim.cluster.cutOff('n0');
    await sim.until(() => sim.leader() === null);
    let code: string | null = null;
    sim.nodes
      .get('n0')!
      .runtime.runs.progress()
      .catch((error: unknown) => (code = (error as TuttiError).code));
    const askedAtMs = sim.world.nowMs;
    await sim.until(() => code !== null);
    expect(code).toBe('NO_LEADER');
    expect(sim.world.nowMs - askedAtMs).toBeLessThan(10_500);
  });
});
