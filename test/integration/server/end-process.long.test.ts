import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { isolation } from '../../linearizability/cluster/isolation.ts';
import { availableOrSkip } from '../../support/available.ts';

it('the first process of a container ends while its disk hangs, and logs that once', async (context) => {
  const [file, ...prefix] = await availableOrSkip(context, isolation);
  const script = join(import.meta.dirname, 'end-while-disk-hangs.ts');
  const { status, stdout } = await new Promise<{ status: unknown; stdout: string }>((resolve) => {
    execFile(file!, [...prefix, process.execPath, script], { timeout: 60_000 }, (error, stdout) =>
      resolve({ status: error?.signal ?? error?.code, stdout }),
    );
  });
  expect(stdout.trim().split('\n')).toEqual(['process 1', expect.stringContaining('SIGKILL')]);
  // The exit code shows that `abort` ended the process, and not the timeout of this test.
  expect(['SIGSEGV', 139]).toContain(status);
});
