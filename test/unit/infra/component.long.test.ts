import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CustomResource, type Input, output, secret, unknown } from '@pulumi/pulumi';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { LoadTest, type LoadTestArgs } from '../../../infra/src/pulumi/index.ts';
import { type Graph, graphOf } from './mock-engine.ts';
import { image, isMadeBefore, ofType, three } from './stack.ts';

const site = 'https://shop-abc.a.run.app';
const notYet = output(unknown) as unknown as Input<string>;
const account = 'load-tests@my-project.iam.gserviceaccount.com';
const password = 'projects/vault-project/secrets/password';

class ObservedTest extends LoadTest {
  readonly failure = this.getData().then(() => '', String);
}
/** The mock engine creates a resource of this type more slowly than a whole cluster. */
class SlowGrant extends CustomResource {
  constructor(name: string, member: Input<unknown>) {
    super('gcp:test:Grant', name, { member });
  }
}

async function declare(
  args: object & Partial<LoadTestArgs>,
  preview = false,
): Promise<Graph & { readonly failure: string }> {
  // This skips the checks. The component cannot look for its bucket either, because the mock engine gives it no token.
  vi.stubEnv('TUTTI_CLOUD_COMMAND', 'true');
  onTestFinished(() => void vi.unstubAllEnvs());
  const folder = mkdtempSync(join(tmpdir(), 'tutti-component-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  // A threshold on the baseline would need the bucket.
  const plan = join(folder, 'plan.yaml');
  writeFileSync(plan, readFileSync('examples/pulumi/plan.yaml', 'utf8').replaceAll(/^.*baseline.*\n/gm, ''));
  let failure = '';
  const graph = await graphOf(
    async () => {
      const test = new ObservedTest('Checkout', {
        regions: three,
        deploy: { kind: 'image', image: image.replace('ghcr.io/me', 'us-docker.pkg.dev/my-project/tools') },
        plan,
        variables: { site: output(site) },
        settings: { PLAN_GOOGLE_AUDIENCES: site },
        ...args,
      });
      failure = await test.failure;
      return failure === '' ? { accounts: test.accounts, addresses: test.addresses } : {};
    },
    {
      preview,
      config: { 'gcp:project': 'my-project' },
      functions: { 'gcp:compute/getNetworks:getNetworks': { networks: [] } },
    },
  );
  return { ...graph, failure };
}

const planOf = ({ resources }: Graph): Graph['resources'] =>
  resources.filter(({ name }) => name.endsWith('-config-plan'));

describe.each(['gce', 'cloudrun'] as const)('a LoadTest on %s', (kind) => {
  it("holds all of its resources, and uploads the plan with its variables after the caller's grants", async () => {
    const graph = await declare({
      runtime: { kind },
      grants: ({ addresses }) => [new SlowGrant('allowlist', addresses)],
    });
    expect(graph.failure).toBe('');
    expect(graph.resources.filter(({ parent }) => parent === null).map(({ name }) => name)).toEqual([
      'Checkout',
      'allowlist',
    ]);
    isMadeBefore(ofType(graph, 'test:Grant'), planOf(graph));
    expect(JSON.stringify(planOf(graph)[0]!.inputs.content)).toContain(site);
    expect(graph.outputs).toEqual({
      accounts: three.map((): unknown => expect.stringMatching(/^tutti-checkout-[0-9a-f]{4}-.*@my-project/)),
      addresses: three.map((): unknown => expect.stringMatching(/^external address/)),
    });
  });

  it('grants an existing account each role once, and only on its own resources', async () => {
    const graph = await declare({
      name: 'a',
      runtime: { kind },
      serviceAccount: account,
      existingSecrets: { password },
    });
    expect(graph.outputs.accounts).toEqual([account]);
    expect(ofType(graph, 'serviceaccount/account:Account')).toHaveLength(kind === 'gce' ? 0 : 2);
    const grants = graph.resources.filter(({ type }) => /iammember$/i.test(type)).map(({ inputs }) => inputs);
    expect(new Set(grants.map((inputs) => JSON.stringify(inputs))).size).toBe(grants.length);
    const own = grants.filter(({ member }) => member === `serviceAccount:${account}`);
    expect(own).toHaveLength(kind === 'gce' ? 8 : 9);
    for (const { bucket, secretId } of own) expect(bucket ?? secretId).toContain('tutti-a-');
  });

  it('previews its resources while its inputs are unknown', async () => {
    const late = { variables: { site: notYet }, settings: { PLAN_GOOGLE_AUDIENCES: notYet }, triggers: [notYet] };
    const secrets = { secretValues: { a: secret(notYet) }, existingSecrets: { b: notYet }, serviceAccount: notYet };
    const graph = await declare({ runtime: { kind }, ...late, ...secrets }, true);
    expect(graph.failure).toBe('');
    expect(planOf(graph)).toHaveLength(1);
    expect(JSON.stringify(graph.resources)).not.toMatch(/04da6b54|unknown\.example/);
  });
});

it('lets each new account read an existing secret once, before the nodes learn its name', async () => {
  const graph = await declare({ keys: 'none', existingSecrets: { newest: password, first: `${password}/versions/1` } });
  const grants = graph.resources.filter(({ inputs }) => inputs.secretId === password);
  expect(grants).toHaveLength(3);
  isMadeBefore(grants, ofType(graph, 'secretmanager/secretVersion:SecretVersion'));
});

it('changes the object of the plan only when a trigger changes', async () => {
  const objectWith = async (revision: string): Promise<unknown> =>
    planOf(await declare({ keys: 'none', triggers: [output(revision)] }))[0]!.inputs;
  const first = await objectWith('shop-1');
  expect(await objectWith('shop-1')).toEqual(first);
  expect(await objectWith('shop-2')).not.toEqual(first);
});

it('previews no resources while a region is unknown', async () => {
  expect(await declare({ regions: [notYet] }, true)).toMatchObject({ failure: '', resources: [{ name: 'Checkout' }] });
});

it.each<[string, object]>([
  ['variables.site: is a secret, but variables are written', { variables: { site: secret('hunter2') } }],
  ['variables: is a secret', { variables: secret({ site: 'hunter2' }) }],
  ['triggers[0]: is a secret', { triggers: [secret('hunter2')] }],
  ['variables.sight: the plan has no such variable', { variables: { sight: site } }],
  ['secretValues.a: is also in secrets', { secrets: { a: 'file' }, secretValues: { a: 'hunter2' } }],
  ['existingSecrets.a: must be projects/', { existingSecrets: { a: 'hunter2' } }],
  ['serviceAccount: must be', { serviceAccount: '1-compute@developer.gserviceaccount.com' }],
  ['set nodesPerRegion to 3', { regions: ['us-east1'] }],
  ['name: must have 1 to 16', { name: 'Not a name' }],
  ['project: unknown key', { project: 'other-project' }],
  [`${site} to settings`, { settings: {} }],
])('refuses before it declares anything: %s', async (message, args) => {
  const { failure, resources } = await declare(args);
  expect(failure).toContain(message);
  expect(failure).not.toMatch(/hunter2|tutti:|pulumi config/);
  expect(resources).toHaveLength(1);
});
