import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { FakeGoogle } from '../../../unit/integrations/google/storage/fake-google.ts';

it('the client of Cloud Storage loads nothing more once it is ready, so that a new leader misses no heartbeat', async () => {
  const google = await FakeGoogle.start();
  google.onRequest = (request) => request.give(17, '{"generation":"17"}');
  try {
    const script = join(import.meta.dirname, 'modules-after-load.ts');
    const { stdout } = await promisify(execFile)(process.execPath, [script, `http://${google.host}`]);
    const { before, after } = JSON.parse(stdout) as Record<'before' | 'after', readonly string[]>;
    expect(before).toContainEqual(expect.stringContaining('node_modules/@google-cloud/storage/'));
    expect(after).toEqual([]);
    expect(google.requests).toHaveLength(2);
  } finally {
    await google.stop();
  }
});
