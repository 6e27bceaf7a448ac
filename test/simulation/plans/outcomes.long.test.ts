import { expect, it } from 'vitest';
import { run } from '../../e2e/support/tutti.ts';
import { byDepth } from '../../support/depth.ts';

it("a run fails exactly if the target's own log calls it broken, alone and on three nodes", async () => {
  const [from, seeds] = byDepth({ all: [1, 60], soak: [Math.floor(Math.random() * 1e9), 600] });
  const args = ['test/simulation/plans/outcomes.ts', String(from), String(seeds)];
  const { code, stdout, stderr } = await run('scripts/with-node', args);
  expect(code, stdout + stderr).toBe(0);
  expect(stdout).toMatch(/^\d\d+ broken runs, \d\d+ sound runs/);
});
