import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { openServer } from '../integration/load/generator/run-iterations.ts';
import { flowCases, openCase } from '../support/flow-cases.ts';
import { expectEndedAsJudged } from '../support/judged.ts';
import { expectCompleted } from './support/completed-run.ts';
import { planFile } from './support/plan-file.ts';
import { tutti } from './support/tutti.ts';

const directory = mkdtempSync(join(tmpdir(), 'tutti-flow-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

it.each(flowCases)('tutti run $name', async (each) => {
  const target = await openCase(each, 1);
  onTestFinished(() => target.close());
  const file = planFile(directory, target.planText);
  const { code, stdout, stderr } = await tutti(['run', file, '--json', '--metrics-addr', 'none'], { GENERATORS: '2' });
  expect(stdout, stderr).not.toBe('');
  const report = JSON.parse(stdout) as RunReport;
  expectEndedAsJudged(code, report, report.totals.failedRequests > 0 ? 99 : 0);
  target.check(report, { nodes: 1, wasKilled: false });
});

it('tutti run gets one identity token for all generators, and sends no load if it may not', async () => {
  const token = `e30.${Buffer.from(JSON.stringify({ exp: Date.now() / 1_000 + 3_600 })).toString('base64url')}.signed`;
  const sent: (string | undefined)[] = [];
  let tokens = 0;
  const { url, close } = await openServer((request, response) => {
    if (request.url!.includes('/identity')) tokens++;
    else if (request.url === '/private') sent.push(request.headers.authorization);
    response.setHeader('metadata-flavor', 'Google').end(token);
  });
  onTestFinished(close);
  const file = planFile(
    directory,
    `version: "1.0"
config: { baseUrl: "${url}", duration: 1s, auth: { type: google, audience: "${url}" } }
load: { model: rps, target: 20 }
scenarios: [{ name: only, steps: [{ request: { method: GET, path: /private } }] }]
`,
  );
  const command = ['run', file, '--json', '--metrics-addr', 'none'];
  const machine = {
    HOME: directory,
    GOOGLE_APPLICATION_CREDENTIALS: '',
    GCE_METADATA_HOST: new URL(url).host,
    METADATA_SERVER_DETECTION: 'assume-present',
  };
  const refused = await tutti(command, { ...machine, GENERATORS: '1' });
  expect(refused.stdout + refused.stderr).toContain(`add ${url} to PLAN_GOOGLE_AUDIENCES`);
  expect([tokens, sent]).toEqual([0, []]);

  const report = expectCompleted(await tutti(command, { ...machine, GENERATORS: '2', PLAN_GOOGLE_AUDIENCES: url }));
  expect([tokens, sent.length]).toEqual([1, report.totals.requests]);
  expect(new Set(sent)).toEqual(new Set([`Bearer ${token}`]));
});
