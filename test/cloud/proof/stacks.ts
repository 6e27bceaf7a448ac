import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { PulumiSandbox } from '../engine/sandbox.ts';
import { Stack } from '../engine/stack.ts';
import type { Resource } from '../provider/fake-project.ts';
import { project } from './terraform-json.ts';

export const regions = ['us-central1', 'europe-west1', 'asia-northeast1'];
export const plan = `version: '1.0'
config: { baseUrl: 'http://198.51.100.10', duration: 10s }
load: { model: rps, target: 5 }
scenarios: [{ name: visit, steps: [{ request: { method: GET, path: / } }] }]
`;

/** Values for a stack without keys and bundle, whose updates are quicker. */
export const small = {
  'tutti:keys': 'none',
  'tutti:deploy.kind': 'image',
  'tutti:deploy.image': `docker.io/me/tutti@sha256:${'0'.repeat(64)}`,
};

/** Returns a stack with a plan and three regions, and `values` on top. They may name the file ../password. */
export async function stackWith(sandbox: PulumiSandbox, values: Readonly<Record<string, string>>): Promise<Stack> {
  writeFileSync(join(sandbox.directory, 'plan.yaml'), plan);
  writeFileSync(join(sandbox.directory, 'password'), 'a made-up password');
  const stack = await Stack.init(sandbox.workspace, 'dev');
  await stack.configure({
    'gcp:project': project,
    'tutti:plan': '../plan.yaml',
    ...Object.fromEntries(regions.map((region, at) => [`tutti:regions[${at}]`, region])),
    ...values,
  });
  return stack;
}

/** Leaves out the keys and certificates, which another provider makes. */
export const googleResources = (sandbox: PulumiSandbox): readonly Resource[] =>
  sandbox.project.resources.filter(({ type }) => type.startsWith('gcp:'));

/** Returns the first resource of a kind, such as "Disk", with other inputs. */
export function altered(resources: readonly Resource[], kind: string, inputs: Resource['inputs']): Resource {
  const resource = resources.find(({ type }) => type.endsWith(`:${kind}`))!;
  return { ...resource, inputs: { ...resource.inputs, ...inputs } };
}
