import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { doctor } from '../../../../infra/src/cloud/commands/doctor.ts';
import { checkApis, neededApis } from '../../../../infra/src/cloud/doctor/examine.ts';
import type { Diagnosis } from '../../../../infra/src/cloud/doctor/diagnosis.ts';
import { checkPolicies } from '../../../../infra/src/cloud/doctor/policies.ts';
import { checkQuotas, quotaNeedsOf } from '../../../../infra/src/cloud/doctor/quotas.ts';
import { checkRoles, rolesOf } from '../../../../infra/src/cloud/doctor/rights.ts';
import { CloudFailure, orInputFailure } from '../../../../infra/src/failure.ts';
import { StackConfigError } from '../../../../infra/src/config/parse.ts';
import type { Machine } from '../../../../infra/src/google/compute.ts';
import type { OrganizationPolicy } from '../../../../infra/src/google/project.ts';
import { GoogleFailure } from '../../../../node/src/integrations/google/failure.ts';
import { planCluster } from '../../../../infra/src/plan/cluster-plan.ts';
import { poolNameOf } from '../../../../infra/src/plan/pool-network.ts';
import {
  allOf,
  cloudRunConfig,
  config,
  fakeContext,
  machine,
  type Parts,
} from '../../../support/cloud/fake-context.ts';

const inP = { ...config, project: 'p' };
const findingsOf = async (parts: Parts): Promise<{ findings: readonly Diagnosis[]; code: number }> => {
  const { context, results } = fakeContext(parts);
  const code = await doctor.run(context, [], {});
  return { code, findings: (results[0]!.value as { findings: readonly Diagnosis[] }).findings };
};
const missingOf = (findings: readonly Diagnosis[]): readonly (readonly [string, string | null])[] =>
  findings.filter(({ state }) => state === 'missing').map(({ what, command }) => [what, command]);

