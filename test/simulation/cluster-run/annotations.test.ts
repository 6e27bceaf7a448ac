import { describe, expect, it } from 'vitest';
import type { PlanSubmission } from '../../../node/src/cluster/coordinator/run-service.ts';
import { decodeSnapshot, encodeSnapshot } from '../../../node/src/cluster/state/snapshot.ts';
import { reportInput } from '../../../node/src/cluster/state/views.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { exitCodeOf } from '../../../node/src/load/judge/exit-code.ts';
import { closedPlanText, planText, SimulatedCluster } from './simulated-cluster.ts';

const plan = planText(30, 4);
const withBaseline = `${plan}thresholds: [{ metric: responseTime, expect: p95 < baseline + 10% }]\n`;

/** n0 and n1 are in the north, and n2 is in the south. */
async function formed(): Promise<SimulatedCluster> {
  const sim = new SimulatedCluster(1, 3);
  await sim.untilFormed();
  return sim;
}

const stateOf = (sim: SimulatedCluster) => sim.nodes.get('n0')!.consensus.replicated.state();
const reportOf = (sim: SimulatedCluster) => buildReport(reportInput(decodeSnapshot(encodeSnapshot(stateOf(sim))).run!));

async function run(sim: SimulatedCluster, given: Partial<PlanSubmission> = {}, meanwhile?: () => Promise<void>) {
  const submitted = sim.nodes.get('n0')!.runtime.runs.submit({ planText: plan, submissionId: 'one', ...given });
  await meanwhile?.();
  expect(await sim.untilOver()).toBe(true);
  expect((await submitted).warning).toBeUndefined();
  return reportOf(sim);
}

describe('the label, the expected regions and the skipped thresholds', () => {
  const all = { planText: `${withBaseline}metadata: { run_id: nightly }`, label: 'v2', expectedRegions: ['west'] };

  it('reach the result', async () => {
    const sim = await formed();
    const report = await run(sim, all);
    expect(report).toMatchObject({
      run: { label: 'v2' },
      verdict: { kind: 'degraded' },
      missingRegions: ['west'],
      skippedThresholds: [{ text: 'responseTime p95 < baseline + 10%' }],
    });
    expect(exitCodeOf(report)).toBe(121);
  });
});

describe('a region', () => {
  it.each([
    ['one user', closedPlanText(1, 4)],
    ['one arrival', planText(0.1, 4)],
    ['one iteration in flight', plan.replace('  duration', '  workers: 1\n  duration')],
    ['its load elsewhere', plan.replace('  target', '  regions: { north: 1, south: 0 }\n  target')],
  ])('is not missing if the plan has %s', async (_, text) => {
    const report = await run(await formed(), { planText: text, expectedRegions: ['north', 'south'] });
    expect(report.nodes.at(-1)).toMatchObject({ region: 'south', books: { fired: 0 } });
    expect(report.missingRegions).toBeUndefined();
  });

  it.each([
    ['one user', closedPlanText(1, 1)],
    ['one iteration in flight', planText(30, 1).replace('  duration', '  workers: 1\n  duration')],
  ])('is not missing from a short run with %s because its node reports last', async (_, text) => {
    const sim = await formed();

    const report = await run(sim, { planText: text }, async () => {
      await sim.until(() => (sim.runMs() ?? 0) > 500);
      sim.pause('n2');
      await sim.until(() => false, 1_500);
      sim.resume('n2');
    });
    expect(report.nodes.map(({ node }) => node).sort()).toEqual(['n0', 'n1', 'n2']);
    expect(report.missingRegions).toBeUndefined();
  });

  it.each([
    ['its only node is down', 'n2', {}, ['south']],
    ['one of its two nodes is down', 'n1', {}, undefined],
    ['it is down, and the stack no longer has it', 'n2', { expectedRegions: ['north'] }, undefined],
    [
      'it is down, and the plan does not use it',
      'n2',
      { planText: plan.replace('  target', '  regions: { north: 1 }\n  target') },
      undefined,
    ],
  ])('is judged correctly if %s', async (_, node, given, missing) => {
    const sim = await formed();
    sim.kill(node);
    await sim.until(() => false, 3_000);
    expect((await run(sim, given)).missingRegions).toEqual(missing);
  });

  it.each(['preparing', 'ready', 'scheduled'])('is missing if its node dies while the run is %s', async (phase) => {
    const sim = await formed();
    const report = await run(sim, {}, async () => {
      await sim.until(() => sim.run('n0')?.phase.name === phase);
      sim.kill('n2');
    });
    expect(report.missingRegions).toEqual(['south']);
  });

  it.each([
    [1_000, undefined],
    [9_000, ['south']],
  ])('whose node comes after %i ms of 10 s is missing until it sends load', async (atMs, missing) => {
    const sim = await formed();
    sim.kill('n2');
    const report = await run(sim, { planText: planText(30, 10) }, async () => {
      await sim.until(() => (sim.runMs() ?? -Infinity) > -100);
      expect(reportOf(sim).missingRegions).toEqual(['south']);
      await sim.until(() => sim.runMs()! >= atMs);
      sim.boot('n2');
    });
    expect(report.missingRegions).toEqual(missing);
  });

  it.each(['preparing', 'scheduled', 'running'])(
    'is not missing because the run is stopped while it is %s',
    async (phase) => {
      const sim = await formed();
      const report = await run(sim, {}, async () => {
        await sim.until(() => sim.run('n0')?.phase.name === phase);
        void sim.nodes.get('n0')!.runtime.runs.stop({ runId: null, tenant: null });
      });
      expect([report.run.ended, report.missingRegions]).toEqual(['stopped', undefined]);
    },
  );
});
