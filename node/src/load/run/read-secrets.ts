import { readFile, realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { TuttiError } from '../../lib/errors.ts';
import { decodeLoosely } from '../../lib/text/decode-text.ts';
import type { CheckPlan } from '../validate/check-plan.ts';
import type { PlanFiles } from '../plan/plan-files.ts';
import type { Plan } from '../plan/plan.ts';
import type { Environment } from '../../settings/fields.ts';
import type { Settings } from '../../settings/schema.ts';
import { secretsIn, type SecretValues } from '../plan/secrets.ts';
import { withShownTarget } from './shown-target.ts';
import { requireCodeAllowed } from '../generator/code-permission.ts';

/**
 * Reads the secrets and environment variables that a plan uses. Rejects with NOT_SET_UP, and a message that names each
 * missing value and the setting that provides it. The `passed` values take precedence over those of this machine.
 * It also rejects if the plan has code that this machine does not allow, because code could read all of its secrets.
 */
export type ReadSecrets = (plan: Plan, passed?: SecretValues) => Promise<SecretValues>;

/** Checks a plan together with the values that its client has passed. */
export type CheckSubmission = (
  planText: string,
  fileName?: string,
  files?: PlanFiles,
  passed?: SecretValues,
) => Promise<Plan>;

interface SecretSources {
  readonly settings: Settings;
  readonly environment: Environment;
  /** Returns the name of this machine in error messages. */
  readonly machine: () => string;
  /** Whether the command has `--pass-env`, which is then the remedy for a missing variable. */
  readonly takesPassEnv?: boolean;
}

/** Returns whether a plan needs anything that `ReadSecrets` reads or checks. */
export const needsMachine = (plan: Plan): boolean => plan.code !== undefined || secretsIn(plan).length > 0;

export function secretReader(sources: SecretSources): ReadSecrets {
  return async (plan, passed = {}) => {
    requireCodeAllowed(plan, sources.settings.allowCode, sources.machine());
    const own = secretsIn(plan).filter((name) => passed[name] === undefined);
    return { ...(await readSecretValues(own, sources)), ...passed };
  };
}

/** Reads values by names such as `secret.password`. Rejects like `ReadSecrets`. */
export async function readSecretValues(names: readonly string[], sources: SecretSources): Promise<SecretValues> {
  const values: Record<string, string> = {};
  const problems: string[] = [];
  for (const name of names) {
    const key = name.slice(name.indexOf('.') + 1);
    const found = await (name.startsWith('env.') ? variable(key, sources) : secret(key, sources));
    if ('value' in found) values[name] = found.value;
    else problems.push(`the plan uses \${${name}}, but ${found.problem}`);
  }
  if (problems.length > 0) throw new TuttiError('NOT_SET_UP', `${sources.machine()}: ${problems.join('; ')}`);
  return values;
}

/**
 * Wraps a plan check so that it also rejects with NOT_SET_UP if this machine lacks a value that the plan reads, or
 * does not allow its code. The plan is then refused before any node sends a request.
 */
export function withSecretCheck(check: CheckPlan, readSecrets: ReadSecrets): CheckSubmission {
  return async (planText, fileName, files, passed) => {
    const checked = await check(planText, fileName, files);
    return needsMachine(checked) ? withShownTarget(checked, await readSecrets(checked, passed), passed) : checked;
  };
}

type Found = { readonly value: string } | { readonly problem: string };

async function variable(name: string, { settings, environment, takesPassEnv }: SecretSources): Promise<Found> {
  if (!settings.planEnvironment.includes(name)) {
    const { planEnvironmentDir: directory } = settings;
    if (directory !== null) return file(name, directory, 'PLAN_ENV_DIR', settings);
    if (takesPassEnv) {
      const first = environment[name] ? '' : `run \`export ${name}=...\`, and `;
      return { problem: `may read only the variables that you pass; ${first}add --pass-env ${name}` };
    }
    return { problem: `PLAN_ENV does not list ${name}; add it to let plans read it` };
  }
  const value = environment[name] ?? '';
  return value === '' ? { problem: `the environment variable ${name} is not set` } : { value };
}

async function secret(name: string, { settings }: SecretSources): Promise<Found> {
  const { planSecretsDir: directory } = settings;
  if (directory === null)
    return { problem: `PLAN_SECRETS_DIR is not set; set it to the folder that contains the file ${name}` };
  return file(name, directory, 'PLAN_SECRETS_DIR', settings);
}

async function file(name: string, directory: string, setting: string, settings: Settings): Promise<Found> {
  const path = join(directory, name);
  try {
    const own = await Promise.all(secretFilesOf(settings).map((each) => realpath(each).catch(() => each)));
    if (own.includes(await realpath(path)))
      return { problem: `the file ${name} in ${setting} is a secret of tutti itself, which plans must not read` };
    // Editors and `echo` end a file with a line break.
    const value = decodeLoosely(await readFile(path)).replace(/\r?\n$/, '');
    return value === '' ? { problem: `the file ${name} in ${setting} is empty` } : { value };
  } catch (error) {
    const { code = String(error) } = error as NodeJS.ErrnoException;
    const why = code === 'ENOENT' ? `has no file ${name}` : `has a file ${name} that cannot be read (${code})`;
    return { problem: `${setting} ${why}` };
  }
}

/** Lists the files with the secrets of tutti itself, which no plan may read. */
function secretFilesOf(settings: Settings): readonly string[] {
  const { secretFile, apiAuthTokenFile, tlsKeyFile, apiTlsKeyFile, consulTokenFile, clientKeyFile } = settings;
  const files = [secretFile, apiAuthTokenFile, tlsKeyFile, apiTlsKeyFile, consulTokenFile, clientKeyFile];
  return files.filter((file) => file !== null);
}
