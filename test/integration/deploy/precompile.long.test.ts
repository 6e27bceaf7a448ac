import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { planFile, smallPlan } from '../../e2e/support/plan-file.ts';
import { run as runProgram } from '../../e2e/support/tutti.ts';

/** The image runs the source. */
const tutti = (args: readonly string[], environment: Record<string, string>) =>
  runProgram('node/bin/tutti', args, environment);

const directory = mkdtempSync(join(tmpdir(), 'tutti-precompile-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** Lists only files: a thread that starts while its process exits leaves an empty folder for the V8 options of that moment. */
const compiled = (): readonly string[] =>
  readdirSync(join(directory, 'cache'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));

it('the compile cache of an image contains everything that a node and its generators load at startup', async () => {
  const cache = { NODE_COMPILE_CACHE: join(directory, 'cache') };
  expect(await tutti(['precompile'], cache)).toMatchObject({ code: 0 });
  const before = compiled();
  expect(before.length).toBeGreaterThan(100);
  const file = join(directory, 'file');
  writeFileSync(file, '');
  const node = ['node', '--node-id', 'a', '--nodes', 'a=127.0.0.1:1', '--config-source', 'api', '--data-dir', file];
  expect((await tutti(node, cache)).stderr).toContain('ENOTDIR');
  expect(compiled()).toEqual(before);
  // The generators start with other options, but need nothing more either.
  const run = ['run', planFile(directory, smallPlan), '--generators', '1', '--metrics-addr', 'none', '--quiet'];
  expect((await tutti([...run, '--verbose'], cache)).stdout).toMatch(/planned 5 = [1-5] started/);
  // Nor does the reading thread, which the warm-up starts for this plan.
  const search = '}, assertions: [{ type: jsonPath, path: $..id }] }]';
  planFile(directory, smallPlan.replace('target: 5', 'target: 20').replace('} }]', search));
  expect((await tutti([...run, '--verbose'], cache)).stdout).toContain('planned 20');
  expect(compiled()).toEqual(before);
});
