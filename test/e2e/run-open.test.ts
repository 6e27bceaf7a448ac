import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LiveRun, LiveView } from '../../node/src/load/result/progress.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { waitFor } from '../../scripts/lib/wait-for.ts';
import { expectEndedAsJudged } from '../support/judged.ts';
import { Started } from './support/started.ts';
import { tuttiPath } from '../support/tutti-path.ts';

describe('tutti run --open', () => {
  /** While this is a list, the target keeps its answers to itself. */
  let held: ServerResponse[] | null = null;
  const target = createServer((_request, response) => {
    if (held === null) response.end('ok');
    else held.push(response);
  });
  let targetUrl: string;
  let command: Started;
  let origin: string;
  let token: string;

  beforeAll(async () => {
    await new Promise<void>((resolve) => target.listen(0, '127.0.0.1', resolve));
    targetUrl = `http://127.0.0.1:${(target.address() as AddressInfo).port}`;
    const options = ['--open', '--rate', '10', '--duration', '10m', '--generators', '1', '--metrics-addr', 'none'];
    command = new Started(['env', 'BROWSER=none', tuttiPath, 'run', `${targetUrl}/`, ...options]);
    await command.says('#token=');
    [, origin, token] = /live page: (\S+)\/#token=(\w+)/.exec(command.stderr)! as unknown as [string, string, string];
  });
  afterAll(() => {
    command.killGroup();
    target.closeAllConnections();
    target.close();
  });

  const post = (path: string, body: string, type = 'application/json', bearer = token): Promise<Response> =>
    fetch(origin + path, {
      method: 'POST',
      body,
      headers: { 'content-type': type, authorization: `Bearer ${bearer}` },
    });
  const get = (path: string): Promise<Response> =>
    fetch(origin + path, { headers: { authorization: `Bearer ${token}` } });
  const until = (what: string, isReached: (run: LiveRun) => boolean): Promise<LiveRun> =>
    waitFor(what, 120_000, async () => {
      const { run } = (await (await get('/live')).json()) as LiveView;
      return run !== null && isReached(run) && run;
    });
  const plan = (): string => `
version: "1.0"
config: { baseUrl: "${targetUrl}", duration: 1s }
load: { model: rps, target: 5 }
scenarios: [{ name: two, steps: [{ request: { method: GET, path: /a } }, { request: { method: GET, path: /b } }] }]
`;

  it('shows a target that stops answering, and when it answers again', { tags: 'long' }, async () => {
    await until('a response', ({ progress }) => progress.requests > 0);
    const unanswered: ServerResponse[] = (held = []);
    const { progress } = await until(
      'silence',
      (run) => (run.progress.recent?.silentMs ?? 0) > 0 && unanswered.length > 0,
    );
    expect(progress.recent!.waiting).toBeGreaterThan(0);
    held = null;
    for (const response of unanswered) response.end('late');
    await until('answers', (run) => run.progress.recent?.silentMs === 0);
  });

  it('changes nothing without its token, and starts no second run during the first', async () => {
    expect((await post('/stop', '{}', undefined, 'wrong')).status).toBe(401);
    expect((await post('/config', plan(), 'application/yaml')).status).toBe(409);
  });

  it('gives the plan only to a page that has the token, and refuses a plan that cannot work', async () => {
    expect((await fetch(`${origin}/plan/text`)).status).toBe(401);
    const own = (await (await get('/plan/text')).json()) as { plan: string };
    expect(own.plan.split('\n')).toContain(`    "baseUrl": "${targetUrl}",`);
    const checked = await post('/validate', plan().replace('path: /a', 'path: /$iteration'), 'application/yaml');
    expect([checked.status, await checked.text()]).toEqual([400, expect.stringContaining('$iteration')]);
  });

  it('changes the load and stops the run, and accounts for every iteration', async () => {
    const { runId } = (await until('the run', () => true)).progress;
    expect((await post('/load', JSON.stringify({ run_id: runId, users: 3 }))).status).toBe(400);
    expect((await post('/load', JSON.stringify({ run_id: runId, rate: 30 }))).status).toBe(200);
    const { report: changed } = await until('the new load', ({ load }) => load.ratePerSecond === 30);
    const { fromMs } = changed.loadChanges[0]!;
    await until('a second of it', ({ progress }) => (progress.recent?.toMs ?? 0) > fromMs + 1_000);
    expect((await post('/stop', JSON.stringify({ run_id: runId }))).status).toBe(200);
    await command.says('the page stays');
    const { books, events, run, timeline, totals } = (await (await get('/result')).json()) as RunReport;
    expect(books.balanced).toBe(true);
    expect(Math.abs(books.planned! - (10 * fromMs + 30 * (run.durationMs - fromMs)) / 1_000)).toBeLessThan(2);
    expect(events!.map(({ kind }) => kind)).toEqual(['loadChanged', 'stopped']);
    expect(timeline!.reduce((sum, { requests }) => sum + requests, 0)).toBe(totals.requests);
  });

  it('runs another plan from the page, and ends at Ctrl-C after printing its result', { tags: 'long' }, async () => {
    const { run_id: runId } = (await (await post('/config', plan(), 'application/yaml')).json()) as { run_id: string };
    await until('its end', ({ progress }) => progress.runId === runId && progress.state === 'finished');
    const report = (await (await get('/result')).json()) as RunReport;
    for (const { requests, timeline } of report.scenarios[0]!.steps)
      expect(timeline!.reduce((sum, period) => sum + period.requests, 0)).toBe(requests);
    const download = await get('/result.html');
    expect(await download.text()).toContain('path: /b');
    command.signalGroup('SIGINT');
    expectEndedAsJudged(await command.closed, report);
    expect(command.stdout).toContain(runId);
  });
});