describe('doctor', () => {
  it('finds no problem in a complete project', async () => {
    const { code, findings } = await findingsOf({});
    expect(code).toBe(0);
    expect(findings.map(({ state, what }) => [what, state])).toEqual([
      ['gcloud', 'ok'],
      ['stack', 'ok'],
      ['plan', 'ok'],
      ['login', 'ok'],
      ['project', 'ok'],
      ['billing', 'ok'],
      ['APIs', 'ok'],
      ['roles', 'ok'],
      ['quotas of the project', 'ok'],
      ['quotas of asia-east1', 'ok'],
      ['quotas of europe-west1', 'ok'],
      ['quotas of us-east1', 'ok'],
      ['organization policies', 'ok'],
    ]);
  });

  it.each<[string, Parts, readonly (readonly [string, string | null])[]]>([
    [
      'gcloud',
      {
        tunnels: {
          unavailableReason: () => Promise.resolve('gcloud was not found'),
          open: () => Promise.reject(new Error('not asked')),
        },
      },
      [['gcloud', 'gcloud auth login']],
    ],
    [
      'a valid plan',
      { engine: { checkPlan: () => Promise.reject(CloudFailure.input('plan.yaml cannot be read')) } },
      [['plan', expect.stringContaining('pulumi config set tutti:plan') as string]],
    ],
    [
      'a valid setting',
      { engine: { checkPlan: () => orInputFailure(() => Promise.reject(new StackConfigError(['LOG_LEVEL']))) } },
      [['settings', expect.stringContaining('Configuration') as string]],
    ],
    [
      'a login',
      { facts: { loginProblem: () => Promise.resolve('no credentials') } },
      [['login', 'gcloud auth application-default login']],
    ],
    [
      'billing',
      { facts: { billingEnabled: () => Promise.resolve(false) } },
      [['billing', 'gcloud billing projects link my-project --billing-account=ACCOUNT']],
    ],
    [
      'the project',
      { facts: { state: () => Promise.resolve('DELETE_REQUESTED') } },
      [['project', 'gcloud projects undelete my-project']],
    ],
  ])('reports %s as missing, with the command that fixes it, and exits with 1', async (_, parts, expected) => {
    const { code, findings } = await findingsOf(parts);
    expect(missingOf(findings)).toEqual(expected);
    expect(code).toBe(1);
  });

  it.each<[string, CloudFailure, string, string]>([
    ['an invalid configuration', CloudFailure.input('tutti:regions: is required'), 'google-cloud', 'Configuration'],
    ['a missing pulumi', new CloudFailure('pulumi was not found'), 'pulumi', 'Installation'],
  ])('reports %s, and still checks the login', async (_, failure, page, chapter) => {
    const { code, findings } = await findingsOf({
      engine: { config: () => Promise.reject(failure) },
      facts: { loginProblem: () => Promise.resolve('no credentials') },
    });
    expect(code).toBe(1);
    expect(findings.map(({ what, state }) => [what, state])).toEqual([
      ['gcloud', 'ok'],
      ['stack', 'missing'],
      ['login', 'missing'],
    ]);
    expect(findings[1]).toMatchObject({
      detail: failure.message,
      command: `docs/reference/${page}.md, "${chapter}"`,
    });
    expect(readFileSync(`docs/reference/${page}.md`, 'utf8')).toContain(`\n## ${chapter}\n`);
  });

  it("reports as unknown what the user may not see, with Google's reason", async () => {
    const explanation = "Request is prohibited by organization's policy.";
    const nothing = (): Promise<never> =>
      Promise.reject(new GoogleFailure('permanent', 'denied', { status: 403, explanation }));
    const { code, findings } = await findingsOf({
      facts: {
        state: nothing,
        billingEnabled: nothing,
        enabledServices: nothing,
        grantedPermissions: nothing,
        policy: nothing,
      },
    });
    expect(code).toBe(0);
    const unknown = findings.filter(({ state }) => state === 'unknown');
    for (const { detail } of unknown) expect(detail).toContain(explanation);
    expect(unknown.map(({ what }) => what)).toEqual(['project', 'billing', 'APIs', 'roles', 'organization policies']);
  });

  it('fails if it cannot check the quotas, as in a project without the API', async () => {
    const quotas = (): Promise<never> =>
      Promise.reject(new GoogleFailure('permanent', 'disabled', { status: 403, reason: 'SERVICE_DISABLED' }));
    const { code, findings } = await findingsOf({ compute: { quotas } });
    expect([code, missingOf(findings)]).toEqual([1, []]);
    expect(findings.find(({ state }) => state === 'unknown')?.command).toContain('enable compute.googleapis.com');
  });

  it('asks for the roles and policies of the runtime, and for that of an image in Artifact Registry', async () => {
    const image = `us-docker.pkg.dev/my-project/r/tutti@sha256:${'0'.repeat(64)}`;
    const { findings } = await findingsOf({
      engine: { config: () => Promise.resolve({ ...cloudRunConfig, deploy: { kind: 'image', image } }) },
      facts: {
        grantedPermissions: () => Promise.resolve(rolesOf(config).flatMap(({ permissions }) => permissions)),
        policy: (_project, name) =>
          Promise.resolve({ rules: /^(run|compute\.vm)/.test(name) ? [{ denyAll: true }] : [] }),
      },
    });
    expect(missingOf(findings).map(([, command]) => /roles\/.+|run\.\w+|vmExt/.exec(command ?? '')?.[0])).toEqual([
      'roles/iam.serviceAccountAdmin',
      'roles/run.admin',
      'roles/cloudscheduler.admin',
      'roles/artifactregistry.admin',
      'run.allowedVPCEgress',
      'run.allowedIngress',
    ]);
  });

  it('needs an address and a router only for pools that do not exist yet', async () => {
    const full = ['STATIC_ADDRESSES', 'ROUTERS'].map((metric) => ({ metric, limit: 8, usage: 8 }));
    const lacking = async (pools: readonly Machine[]): Promise<number> => {
      const { findings } = await findingsOf({
        engine: { config: () => Promise.resolve(cloudRunConfig) },
        compute: { quotas: () => Promise.resolve(full) },
        pools: { list: () => Promise.resolve(pools) },
      });
      return missingOf(findings).length;
    };
    const pools = planCluster(cloudRunConfig).nodes.map((node) => machine(poolNameOf(node), node.region));
    expect([await lacking([]), await lacking(pools)]).toEqual([4, 0]);
  });

  it('checks the quotas only for machines that do not exist yet', async () => {
    const quotas = (
      _project: string,
      region: string | null,
    ): Promise<{ metric: string; limit: number; usage: number }[]> =>
      Promise.resolve(region === 'us-east1' ? [{ metric: 'CPUS', limit: 8, usage: 8 }] : []);
    const without = await findingsOf({ compute: { quotas, machines: () => allOf([]) } });
    expect(missingOf(without.findings)).toEqual([
      [
        'quotas of us-east1',
        'gcloud quotas preferences create --project=my-project --service=compute.googleapis.com --quota-id=CPUS-per-project-region --preferred-value=10 --dimensions=region=us-east1 --email="$(gcloud config get account)"',
      ],
    ]);
    const its = machine('tutti-dev-us-east1-1', 'us-east1-b');
    const { findings } = await findingsOf({ compute: { quotas, machines: () => allOf([its]) } });
    expect(missingOf(findings)).toEqual([]);
    const unseen = await findingsOf({
      compute: { quotas, machines: () => Promise.resolve({ items: [], unreachable: ['us-east1-b'] }) },
    });
    expect(missingOf(unseen.findings)).toEqual([]);
    const unknown = unseen.findings.filter(({ state }) => state === 'unknown');
    expect(unknown.map(({ what, detail }) => [what, detail])).toEqual([
      ['quotas', expect.stringContaining('could not reach us-east1-b')],
    ]);
  });
});

