import { expect, it } from 'vitest';
import { reportInput } from '../../../node/src/cluster/state/views.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { applyBaseline } from '../../../node/src/load/edit/apply-baseline.ts';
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

const resolved = async (text: string, from = baseline): Promise<string> =>
  (await applyBaseline({ text, displayName: 'plan', plan: await checkPlanHere(text) }, from, () => undefined)).text;

async function upload(first: string, second: string, atMs = 500) {
  const cluster = new SourcedCluster({ onReload: 'next' });
  cluster.source.put(first);
  await cluster.sim.until(() => (cluster.sim.runMs() ?? -1) > atMs);
  cluster.source.put(second);
  return { sim: cluster.sim, answer: await cluster.reload('n1') };
}

it.each([
  ['no baseline', true, () => faster],
  ['another baseline', true, () => resolved(faster, slower)],
  ['another margin', false, () => faster.replace('p50 < baseline', '$& + 1ms')],
  ['another fixed limit', false, () => resolved(faster.replace('9s', '8s'))],
  ['a limit that was edited afterwards', false, async () => (await resolved(faster)).replace('105ms', '5ms')],
  ['a threshold less', false, () => faster.replace(/.*p50.*/, '')],
  ['another variable', false, () => faster.replace('page: a', 'page: b')],
  ['another margin in a variable', false, () => faster.replace('margin: 10', 'margin: 20')],
  ['another request', false, () => faster.replace('GET', 'PUT')],
])('a plan with %s only changes the load of a run that has a baseline: %s', async (_, changed, textOf) => {
  expect((await upload(await resolved(plan), await textOf())).answer).toMatchObject({ changed });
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
  const { sim, answer } = await upload(chained, `${chained}# again\n`, atMs);
  expect(answer).toMatchObject({ created: false, waitsFor: null });
  await sim.untilOver();
  expect(reportInput(sim.run('n0')!).loadChanges).toEqual([]);
});
