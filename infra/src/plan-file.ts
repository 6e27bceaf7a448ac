import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { loadPlan } from '../../node/src/cli/plan/plan-file.ts';
import type { PlanOverrides } from '../../node/src/cli/plan/plan-overrides.ts';
import type { PlanPayload } from '../../node/src/integrations/google/secrets/plan-payload.ts';
import { decodeUnicode } from '../../node/src/lib/text/decode-unicode.ts';
import { TuttiError } from '../../node/src/lib/errors.ts';
import { isOutside, normalized } from '../../node/src/load/plan/files/plan-files.ts';
import type { Plan } from '../../node/src/load/plan/plan.ts';
import { secretsIn } from '../../node/src/load/plan/secrets.ts';
import { StackConfigError } from './config/parse.ts';
import { type Egress, egressOf } from './plan/egress.ts';

/** A checked plan, with everything that goes into the config bucket for it. */
export interface DeployedPlan {
  readonly text: string;
  readonly plan: Plan;
  readonly egress: Egress;
  /** The files must be in the bucket before the plan, which starts as soon as it is there. */
  readonly files: readonly { readonly object: string; readonly location: string; readonly sha256: string }[];
}

/** Where the values come from that plans read as `${secret.NAME}` and `${env.NAME}`. */
export interface PlanValueSources {
  /** The path of a file for each name. */
  readonly secrets: Readonly<Record<string, string>>;
  readonly env: readonly string[];
}

/** The objects that the stack itself keeps in the config bucket. */
const ownObjects = /^(plan\.yaml|founders\.txt|bundle-[0-9a-f]{64}\.tar\.gz)$/;
/** The size limit of a secret in Secret Manager. */
const maxSecretBytes = 65_536;

/** Lists the values as plans name them, such as `secret.KEY`. */
export const planValueNames = ({ secrets, env }: PlanValueSources): string[] => [
  ...Object.keys(secrets).map((name) => `secret.${name}`),
  ...env.map((name) => `env.${name}`),
];

/**
 * Reads and checks a plan and its files for nodes that have the values `given`. Rejects with PLAN_INVALID, also if the
 * plan would run on this machine but not on the nodes.
 */
export async function loadCloudPlan(
  path: string,
  given: readonly string[],
  overrides: PlanOverrides = {},
): Promise<DeployedPlan> {
  const { displayName, files = {}, plan, text } = await loadPlan(path, overrides);
  const problems = [
    ...Object.keys(files).flatMap(fileProblem),
    ...secretsIn(plan).flatMap((name) => (given.includes(name) ? [] : [valueProblem(name)])),
  ];
  if (problems.length > 0)
    throw new TuttiError('PLAN_INVALID', problems.map((problem) => `${displayName}: ${problem}`).join('\n'));
  const objects = Object.entries(files).map(([name, file]) => ({
    object: normalized(name),
    location: resolve(path === '/dev/stdin' ? '.' : dirname(path), name),
    sha256: typeof file === 'string' ? createHash('sha256').update(file, 'base64').digest('hex') : file.sha256,
  }));
  const unique = new Map(objects.map((file) => [file.object, file]));
  return { text, plan, egress: egressOf(plan), files: [...unique.values()] };
}

function fileProblem(name: string): readonly string[] {
  if (isOutside(name))
    return [`nodes cannot read ${name}, which is outside the folder of the plan; put it into that folder or below it`];
  return ownObjects.test(normalized(name))
    ? [`the stack has an object of its own called ${name}; rename the file`]
    : [];
}

function valueProblem(name: string): string {
  const [kind, key] = name.split('.');
  const remedy = kind === 'env' ? `--env ${key} (tutti:env)` : `--secret ${key}=FILE (tutti:secrets)`;
  return `the nodes have no value for \${${name}}; create the stack with ${remedy}`;
}

/** Loads a stack's plan, if it has one. A path is relative to the current folder. Rejects with StackConfigError. */
export async function loadStackPlan(
  config: PlanValueSources & { readonly plan?: string | null | undefined },
): Promise<DeployedPlan | null> {
  if (typeof config.plan !== 'string') return null;
  try {
    return await loadCloudPlan(config.plan, planValueNames(config));
  } catch (thrown) {
    const { code, message } = TuttiError.from(thrown);
    throw code === 'PLAN_INVALID' ? new StackConfigError([`tutti:plan: ${message}`]) : thrown;
  }
}

/** Reads the values for plans from files relative to `folder`, and from the environment. Throws StackConfigError. */
export function readPlanValues({ secrets, env }: PlanValueSources, folder = '.'): PlanPayload {
  const problems: string[] = [];
  const values = { secrets: {} as Record<string, string>, env: {} as Record<string, string> };
  for (const [name, file] of Object.entries(secrets)) {
    try {
      values.secrets[name] = readSecret(resolve(folder, file));
    } catch (thrown) {
      problems.push(`tutti:secrets.${name}: cannot use ${file}: ${(thrown as Error).message}`);
    }
  }
  for (const name of env) {
    const value = process.env[name];
    if (value === undefined || value === '')
      problems.push(`tutti:env: ${name} is not set; run \`export ${name}=...\` first`);
    else values.env[name] = value;
  }
  const bytes = Buffer.byteLength(JSON.stringify(values));
  if (bytes > maxSecretBytes)
    problems.push(`tutti:secrets, tutti:env: have ${bytes} bytes together, but may have at most ${maxSecretBytes}`);
  if (problems.length > 0) throw new StackConfigError(problems);
  return values;
}

function readSecret(path: string): string {
  const found = statSync(path);
  // Pulumi reads it again in another process, which a pipe does not allow.
  if (!found.isFile()) throw new Error('it is not a regular file');
  if (found.size === 0 || found.size > maxSecretBytes)
    throw new Error(`it has ${found.size} bytes; a secret must have 1 to ${maxSecretBytes}`);
  return decodeUnicode(readFileSync(path));
}