describe('checkApis', () => {
  it('reports only the APIs as missing that up cannot enable itself', () => {
    expect(checkApis(inP, neededApis(inP)).detail).toBe('all 10 are enabled');
    const first = checkApis(inP, ['compute.googleapis.com', 'cloudresourcemanager.googleapis.com']);
    expect([first.state, first.command]).toEqual([
      'missing',
      'gcloud services enable serviceusage.googleapis.com --project=p',
    ]);
    const later = checkApis(
      inP,
      neededApis(inP).filter((name) => !name.startsWith('iap.')),
    );
    expect([later.state, later.detail]).toEqual(['ok', 'tutti cloud up will enable iap.googleapis.com']);
  });
});

describe('checkRoles', () => {
  it('names the role that contains a missing permission', () => {
    const granted = rolesOf(config)
      .flatMap(({ permissions }) => permissions)
      .filter((permission) => permission !== 'compute.firewalls.create');
    expect(checkRoles('p', rolesOf(config), granted)).toEqual([
      {
        what: 'roles/compute.securityAdmin',
        state: 'missing',
        detail: expect.stringContaining('you lack compute.firewalls.create') as string,
        command:
          'gcloud projects add-iam-policy-binding p --member="user:$(gcloud config get account)" --role=roles/compute.securityAdmin',
      },
    ]);
  });
});

