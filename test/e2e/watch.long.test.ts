import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { exitCodes } from '../../node/src/lib/exit-codes.ts';
import { buildReport } from '../../node/src/load/aggregate/build-report.ts';
import type { RunProgress } from '../../node/src/load/result/progress.ts';
import { progress, recent } from '../unit/cli/terminal/sample.ts';
import { degradedInput } from '../unit/load/result/sample.ts';
import { type Ended, tutti } from './support/tutti.ts';

const report = buildReport(degradedInput());
const finished = progress({ state: 'finished' });

/** Watches a node that gives these answers to `GET /run` in turn, and then repeats the last one. Null: no run. */
async function watch(runs: readonly (RunProgress | null)[], ...flags: readonly string[]): Promise<Ended> {
  let asked = 0;
  const server = createServer(({ url }, response) => {
    const body = url === '/run' ? runs[Math.min(asked++, runs.length - 1)] : url === '/result' ? report : null;
    const error = { error: { code: url === '/run' ? 'RUN_NOT_FOUND' : 'NOT_FOUND', message: 'not found' } };
    response.writeHead(body === null ? 404 : 200).end(JSON.stringify(body ?? error));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return tutti([
    'watch',
    '--patience',
    '100',
    '--node',
    `127.0.0.1:${(server.address() as AddressInfo).port}`,
    ...flags,
  ]);
}

/** A slow machine may lose an answer to a timeout, so each is given several times. */
const awhile = (run: RunProgress | null): readonly (RunProgress | null)[] => [run, run, run];

describe('tutti watch', () => {
  it('follows the run, prints and writes its result, and exits with its code', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'tutti-watch-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const file = join(directory, 'result.json');
    const silent = progress({ recent: recent({ silentMs: 2_000 }) });
    const { code, stdout, stderr } = await watch([progress(), ...awhile(silent), finished], '--out', file, '--verbose');
    expect(stderr).toMatch(/^running .* \| NO RESPONSE FOR 2 s \| [^]*^finished /m);
    expect(stdout).toMatch(/\nDEGRADED: .*\n {2}- node b was lost/);
    expect(stdout).toContain('\nfailures by step\n');
    expect(stdout).toContain('\n12 of 2,700 requests failed');
    expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual(report);
    expect(code).toBe(exitCodes.nodesLost);
  });

  it('prints the result of a run that has ended, and says so', async () => {
    const { code, stdout, stderr } = await watch([finished], '--json');
    expect(stderr).toContain('r-1 has already ended');
    expect(JSON.parse(stdout)).toEqual(report);
    expect(code).toBe(exitCodes.nodesLost);
  });

  it('fails if there has been no run, and names the remedy', async () => {
    const { code, stderr } = await watch([null]);
    expect(stderr).toContain('tutti watch --next');
    expect(code).toBe(exitCodes.unexpected);
  });

  it.each([
    ['no run', null],
    ['a run that has ended', progress({ runId: 'r-0', state: 'finished' })],
  ])('with --next waits for the run after %s', async (_what, before) => {
    const { code, stderr } = await watch([...awhile(before), ...awhile(progress()), finished], '--next');
    expect(stderr).toMatch(/^no run is in progress; waiting for the next one\n(running .*\n)+finished /);
    expect(code).toBe(exitCodes.nodesLost);
  });
});
