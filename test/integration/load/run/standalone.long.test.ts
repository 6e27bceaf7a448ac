import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { getPriority, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { describeProgress } from '../../../../node/src/cli/terminal/progress-text.ts';
import { runStandalone, type StandaloneOptions } from '../../../../node/src/load/run/standalone.ts';
import { renderMetrics } from '../../../../node/src/report/metrics/prometheus.ts';
import { exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import { openMetricsPort, metricsOutput } from '../../../../node/src/outputs/metrics-port.ts';
import { StandaloneResult } from '../../../../node/src/load/run/standalone-result.ts';
import { exitCodeOf } from '../../../../node/src/load/judge/exit-code.ts';
import { renderReport } from '../../../../node/src/report/text/render-report.ts';
import type { RunProgress } from '../../../../node/src/load/result/progress.ts';
import { openTarget, planFor, recordingLog } from './target.ts';

let target: Awaited<ReturnType<typeof openTarget>>;
beforeEach(async () => {
  target = await openTarget();
});
afterEach(() => target.close());

function options(of: Parameters<typeof planFor>[1] = {}): StandaloneOptions & { readonly seen: RunProgress[] } {
  const { text, plan } = planFor(target.port, of);
  const seen: RunProgress[] = [];
  return {
    plan,
    planText: text,
    generators: 1,
    onProgress: (progress) => seen.push(progress),
    signal: new AbortController().signal,
    log: recordingLog(),
    seen,
  };
}

describe('a standalone run', () => {
  it('sends exactly the planned load, and only warns that the metrics port is in use', async () => {
    const given = options();
    const log = recordingLog();
    const outputs = [metricsOutput(log, { host: '127.0.0.1', port: target.port }, [], null)];
    const report = await runStandalone({ ...given, generators: 2, log, outputs });
    expect(log.lines).toContainEqual(
      expect.objectContaining({
        level: 'warn',
        message: expect.stringMatching(/no metrics: METRICS_ADDR: .*in use.*--metrics-addr none/) as string,
      }),
    );
    // If the machine pauses for long, some iterations are not fired. The report then says so.
    const { fired, notFired, dropped } = report.books;
    expect(fired + notFired + dropped).toBe(100);
    expect(report.books).toMatchObject({ planned: 100, answered: fired, unanswered: 0, balanced: true });
    expect(report.run).toMatchObject({ state: 'finished', ended: 'completed', durationMs: 2_000 });
    expect(target.requests()).toBe(fired);
    // The generators measure it, so it is practically never exactly 0.
    expect(report.nodes[0]!.startedLateMs).toBeGreaterThan(0);
    expect(given.seen.at(-1)).toMatchObject({ state: 'finished', percent: 100, requests: fired });
  });

  it('does not plan the iterations that users have left when the duration ends', async () => {
    const given = options();
    const load = {
      model: 'concurrent',
      iterations: 24,
      iterationsPerUser: 8,
      pacing: { minMs: 60_000, maxMs: 60_000 },
    } as const;
    const { books } = await runStandalone({ ...given, generators: 2, plan: { ...given.plan, load, workers: 3 } });
    expect(books).toMatchObject({ planned: target.requests(), lost: 0, balanced: true });
  });

  it('shows that it is opening connections while a target is slow to accept them', async () => {
    // This server never answers a handshake.
    const silent = createServer((socket) => socket.on('error', () => socket.destroy()).resume()).listen(0, '127.0.0.1');
    onTestFinished(() => void silent.close());
    await once(silent, 'listening');
    const given = options();
    const baseUrl = `https://127.0.0.1:${(silent.address() as AddressInfo).port}`;
    const load = { model: 'concurrent' } as const;
    await runStandalone({
      ...given,
      plan: { ...given.plan, baseUrl, load, workers: 30, durationMs: 100, timeoutMs: 100 },
    });
    expect(describeProgress(given.seen[0]!)).toBe('opening connections: 0 so far');
    expect(given.seen.at(-1)).not.toHaveProperty('openedConnections');
  });

  it('leaves its generators at the priority of this process', async () => {
    const priorities = new Set<number>();
    const onProgress = ({ state }: RunProgress): void => {
      if (state !== 'running') return;
      const children = execFileSync('ps', ['-o', 'ni=,args=', '--ppid', String(process.pid)], { encoding: 'utf8' });
      for (const line of children.split('\n')) if (line.includes('generator/main')) priorities.add(parseInt(line));
    };
    await runStandalone({ ...options(), onProgress });
    expect([...priorities]).toEqual([getPriority()]);
  });

  it('runs a closed model with the users of the plan, for any number of generators', async () => {
    const report = await runStandalone({ ...options({ load: '{ model: concurrent }', workers: 1 }), generators: 2 });
    expect(report.books).toMatchObject({ planned: null, balanced: true });
    expect(report.books.answered).toBe(target.requests());
    expect(report.books.answered).toBeGreaterThan(1);
  });

  it('fires everything planned before a stop, and has an exit code for it', async () => {
    const stop = new AbortController();
    const onProgress = ({ elapsedMs }: RunProgress): void => {
      if (elapsedMs > 900) stop.abort();
    };
    const report = await runStandalone({ ...options({ seconds: 60 }), signal: stop.signal, onProgress });
    expect(report.run).toMatchObject({ state: 'finished', ended: 'stopped' });
    expect(report.run.durationMs).toBeLessThan(60_000);
    expect(report.books).toMatchObject({ lost: 0, balanced: true });
    expect(report.books.fired).toBe(target.requests());
    expect(exitCodeOf(report)).toBe(105);
  });

  it('counts the requests sent again because the target had closed the connection', async () => {
    let resets = 0;
    const forgetful = createServer((socket) => {
      let requests = 0;
      socket.on('error', () => undefined);
      socket.on('data', () => {
        if (++requests === 1) return socket.write('HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n');
        resets++;
        return socket.resetAndDestroy();
      });
    });
    await new Promise<void>((resolve) => forgetful.listen(0, '127.0.0.1', () => resolve()));
    const { text, plan } = planFor((forgetful.address() as AddressInfo).port);
    const report = await runStandalone({ ...options(), plan, planText: text });
    forgetful.close();
    expect(resets).toBeGreaterThan(0);
    expect(report.totals).toMatchObject({ requests: report.books.fired, failedRequests: 0, resent: resets });
    expect(report.scenarios[0]!.steps[0]!.resent).toBe(resets);
    expect(renderReport(report, { color: false, width: 100 })).toContain(`resent      ${resets} requests`);
    expect(renderReport(report, { color: false, width: 100 })).toContain('the target had closed');
    const { text: metrics } = await renderMetrics(report, null);
    expect(metrics).toMatch(new RegExp(`tutti_requests_resent_total\\{.*step="one".*\\} ${resets}\n`));
  });

  it('protects its metrics against DNS rebinding', async () => {
    const { plan } = planFor(target.port);
    const input = new StandaloneResult(plan, { id: 'r', planHash: 'h' }).reportInput({
      state: 'running',
      ended: null,
      endMs: 1,
    });
    const metrics = await openMetricsPort({ host: '127.0.0.1', port: 0 }, ['Load-1.Internal'], () => input);
    const statusFor = async (host: string): Promise<number | undefined> => {
      const asked = get({ host: '127.0.0.1', port: metrics.port, path: '/metrics', headers: { host } });
      const [response] = (await once(asked, 'response')) as [IncomingMessage];
      response.resume();
      return response.statusCode;
    };
    expect(await statusFor('evil.example')).toBe(403);
    for (const host of ['localhost:9090', '127.0.0.1', '[::1]:9090', 'load-1.internal:9090'])
      expect(await statusFor(host)).toBe(200);
    await metrics.close();
  });

  it('opens no port except for metrics, and loads no code of the cluster', async () => {
    const script = fileURLToPath(new URL('./standalone-process.ts', import.meta.url));
    const run = promisify(execFile);
    const { stdout } = await run(process.execPath, [script, String(target.port)]);
    const { listening, loaded, metrics } = JSON.parse(stdout) as {
      listening: number;
      loaded: string[];
      metrics: string;
    };
    expect(listening).toBe(1);
    expect(metrics).toContain('requests_total');
    const folders = new Set(
      loaded.map((url) => /\/node\/src\/([^/]+)\//.exec(url)?.[1]).filter((name) => name !== undefined),
    );
    // The first request for metrics loads the code that renders them.
    expect([...folders].sort()).toEqual(['lib', 'load', 'report']);
  });

  it('loads no code of the cluster as a command, either', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'tutti-alone-'));
    const [plan, record] = [join(directory, 'plan.yaml'), join(directory, 'loaded')];
    writeFileSync(plan, planFor(target.port, { seconds: 1 }).text);
    const tracing = new URL(`./trace-modules.ts?${encodeURIComponent(record)}`, import.meta.url).href;
    // On a busy machine, the generators may be late, which changes the exit code but not the loaded modules.
    const unlessLate = (ended: { readonly code?: unknown; readonly stderr: string }): void => {
      if (ended.code === exitCodes.generatorLimited || ended.code === exitCodes.nodesLost) return;
      throw new Error(`ended with ${String(ended.code)}: ${ended.stderr}`);
    };
    const args = ['run', plan, '--generators', '1', '--metrics-addr', '127.0.0.1:0', '--json'];
    const env = { ...process.env, NODE_OPTIONS: `--import=${tracing}` };
    await promisify(execFile)('node/bin/tutti', args, { env }).catch(unlessLate);
    const text = readFileSync(record, 'utf8');
    rmSync(directory, { recursive: true });
    const folders = new Set([...text.matchAll(/loaded .*\/node\/src\/([^/\n]+)\//g)].map(([, folder]) => folder));
    expect(folders).toContain('load');
    for (const folder of ['cluster', 'consensus', 'integrations', 'server']) expect(folders).not.toContain(folder);
    expect(text).not.toMatch(/loaded .*\/node_modules\/(google-|gcp-|gaxios)/);
    expect(text).not.toMatch(/sucrase|acorn|generator\/(code|protocols\/call)\//);
  });
});
