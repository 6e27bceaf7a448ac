import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { homedir, hostname } from 'node:os';
import { TuttiError } from '../../lib/errors.ts';
import { isLoopback } from '../../lib/net/loopback.ts';
import { generatorsFor } from '../../lib/process/container.ts';
import type { LoadedPlan } from '../../load/editing.ts';
import { isOutside, normalized } from '../../load/plan/plan-files.ts';
import type { Plan } from '../../load/plan/plan.ts';
import { regionsNamedIn } from '../../load/plan/schedules.ts';
import { secretsIn, withBaseUrl, withSecrets } from '../../load/plan/secrets.ts';
import { isSecretName } from '../../load/syntax/template.ts';
import { neededMemoryBytes } from '../../load/running.ts';
import { readOtlpSettings } from '../../settings/outputs.ts';
import { readSettings } from '../../settings/read.ts';
import { nodeImageName } from '../temporary-cluster/node-image.ts';
import { pemProblems, readFiles, readVariables, valuesByName } from '../temporary-cluster/node-values.ts';
import { allowsCode, isFileSetting, settingKinds } from '../temporary-cluster/setting-kinds.ts';
import type { KubeOptions } from './options.ts';
import type { JobSpec, Texts, Toleration } from './objects.ts';

const mib = 2 ** 20;

/**
 * Describes the Job for a plan, and reads its secrets. Throws SETTINGS_INVALID with all that would keep the plan from
 * running in such pods. No message shows the value of a secret.
 */
export function jobSpecOf({ plan, text, files }: LoadedPlan, options: KubeOptions, credentials: Texts = {}): JobSpec {
  const { nodes, cpu, cpuLimit, imagePullSecret, serviceAccount } = options;
  const problems: string[] = [];
  const values = readValues(options, credentials, problems);
  const generators = Number(values.settings.GENERATORS ?? generatorsFor(cpu));
  const neededMib = Math.ceil(neededMemoryBytes(generators, plan, nodes) / mib);
  // The estimate is a lower bound, and GKE Autopilot raises anything below 1 GiB for each core.
  const { memory: memoryMib = Math.ceil(Math.max(cpu * 1024, 4 * neededMib) / 256) * 256 } = options;
  if (memoryMib < neededMib)
    problems.push(
      `--memory: the run would exceed ${memoryMib}Mi, and its pods would be killed; give at least ${neededMib}Mi`,
    );
  if (cpuLimit !== undefined && cpuLimit < cpu) problems.push(`--cpu-limit: must be at least --cpu, which is ${cpu}`);
  const pods = {
    nodes,
    cpu,
    cpuLimit,
    memoryMib,
    generators,
    image: options.image ?? nodeImageName,
    imagePullSecret,
    serviceAccount,
    labels: pairsOf('--label', options.label, problems),
    annotations: pairsOf('--annotation', options.annotation, problems),
    nodeSelector: pairsOf('--node-selector', options.nodeSelector, problems),
    tolerations: (options.toleration ?? []).flatMap((each) => tolerationOf(each, problems)),
  };
  if (problems.length === 0) problems.push(...planProblems(plan, values));
  if (problems.length > 0) throw new TuttiError('SETTINGS_INVALID', problems.join('\n'));
  const { otlp } = readSettings(values.settings);
  if (otlp) readOtlpSettings(values.settings);
  // The target may come from a variable, and the result of another target must not pass for this one's.
  const digest = digestOf([text, files, pods, targetOf(plan, values)?.origin]);
  return {
    ...pods,
    // The same command finds its Job again, while a colleague who runs the same plan gets another.
    name: options.name ?? `tutti-${digestOf([digest, hostname(), homedir(), process.cwd()])}`,
    digest,
    values,
    pushesMetrics: otlp,
    ttlMs: options.ttl,
    limitsEvictions: nodes >= 3,
    isOnGke: false,
    regions: regionsNamedIn(plan),
    largeFiles: (plan.largeFiles ?? []).map(({ path, bytes, sha256 }) => ({ path: normalized(path), bytes, sha256 })),
  };
}

const digestOf = (value: unknown): string =>
  createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 8);

