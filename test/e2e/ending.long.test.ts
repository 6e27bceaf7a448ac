import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { exitCodes } from '../../node/src/lib/exit-codes.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { freePorts } from '../support/ports.ts';
import { planFile } from './support/plan-file.ts';
import { Started } from './support/started.ts';
import { tutti } from './support/tutti.ts';
import { byDepth } from '../support/depth.ts';

const program = resolve('node/bin/tutti');
const signals = ['SIGTERM', 'SIGINT', 'SIGHUP'] as const;
/** Returns this signal for CI, and all of them for a soak run. */
const inCi = (signal: NodeJS.Signals): readonly NodeJS.Signals[] =>
  byDepth<readonly NodeJS.Signals[]>({ all: [signal], soak: signals });

let target: Server;
let directory: string;
let commands: Started[] = [];
beforeAll(async () => {
  target = createServer((_request, response) => response.end('ok')).listen(0, '127.0.0.1');
  await once(target, 'listening');
});
afterAll(() => {
  target.closeAllConnections();
  target.close();
});
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'tutti-ending-'));
});
afterEach(async () => {
  for (const command of commands) command.killGroup();
  await Promise.all(commands.map(({ closed }) => closed));
  commands = [];
  rmSync(directory, { recursive: true, force: true });
});

const planFor = (duration: string): string =>
  planFile(
    directory,
    `version: "1.0"
config: { baseUrl: "http://127.0.0.1:${(target.address() as AddressInfo).port}", duration: ${duration} }
load: { model: rps, target: 5 }
scenarios: [{ name: s, steps: [{ request: { method: GET, path: / } }] }]
`,
  );

function start(...given: ConstructorParameters<typeof Started>): Started {
  const command = new Started(...given);
  commands.push(command);
  return command;
}

/** On a machine that is too busy to tell an interrupt from a suspension, a person interrupts again. */
async function signalUntilClosed(command: Started, signal: NodeJS.Signals): Promise<void> {
  command.child.kill(signal);
  const again = setInterval(() => command.child.kill(signal), 3_000);
  await command.closed;
  clearInterval(again);
}

describe('tutti run ends with a complete report', () => {
  const resultFile = (): string => join(directory, 'result.json');
  const result = (): RunReport => JSON.parse(readFileSync(resultFile(), 'utf8')) as RunReport;

  function runCommand(...command: readonly string[]): readonly string[] {
    const options = ['--generators', '1', '--metrics-addr', 'none', '--out', resultFile()];
    return [...command, 'run', planFor('1h'), ...options];
  }

  it.each(inCi('SIGHUP'))('when its whole process group gets %s', async (signal) => {
    const run = start(runCommand(program));
    await once(target, 'request');
    // timeout(1) signals the process and then its group.
    run.child.kill(signal);
    run.signalGroup(signal);
    expect(await run.closed, run.stderr).toBe(105);
    expect(run.stdout, run.stderr).toContain(result().run.id);
    expect(result()).toMatchObject({ run: { ended: 'stopped' }, books: { lost: 0, balanced: true } });
  });

  it.each(inCi('SIGINT'))('when npx, which started it, gets %s', async (signal) => {
    const npx = start(runCommand('npx', '--no', 'tutti'));
    await once(target, 'request');
    // The output closes only after tutti has ended, too.
    await signalUntilClosed(npx, signal);
    expect(npx.stdout, npx.stderr).toContain(result().run.id);
    expect(result().run.ended).toBe('stopped');
  });

  it('when its output is closed', async () => {
    const run = start(runCommand(program));
    await run.says('running');
    run.child.stdout!.destroy();
    run.child.stderr!.destroy();
    await once(target, 'request');
    run.child.kill('SIGTERM');
    expect(await run.closed, run.stderr).toBe(105);
    expect(result().run.ended).toBe('stopped');
  });
});

describe('tutti node', () => {
  async function nodeCommand(...command: readonly string[]): Promise<{ command: readonly string[]; api: string }> {
    const [raft, api] = await freePorts(2);
    const addresses = ['--nodes', `a=127.0.0.1:${raft}`, '--bind-addr', `127.0.0.1:${raft}`];
    const own = ['--node-id', 'a', '--health-addr', `127.0.0.1:${api}`, '--data-dir', join(directory, 'data')];
    const common = [
      '--config-source',
      'api',
      '--config-timeout-secs',
      '120',
      '--generators',
      '1',
      '--log-format',
      'json',
    ];
    return { command: [...command, 'node', ...addresses, ...own, ...common], api: `http://127.0.0.1:${api}` };
  }

  /** Expects a complete run, which takes longer than a node needs to notice that its parent has ended. */
  async function expectToWork(api: string): Promise<void> {
    const { stdout, stderr } = await tutti(['submit', planFor('1s'), '--wait', '--node', api]);
    expect(stdout, stderr).toMatch(/(planned|iterations) +5\b/);
  }

  it('ends in order when npx, which started it, gets SIGTERM', async () => {
    const { command } = await nodeCommand('npx', '--no', 'tutti');
    const npx = start(command);
    await npx.says('node is up');
    await signalUntilClosed(npx, 'SIGTERM');
    expect(npx.stderr).toContain('node is down');
  });

  it('ends in order on SIGABRT, with the exit code that asks its supervisor to start it again', async () => {
    const { command, api } = await nodeCommand(program);
    const first = start(command);
    await first.says('node is up');
    await expectToWork(api);
    first.child.kill('SIGABRT');
    expect(await first.closed).toBe(exitCodes.restart);
    expect(first.stderr).toContain('node is down');
    const second = start(command);
    await second.says('node is up');
    const { stdout, stderr } = await tutti(['result', '--node', api]);
    expect(stdout, stderr).toMatch(/(planned|iterations) +5\b/);
  });

  it('goes on when an npm script has started it in the background', { tags: 'soak' }, async () => {
    const { command, api } = await nodeCommand(program);
    // The shell ends when its input does.
    const scripts = { cluster: `${command.join(' ')} & cat` };
    writeFileSync(join(directory, 'package.json'), JSON.stringify({ scripts }));
    const npm = start(['npm', 'run', 'cluster'], { cwd: directory, stdin: 'pipe' });
    const exited = once(npm.child, 'exit');
    await npm.says('node is up');
    npm.child.stdin!.end();
    await exited;
    await expectToWork(api);
    npm.signalGroup('SIGTERM');
    await npm.closed;
    expect(npm.stderr).toContain('node is down');
  });

  it('goes on when the terminal of `nohup npx --no tutti node &` is closed', { tags: 'soak' }, async () => {
    const { command, api } = await nodeCommand('nohup', 'npx', '--no', 'tutti');
    // nohup(1) replaces a terminal by this.
    const stdin = openSync('/dev/null', 'w');
    const npx = start(command, { stdin });
    closeSync(stdin);
    const exited = once(npx.child, 'exit');
    await npx.says('node is up');
    npx.signalGroup('SIGHUP');
    await exited;
    await expectToWork(api);
    npx.signalGroup('SIGTERM');
    await npx.closed;
    expect(npx.stderr).toContain('node is down');
  });
});
