import { expect, it, onTestFinished } from 'vitest';
import { useRelease } from '../../cloud/engine/release.ts';
import { PulumiSandbox } from '../../cloud/engine/sandbox.ts';
import { GoogleProvider } from '../../cloud/proof/google-provider.ts';
import { altered, googleResources, regions, stackWith } from '../../cloud/proof/stacks.ts';
import { findGooglePrograms } from '../../cloud/proof/tools.ts';
import type { Resource } from '../../cloud/provider/fake-project.ts';
import { availableOrSkip } from '../../support/available.ts';
import { buildTimeoutMs } from '../../support/go-build.ts';
import { findPulumi } from '../../support/pulumi/find.ts';

const timeout = buildTimeoutMs + 600_000;

const objectIn = ({ google }: PulumiSandbox, name: string): unknown =>
  google.storage.describe('my-project-tutti-dev-config', name);

it.for([
  { release: 'second', replication: Array<string>(4).fill('auto') },
  { release: 'third', replication: Array<string>(5).fill('userManaged') },
  { release: 'fourth', replication: Array<string>(5).fill('userManaged') },
  { release: 'fifth', replication: Array<string>(5).fill('userManaged') },
  { release: 'sixth', replication: Array<string>(5).fill('userManaged') },
  { release: 'seventh', replication: Array<string>(5).fill('userManaged') },
  { release: 'eighth', replication: Array<string>(5).fill('userManaged') },
  { release: 'ninth', replication: Array<string>(5).fill('userManaged') },
] as const)(
  '`pulumi up` on a stack of the $release release deletes only its bundle, and that last, whatever zones are chosen',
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
    const stack = await stackWith(sandbox, {});
    const useCurrent = useRelease(sandbox, release);
    await stack.up();
    const secrets = sandbox.project.resources.filter(({ type }) => type.endsWith(':Secret'));
    expect(secrets.flatMap(({ inputs }) => Object.keys(inputs.replication as object))).toEqual(replication);

    useCurrent();
    await stack.configure({ 'tutti:zones[0]': 'us-central1-f' });
    events.length = 0;
    const plan = objectIn(sandbox, 'plan.yaml');
    const steps = await stack.up();
    expect(steps.filter(({ op }) => op.includes('replace'))).toEqual([]);
    expect(events.filter((event) => event.startsWith('deleted'))).toEqual([expect.stringContaining('-config-bundle-')]);
    // A new version of the plan would start a run.
    expect(objectIn(sandbox, 'plan.yaml')).toEqual(plan);
    expect(objectIn(sandbox, 'plan.yaml.deployed/')).not.toBeNull();
    expect(events.at(-1)).toMatch(/^deleted/);
    const changed = events.filter((event) => event.startsWith('changed') && !event.includes('plan.yaml.profile'));
    expect(changed.map((event) => event.split('/').at(-2))).toEqual([
      ...Array<string>(['sixth', 'seventh', 'eighth', 'ninth'].includes(release) ? 0 : 3).fill('firewalls'),
      ...regions.map(() => 'instances'),
    ]);
  },
);

it.for([
  ['third', 'gce'],
  ['third', 'cloudrun'],
  ['fifth', 'gce'],
  ['fifth', 'cloudrun'],
  ['sixth', 'gce'],
  ['sixth', 'cloudrun'],
  ['seventh', 'gce'],
  ['seventh', 'cloudrun'],
  ['eighth', 'gce'],
  ['eighth', 'cloudrun'],
  ['ninth', 'gce'],
  ['ninth', 'cloudrun'],
] as const)(
  "Google's own provider replaces no machine, disk, secret or plan of a stack of the %s release on %s",
  { timeout },
  async ([release, runtime], context) => {
    const provider = await GoogleProvider.open(await availableOrSkip(context, findGooglePrograms));
    onTestFinished(() => provider.close());
    const sandbox = await PulumiSandbox.open(await availableOrSkip(context, findPulumi));
    onTestFinished(() => sandbox.close());
    const stack = await stackWith(sandbox, { 'tutti:runtime.kind': runtime, 'tutti:secrets.PASSWORD': '../password' });
    const useCurrent = useRelease(sandbox, release);
    await stack.up();
    const before = googleResources(sandbox);
    const plan = objectIn(sandbox, 'plan.yaml');
    useCurrent();
    const steps = await stack.up();
    const after = googleResources(sandbox);

    // The engine replaces a resource whose name in the program has changed, without asking any provider.
    const removals = steps.filter(({ op, type }) => /delete|replace/.test(op) && /^(gcp|tls):/.test(type));
    expect(removals.filter(({ type }) => !type.endsWith(':BucketObject'))).toEqual([]);
    expect(steps.filter(({ name }) => name.endsWith('-config-plan'))).toEqual([]);
    expect(objectIn(sandbox, 'plan.yaml')).toEqual(plan);
    const lasting = (resources: readonly Resource[]): readonly Resource[] =>
      resources.filter(({ type }) => !type.endsWith(':BucketObject'));
    expect(await provider.losses(lasting(before), lasting(after))).toEqual({});

    if (runtime !== 'gce') return;
    const changed = [
      altered(after, 'Instance', { scheduling: { preemptible: true, automaticRestart: false } }),
      altered(after, 'Disk', { type: 'pd-ssd' }),
      altered(after, 'Secret', { replication: { auto: {} } }),
    ];
    const unchanged = before.filter((old) => changed.some(({ id, type }) => id === old.id && type === old.type));
    expect(await provider.losses(unchanged, changed)).toEqual({
      [changed[0]!.id]: expect.arrayContaining(['scheduling.0.preemptible']) as unknown,
      [changed[1]!.id]: ['type'],
      [changed[2]!.id]: expect.arrayContaining(['replication.0.auto']) as unknown,
    });
  },
);
