import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { shielded } from '../../../infra/src/cloud/pulumi/pulumi-command.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';

it("Pulumi is out of the terminal's reach, has this Node.js, and may finish after an interrupt", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-pulumi-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const command = join(folder, 'pulumi');
  const script = `#!/bin/sh
trap 'kill -0 -$$ && echo "leads its group, with $(command -v node)" >&2; exit 1' INT
touch started
for _ in $(seq 600); do sleep 0.1; done
`;
  writeFileSync(command, script, { mode: 0o755 });
  const interrupt = new AbortController();
  const { run } = shielded({ command, version: null }) as unknown as { run: (...args: unknown[]) => Promise<unknown> };
  const running = run(['up'], folder, {}, undefined, undefined, interrupt.signal);
  await waitFor('the start', 60_000, () => Promise.resolve(existsSync(join(folder, 'started'))));
  interrupt.abort();
  await expect(running).rejects.toThrow(`leads its group, with ${process.execPath}`);
});
