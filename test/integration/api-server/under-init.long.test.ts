import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, it } from 'vitest';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { availableOrSkip } from '../../support/available.ts';
import { endWithUs } from '../../support/end-with-us.ts';
import { findDebianProgram } from '../../support/find-program.ts';
import { freePorts } from '../../support/ports.ts';
import { Unavailable } from '../../support/unavailable.ts';

const launcher = join(import.meta.dirname, '../../../node/bin/tutti');

function findInit(): Promise<string> {
  if (process.getuid?.() !== 0) throw new Unavailable('only root can create a namespace of processes');
  return findDebianProgram('docker-init', 'docker.io');
}

it("a node under Docker's init shuts down gracefully for a restart after SIGUSR2", async (context) => {
  const init = await availableOrSkip(context, findInit);
  const directory = mkdtempSync(join(tmpdir(), 'tutti-init-'));
  const [clusterPort, apiPort] = await freePorts(2);
  const env = {
    PATH: process.env.PATH,
    HOME: process.env.HOME,
    CLUSTER_NODES: `a=127.0.0.1:${clusterPort}`,
    CLUSTER_BIND_ADDR: `127.0.0.1:${clusterPort}`,
    CLUSTER_HEALTH_ADDR: `127.0.0.1:${apiPort}`,
    CLUSTER_CONFIG_SOURCE: 'api',
    CLUSTER_DATA_DIR: directory,
    GENERATORS: '1',
  };
  const command = ['--pid', '--mount-proc', '--kill-child', init, '--', launcher, 'node'];
  const container = endWithUs(spawn('unshare', command, { env, stdio: ['ignore', 'ignore', 'pipe'] }));
  context.onTestFinished(() => {
    container.kill('SIGKILL');
    rmSync(directory, { recursive: true, force: true });
  });
  const ended = once(container, 'exit');
  const lines: string[] = [];
  for await (const line of createInterface({ input: container.stderr })) {
    lines.push(line);
    if (!line.includes('node is up')) continue;
    process.kill(Number(readFileSync(`/proc/${container.pid}/task/${container.pid}/children`, 'utf8')), 'SIGUSR2');
  }
  expect(lines.join('\n')).toMatch(/stopping for a restart.*node is down/s);
  expect(await ended).toEqual([exitCodes.restart, null]);
});
