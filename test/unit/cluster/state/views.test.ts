import { describe, expect, it } from 'vitest';
import { regionsFromStart, reportInput, runProgress } from '../../../../node/src/cluster/state/views.ts';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { exitCodeOf } from '../../../../node/src/load/judge/exit-code.ts';
import { a, agents, b, c, closedPlanText, durationMs, interval, Script } from './reducer/script.ts';

/** Node b dies after its first second; the others complete their 100 arrivals each. */
function degraded(): Script {
  const script = Script.running();
  script.count(interval(b, 0, { fired: 17, answered: 15, failed: 1 }, false, 1));
  for (const agent of [a, c]) {
    for (let number = 0; number < 6; number++) {
      const fired = number < 4 ? 17 : 16;
      const start = { clockErrorMs: 0.2, startedLateMs: 1 };
      script.count({ ...interval(agent, number, { fired, answered: fired }, number === 5), start });
    }
  }
  script.drain();
  script.finish();
  return script;
}

describe('the report of a replicated run', () => {
  it('names the lost node and the missing time, accounts for every arrival, and gives exit code 121', () => {
    const report = buildReport(reportInput(degraded().run));
    expect(report.books).toMatchObject({ planned: 300, fired: 217, lost: 83, unanswered: 1, balanced: true });
    expect(report.nodes.map(({ node, state, intervals }) => [node, state, intervals])).toEqual([
      ['a', 'finished', 6],
      ['b', 'lost', 1],
      ['c', 'finished', 6],
    ]);
    expect(report.nodes[1]!.lost).toEqual({ fromMs: 1_000, toMs: 6_000, arrivals: 83 });
    expect(report.nodes[0]).toMatchObject({ clockErrorMs: 0.2, startedLateMs: 1 });
    expect(report.run).toMatchObject({ state: 'finished', ended: 'completed', durationMs: 6_000 });
    expect(report.regions.map(({ region }) => region)).toEqual(['eu', 'us']);
    expect(exitCodeOf(report)).toBe(121);
  });

  it('has counters in every region before anything is measured', () => {
    const { run } = Script.running();
    expect(reportInput(run).regions).toEqual([]);
    const { regions } = buildReport({ ...reportInput(run), regions: regionsFromStart(run) });
    expect(regions.map(({ region, scenarios }) => [region, scenarios[0]!.steps[0]!.requests])).toEqual([
      ['eu', 0],
      ['us', 0],
    ]);
  });

  it('has the measurements so far and no lost nodes during the run', () => {
    const script = Script.running();
    script.count(interval(a, 0, { fired: 17, answered: 17 }));
    const report = buildReport(reportInput(script.run));
    expect(report.run).toMatchObject({ state: 'running', ended: null, durationMs: 1_000 });
    expect(report.books.balanced).toBe(false);
    expect(report.nodes.map(({ state }) => state)).toEqual(['running']);
    expect(report.verdict.reasons).toEqual([]);
  });

  it('shows for a closed load model how long each node held back users', () => {
    const script = Script.running(closedPlanText);
    script.extend(durationMs, 0);
    for (const agent of [a, b, c]) {
      script.term++;
      script.count(interval(agent, 5, { fired: 9, answered: 9, heldUserMs: agent === b ? 4_000 : 0 }, true));
    }
    script.drain();
    script.finish();
    const report = buildReport(reportInput(script.run));
    expect(report.books).toMatchObject({ planned: null, plannedUserMs: 60_000, heldUserMs: 4_000, balanced: true });
    expect(report.verdict).toMatchObject({ kind: 'degraded', reasons: [expect.stringContaining('(b: 4.0 s)')] });
  });

  it('plans nothing after a stop', () => {
    const script = Script.running();
    script.drain('stopped', 2_000);
    const input = reportInput(script.run);
    expect(input.planned).toBe(100);
    expect(input.run.plannedDurationMs).toBe(durationMs);
  });

  it('shows the whole plan as not started if the run was aborted before its start was scheduled', () => {
    for (const upTo of ['preparing', 'ready']) {
      const script = new Script();
      script.submit();
      if (upTo === 'ready') for (const agent of agents) script.acknowledge(agent);
      script.abort('stopped');
      const report = buildReport(reportInput(script.run));
      expect(report.books).toMatchObject({ planned: 300, fired: 0, notFired: 300, lost: 0, balanced: true });
      expect(report.verdict).toEqual({ kind: 'aborted', reasons: ['it was stopped'] });
      expect(exitCodeOf(report)).toBe(105);
      expect(report.run).toMatchObject({ durationMs: 0, plannedDurationMs: durationMs });
      expect(runProgress(script.run, 0)).toMatchObject({ durationMs, percent: 0 });
    }
  });

  it('shows no held-back users if a closed load model was aborted before its start', () => {
    const script = new Script();
    script.submit('sub-1', 'run-1', closedPlanText);
    script.abort('not prepared after 3 attempts');
    const report = buildReport(reportInput(script.run));
    expect(report.books).toMatchObject({ planned: null, plannedUserMs: 0, notFired: 0, heldUserMs: 0, balanced: true });
    expect(report.verdict).toEqual({ kind: 'aborted', reasons: ['not prepared after 3 attempts'] });
    expect(exitCodeOf(report)).toBe(123);
  });

  it('shows load up to the first horizon as lost if the run was aborted after its start was scheduled', () => {
    const script = new Script();
    script.submit();
    for (const agent of agents) script.acknowledge(agent);
    script.schedule();
    script.abort();
    const report = buildReport(reportInput(script.run));
    expect(report.books).toMatchObject({ planned: 75, fired: 0, lost: 75, balanced: true });
    expect(report.verdict.kind).toBe('degraded');
    expect(report.verdict.reasons).toContain('node a: no measurements from 0:00 to 0:01 (25 planned iterations)');
  });

  it('plans nothing after the stop if the run was aborted while it drained', () => {
    const script = Script.running();
    script.count(interval(a, 0, { fired: 17, answered: 17 }));
    script.drain('stopped', 2_000);
    script.abort();
    const report = buildReport(reportInput(script.run));
    expect(report.books).toMatchObject({ planned: 100, fired: 17, lost: 83, balanced: true });
  });

  it('names the reason for an abort and counts what is missing as lost', () => {
    const script = Script.running();
    script.count(interval(a, 0, { fired: 17, answered: 17 }));
    script.abort('node c could not prepare: generators');
    const report = buildReport(reportInput(script.run));
    expect(report.run).toMatchObject({ state: 'aborted', ended: 'node c could not prepare: generators' });
    expect(report.nodes.map(({ state }) => state)).toEqual(['aborted', 'aborted', 'aborted']);
    expect(report.books).toMatchObject({ planned: 300, fired: 17, lost: 283, balanced: true });
    expect(report.verdict).toEqual({
      kind: 'degraded',
      reasons: [
        'the run was aborted: node c could not prepare: generators',
        'node a: no measurements from 0:01 to 0:06 (83 planned iterations)',
        'node b: no measurements from 0:00 to 0:06 (100 planned iterations)',
        'node c: no measurements from 0:00 to 0:06 (100 planned iterations)',
        'no load came from region us',
      ],
    });
    expect(exitCodeOf(report)).toBe(123);
  });
});

