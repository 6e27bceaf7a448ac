import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { expectEndedAsJudged } from '../support/judged.ts';
import { planFile, smallPlan } from './support/plan-file.ts';
import { run, tutti } from './support/tutti.ts';

const directory = mkdtempSync(join(tmpdir(), 'tutti-bad-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

describe('a target that refuses connections', () => {
  it('is counted as a connect error, and does not end the run', async () => {
    const ended = await tutti([
      'run',
      planFile(directory, smallPlan),
      '--json',
      '--metrics-addr',
      '127.0.0.1:0',
      '--generators',
      '1',
    ]);
    expect(ended.stderr).toBe('');
    const report = JSON.parse(ended.stdout) as RunReport;
    expectEndedAsJudged(ended.code, report, 99);
    const { books, totals } = report;
    expect(books.planned).toBe(5);
    const { fired } = books;
    expect(fired).toBeGreaterThan(2);
    expect(totals).toMatchObject({ requests: fired, failedRequests: fired, errors: { connect_error: fired } });
  });
});

describe('a machine that is too small for the plan', () => {
  it('is named by the errors, the verdict and the exit code, and not the target', async () => {
    const sockets = new Set<Socket>();
    const silent = createServer((socket) => {
      sockets.add(socket);
      socket.on('error', () => socket.destroy());
    });
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
    const { port } = silent.address() as { port: number };
    const crowded = planFile(
      directory,
      `version: "1.0"
config: { baseUrl: "http://127.0.0.1:${port}", duration: 1s, timeout: 1s, workers: 200 }
load: { model: rps, target: 200 }
scenarios: [{ name: s, steps: [{ name: get, request: { method: GET, path: / } }] }]
# The target keeps the sockets busy by never answering.
thresholds: [{ metric: failedRequests, step: get, expect: share <= 100% }]
`,
    );
    const command = [
      '-c',
      `ulimit -n 80; exec node/bin/tutti run ${crowded} --json --metrics-addr 127.0.0.1:0 --generators 1`,
    ];
    const ended = await run('sh', command);
    for (const socket of sockets) socket.destroy();
    silent.close();
    const report = JSON.parse(ended.stdout) as {
      totals: { errors: Record<string, number> };
      verdict: { kind: string; reasons: string[] };
    };
    expect(report.totals.errors.local_error).toBeGreaterThan(0);
    expect(report.totals.errors.connect_error).toBeUndefined();
    expect(report.verdict.kind).toBe('generator-limited');
    expect(report.verdict.reasons.join(' ')).toContain('ulimit -n');
    expect(ended.code).toBe(120);
  });
});
