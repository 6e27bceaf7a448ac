import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseDocument, visit } from 'yaml';
import { type Ended, tutti } from '../../e2e/support/tutti.ts';
import { account } from './application.ts';

export interface Load {
  readonly iterations: number;
  readonly options: readonly string[];
}

/** Writes the secrets that the plan names into the folder, and returns the environment that tells tutti about it. */
export function supplySecrets(plan: string, folder: string, password: string): Record<string, string> {
  mkdirSync(folder, { recursive: true });
  for (const [, name] of plan.matchAll(/\bsecret\.(\w+)/g)) writeFileSync(join(folder, name!), secret(name!, password));
  return { PLAN_SECRETS_DIR: folder };
}

function secret(name: string, password: string): string {
  if (/pass|pwd/i.test(name)) return password;
  if (/client/i.test(name)) return 'any-client';
  if (/mail|identity/i.test(name)) return account.email;
  if (/user|log/i.test(name)) return account.user;
  throw new Error(`the plan asks for the secret ${name}, but the person knows only a user name and a password`);
}

/** Runs the plan with `--json`. Only its load and the length of its think times are changed. */
export function runPlan(plan: string, folder: string, load: Load, password: string): Promise<Ended> {
  const document = parseDocument(plan);
  document.set('load', { model: 'concurrent', iterations: load.iterations });
  visit(document, {
    Pair(_key, pair) {
      if (String(pair.key) === 'thinkTime') pair.value = document.createNode('50ms');
    },
  });
  const file = join(folder, 'run.yaml');
  writeFileSync(file, document.toString({ lineWidth: 0 }));
  // The iterations end the run. The duration replaces that of the plan, which would be too short on a busy machine.
  const options = [...load.options, '--duration', '5m', '--generators', '1', '--metrics-addr', 'none', '--json'];
  return tutti(['run', file, ...options], supplySecrets(plan, join(folder, 'secrets'), password));
}
