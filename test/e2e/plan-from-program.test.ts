import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { planFile, smallPlan } from './support/plan-file.ts';
import { run, tutti } from './support/tutti.ts';
import { variants } from '../support/depth.ts';

const directory = mkdtempSync(join(tmpdir(), 'tutti-pipe-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

it.each(
  variants([
    ['standard input', 'cat "$0" | node/bin/tutti validate -'],
    ['a redirected file', 'node/bin/tutti validate /dev/stdin < "$0"'],
    ['a process substitution', 'node/bin/tutti validate <(cat "$0")'],
  ]),
)('a plan can come from %s', { tags: 'long' }, async (_, command) => {
  const ended = await run('bash', ['-c', command, planFile(directory, smallPlan)]);
  expect(ended).toMatchObject({ code: 0, stderr: '', stdout: expect.stringContaining(': valid. ') as string });
});

it('a device is refused at once', { tags: 'long' }, async () => {
  const device = await tutti(['validate', '/dev/zero']);
  expect(device).toMatchObject({ code: 104, stderr: '/dev/zero: cannot be read: that is a device\n' });
});
