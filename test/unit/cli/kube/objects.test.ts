import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { parse } from 'yaml';
import { addKubeCommand } from '../../../../node/src/cli/kube/command.ts';
import { jobSpecOf } from '../../../../node/src/cli/kube/job-spec.ts';
import { dependentsOf, type JobSpec, previewOf } from '../../../../node/src/cli/kube/objects.ts';
import type { KubeOptions } from '../../../../node/src/cli/kube/options.ts';
import { roleRules } from '../../../../node/src/cli/kube/rights.ts';
import { loadPlanOrUrl } from '../../../../node/src/cli/plan/plan-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'tutti-kube-'));
const archive = Buffer.alloc(2_500_000, 'package');
afterAll(() => rmSync(folder, { recursive: true }));
afterEach(() => void vi.unstubAllEnvs());

async function specOf(flags: string, path = '/', top = ''): Promise<JobSpec> {
  const program = new Command().exitOverride().configureOutput({ writeErr: () => undefined });
  addKubeCommand(program);
  const run = program.commands[0]!.commands[0]!;
  const [url] = run.parseOptions(flags.split(' ')).operands.filter((word) => word.startsWith('http:'));
  const file = join(folder, 'plan.yaml');
  writeFileSync(
    file,
    `version: "1.0"
config: { baseUrl: "http://shop", duration: 1m }
load: { model: rps, target: 5 }
scenarios: [{ name: a, steps: [{ request: { method: GET, path: "${path}" } }] }]
${top}`,
  );
  const options = run.opts<KubeOptions>();
  const loaded = await loadPlanOrUrl(url ?? file, options);
  return jobSpecOf(loaded, options, loaded.credentials);
}

