import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { OwnStack } from '../../../infra/src/cloud/stacks/own-stacks.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';

it.runIf(process.platform === 'linux')('a killed command frees its stack, even if no process reaps it', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-stacks-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  // sleep never waits for its children, like the first process of a container without an init.
  const parent = spawn('sh', ['-c', 'sleep 600 & echo $!; exec sleep 600'], { detached: true });
  onTestFinished(() => void process.kill(-parent.pid!, 'SIGKILL'));
  const pid = Number(String(await once(parent.stdout, 'data')));
  const stat = (of: number): string => readFileSync(`/proc/${of}/stat`, 'latin1');
  await waitFor('the end of the shell', 120_000, () => stat(parent.pid!).includes('(sleep)'));
  const stack = new OwnStack(folder, 'dev');
  stack.claim();
  writeFileSync(join(stack.folder, 'pid'), String(pid));
  expect(stack.user).toBe(pid);

  process.kill(pid, 'SIGKILL');
  await waitFor('a zombie', 120_000, () => stat(pid).includes(') Z '));
  expect(stack.user).toBeNull();
});
