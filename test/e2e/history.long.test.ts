import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { ClusterClient } from '../../node/src/cli/cluster/client.ts';
import type { RunList } from '../../node/src/load/history/kept-run.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { History } from '../../node/src/load/history/history.ts';
import { waitFor } from '../../scripts/lib/wait-for.ts';
import { openTarget } from '../integration/load/run/target.ts';
import { LocalNodes } from '../integration/server/local-nodes.ts';
import { availableOrSkip } from '../support/available.ts';
import { accessibilityProblems, browserTimeoutMs, startBrowser } from '../support/browser.ts';
import { findFakeGcs } from '../support/gcs/find.ts';
import { FakeGcsServer } from '../support/gcs/server.ts';
import { simulate } from '../unit/load/judge/compare/simulate.ts';
import { planWithBaseline } from './support/baseline-plan.ts';
import { planFile } from './support/plan-file.ts';
import { type Ended, tutti } from './support/tutti.ts';

const token = 'correct-horse-battery';
const timeout = 600_000;
const common = { healthAuthEnabled: 'true', apiAuthToken: token, configTimeoutSecs: '120' };
// The nodes share this process with the test, which may hold up their heartbeats.
const flags = { ...common, timings: 'custom', heartbeatMs: '200', electionTimeoutMs: '2000' };

