import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readlinkSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { PulumiSandbox } from '../../cloud/engine/sandbox.ts';
import { Stack } from '../../cloud/engine/stack.ts';
import type { Resource } from '../../cloud/provider/fake-project.ts';
import { availableOrSkip } from '../../support/available.ts';
import { buildTimeoutMs } from '../../support/go-build.ts';
import { findPulumi } from '../../support/pulumi/find.ts';
import { type Release, releases } from '../../support/releases.ts';

const timeout = buildTimeoutMs + 600_000;
const regions = ['us-central1', 'europe-west1', 'asia-northeast1'];
const plan = `version: '1.0'
config: { baseUrl: 'http://198.51.100.10', duration: 10s }
load: { model: rps, target: 5 }
scenarios: [{ name: visit, steps: [{ request: { method: GET, path: / } }] }]
`;

/** Makes the workspace run the program of a release, until the returned function is called. */
function useRelease({ directory, workspace }: PulumiSandbox, release: Release): () => void {
  const tree = join(directory, 'release');
  mkdirSync(tree);
  const parts = ['package.json', 'LICENSE', 'infra', 'node', 'proto'];
  execFileSync('git', ['archive', '--output', join(tree, 'tree.tar'), releases[release], ...parts]);
  execFileSync('tar', ['-xf', 'tree.tar'], { cwd: tree });
  // Its bundle gets the packages that are installed here, since no node runs it.
  copyFileSync('package-lock.json', join(tree, 'package-lock.json'));
  symlinkSync(join(directory, 'node_modules'), join(tree, 'node_modules'));
  const entry = join(workspace.folder, 'index.ts');
  const current = readlinkSync(entry);
  const linkTo = (target: string): void => {
    rmSync(entry);
    symlinkSync(target, entry);
  };
  linkTo(join(tree, 'infra/index.ts'));
  return () => linkTo(current);
}

it.for([
  { release: 'second', replication: Array<string>(4).fill('auto') },
  { release: 'third', replication: Array<string>(5).fill('userManaged') },
] as const)(
  '`pulumi up` on a stack of the $release release deletes only its bundle, and that last',
  { timeout },
  async ({ release, replication }, context) => {
    const events: string[] = [];
    const note = (what: string, { id }: Resource): Promise<void> => Promise.resolve(void events.push(`${what} ${id}`));
    const sandbox = await PulumiSandbox.open(await availableOrSkip(context, findPulumi), {
      made: (resource) => note('made', resource),
      changed: (resource) => note('changed', resource),
      deleted: (resource) => note('deleted', resource),
    });
    onTestFinished(() => sandbox.close());
    writeFileSync(join(sandbox.directory, 'plan.yaml'), plan);
    const stack = await Stack.init(sandbox.workspace, 'dev');
    await stack.configure({
      'gcp:project': 'my-project',
      'tutti:plan': '../plan.yaml',
      ...Object.fromEntries(regions.map((region, at) => [`tutti:regions[${at}]`, region])),
    });
    const useCurrent = useRelease(sandbox, release);
    await stack.up();
    const secrets = sandbox.project.resources.filter(({ type }) => type.endsWith(':Secret'));
    expect(secrets.flatMap(({ inputs }) => Object.keys(inputs.replication as object))).toEqual(replication);

    useCurrent();
    events.length = 0;
    const steps = await stack.up();
    expect(steps.filter(({ op }) => op.includes('replace'))).toEqual([]);
    expect(events.filter((event) => event.startsWith('deleted'))).toEqual([expect.stringContaining('-config-bundle-')]);
    expect(events.at(-1)).toMatch(/^deleted/);
    expect(events.filter((event) => event.startsWith('changed')).map((event) => event.split('/').at(-2))).toEqual(
      regions.map(() => 'instances'),
    );
  },
);
