import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { cloudRunFindings } from '../../../infra/src/cloud/doctor/cloud-run-quotas.ts';
import { checkPolicies } from '../../../infra/src/cloud/doctor/policies.ts';
import type { Machine } from '../../../infra/src/google/compute.ts';
import { requireUsableMachineType } from '../../../infra/src/operations/machine-type.ts';
import { parseStackConfig } from '../../../infra/src/config/parse.ts';
import type { StackConfig } from '../../../infra/src/config/schema.ts';
import { errorHandler, errorHandling } from '../../../infra/src/plain-up/on-error.ts';
import { inTermsOfArguments } from '../../../infra/src/inputs.ts';
import { fakeContext } from '../../support/cloud/fake-context.ts';
import { graphOf } from './mock-engine.ts';

const name = 'tutti-dev-us-east1-1';
const configWith = (values: Record<string, string> = {}): StackConfig =>
  parseStackConfig({
    project: 'my-project',
    stack: 'dev',
    values: { regions: '["us-east1"]', nodesPerRegion: '3', ...values },
  });

describe('plain pulumi up', () => {
  const disabled = 'googleapi: Error 403: API has not been used in project 1, accessNotConfigured';
  const unknown = 'googleapi: Error 400: Service account a@p.iam.gserviceaccount.com does not exist., badRequest';

  /** Lets an operation fail until the hook gives up. */
  async function failing(failedOperation: string, kind: string, error: string, zone = 'us-east1-b') {
    const seen = { minutes: 0, lines: [] as string[] };
    const pause = (ms: number): Promise<void> => Promise.resolve(void (seen.minutes += ms / 60_000));
    const progress = (line: string): void => void seen.lines.push(line);
    const warn = (line: string): Promise<void> => nextTurn(line).then(progress);
    const handle = errorHandler({ isPreview: false, pause, progress, warn }, configWith());
    const failure = { failedOperation, name, type: `gcp:${kind}`, newInputs: { zone }, errors: [error] };
    while (failure.errors.length < 100 && (await handle(failure))) failure.errors.push(error);
    return seen;
  }

  // The errors about a disabled API are those of Google's provider 7.33, before and after it has created a resource.
  it.each([
    ['create', 'Network', `Error creating Network: ${disabled}`, 10],
    ['create', 'Instance', `Error loading zone 'us-east1-b': ${disabled}`, 10],
    ['create', 'Bucket', disabled, 10],
    ['create', 'projects/service:Service', `Error when reading or editing Project Service : ${disabled}`, 10],
    ['create', 'SecretIamMember', `Error setting IAM policy: ${unknown}`, 10],
    ['update', 'Firewall', `Error updating Firewall: ${unknown}`, 10],
    ['create', 'Disk', `Error when reading or editing ComputeDisk "a": ${disabled}`, 0],
    ['create', 'Bucket', `Error reading bucket after creation: ${disabled}`, 0],
    ['create', 'cloudrunv2/service:Service', `Error waiting to create Service: ${unknown}`, 0],
    ['create', 'Instance', 'Error creating instance: googleapi: Error 503', 0],
    ['create', 'Network', "Error 403: Required 'compute.networks.create' permission", 0],
    ['delete', 'IAMMember', unknown, 0],
  ])('tries to %s a %s after "%s" for %i minutes', async (operation, kind, error, minutes) => {
    expect((await failing(operation, kind, error)).minutes).toBeCloseTo(minutes);
  });

  it.each(['bc', 'cd', 'db'])('advises the next zone after a full one: %s', async ([full, next]) => {
    const { lines } = await failing('create', 'Instance', 'ZONE_RESOURCE_POOL_EXHAUSTED', `us-east1-${full!}`);
    expect(inTermsOfArguments(lines.join())).toContain(`set nodeZones.us-east1-1 to us-east1-${next!},`);
  });

  it("registers no hook with Pulumi's mocks, which users test their programs with", async () => {
    const done = (): Promise<void> => Promise.resolve();
    const context = { isPreview: false, pause: done, warn: done, progress: () => undefined };
    const { outputs } = await graphOf(async () => ({ count: (await errorHandling(context, configWith())).length }));
    expect(outputs.count).toBe(0);
  });
});

it.each<[string, (Partial<Machine> & { disk?: string }) | null, string]>([
  ['e2-standard-2', {}, 'accepted'],
  ['n2-standard-4', {}, `instances stop ${name} --zone=us-east1-c --project=my-project`],
  ['n2-standard-4', {}, 'a running machine cannot change'],
  ['e2-standard-2', { type: 'e2-standard-8' }, 'warned'],
  ['e2-standard-2', { type: 'e2-standard-8', deployedType: undefined }, 'warned'],
  ['e2-standard-8', { type: 'e2-standard-8' }, 'accepted'],
  ['e2-standard-2', { disk: 'pd-ssd' }, 'accepted'],
  ['c3-standard-4', { type: 'n4-standard-2', disk: 'hyperdisk-balanced', status: 'TERMINATED' }, 'accepted'],
  ['n2-standard-4', { status: 'TERMINATED' }, 'accepted'],
  ['n2-standard-4', { maxRunSecs: 3600 }, 'accepted'],
  ['n2-standard-4', { name: 'tutti-dev-us-west1-1' }, 'accepted'],
  ['n1-custom-4-8192', { type: 'custom-4-8192' }, 'accepted'],
  ['n4-standard-2', { maxRunSecs: 3600 }, 'needs hyperdisk-balanced'],
  ['n4-standard-2', null, 'needs hyperdisk-balanced'],
])('the type %s for the machine %j: %s', async (machineType, changes, text) => {
  const machine = {
    name,
    zone: 'us-east1-c',
    type: 'e2-standard-2',
    deployedType: 'e2-standard-2',
    disk: 'pd-balanced',
    status: 'RUNNING',
    maxRunSecs: 86_400,
    ...changes,
  };
  const { context, progress } = fakeContext({
    compute: {
      diskTypes: () => Promise.resolve(new Map([[`${name}-data`, machine.disk]])),
      machines: () => Promise.resolve({ items: changes === null ? [] : [machine as Machine], unreachable: [] }),
    },
  });
  const config = configWith({ runtime: JSON.stringify({ kind: 'gce', machineType }) });
  const checked = requireUsableMachineType(context.compute, config, context.printer.progress);
  expect(await checked.then(() => (progress.length === 0 ? 'accepted' : 'warned'), String)).toContain(text);
});

it.each([undefined, 20])(
  "doctor checks the waker's account and region only with idleMinutes: %s",
  async (idleMinutes) => {
    const config = configWith({
      runtime: JSON.stringify({ kind: 'gce', idleMinutes }),
      serviceAccount: 'load-tests@my-project.iam.gserviceaccount.com',
    });
    const policies = Object.entries({
      'iam.managed.disableServiceAccountCreation': { rules: [{ enforce: true }] },
      'gcp.resourceLocations': { rules: [{ values: { deniedValues: ['us-central1'] } }] },
    });
    const { context } = fakeContext({
      facts: {
        cloudRunRegions: () => Promise.resolve(['us-east1']),
        cloudRunLimits: () => Promise.resolve([{ metric: 'run.googleapis.com/max_regions', region: null, limit: 1 }]),
      },
    });
    const findings = [...checkPolicies(config, new Map(policies)), ...(await cloudRunFindings(context, config))];
    expect(findings.map(({ state }) => state)).toEqual(idleMinutes ? ['missing', 'missing', 'missing'] : ['ok']);
  },
);