describe('the history of a cluster', { timeout }, () => {
  let nodes: LocalNodes;
  let target: Awaited<ReturnType<typeof openTarget>>;
  let reports: readonly [RunReport, RunReport];
  const urlOf = (id: string): string => `http://${nodes.places[id]!.api}`;
  const clientOf = (id: string): ClusterClient => new ClusterClient({ nodes: [urlOf(id)], token, patienceMs: timeout });
  const runsFolder = (id: string): string => join(nodes.directory, id, 'runs');
  const command = (...args: readonly string[]): Promise<Ended> =>
    tutti([...args, '--patience', '120'], {
      TUTTI_NODES: nodes.ids.map(urlOf).join(),
      API_AUTH_TOKEN: token,
      XDG_STATE_HOME: nodes.directory,
    });
  const keptOn = (id: string, count: number): Promise<RunList['runs']> =>
    waitFor(`${id} to keep ${count} runs`, timeout, async () => {
      const { runs } = await clientOf(id).get<RunList>('/runs');
      return runs.length === count && runs;
    });

  beforeAll(async () => {
    [target, nodes] = await Promise.all([openTarget(), LocalNodes.prepare(2)]);
    await Promise.all([nodes.start('a', flags), nodes.start('b', { ...flags, storage: 'lmdb' })]);
  }, timeout);
  afterAll(() => Promise.all([nodes.stopAll(), target.close()]), timeout);

  it('has each run on every node, and the commands find it there even if a node cannot keep it', async () => {
    writeFileSync(runsFolder('a'), 'a file where the folder should be');
    const plan = planFile(nodes.directory, planWithBaseline(target.port));
    const submit = async (...args: readonly string[]): Promise<RunReport> => {
      const { stdout, stderr } = await command('submit', plan, '--wait', '--json', '--quiet', ...args);
      expect(stdout, stderr).not.toBe('');
      return JSON.parse(stdout) as RunReport;
    };
    const first = await submit();
    await keptOn('b', 1);
    const shortId = first.run.id.slice('run-'.length, -2);
    const second = await submit('--baseline', shortId);
    expect(second.thresholds).toMatchObject([{ limit: first.totals.requests + 100, passed: false }]);
    await keptOn('b', 2);
    reports = [first, second];

    const [list, result, compared] = await Promise.all([
      command('runs'),
      command('result', shortId, '--json'),
      command('compare', first.run.id, second.run.id, '--json'),
    ]);
    expect(list.stdout.match(/^run-\w+/gm)).toEqual([second.run.id, first.run.id]);
    expect(list.stderr).toContain(`warning: ${runsFolder('a')}: cannot be read`);
    expect(JSON.parse(result.stdout)).toEqual(first);
    expect(JSON.parse(compared.stdout)).toMatchObject({ before: first.run, after: second.run });
    expect(nodes.log('a').join('\n')).toContain(`the result is not kept in ${runsFolder('a')}`);
  });

  it('has a run that was stopped at once, and a node that restarts adds the runs in its log', async () => {
    const client = clientOf('a');
    const headers = { 'content-type': 'application/yaml', 'idempotency-key': 'third' };
    const { run_id: id } = await client.post<{ run_id: string }>('/config', headers, planWithBaseline(target.port));
    await client.post(`/stop?run_id=${id}`, {}, null);
    const onB = await keptOn('b', 3);
    expect(onB[0]).toMatchObject({ id, series: null, headline: { outcome: 'Stopped' } });
    rmSync(runsFolder('a'));
    await nodes.restart('a', flags);
    expect(await keptOn('a', 3)).toEqual(onB);

    const get = (path: string): Promise<Response> =>
      fetch(urlOf('a') + path, { headers: { authorization: `Bearer ${token}` } });
    expect(await (await get(`/runs/${reports[1].run.id}/result.md`)).text()).toContain('Failed');
    const refused = await Promise.all(['/runs/run-', '/runs/..%2Fidentity', '/runs?limit=1'].map(get));
    expect(refused.map(({ status }) => status)).toEqual([404, 404, 400]);
  });

  it('is on the page, which opens a run and compares two', async (context) => {
    const browser = await availableOrSkip(context, startBrowser);
    onTestFinished(() => browser.close());
    // Only simulated runs are sure to be valid on a busy machine.
    const [before, after] = [1, 2].map((factor): RunReport => {
      const report = simulate(factor, { steps: { '<b>home</b>': { factor } }, seconds: 16 });
      return {
        ...report,
        run: { ...report.run, planName: 'simulated', startedAt: `2001-01-0${factor}T00:00:00.000Z` },
      };
    }) as [RunReport, RunReport];
    const history = new History(runsFolder('a'), { historyMaxRuns: 10, historyMaxMib: 10 });
    for (const report of [before, after]) await history.keep(report.run.id, 0, () => report);
    const page = await browser.newPage();
    page.setDefaultTimeout(browserTimeoutMs);
    const errors: Error[] = [];
    page.on('pageerror', (error) => errors.push(error));

    await page.goto(`${urlOf('a')}/?view=history#token=${token}`);
    await page.getByLabel('Plan', { exact: true }).selectOption('simulated');
    await page.getByRole('region', { name: 'Trend of simulated' }).waitFor();
    for (const { run } of [after, before]) await page.getByLabel(`Compare ${run.id}`).check();
    expect(await accessibilityProblems(page)).toEqual([]);
    await page.getByRole('button', { name: 'Compare' }).click();
    const headline = await page.getByRole('region', { name: 'Outcome' }).getByRole('heading').textContent();
    expect(headline).toMatch(/^Worse: the p99 of step <b>home<\/b> rose by (\d+\s%|a factor of \d+)/);
    await page.locator('h1:focus').waitFor();
    await waitFor('the outcome in the title', browserTimeoutMs, async () =>
      (await page.title()).startsWith('Worse · '),
    );
    await page.getByRole('region', { name: 'Both runs over time' }).getByText('p95 before').waitFor();
    await page.getByRole('region', { name: 'Distribution of <b>home</b>' }).waitFor();

    await page.getByRole('link', { name: after.run.id }).click();
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: 'HTML' }).click(),
    ]);
    expect(download.suggestedFilename()).toBe(`tutti-${after.run.id}.html`);
    await page.goBack();
    await page.getByRole('button', { name: 'Swap the runs' }).click();
    await page.getByRole('heading', { name: /^Better: / }).waitFor();

    // Back leads to the list as it was left, and the list outlasts a restart of its node.
    await page.goBack();
    await page.goBack();
    await page.getByRole('button', { name: 'Compare' }).waitFor();
    expect(await page.getByLabel('Plan', { exact: true }).inputValue()).toBe('simulated');
    // The page must wait for its node, and not move to the other one.
    await page.route(/icon\.svg\?/, (route) => route.abort());
    await nodes.stop('a');
    await page.getByText('The node did not respond.').waitFor();
    await nodes.start('a', flags);
    for (const { run } of [after, before]) expect(await page.getByLabel(`Compare ${run.id}`).isChecked()).toBe(true);
    expect(errors).toEqual([]);
  });

  it('can be listed from a bucket', async (context) => {
    const gcs = await FakeGcsServer.start(await availableOrSkip(context, findFakeGcs));
    onTestFinished(() => gcs.stop());
    const [first, second] = reports.map((report) => JSON.stringify(report)) as [string, string];
    const objects = {
      'ci/b.json': first,
      'ci/a.json': second,
      'ci/a.html': '',
      'ci/foreign.json': '{}',
      'z.json': first,
    };
    for (const [name, text] of Object.entries(objects)) await gcs.upload(name, text);
    const google = { GCS_API_ENDPOINT: gcs.endpoint, GCE_METADATA_HOST: new URL(gcs.endpoint).host };
    const { stdout, stderr } = await tutti(['runs', 'gs://plans/ci/'], google);
    expect(stdout.match(/^gs:\S+/gm), stderr).toEqual(['gs://plans/ci/a.json', 'gs://plans/ci/b.json']);
    expect(stderr).toMatch(/^warning: gs:\/\/plans\/ci\/foreign\.json: this is JSON, but not a result.*\n$/);

    // The newer of the two has failed, so only the other is the baseline.
    const plan = planFile(nodes.directory, planWithBaseline(target.port));
    const gated = await tutti(['run', plan, '--baseline', 'gs://plans/ci/', '--json', '--quiet'], google);
    expect(JSON.parse(gated.stdout), gated.stderr).toMatchObject({
      run: { baseline: expect.stringContaining(reports[0].run.id) as unknown },
      thresholds: [{ kind: 'baseline', passed: false }],
    });
  });
});
