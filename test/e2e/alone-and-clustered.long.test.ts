import { expect, it } from 'vitest';
import { stepsOf } from '../../node/src/load/figures/steps.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { clusterForTest, recorderForTest } from './support/for-test.ts';
import { planFile } from './support/plan-file.ts';
import { tutti } from './support/tutti.ts';

const hit = { name: 'hit', request: { path: '/hit/1' } };
const users = (iterations: number) => ({ model: 'concurrent', users: 2, iterations });

/** Each plan has a fixed number of iterations, so that a busy machine changes no count. */
const table = [
  {
    plan: {
      metadata: { name: 'shop', tenant: 'sales', run_id: 'nightly-42' },
      load: users(6),
      scenarios: [{ name: 'visit', steps: [hit] }],
      thresholds: ['count >= 6', 'count >= baseline - 5%'].map((condition) => ({
        metric: 'requests',
        expect: condition,
      })),
    },
    expected: { label: 'nightly-42', requests: 6, skippedThresholds: [{ text: 'requests count >= baseline - 5%' }] },
  },
  {
    plan: {
      metadata: { name: 'chain', run_id: 'two' },
      setup: [hit],
      scenarios: [
        { name: 'first', load: users(4), steps: [hit] },
        {
          name: 'second',
          load: { ...users(3), afterScenario: 'first' },
          steps: [{ ...hit, assertions: [{ type: 'statusCode', expected: 404 }] }],
        },
      ],
      thresholds: [{ metric: 'failedRequests', each: 'scenario', expect: 'count < 1' }],
    },
    expected: { requests: 7, setup: 'succeeded', loadChanges: [], thresholds: [{ passed: true }, { passed: false }] },
  },
  {
    plan: {
      metadata: { name: 'aborted', run_id: 'three' },
      scenarios: [
        { name: 'first', load: users(4), steps: [{ ...hit, assertions: [{ type: 'statusCode', expected: 404 }] }] },
        { name: 'second', load: { ...users(3), afterScenario: 'first' }, steps: [hit] },
      ],
      thresholds: [{ metric: 'failedRequests', scenario: 'first', expect: 'count < 1', abortOnFail: true }],
    },
    expected: { requests: 4, thresholds: [{ passed: false, stoppedRun: true }] },
  },
];

/** Leaves out what depends on the machines and the clock. */
function comparable(report: RunReport) {
  const { thresholds, skippedThresholds, loadChanges, missingRegions } = report;
  const {
    id,
    label = id,
    submission: _submission,
    startedAt: _startedAt,
    durationMs: _durationMs,
    ...run
  } = report.run;
  return {
    run,
    label,
    thresholds,
    skippedThresholds,
    loadChanges,
    missingRegions,
    setup: report.setup?.state,
    requests: report.totals.requests,
    steps: stepsOf(report).map(({ scenario, name, failed, statuses, errors }) => [
      scenario,
      name,
      failed,
      statuses,
      errors,
    ]),
  };
}

it('a plan has the same result alone and on a cluster', async () => {
  const [cluster, { baseUrl }] = [await clusterForTest(2), await recorderForTest()];
  for (const { id } of cluster.members) cluster.startNode(id);
  await cluster.formed();
  for (const { plan, expected } of table) {
    const text = JSON.stringify({ version: '1.0', config: { baseUrl }, ...plan });
    await cluster.submit(text, plan.metadata.name);
    const { stdout } = await tutti(['run', planFile(cluster.directory, text), '--out', '-']);
    await cluster.runReaches('finished');
    const alone = comparable(JSON.parse(stdout) as RunReport);
    expect(alone).toMatchObject(expected);
    expect(comparable(await cluster.report())).toEqual(alone);
  }
});
