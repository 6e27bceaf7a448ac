import { writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { violations } from '../../../infra/policy/rules.ts';
import { upload } from '../../../infra/src/cloud/commands/upload.ts';
import { monitoringFindings } from '../../../infra/src/cloud/doctor/monitoring.ts';
import { definitionOf } from '../../../infra/src/cloud/stacks/flags.ts';
import { StackMachines } from '../../../infra/src/operations/wake/machines.ts';
import { makeTimeFor } from '../../../infra/src/operations/wake/time-limit.ts';
import type { StackConfig } from '../../../infra/src/config/schema.ts';
import { existingAccountNotes } from '../../../infra/src/existing-account.ts';
import { loadStackPlan } from '../../../infra/src/plan-file.ts';
import { timeLimitWarnings } from '../../../infra/src/plan-limits.ts';
import { maxRunSecs } from '../../../infra/src/plan/runtime.ts';
import { inTermsOfArguments } from '../../../infra/src/inputs.ts';
import { allowedMsOf } from '../../../node/src/cli/temporary-cluster/cluster.ts';
import { timeLimitWarnings as leaderWarnings } from '../../../node/src/server/plan-source/plan-submitter.ts';
import { fakeContext, FakeStorage } from '../../support/cloud/fake-context.ts';
import { stackOutputs } from '../../support/cloud/outputs.ts';
import { planOf } from '../load/plan/a-plan.ts';
import { own, planFile, planText, start, storage, useFakeProject } from './cloud/fake-project.ts';
import type { Graph } from './mock-engine.ts';
import { isMadeBefore, stackOf, three, valuesOf } from './stack.ts';

const minuteMs = 60_000;
const serviceAccount = 'tests@my-project.iam.gserviceaccount.com';
/** The load takes ten minutes. */
const monitoredText = `${planText}monitoring: { googleProject: shop-project, cloudRun: shop, delay: 30m }\n`;

const configWith = (...set: readonly string[]): StackConfig =>
  definitionOf({ project: 'my-project', regions: 'us-east1', set }, 'dev').config;

describe.each(['gce', 'cloudrun'])('on %s, tutti:monitoredProjects', (kind) => {
  const graphWith = (values: Record<string, string>): Promise<Graph> =>
    stackOf(
      { ...valuesOf(three), runtime: JSON.stringify({ kind }), deploy: '{"kind":"bundle"}', ...values },
      { functions: { 'gcp:compute/getNetworks:getNetworks': { networks: [] } } },
    );
  const grantsIn = ({ resources }: Graph): Graph['resources'] =>
    resources.filter(({ inputs }) => inputs.role === 'roles/monitoring.viewer');
  const nodesIn = ({ resources }: Graph): Graph['resources'] =>
    resources.filter(({ type }) => /:(Instance|WorkerPool)$/.test(type));
  const monitoredProjects = '["shop-project","my-project","shop-project"]';

  it('lets only the nodes read each project, before they start', async () => {
    const graph = await graphWith({ monitoredProjects });
    const grants = grantsIn(graph);
    expect(new Set(grants.map(({ inputs }) => `${String(inputs.member)} ${String(inputs.project)}`)).size).toBe(6);
    expect(grants.flatMap(({ type, name, inputs }) => violations({ type, name, props: inputs }))).toEqual([]);
    isMadeBefore(grants, nodesIn(graph));
    for (const { inputs } of nodesIn(graph)) {
      const text = JSON.stringify(inputs).replaceAll('","value":"', '=');
      expect(text).toMatch(/PLAN_GOOGLE_PROJECTS=my-project,shop-project\W.*PLAN_GOOGLE_ROLE_WAIT_SECS=600\W/);
      const own = grants.filter(({ inputs: { member } }) => text.includes(String(member).split(':')[1]!));
      expect(own.map((grant) => grant.inputs.project)).toEqual(['my-project', 'shop-project']);
    }
    expect(graph.outputs.monitoredProjects).toEqual(['my-project', 'shop-project']);
  });

  it('grants an existing account nothing, since a destroy would revoke it', async () => {
    const graph = await graphWith({ monitoredProjects, serviceAccount });
    expect([grantsIn(graph), JSON.stringify(nodesIn(graph))]).toEqual([[], expect.stringContaining('shop-project')]);
  });

  it.each([{}, { monitoredProjects: '[]' }])('leaves no trace with %j', async (values) => {
    expect(JSON.stringify(await graphWith(values))).not.toMatch(/PLAN_GOOGLE|monitoring\.viewer|monitoredProjects/);
  });
});

it.each([
  ['monitoredProjects=shop-project', "must be a list; run `pulumi config set --path 'tutti:monitoredProjects[0]'"],
  ['monitoredProjects=[123456789012]', 'tutti:monitoredProjects[0]: must be the id of a project'],
  ['monitoredProjects=["a-project,b-project"]', 'must be the id of a project'],
  ['settings.PLAN_GOOGLE_PROJECTS=shop-project', 'list the projects in tutti:monitoredProjects'],
  ['settings.PLAN_GOOGLE_ROLE_WAIT_SECS=3600', 'the nodes wait for their roles'],
])('refuses %s', (text, message) => expect(() => configWith(text)).toThrow(message));

it('checks the right to grant the role in another project, or else leaves the role to the user', async () => {
  const config = configWith('monitoredProjects=["my-project","shop-project","third-project"]');
  const grantedPermissions = (project: string, asked: readonly string[]): Promise<readonly string[]> =>
    Promise.resolve(project === 'shop-project' ? [] : asked);
  const { context } = fakeContext({ facts: { grantedPermissions } });
  expect(await monitoringFindings(context, config)).toMatchObject([
    { state: 'missing', command: expect.stringMatching(/ shop-project .*projectIamAdmin$/) as string },
    { state: 'ok' },
  ]);
  expect(await monitoringFindings(context, { ...config, serviceAccount })).toEqual([]);
  expect(existingAccountNotes({ ...config, serviceAccount }, {}).join()).toContain(
    'viewer on the project shop-project',
  );
});

describe('a plan that reads a project', () => {
  useFakeProject();

  it('is refused unless the stack lists it', async () => {
    writeFileSync(planFile, monitoredText);
    const load = (projects: string): Promise<unknown> =>
      loadStackPlan({ ...configWith(`monitoredProjects=${projects}`), plan: planFile });
    const message = await load('["my-project"]').then(String, String);
    expect(message).toContain("`pulumi config set --path 'tutti:monitoredProjects[1]' shop-project`");
    expect(inTermsOfArguments(message)).toMatch(/; set monitoredProjects\[1\] to shop-project$/);
    await expect(load(/--set 'monitoredProjects=(.*)'/.exec(message)![1]!)).resolves.not.toBeNull();

    const uploadTo = (monitoredProjects?: string[]): Promise<number> => {
      const outputs = (): Promise<typeof stackOutputs> => Promise.resolve({ ...stackOutputs, monitoredProjects });
      return upload.run(fakeContext({ storage, engine: { outputs } }).context, [planFile], { timeout: '300' });
    };
    await expect(uploadTo()).rejects.toThrow('may not read the metrics of shop-project');
    expect(storage.objects.size).toBe(0);
    expect(await uploadTo(['shop-project'])).toBe(0);
  });

  it('gets its project and its time from tutti cloud run, unless the user lists others', async () => {
    writeFileSync(planFile, monitoredText);
    await expect(start({}, { set: ['monitoredProjects=[]'] }).code).rejects.toThrow('may not read the metrics');
    const denied = (project: string, asked: readonly string[]): Promise<readonly string[]> =>
      Promise.resolve(project === 'shop-project' ? [] : asked);
    await expect(start({ facts: { grantedPermissions: denied } }).code).rejects.toThrow('nothing was created');
    let config: StackConfig | undefined;
    const save = own.save.bind(own);
    own.save = (definition, state) => {
      ({ config } = definition);
      save(definition, state);
    };
    const { code, progress } = start();
    expect([await code, config?.monitoredProjects]).toEqual([0, ['shop-project']]);
    expect(maxRunSecs(config!.runtime) / 60).toBeGreaterThan(10 + 10 + 30 + 20);
    expect(progress).toContainEqual(
      expect.stringContaining('grants the nodes roles/monitoring.viewer on shop-project'),
    );
  });

  it('is refused by tutti cloud run if its Prometheus is on this machine', async () => {
    const monitoring = "monitoring: { prometheus: 'http://localhost:9090' }\nmetrics: { up: { query: up } }\n";
    writeFileSync(planFile, planText + monitoring);
    await expect(start().code).rejects.toThrow('the host in monitoring.prometheus is a local address');
  });
});

it('allows for the role and for the delay', () => {
  const [plain, monitored] = [planOf(planText), planOf(monitoredText)];
  expect((allowedMsOf(monitored) - allowedMsOf(plain)) / minuteMs).toBe(10 + 30);
  const { runtime } = configWith('runtime.maxRunMinutes=30');
  for (const [plan, count] of [
    [plain, 0],
    [monitored, 1],
  ] as const) {
    expect(timeLimitWarnings(plan, runtime)).toHaveLength(count);
    expect(leaderWarnings({ stopsAtUnixMs: 30 * minuteMs }, plan, 0)).toHaveLength(count);
  }
});

const busy = { id: 'run-1', unixMs: 0, stage: '', figures: [] };

it.each<[object | null, number, number, RegExp]>([
  [{ googleProjects: ['shop-project'] }, 1, 0, /^$/],
  [null, 1, 0, /^$/],
  [{ googleProjects: ['shop-project'] }, 23.5, 3, /time limit in 30m.*; restarting/],
  [{ googleProjects: ['my-project'] }, 0, 3, /before tutti:monitoredProjects listed shop-project; restarting/],
  [{}, 1, 3, /before tutti:monitoredProjects listed shop-project; restarting/],
  [{ run: busy }, 1, 0, /^warning: .*tutti cloud roll --no-up; .*run-1 is in progress/],
])('if the leader shows %j at hour %d, an upload restarts %d machines', async (shown, hours, stops, printed) => {
  const storage = new FakeStorage();
  if (shown !== null) storage.put('my-live', 'progress.json', JSON.stringify({ format: 26, run: null, ...shown }));
  const { context, done, progress } = fakeContext({ storage });
  await context.pause(hours * 60 * minuteMs);
  const stack = { ...stackOutputs, plan: 'gs://my-config/plan.yaml' };
  await makeTimeFor(
    new StackMachines({ ...context, progress: context.printer.progress }, stack),
    planOf(monitoredText),
  );
  expect([done.length, progress.join('\n')]).toEqual([stops, expect.stringMatching(printed)]);
});
