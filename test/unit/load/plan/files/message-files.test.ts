import { expect, it } from 'vitest';
import { collectFiles } from '../../../../../node/src/load/validate/collect-files.ts';
import { filesNamedIn } from '../../../../../node/src/load/plan/files/named-files.ts';
import type { Plan } from '../../../../../node/src/load/plan/plan.ts';
import { changed, planOf } from '../a-plan.ts';

/** Reads a plan that uploads a file before `step`. All files have this size. */
async function planWith(step: string, bytes: number): Promise<Plan> {
  const text = `${changed('GET', 'POST, bodyFile: upload.bin')}      - ${step}`;
  const files = await collectFiles(filesNamedIn(text), {
    read: () => Promise.resolve(Buffer.alloc(bytes)),
    summarize: () => Promise.resolve({ bytes, sha256: '0'.repeat(64), tables: [] }),
  });
  return planOf(text, files);
}

const sending = (file: string): string => `{websocket: {path: /}, steps: [{send: {file: ${file}}}]}`;

it.each([
  sending('a.bin'),
  sending('upload.bin'),
  '{websocket: {path: /, heartbeat: {every: 1s, file: a.bin}}, steps: [{send: {text: a}}]}',
])('a message that cannot travel is refused with its line and the limit: %s', async (step) => {
  await expect(planWith(step, 6e6)).rejects.toThrow(/^plan.yaml:10:.*\.file: is too large.*4 MiB.*\n1 problem/);
});

it('a file that can stay on disk leaves its room to a message', async () => {
  expect((await planWith(sending('a.bin'), 3e6)).largeFiles).toMatchObject([{ path: 'upload.bin' }]);
});
