import { expect, it } from 'vitest';
import { violations } from '../../../infra/policy/rules.ts';
import { rolesOf } from '../../../infra/src/cloud/doctor/rights.ts';
import { grantLines } from '../../../infra/src/cloud/run/invokers.ts';
import { definitionOf } from '../../../infra/src/cloud/stacks/flags.ts';
import type { StackConfig } from '../../../infra/src/config/schema.ts';
import { existingAccountNotes } from '../../../infra/src/existing-account.ts';
import { checkCloudPlan, provisionsOf } from '../../../infra/src/plan-file.ts';
import { allowedMsOf } from '../../../node/src/cli/temporary-cluster/cluster.ts';
import { planOf } from '../load/plan/a-plan.ts';
import { ofType, stackOf, three, valuesOf } from './stack.ts';

const audience = 'https://shop.example/*';
const serviceAccount = 'tests@my-project.iam.gserviceaccount.com';

const configWith = (set: readonly string[], more: object = {}): StackConfig =>
  definitionOf(
    { project: 'my-project', regions: 'us-east1', setting: [`PLAN_GOOGLE_AUDIENCES=${audience}`], set, ...more },
    'dev',
  ).config;

it.each([
  { values: {}, grants: 0, hasApi: false },
  { values: { signTokens: 'true' }, grants: 3, hasApi: true },
  { values: { signTokens: 'true', serviceAccount }, grants: 0, hasApi: true },
])('with $values, $grants accounts may sign, each only as itself', async ({ values, grants, hasApi }) => {
  const graph = await stackOf({ ...valuesOf(three), settings: `{"PLAN_GOOGLE_AUDIENCES":"${audience}"}`, ...values });
  const signing = graph.resources.filter(({ inputs }) => inputs.role === 'roles/iam.serviceAccountTokenCreator');
  expect(new Set(signing.map(({ inputs }) => inputs.member)).size).toBe(grants);
  for (const { type, name, inputs } of signing) {
    expect(type).toBe('gcp:serviceaccount/iAMMember:IAMMember');
    expect(`serviceAccount:${String(inputs.serviceAccountId).split('/').at(-1)}`).toBe(inputs.member);
    expect(violations({ type, name, props: inputs })).toEqual([]);
  }
  const apis = ofType(graph, 'projects/service:Service').map(({ inputs }) => inputs.service);
  expect(apis.includes('iamcredentials.googleapis.com')).toBe(hasApi);
  const machines = graph.resources.filter(({ type }) => type.endsWith(':Instance'));
  const waits = machines.map(({ inputs }) => JSON.stringify(inputs).includes('PLAN_GOOGLE_ROLE_WAIT_SECS=600'));
  expect(waits).toEqual([hasApi, hasApi, hasApi]);
});

it('refuses a plan with selfSigned unless the stack signs tokens', async () => {
  const text = `version: '1.0'
config: { baseUrl: 'https://shop.example', duration: 1s, auth: { type: google, audience: '${audience}', selfSigned: true } }
load: { model: rps, target: 1 }
scenarios: [{ name: visit, steps: [{ request: { path: / } }] }]`;
  const loaded = { displayName: 'plan.yaml', folder: '.', text, plan: planOf(text), credentials: {} };
  const check = (config: StackConfig): Promise<unknown> => checkCloudPlan(loaded, provisionsOf(config), [], null);
  await expect(check(configWith([]))).rejects.toThrow('--set signTokens=true');
  await expect(check(configWith([], { setting: [] }))).rejects.toThrow(`PLAN_GOOGLE_AUDIENCES='${audience}'`);
  await expect(check(configWith(['signTokens=true']))).resolves.toBeDefined();
  expect(allowedMsOf(loaded.plan) - allowedMsOf(planOf(text.replace(', selfSigned: true', '')))).toBe(600_000);
});

it('says which roles are left to the user, and checks the right to grant the others', () => {
  const signs = configWith(['signTokens=true']);
  expect(grantLines(signs).at(-1)).toMatch(/gcloud iap web .*--role=roles\/iap.httpsResourceAccessor$/);
  expect(existingAccountNotes({ ...signs, serviceAccount }, {}).join()).toContain('TokenCreator on itself');
  const mayGrant = (config: StackConfig): boolean =>
    rolesOf(config).some(({ permissions }) => permissions.includes('iam.serviceAccounts.setIamPolicy'));
  expect([mayGrant(configWith([])), mayGrant(signs)]).toEqual([false, true]);
});
