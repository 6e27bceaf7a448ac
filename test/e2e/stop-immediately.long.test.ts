import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { Started } from './support/started.ts';
import { tuttiPath } from '../support/tutti-path.ts';

it('a repeated Ctrl-C ends tutti run without a result, and both the prompt and the last line say so', async () => {
  const target = createServer();
  await once(target.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(target.address() as AddressInfo).port}/`;
  const command = new Started([tuttiPath, 'run', url, '--duration', '5m', '--generators=1', '--metrics-addr=none']);
  onTestFinished(() => {
    command.killGroup();
    target.close().closeAllConnections();
  });
  await once(target, 'request');
  // Signals within a second count as one.
  const signals = setInterval(() => command.child.kill('SIGINT'), 200);
  await command.closed.finally(() => clearInterval(signals));
  expect(command.stderr).toContain('(repeat to stop immediately and discard the result)\n');
  expect(command.stderr).toContain('stopped immediately: the result is discarded, and no file is written\n');
  expect(command.stdout).toBe('');
});
