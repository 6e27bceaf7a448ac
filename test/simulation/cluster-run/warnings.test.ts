import { expect, it } from 'vitest';
import { differInLoadAlone } from '../../../node/src/cluster/state/reducer/load-change.ts';
import { renderHtml } from '../../../node/src/report/html/page.ts';
import { renderMarkdown } from '../../../node/src/report/markdown/markdown.ts';
import { renderReport } from '../../../node/src/report/text/render-report.ts';
import { checkFinished } from './checks.ts';
import { planText, SimulatedCluster } from './simulated-cluster.ts';

it("the reports of a cluster's run have the warnings of its plan, as text", async () => {
  const sim = new SimulatedCluster(1, 3);
  await sim.submit(
    `${planText(50, 3)}      - { name: <img>, request: { method: POST, path: /, body: '["hunter2"]' } }\n`,
  );
  expect(await sim.untilOver()).toBe(true);
  const { run, report } = checkFinished(sim);
  expect(report.warnings).toEqual([expect.stringMatching(/<img>.*Content-Type/)]);
  expect(JSON.stringify(report)).not.toContain('hunter2');
  expect(renderReport(report, { color: false, width: 200 })).toContain(`warning: ${report.warnings![0]!}`);
  for (const page of [renderHtml(report, { missing: 'it is not needed' }), renderMarkdown(report)]) {
    expect(page).toContain('Content-Type');
    expect(page.replaceAll(/`[^`]*`/g, '')).not.toContain('<img>');
  }
  // Another load has other warnings, which must not make it another plan.
  expect(differInLoadAlone(run.plan, { ...run.plan, warnings: [] })).toBe(true);
});
