import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, type TestContext } from 'vitest';
import { PulumiSandbox } from '../../cloud/engine/sandbox.ts';
import { PulumiError, Stack } from '../../cloud/engine/stack.ts';
import { availableOrSkip } from '../../support/available.ts';
import { FakeGoogleCloud } from '../../support/cloud/fake-google-cloud.ts';
import { buildTimeoutMs } from '../../support/go-build.ts';
import { findPulumi } from '../../support/pulumi/find.ts';

/** For a dozen commands of the engine, each of which takes seconds, on a busy machine. */
const timeout = buildTimeoutMs + 600_000;
const pathOf = (path: string): string => fileURLToPath(new URL(`../../../${path}`, import.meta.url));
const config = {
  'gcp:project': 'my-project',
  'tutti:plan': '../plan.yaml',
  'tutti:keys': 'none',
  'tutti:deploy.kind': 'image',
  'tutti:deploy.image': `ghcr.io/me/tutti@sha256:${'0'.repeat(64)}`,
  'tutti:regions[0]': 'us-central1',
  'tutti:regions[1]': 'europe-west1',
  'tutti:regions[2]': 'asia-northeast1',
};

interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}
interface Rehearsed {
  readonly sandbox: PulumiSandbox;
  readonly stack: Stack;
  readonly cloud: (...args: readonly string[]) => Promise<Ended>;
}

async function withStack(context: TestContext, use: (rehearsed: Rehearsed) => Promise<void>): Promise<void> {
  const sandbox = await PulumiSandbox.open(await availableOrSkip(context, findPulumi));
  const google = await FakeGoogleCloud.start();
  sandbox.store = google.storage;
  try {
    const stack = await Stack.init(sandbox.workspace, 'dev');
    await stack.configure(config);
    copyFileSync(pathOf('examples/minimal.yaml'), join(sandbox.directory, 'plan.yaml'));
    const cloud = async (...args: readonly string[]): Promise<Ended> => {
      const command = [pathOf('scripts/cloud.ts'), ...args, '--cwd', sandbox.workspace.folder];
      const child = spawn(process.execPath, command, {
        env: { ...process.env, ...sandbox.workspace.environment, ...google.environment },
        stdio: ['ignore', 'pipe', 'pipe'],
      });
      const output = { stdout: '', stderr: '' };
      for (const name of ['stdout', 'stderr'] as const)
        child[name].setEncoding('utf8').on('data', (text: string) => (output[name] += text));
      const [code] = (await once(child, 'close')) as [number | null];
      return { code, ...output };
    };
    await use({ sandbox, stack, cloud });
  } finally {
    sandbox.close();
    await google.stop();
  }
}

const count = (sandbox: PulumiSandbox, kind: string): number =>
  sandbox.project.resources.filter(({ type }) => type.endsWith(`:${kind}`)).length;

it('scripts/cloud creates and deletes a stack with the real engine', { timeout }, (context) =>
  withStack(context, async ({ sandbox, stack, cloud }) => {
    const made = await cloud('up', '--yes', '--no-wait');
    expect([made.code, made.stderr]).toEqual([
      0,
      expect.stringMatching(/^ {2}created Instance tutti-dev-us-central1-1/m),
    ]);
    expect(made.stderr).not.toContain('RPC');
    expect(made.stdout).toMatch(/^next: tutti cloud result --wait --test --stack dev$/m);
    expect(count(sandbox, 'Instance')).toBe(3);

    const again = await cloud('up', '--yes', '--no-wait', '--json');
    expect(JSON.parse(again.stdout)).toMatchObject({
      formed: false,
      stack: 'dev',
      nodes: [{ id: 'us-central1-1' }, {}, {}],
    });
    expect(again.stderr).not.toMatch(/^ {2}(created|updated|deleted)/m);

    // The command fails with the message of the provider.
    await stack.configure({ 'tutti:runtime.kind': 'gce', 'tutti:runtime.machineType': 'e2-standard-4' });
    const refused = await cloud('up', '--yes', '--no-wait');
    expect(refused.code).toBe(1);
    expect(refused.stderr).toMatch(/error: tutti-dev-\S+: .*Changing machineType on a started instance/);

    const gone = await cloud('destroy', '--yes', '--stack', 'dev');
    expect([gone.code, count(sandbox, 'Instance'), count(sandbox, 'Bucket')]).toEqual([0, 0, 1]);
    expect(gone.stderr).toContain('kept Bucket tutti-dev-results');
    expect(gone.stdout).toMatch(/^all machines, disks and addresses are deleted\n.*gs:\/\/tutti-dev-results-/);
    const after = await cloud('status');
    expect([after.code, after.stderr]).toEqual([122, expect.stringContaining('is not deployed yet')]);
  }),
);

/**
 * Creates a folder with the policy pack. The language host used here is too old to start packs, so a program runs the
 * entry point of the SDK for them, as newer hosts do.
 */
function packIn(sandbox: PulumiSandbox, name: string, rules: string | null): string {
  const folder = join(sandbox.directory, name);
  mkdirSync(folder);
  for (const file of ['index.mjs', 'package.json']) copyFileSync(pathOf(`infra/policy/${file}`), join(folder, file));
  writeFileSync(join(sandbox.directory, 'use-node.cjs'), `require(${JSON.stringify(pathOf('infra/use-node.cjs'))});\n`);
  // Node.js resolves imports relative to the target of a link, so the pack is copied, and its imports get absolute
  // paths.
  const imports = { './rules.ts': rules === null ? pathOf('infra/policy/rules.ts') : './own-rules.ts' };
  const pack = readFileSync(pathOf('infra/policy/pack.ts'), 'utf8');
  writeFileSync(join(folder, 'pack.ts'), pack.replace('./rules.ts', imports['./rules.ts']));
  if (rules !== null)
    writeFileSync(join(folder, 'own-rules.ts'), `export * from '${pathOf('infra/policy/rules.ts')}';\n${rules}`);
  const declared = readFileSync(pathOf('infra/policy/PulumiPolicy.yaml'), 'utf8');
  writeFileSync(join(folder, 'PulumiPolicy.yaml'), declared.replace('name: nodejs', 'name: rehearsed'));
  const program = join(sandbox.directory, 'bin/pulumi-analyzer-policy-rehearsed');
  const entry = pathOf('node_modules/@pulumi/pulumi/cmd/run-policy-pack');
  writeFileSync(program, `#!/bin/sh\nexec node ${entry} "$@"\n`);
  chmodSync(program, 0o755);
  return folder;
}

it(
  'the real engine checks every resource with the policy pack, and stops if a rule is broken',
  { timeout },
  (context) =>
    withStack(context, async ({ sandbox, stack }) => {
      const preview = (pack: string): Promise<string> =>
        stack.run('preview', '--stack', 'dev', '--non-interactive', '--policy-pack', pack);
      const { version } = JSON.parse(readFileSync(pathOf('infra/policy/package.json'), 'utf8')) as { version: string };
      expect(await preview(packIn(sandbox, 'ours', null))).toContain(`tutti@v${version}`);
      const noDisks = `export const rules = [{ name: 'no-disks', description: 'None.', check: ({ type, props }) => type === 'gcp:compute/disk:Disk' && props.size === 10 ? 'is a disk' : null }];\n`;
      const failure: unknown = await preview(packIn(sandbox, 'strict', noDisks)).catch((thrown: unknown) => thrown);
      expect(failure).toBeInstanceOf(PulumiError);
      expect((failure as Error).message).toContain('tutti-dev-us-central1-1-data: is a disk');
    }),
);