function readValues(options: KubeOptions, credentials: Texts, problems: string[]): JobSpec['values'] {
  const { env = [], setting = [] } = options;
  const secrets = pairsOf('--secret', options.secret, problems, 'NAME=FILE');
  if (!Object.keys(secrets).every((name) => isSecretName(`secret.${name}`)))
    problems.push('--secret: a name may have only letters, digits, _ and -');
  // What names no file may be the secret itself, so no message repeats it.
  const secretFiles = Object.fromEntries(Object.entries(secrets).filter(([, file]) => existsSync(file)));
  for (const name of Object.keys(secrets).filter((each) => !(each in secretFiles)))
    problems.push(`--secret ${name}: there is no such file; give a path, or export the value and use --env`);
  const names = env.filter((name) => isSecretName(`env.${name}`));
  if (names.length < env.length)
    problems.push('--env: expected only the name of a variable; set its value in the environment');
  const paths: Record<string, string> = {};
  const settings: Record<string, string> = options.allowCode ? { PLAN_ALLOW_CODE: 'true' } : {};
  for (const text of setting) {
    const [, name, written] = /^([A-Z][A-Z_]*)(?:=(.*))?$/s.exec(text) ?? [];
    const value = written ?? process.env[name ?? ''] ?? '';
    if (name === undefined) problems.push('--setting: expected NAME=VALUE, or only NAME');
    else if (!settingKinds.has(name) && name !== 'CLUSTER_TIMINGS')
      problems.push(`--setting: the pods do not accept ${name}; see docs/guides/kubernetes.md`);
    else if (value === '') problems.push(`--setting: ${name} has no value; write ${name}=VALUE, or export it`);
    else (isFileSetting(name) ? paths : settings)[name] = value;
  }
  const files = readFiles('--setting', paths, '.', problems);
  problems.push(...pemProblems(files));
  return {
    secrets: readFiles('--secret', secretFiles, '.', problems),
    env: { ...readVariables('--env', names, problems), ...credentials },
    settings,
    files,
  };
}

function planProblems(plan: Plan, values: JobSpec['values']): readonly string[] {
  const given = valuesByName(values);
  const problems = secretsIn(plan).flatMap((name) => {
    const [kind, key = ''] = name.split('.');
    return name in given
      ? []
      : `the plan uses \${${name}}; add ${kind === 'env' ? `--env ${key}` : `--secret ${key}=FILE`}`;
  });
  for (const { path } of plan.largeFiles ?? [])
    if (isOutside(path)) problems.push(`${path} is large and outside the folder of the plan; move it into that folder`);
  if (plan.code !== undefined && !allowsCode(values.settings))
    problems.push('the plan has code; if you trust it, add --allow-code');
  const isDiverted = plan.proxy !== undefined || plan.resolve != null;
  if (!isDiverted && isLoopback(targetOf(plan, values)?.hostname ?? ''))
    problems.push('the target would be each pod itself; name its service: --base-url http://SERVICE.NAMESPACE:PORT');
  const { googleProject, prometheus } = plan.monitoring ?? {};
  if (googleProject !== undefined && !readSettings(values.settings).googleProjects.includes(googleProject))
    problems.push(
      `the plan reads the metrics of ${googleProject}; add --setting PLAN_GOOGLE_PROJECTS=${googleProject}, and a --service-account that has roles/monitoring.viewer there`,
    );
  if (prometheus !== undefined && !isDiverted && isLoopback(URL.parse(withSecrets(prometheus, given))?.hostname ?? ''))
    problems.push('monitoring.prometheus would be each pod itself; name its service: http://SERVICE.NAMESPACE:9090');
  return problems;
}

function targetOf(plan: Plan, values: JobSpec['values']): URL | null {
  const filled = withBaseUrl(plan, valuesByName(values));
  return filled.ok ? URL.parse(filled.value.baseUrl) : null;
}

function pairsOf(flag: string, texts: readonly string[] | undefined, problems: string[], form = 'KEY=VALUE'): Texts {
  const pairs = (texts ?? []).flatMap((text) => {
    const at = text.indexOf('=');
    if (at > 0) return [[text.slice(0, at), text.slice(at + 1)] as const];
    problems.push(`${flag}: expected ${form}`);
    return [];
  });
  return Object.fromEntries(pairs);
}

/** Reads a taint as `kubectl taint` writes it. */
function tolerationOf(text: string, problems: string[]): readonly Toleration[] {
  const [, key, value, effect] =
    /^([^=:]+)(?:=([^:]*))?(?::(NoSchedule|PreferNoSchedule|NoExecute))?$/.exec(text) ?? [];
  if (key !== undefined) return [{ key, operator: value === undefined ? 'Exists' : 'Equal', value, effect }];
  problems.push('--toleration: expected KEY[=VALUE][:EFFECT], such as dedicated=load:NoSchedule');
  return [];
}
