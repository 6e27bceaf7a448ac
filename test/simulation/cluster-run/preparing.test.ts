import { describe, expect, it } from 'vitest';
import { checkFinished } from './checks.ts';
import { planText, SimulatedCluster } from './simulated-cluster.ts';

describe('the preparation of a run', () => {
  async function submitted(sim: SimulatedCluster): Promise<void> {
    await sim.untilFormed();
    await sim.submit(planText(50, 5));
  }

  it('is retried, and the run continues when the second attempt succeeds', async () => {
    const sim = new SimulatedCluster(1, 3);
    sim.failPrepare.set('n1', ['no such host']);
    await submitted(sim);
    expect(await sim.untilOver()).toBe(true);
    const { run, report } = checkFinished(sim);
    expect(run.attempt).toBe(2);
    expect(report.verdict.kind).toBe('valid');
  });

  it('is given up after four attempts, with the node, the step and the remedy', async () => {
    const sim = new SimulatedCluster(1, 3);
    sim.failPrepare.set('n1', ['no such host', 'no such host', 'no such host', 'no such host']);
    await submitted(sim);
    expect(await sim.untilOver()).toBe(true);
    expect(sim.run('n0')!.phase).toEqual({
      name: 'aborted',
      reason: expect.stringMatching(
        /4 attempts: node n1, step 'resolve names': no such host; fix the cause on that node, then submit/,
      ) as string,
      endMs: 0,
      lostSpans: [],
    });
    const warned = sim.lines.filter(({ message }) => message.includes('delivering the plan again'));
    expect(warned.map(({ fields }) => fields)).toMatchObject(
      [1, 2, 3].map((attempt) => ({ peer: 'n1', attempt, of: 4 })),
    );
  });

  it('has a deadline: a node that never answers is reported within the configured time', async () => {
    const sim = new SimulatedCluster(1, 3);
    sim.failPrepare.set('n2', ['never', 'never', 'never', 'never']);
    await submitted(sim);
    const submittedAtMs = sim.world.nowMs;
    expect(await sim.untilOver()).toBe(true);
    expect(sim.world.nowMs - submittedAtMs).toBeLessThan(6_500);
    expect(sim.run('n0')!.phase).toMatchObject({
      reason: expect.stringMatching(/node n2, step .*then submit the plan again/) as string,
    });
  });

  it('may take a node longer than one attempt, up to the time for all of them', async () => {
    const sim = new SimulatedCluster(1, 3);
    sim.slowStartMs.set('n1', 5_000);
    await submitted(sim);
    expect(await sim.untilOver()).toBe(true);
    const { report } = checkFinished(sim);
    expect(report.nodes.map((node) => node.node)).toEqual(['n0', 'n1', 'n2']);
    expect(report.verdict.kind).toBe('valid');
  });

  it('reports the step even if it takes longer than an attempt to fail', async () => {
    const sim = new SimulatedCluster(1, 3);
    sim.slowStartMs.set('n1', 2_000);
    sim.failPrepare.set('n1', [
      'no answer of a name server',
      'no answer of a name server',
      'no answer of a name server',
    ]);
    await submitted(sim);
    expect(await sim.untilOver()).toBe(true);
    expect(sim.run('n0')!.phase).toMatchObject({
      reason: expect.stringContaining("node n1, step 'resolve names': no answer of a name server") as string,
    });
  });

  it('lasts until every node is warm', async () => {
    const sim = new SimulatedCluster(1, 3);
    sim.cold.add('n1');
    await submitted(sim);
    expect(await sim.untilOver()).toBe(true);
    expect(sim.run('n0')!.phase).toMatchObject({ reason: expect.stringContaining('node n1, step') as string });
    expect(sim.run('n0')!.acknowledgements.map(({ agent }) => agent.node)).not.toContain('n1');
  });

  it('continues without a node that died before the start, and names it', async () => {
    const sim = new SimulatedCluster(1, 3);
    sim.failPrepare.set('n2', ['never']);
    await submitted(sim);
    sim.kill('n2');
    expect(await sim.untilOver()).toBe(true);
    const { report } = checkFinished(sim);
    expect(report.nodes.map((node) => node.node)).toEqual(['n0', 'n1']);
    expect(report.missing).toEqual(['n2']);
    // It was the only node of its region.
    expect(report.verdict.reasons).toEqual([expect.stringMatching(/^no load came from region/)]);
    const lines = sim.lines.filter((line) => line.message.startsWith('starting without'));
    expect(lines[0]!.fields).toMatchObject({ nodes: ['n2'] });
  });

  it('gives the remaining nodes all attempts, however many others died one after another', async () => {
    const sim = new SimulatedCluster(1, 7);
    sim.slowStartMs.set('n1', 5_500);
    const dying = ['n4', 'n5', 'n6'];
    for (const node of dying) sim.failPrepare.set(node, ['never']);
    await submitted(sim);
    for (const node of dying) {
      sim.kill(node);
      expect(await sim.until(() => sim.run('n0')?.missing.includes(node) === true)).toBe(true);
    }
    expect(await sim.untilOver()).toBe(true);
    const { report } = checkFinished(sim);
    expect(report.nodes.map((node) => node.node)).toEqual(['n0', 'n1', 'n2', 'n3']);
    expect(report.verdict.kind).toBe('valid');
  });

  it('is not stopped by a node that was left out, returns and fails', async () => {
    const sim = new SimulatedCluster(1, 3);
    sim.slowStartMs.set('n1', 5_000);
    sim.failPrepare.set('n2', Array<string>(9).fill('no such host'));
    await submitted(sim);
    await sim.until(() => sim.nodes.get('n2')!.generators !== null);
    sim.cluster.cutOff('n2');
    expect(await sim.until(() => sim.run('n0')!.missing.includes('n2'))).toBe(true);
    sim.cluster.heal('n2');
    // The slow one is still starting at that time.
    const hasFailed = (): boolean => sim.run('n0')!.acknowledgements.some(({ outcome }) => !outcome.ok);
    expect(await sim.until(hasFailed)).toBe(true);
    expect(sim.run('n0')!.phase.name).toBe('preparing');
    expect(await sim.untilOver()).toBe(true);
    const { report } = checkFinished(sim);
    expect(report.missing).toEqual(['n2']);
    // It was the only node of its region.
    expect(report.verdict.reasons).toEqual([expect.stringMatching(/^no load came from region/)]);
  });
});
