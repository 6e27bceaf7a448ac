import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, type TestContext } from 'vitest';
import { PulumiSandbox } from '../../cloud/engine/sandbox.ts';
import { Stack, type Step } from '../../cloud/engine/stack.ts';
import { availableOrSkip } from '../../support/available.ts';
import { buildTimeoutMs } from '../../support/go-build.ts';
import { findPulumi } from '../../support/pulumi/find.ts';

/** For a dozen commands of the engine, each of which takes seconds, on a busy machine. */
const timeout = buildTimeoutMs + 600_000;
const planOf = (path: string): string => `version: '1.0'
config: { baseUrl: 'http://198.51.100.10', duration: 10s }
load: { model: rps, target: 5 }
scenarios: [{ name: visit, steps: [{ request: { method: GET, path: ${path} } }] }]
`;
const three = ['us-central1', 'europe-west1', 'asia-northeast1'];
const four = ['us-central1', 'us-west1', 'europe-west1', 'asia-northeast1'];

interface Rehearsed {
  readonly sandbox: PulumiSandbox;
  readonly stack: Stack;
  readonly setPlan: (text: string) => void;
  readonly setRegions: (regions: readonly string[]) => Promise<void>;
}

async function withStack(context: TestContext, use: (rehearsed: Rehearsed) => Promise<void>): Promise<void> {
  const sandbox = await PulumiSandbox.open(await availableOrSkip(context, findPulumi));
  try {
    const stack = await Stack.init(sandbox.workspace, 'dev');
    const setPlan = (text: string): void => writeFileSync(join(sandbox.directory, 'plan.yaml'), text);
    const setRegions = async (regions: readonly string[]): Promise<void> => {
      await stack.configure(Object.fromEntries(regions.map((region, at) => [`tutti:regions[${at}]`, region])));
      if (regions.length === three.length) await stack.unset(`tutti:regions[${three.length}]`);
    };
    // Everything else has its default: keys in the state, the node as a bundle.
    await stack.configure({ 'gcp:project': 'my-project', 'tutti:plan': '../plan.yaml' });
    setPlan(planOf('/first'));
    await setRegions(three);
    await use({ sandbox, stack, setPlan, setRegions });
  } finally {
    sandbox.close();
  }
}

const opsOf = (steps: readonly Step[]): readonly string[] => [...new Set(steps.map(({ op }) => op))].sort();
/** Without components, which exist only in the program. */
const google = (steps: readonly Step[]): readonly Step[] => steps.filter(({ type }) => type.startsWith('gcp:'));
const there = (sandbox: PulumiSandbox, kind: string): readonly string[] =>
  sandbox.project.resources.filter(({ type }) => type.endsWith(`:${kind}`)).map(({ id }) => id);

it('the real engine creates a stack, updates only what has changed, and deletes everything', { timeout }, (context) =>
  withStack(context, async ({ sandbox, stack, setPlan, setRegions }) => {
    expect(opsOf(await stack.preview())).toEqual(['create']);
    expect(sandbox.project.resources).toEqual([]);
    expect(opsOf(await stack.up())).toEqual(['create']);
    expect([there(sandbox, 'Instance').length, there(sandbox, 'Address').length]).toEqual([3, 6]);
    expect((await stack.outputs()).plan).toBe('gs://my-project-tutti-dev-config/plan.yaml');
    expect(await stack.up()).toEqual([]);

    setPlan(planOf('/second'));
    const replaced = google(await stack.up());
    expect(new Set(replaced.map(({ type, name }) => `${type} ${name}`))).toEqual(
      new Set(['gcp:storage/bucketObject:BucketObject tutti-dev-config-plan']),
    );
    expect(sandbox.google.objects.get('my-project-tutti-dev-config/plan.yaml')?.text).toBe(planOf('/second'));

    await setRegions(four);
    expect(opsOf(google(await stack.preview()))).toEqual(['create', 'update']);
    const more = google(await stack.up());
    expect(opsOf(more)).toEqual(['create', 'update']);
    const updated = more.filter(({ op }) => op === 'update');
    expect(new Set(updated.map(({ type }) => type))).toEqual(
      new Set([
        'gcp:compute/instance:Instance',
        'gcp:compute/firewall:Firewall',
        'gcp:storage/bucketObject:BucketObject',
      ]),
    );
    expect(more.map(({ name }) => name)).not.toContain('tutti-dev-config-plan');
    expect(more.filter(({ op }) => op === 'create').every(({ name }) => name.includes('us-west1'))).toBe(true);
    expect(await stack.up()).toEqual([]);

    await setRegions(three);
    const fewer = google(await stack.up());
    expect(opsOf(fewer)).toEqual(['delete', 'update']);
    expect(fewer.filter(({ op }) => op === 'delete').every(({ name }) => name.includes('us-west1'))).toBe(true);
    expect(there(sandbox, 'Instance')).toHaveLength(3);

    expect(opsOf(google(await stack.destroy()))).toEqual(['delete']);
    const left = sandbox.project.resources.filter(({ type }) => type !== 'gcp:projects/service:Service');
    expect(left.map(({ type, id }) => [type, id])).toEqual([
      ['gcp:storage/bucket:Bucket', expect.stringMatching(/^tutti-dev-results-[0-9a-f]{7}$/) as string],
    ]);

    // The remaining bucket does not block the next `up`.
    expect(opsOf(google(await stack.up()))).toEqual(['create']);
    await stack.configure({ 'tutti:keepResults': 'false' });
    await stack.up();
    await stack.destroy();
    expect(there(sandbox, 'Bucket')).toHaveLength(1);
  }),
);