describe('the progress of a replicated run', () => {
  it('shows the last second that all active agents have reported', () => {
    const script = Script.running();
    for (const agent of agents) script.count(interval(agent, 0, { fired: 17, answered: 10 }, false, 7));
    script.count(interval(a, 1, { fired: 17, answered: 17 }, false, 7));
    const progress = runProgress(script.run, 1_900);
    expect(progress).toMatchObject({
      state: 'running',
      elapsedMs: 1_900,
      durationMs: 6_000,
      iterations: { fired: 68, answered: 47, failed: 0, dropped: 0, inFlight: 21 },
      iterationsPerSecond: 51,
      requests: 68,
    });
    expect(progress.percent).toBeCloseTo(31.67, 1);
    expect(progress.responseMsP50).toBeCloseTo(1, 1);
    expect(progress.nodes[0]).toEqual({
      node: 'a',
      region: 'eu',
      acknowledged: true,
      lastInterval: 1,
      inStripes: true,
    });
  });

  it('shows at once that no node is sending load during the run', () => {
    const script = Script.running();
    for (const agent of agents) script.count(interval(agent, 0, { fired: 17, answered: 17 }));
    const isThere = (slot: string): boolean => slot === 'a/s1';
    expect(runProgress(script.run, 1_900, isThere)).toMatchObject({ nodesFiring: 1, iterationsPerSecond: 51 });
    expect(runProgress(script.run, 1_900, () => false)).toMatchObject({ nodesFiring: 0, iterationsPerSecond: 0 });
    const reasons = (): readonly string[] => buildReport(reportInput(script.run, () => false)).verdict.reasons;
    expect(reasons()).toEqual([expect.stringContaining('no node is sending load')]);
    script.drain();
    // No load is due any more, but the last measurements still are.
    expect(reasons()).toEqual(agents.map(({ node }) => expect.stringContaining(`contact with node ${node}`) as string));
  });

  it('shows before the start which nodes have acknowledged, without figures', () => {
    const script = new Script();
    script.submit();
    script.acknowledge(b);
    script.acknowledge(c, false);
    const progress = runProgress(script.run, 0);
    expect(progress).toMatchObject({
      state: 'preparing',
      elapsedMs: 0,
      percent: 0,
      iterationsPerSecond: 0,
      responseMsP50: null,
    });
    expect(progress.nodes.map(({ acknowledged }) => acknowledged)).toEqual([false, true, false]);
    expect(progress.nodes.every(({ lastInterval, inStripes }) => lastInterval === -1 && !inStripes)).toBe(true);
  });

  it('reaches 100 % at the end', () => {
    expect(runProgress(degraded().run, 99_000)).toMatchObject({ elapsedMs: 6_000, percent: 100, reason: 'completed' });
  });
});
