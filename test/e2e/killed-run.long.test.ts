import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  watch,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, type TestContext } from 'vitest';
import { History } from '../../node/src/load/history/history.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { waitFor } from '../../scripts/lib/wait-for.ts';
import { byDepth } from '../support/depth.ts';
import { planFile } from './support/plan-file.ts';
import { Started } from './support/started.ts';
import { tutti } from './support/tutti.ts';
import { tuttiPath } from '../support/tutti-path.ts';

const privateBody = 'only for the terminal';

const planFor = (port: number): string => `version: "1.0"
config: { baseUrl: "http://127.0.0.1:${port}", duration: 10m }
load: { model: rps, target: 20 }
scenarios:
  - { name: browse, steps: [{ request: { method: GET, path: / } }] }
  - name: fail
    load: { model: concurrent, users: 2, iterations: 100000 }
    steps: [{ request: { method: GET, path: /broken }, thinkTime: 300ms }]
`;

/** Starts a long run against a target that counts. `wrapper` precedes the command. */
async function startRun(
  { onTestFinished }: TestContext,
  flags: readonly string[] = [],
  wrapper: readonly string[] = [],
) {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-killed-'));
  const state = join(directory, 'state');
  mkdirSync(state);
  let received = 0;
  const target = createServer(({ url }, response) => {
    received++;
    setTimeout(
      () => response.writeHead(url === '/' ? 200 : 500, { 'content-type': 'text/plain' }).end(privateBody),
      80,
    );
  });
  await once(target.listen(0, '127.0.0.1'), 'listening');
  const plan = planFile(directory, planFor((target.address() as AddressInfo).port));
  const args = ['run', plan, '--generators=1', '--metrics-addr=none', '--quiet', ...flags];
  const command = new Started(['env', `XDG_STATE_HOME=${state}`, ...wrapper, tuttiPath, ...args]);
  onTestFinished(async () => {
    command.killGroup();
    await command.closed;
    target.close().closeAllConnections();
    rmSync(directory, { recursive: true });
  });
  return { command, directory, state, folder: join(state, 'tutti/runs'), received: () => received };
}

/** Waits for a save that has measurements, which the first may lack on a busy machine. */
const saved = (folder: string): Promise<unknown> =>
  waitFor('a save', 120_000, async () => {
    const name = readdirSync(folder).find((each) => each.endsWith('.json.gz'))!;
    expect((await new History(folder).open(name.slice(0, -'.json.gz'.length))).totals.requests).toBeGreaterThan(0);
    return true;
  });

async function expectOneRun(folder: string, received: number): Promise<RunReport> {
  const history = new History(folder);
  const { runs, problems } = await history.list();
  expect([runs.length, problems]).toEqual([1, []]);
  const report = await history.open(runs[0]!.key);
  expect(report.totals.requests).toBeGreaterThan(0);
  expect(report.totals.requests).toBeLessThanOrEqual(received);
  expect(report.books.balanced).toBe(true);
  expect(JSON.stringify(report)).not.toContain(privateBody);
  return report;
}

describe.concurrent('tutti run', () => {
  it('is not listed while it goes, and has every report after a kill at a random instant', async (context) => {
    const { command, directory, state, folder, received } = await startRun(context);
    await saved(folder);
    expect(await new History(folder).list()).toEqual({ runs: [], problems: [] });
    await sleep(Math.random() * 5_000);
    command.killGroup();
    await command.closed;
    const { run, totals } = await expectOneRun(folder, received());
    expect(run).toMatchObject({ state: 'aborted', incomplete: true, plannedDurationMs: 600_000 });
    const files = ['json', 'html', 'md', 'csv', 'xml'].map((end) => join(directory, `report.${end}`));
    const outs = files.map((file) => `--out=${file}`);
    const { stdout, stderr } = await tutti(['report', run.id, ...outs], { XDG_STATE_HOME: state });
    expect(stdout, stderr).toContain('tutti run was killed');
    for (const file of files) expect(statSync(file).size).toBeGreaterThan(0);
    expect(JSON.parse(readFileSync(files[0]!, 'utf8'))).toMatchObject({ totals });
  });

  const changes = byDepth({ all: [1 + Math.floor(Math.random() * 8)], soak: [1, 2, 3, 4, 5, 6, 7, 8] });
  describe.for(['next', 'last'])('leaves one result if it is killed during its %s save', (which) => {
    it.for(changes)('at change %i of the folder', async (count, context) => {
      const { command, folder, received } = await startRun(context);
      await saved(folder);
      let seen = 0;
      const watcher = watch(folder, () => {
        if (++seen === count) command.killGroup();
      });
      if (which === 'last') command.child.kill('SIGINT');
      await command.closed.finally(() => watcher.close());
      await expectOneRun(folder, received());
    });
  });

  it('goes on when its disk is full, and keeps its last save', async (context) => {
    // The shell keeps the disk mounted after tutti has ended.
    const script = `mount -t tmpfs -o size=257m small-disk "$XDG_STATE_HOME" || exit
      trap : INT; "$@"; echo "exit code $?" >&2; sleep 600`;
    const { command, folder, received } = await startRun(context, [], ['unshare', '--mount', 'sh', '-c', script, 'sh']);
    const inside = `/proc/${command.child.pid}/root${folder}`;
    await saved(inside);
    expect(existsSync(folder)).toBe(false);
    expect(() => writeFileSync(join(inside, 'filler'), Buffer.alloc(257 * 1024 ** 2))).toThrow('ENOSPC');
    await command.says('warning: the result so far is not kept');
    const before = received();
    await waitFor('further load', 120_000, () => received() > before + 10);
    command.signalGroup('SIGINT');
    await command.says('exit code');
    expect(command.stderr).toContain('exit code 105');
    expect((await expectOneRun(inside, before)).run.incomplete).toBe(true);
  });

  it('writes nothing with --no-history', async (context) => {
    const { state, received } = await startRun(context, ['--no-history']);
    await waitFor('more than six seconds of load', 120_000, () => received() > 300);
    expect(readdirSync(state)).toEqual([]);
  });
});
