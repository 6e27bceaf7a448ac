import type { Command } from 'commander';
import { TuttiError } from '../../lib/errors.ts';
import type { Plan } from '../../load/plan/plan.ts';
import { secretsIn } from '../../load/plan/secrets.ts';
import { isSecretName } from '../../load/syntax/template.ts';
import type { ReadSecrets } from '../../load/running.ts';
import type { Settings } from '../../settings/schema.ts';
import { printNote } from '../output.ts';

export interface PassEnvOptions {
  readonly passEnv?: readonly string[];
}

/** Environment variables for one run, by name. */
export type PassedEnv = Readonly<Record<string, string>>;

export const addPassEnvOption = (command: Command): Command =>
  command.option(
    '--pass-env <names>',
    'let the plan read these environment variables as ${env.NAME}, for this run only: NAME[,NAME...]; may be repeated',
    (names, earlier?: string[]) => [...(earlier ?? []), ...names.split(',').flatMap((name) => name.trim() || [])],
  );

/**
 * Returns the credentials of a URL's options, and the variables of `--pass-env` that the plan uses; warns of the others.
 * Throws SETTINGS_INVALID if a name is invalid, or if a variable that the plan uses is empty or not set.
 */
export function readPassedEnv({ passEnv = [] }: PassEnvOptions, plan: Plan, credentials: PassedEnv = {}): PassedEnv {
  // The message does not repeat the argument, which may be the secret itself.
  if (!passEnv.every((name) => isSecretName(`env.${name}`)))
    throw new TuttiError(
      'SETTINGS_INVALID',
      '--pass-env takes names, not values: set TOKEN in the environment, and write --pass-env TOKEN',
    );
  const used = secretsIn(plan);
  const entries = [...new Set(passEnv)].flatMap((name) => {
    const value = process.env[name] || null;
    if (!used.includes(`env.${name}`)) {
      // An argument that nothing knows as a name may be the secret itself.
      printNote(
        value === null
          ? `warning: --pass-env: name ${passEnv.indexOf(name) + 1} of ${passEnv.length} is ignored, because it is neither set nor used by the plan; write TOKEN, not $TOKEN`
          : `warning: --pass-env: ${name} is not sent, because the plan does not use \${env.${name}}`,
      );
      return [];
    }
    if (value === null)
      throw new TuttiError(
        'SETTINGS_INVALID',
        `--pass-env: the environment variable ${name} is empty or not set; export it first`,
      );
    return [[name, value] as const];
  });
  return { ...Object.fromEntries(entries), ...credentials };
}

/** Lists the environment variables that a plan reads. */
export const envNamesIn = (plan: Plan): readonly string[] =>
  secretsIn(plan).flatMap((name) => (name.startsWith('env.') ? name.slice('env.'.length) : []));

/** Returns what reads the secrets of a plan for a command that sends the requests from this machine. */
export function localSecretReader(settings: Settings, passedEnv: PassedEnv): ReadSecrets {
  const sources = {
    settings: { ...settings, planEnvironment: [...settings.planEnvironment, ...Object.keys(passedEnv)] },
    environment: { ...process.env, ...passedEnv },
    machine: (): string => 'this machine',
    takesPassEnv: true,
  };
  return async (plan, passed) => (await import('../../load/running.ts')).secretReader(sources)(plan, passed);
}