describe('the objects of tutti kube run', () => {
  it('have the password for a URL among their secrets', async () => {
    const spec = await specOf('http://shop -u ann:zebra');
    expect(spec.values.env).toEqual({ TARGET_PASSWORD: 'zebra' });
    expect(JSON.stringify(previewOf(spec, archive, 'load'))).not.toMatch(/zebra|emVicmE/);
  });

  it('have what the flags ask for', async () => {
    const spec = await specOf(
      '--nodes 20 --cpu 2500m --cpu-limit 4 --memory 1.5Gi --image own/node --image-pull-secret login --service-account load ' +
        '--label sidecar.istio.io/inject=true --annotation a=b=c --node-selector pool=load --toleration x=y:NoSchedule --toleration z',
    );
    const resources = { requests: { cpu: '2.5', memory: '1536Mi' }, limits: { cpu: '4', memory: '1536Mi' } };
    const template = {
      metadata: { labels: { 'sidecar.istio.io/inject': 'true' }, annotations: { a: 'b=c' } },
      spec: {
        serviceAccountName: 'load',
        imagePullSecrets: [{ name: 'login' }],
        nodeSelector: { pool: 'load' },
        tolerations: [
          { key: 'x', operator: 'Equal', value: 'y', effect: 'NoSchedule' },
          { key: 'z', operator: 'Exists' },
        ],
        containers: [{ image: 'own/node', resources }],
      },
    };
    expect(previewOf(spec, archive, 'load')[0]).toMatchObject({
      metadata: { namespace: 'load' },
      spec: { parallelism: 20, template },
    });
  });

  it.each([
    ['pool=load', true],
    ['cloud.google.com/compute-class=Scale-Out', true],
    ['cloud.google.com/compute-class=my-class', false],
    ['cloud.google.com/gke-spot=true', false],
  ])('resist autoscalers on machines with %s, within the limits of Autopilot', async (selector, isExtended) => {
    const spec = { ...(await specOf(`--node-selector ${selector}`)), isOnGke: true };
    const job = JSON.stringify(previewOf(spec, archive, undefined)[0]);
    expect(job).toContain('"karpenter.sh/do-not-disrupt":"true"');
    expect(job.includes('"cluster-autoscaler.kubernetes.io/safe-to-evict":"false"')).toBe(isExtended);
    expect(job).not.toMatch(/affinity/i);
  });

  it('spread the pods over machines and zones, and count on labels of zones only on GKE', async () => {
    const spec = await specOf('');
    const placementOf = (isOnGke: boolean): unknown =>
      JSON.stringify(previewOf({ ...spec, isOnGke }, archive, undefined)).match(
        /topologySpreadConstraints|podAntiAffinity|(?<="topologyKey":"[\w.]+\/)\w+/g,
      );
    expect(placementOf(false)).toEqual(['topologySpreadConstraints', 'hostname', 'podAntiAffinity', 'zone']);
    expect(placementOf(true)).toEqual(['topologySpreadConstraints', 'hostname', 'zone']);
  });

  it('hold a secret only in the Secret, and not at all in a preview', async () => {
    vi.stubEnv('TOKEN', 'swordfish');
    const spec = await specOf('--env TOKEN', '/${env.TOKEN}');
    const hasSecret = (object: object): boolean =>
      new RegExp(`swordfish|${btoa('swordfish')}`).test(JSON.stringify(object));
    const created = dependentsOf(spec, archive, { ca: '', cert: '', key: '', token: '' }, { uid: 'uid' });
    expect(created.filter(hasSecret).map(({ kind }) => kind)).toEqual(['Secret']);
    expect(previewOf(spec, archive, undefined).filter(hasSecret)).toEqual([]);
  });

  it('have the same name only for the same test', async () => {
    const { name } = await specOf('');
    expect((await specOf('--open --out a.html')).name).toBe(name);
    for (const flags of ['--rate 6', '--nodes 4']) expect((await specOf(flags)).name).not.toBe(name);
  });

  it('read the metrics only of a listed project, and not from themselves', async () => {
    const google = 'monitoring: { googleProject: shop-project, cloudRun: shop }';
    const flag = '--setting PLAN_GOOGLE_PROJECTS=shop-project';
    await expect(specOf('', '/', google)).rejects.toThrow(`add ${flag},`);
    await expect(specOf(flag, '/', google)).resolves.toBeDefined();
    const local = "monitoring: { prometheus: 'http://localhost:9090' }\nmetrics: { up: { query: up } }";
    await expect(specOf('', '/', local)).rejects.toThrow('monitoring.prometheus would be each pod itself');
  });

  it('allow code only with --allow-code', async () => {
    writeFileSync(join(folder, 'helpers.ts'), 'export const sign = () => 1;');
    await expect(specOf('', '/', 'code: helpers.ts')).rejects.toThrow('add --allow-code');
    expect((await specOf('--allow-code', '/', 'code: helpers.ts')).values.settings).toEqual({
      PLAN_ALLOW_CODE: 'true',
    });
  });

  it.each([
    ['--memory 100Mi', '/', /would exceed 100Mi.*at least \d+Mi/],
    ['--memory 256Mi --nodes 1 --users 100000', '/', 'would exceed 256Mi'],
    ['--memory 512', '/', 'such as 512Mi'],
    ['--nodes 0', '/', 'from 1 to 100'],
    ['--cpu 2 --cpu-limit 1', '/', 'at least --cpu'],
    ['--toleration a:Never', '/', 'KEY[=VALUE][:EFFECT]'],
    ['--env TOKEN=swordfish', '/', /^--env: expected only the name[^=]*$/],
    ['--secret KEY=swordfish', '/', /^(?!.*swordfish).*no such file/s],
    ['--setting CLUSTER_INSECURE=true', '/', 'do not accept CLUSTER_INSECURE'],
    ['--setting GENERATORS=many', '/', 'GENERATORS'],
    ['--base-url http://localhost:8080', '/', 'each pod itself'],
    ['', '/${secret.KEY}', 'add --secret KEY=FILE'],
  ])('are refused for "%s" and the path %s', async (flags, path, message) => {
    await expect(specOf(flags, path)).rejects.toThrow(message);
  });
});

it('the example Role grants exactly the rights that the command checks', () => {
  expect(parse(readFileSync('examples/deploy/kube-role.yaml', 'utf8'))).toHaveProperty('rules', roleRules);
});