describe('the quotas', () => {
  it('of a node cover its machine, addresses and disks', () => {
    expect(quotaNeedsOf(config, 2)).toEqual({
      CPUS: 4,
      INSTANCES: 2,
      IN_USE_ADDRESSES: 2,
      STATIC_ADDRESSES: 2,
      SSD_TOTAL_GB: 40,
    });
    const runtime = { kind: 'gce', machineType: 'n2-standard-8', dataDiskGib: 10, maxRunHours: 24 } as const;
    expect(quotaNeedsOf({ runtime }, 1).N2_CPUS).toBe(8);
    expect(quotaNeedsOf({ runtime: { ...runtime, machineType: 'e2-small' } }, 1).CPUS).toBe(2);
  });

  it('suffice up to the limit, and not beyond', () => {
    const quota = [{ metric: 'INSTANCES', limit: 5, usage: 3 }];
    expect(checkQuotas('p', 'r', quota, { INSTANCES: 2 })[0]!.state).toBe('ok');
    expect(checkQuotas('p', 'r', quota, { INSTANCES: 3 })[0]).toMatchObject({
      state: 'missing',
      detail: expect.stringMatching(/INSTANCES: .*3 more.*3 of 5/) as string,
    });
    expect(
      checkQuotas('p', null, [{ metric: 'CPUS_ALL_REGIONS', limit: 12, usage: 12 }], { CPUS_ALL_REGIONS: 6 })[0]!
        .command,
    ).toContain('--quota-id=CPUS-ALL-REGIONS-per-project --preferred-value=18');
  });
});

describe('the organization policies', () => {
  const judged = (name: string, rules: OrganizationPolicy['rules']): Diagnosis =>
    checkPolicies(inP, new Map([[name, { rules }]]))[0]!;

  it.each<[string, OrganizationPolicy['rules'], Diagnosis['state']]>([
    ['compute.vmExternalIpAccess', [{ allowAll: true }], 'ok'],
    ['compute.vmExternalIpAccess', [{ denyAll: true }], 'missing'],
    ['compute.vmExternalIpAccess', [{ values: { allowedValues: ['projects/p/zones/z/instances/i'] } }], 'missing'],
    ['compute.trustedImageProjects', [{ values: { allowedValues: ['is:projects/debian-cloud'] } }], 'missing'],
    ['compute.trustedImageProjects', [{ values: { allowedValues: ['projects/cos-cloud'] } }], 'ok'],
    ['iam.disableServiceAccountCreation', [{ enforce: true }], 'missing'],
    ['iam.disableServiceAccountCreation', [{ enforce: false }], 'ok'],
    ['iam.managed.disableServiceAccountCreation', [{ enforce: true }], 'missing'],
    ['compute.managed.vmExternalIpAccess', [{ enforce: true }], 'missing'],
    ['compute.managed.vmExternalIpAccess', [{ enforce: false }], 'ok'],
    ['gcp.resourceLocations', [{ values: { allowedValues: ['in:eu-locations'] } }], 'missing'],
    [
      'gcp.resourceLocations',
      [{ values: { allowedValues: ['in:us-locations', 'asia-east1', 'in:eu-locations'] } }],
      'unknown',
    ],
    [
      'gcp.resourceLocations',
      [{ values: { allowedValues: ['in:us-locations', 'in:asia-locations', 'in:europe-west1-locations'] } }],
      'ok',
    ],
    ['gcp.resourceLocations', [{ values: { allowedValues: config.regions } }], 'missing'],
    ['gcp.resourceLocations', [{ values: { deniedValues: ['in:asia-locations'] } }], 'missing'],
    ['gcp.resourceLocations', [{ denyAll: true }], 'missing'],
  ])('%s with %j is %s', (name, rules, state) => {
    const finding = judged(name, rules);
    expect(finding.state).toBe(state);
    if (state === 'missing') expect(finding.command).toBe(`gcloud org-policies reset ${name} --project=p`);
  });

  it.each([
    ['compute.managed.vmExternalIpAccess', /externalAddresses.*Cloud NAT/, { externalAddresses: false }],
    ['iam.managed.disableServiceAccountCreation', /serviceAccount/, { serviceAccount: 'a@p.iam.gserviceaccount.com' }],
  ] as const)('%s does not block a stack that follows its advice', (name, advice, changes) => {
    const rules = [{ enforce: true }];
    expect(judged(name, rules).detail).toMatch(advice);
    expect(checkPolicies({ ...inP, ...changes }, new Map([[name, { rules }]]))).toMatchObject([{ state: 'ok' }]);
  });
});
