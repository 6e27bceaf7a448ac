import { expect, it } from 'vitest';
import { reportInput } from '../../../node/src/cluster/state/views.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { prepareBaseline } from '../../../node/src/load/baselines.ts';
import { type LoadedPlan, withBaselineData } from '../../../node/src/load/editing.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { checkPlanHere } from '../../../node/src/load/validate/check-plan.ts';
import { input } from '../../unit/load/result/sample.ts';
import { SourcedCluster } from './shared-source.ts';
import { planText } from './simulated-cluster.ts';

const baseline = buildReport(input());
const slower = {
  ...baseline,
  run: { ...baseline.run, id: 'slower' },
  totals: { ...baseline.totals, response: { ...baseline.totals.response, p95: 700 } },
};
const plan = `${planText(20, 6)}  - { name: off, weight: 0, steps: [request: { path: "/\${page}" }] }
variables: { margin: 10, page: a }
thresholds:
  - { metric: responseTime, expect: p99 < 9s }
  - { metric: responseTime, expect: "p95 < baseline + \${margin}%" }
  - { metric: responseTime, each: region, expect: p50 < baseline }
`;
const faster = plan.replace('target: 20', 'target: 30');

/** A plan, and the run that is its baseline. */
type Upload = readonly [text: string, baseline?: RunReport];

async function filesOf([text, report]: Upload) {
  if (report === undefined) return {};
  const loaded = { text, displayName: 'plan', plan: await checkPlanHere(text) };
  const taken = prepareBaseline(loaded.plan, [{ report, isAccepted: false }], () => undefined, {
    takesOnlyLimits: true,
  });
  return { files: withBaselineData<LoadedPlan>(loaded, taken).files! };
}

async function upload(first: Upload, second: Upload, atMs = 500) {
  const [before, after] = [await filesOf(first), await filesOf(second)];
  const cluster = new SourcedCluster({ onReload: 'next' });
  cluster.source.ofStack = before;
  cluster.source.put(first[0]);
  await cluster.sim.until(() => (cluster.sim.runMs() ?? -1) > atMs);
  cluster.source.ofStack = after;
  cluster.source.put(second[0]);
  return { sim: cluster.sim, answer: await cluster.reload('n1') };
}

it.each<[string, Upload]>([
  ['no baseline', [faster]],
  ['another baseline', [faster, slower]],
])('a plan with %s changes the load of a run, which keeps its limits', async (_, second) => {
  const { sim, answer } = await upload([plan, baseline], second);
  expect(answer).toMatchObject({ changed: true });
  await sim.untilOver();
  const { loadChanges, thresholds } = buildReport(reportInput(sim.run('n0')!));
  expect([loadChanges.length, thresholds![1]!.text]).toEqual([1, 'responseTime p95 < 105ms']);
});

it.each<[string, Upload]>([
  ['another margin', [faster.replace('p50 < baseline', '$& + 1ms')]],
  ['another fixed limit', [faster.replace('9s', '8s'), baseline]],
  ['a threshold less', [faster.replace(/.*p50.*/, '')]],
  ['another variable', [faster.replace('page: a', 'page: b')]],
  ['another margin in a variable', [faster.replace('margin: 10', 'margin: 20')]],
  ['another request', [faster.replace('GET', 'PUT')]],
])('a plan with %s does not change the load of a run that has a baseline', async (_, second) => {
  expect((await upload([plan, baseline], second)).answer).toMatchObject({ changed: false });
});

it.each([500, 6_000])('uploading the same chained loads after %i ms is no change of the load', async (atMs) => {
  const chained = `version: "1.0"
config: { baseUrl: "http://127.0.0.1:17400" }
scenarios:
  - { name: first, load: { model: rps, target: 10, duration: 1s }, steps: [request: { path: / }] }
  - name: second
    load: { model: rps, afterScenario: first, stages: [{ target: 10, duration: 10s }] }
    steps: [request: { path: / }]
`;
  const { sim, answer } = await upload([chained], [`${chained}# again\n`], atMs);
  expect(answer).toMatchObject({ created: false, waitsFor: null });
  await sim.untilOver();
  expect(reportInput(sim.run('n0')!).loadChanges).toEqual([]);
});
