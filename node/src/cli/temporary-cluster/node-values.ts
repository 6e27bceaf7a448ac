import { X509Certificate } from 'node:crypto';
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { createSecureContext } from 'node:tls';
import type { PlanPayload } from '../../integrations/google/secrets/plan-payload.ts';
import { visibleLines } from '../../lib/escape/terminal.ts';
import { decodeText } from '../../lib/text/decode-text.ts';
import type { Plan } from '../../load/plan/plan.ts';
import type { SecretValues } from '../../load/plan/secrets.ts';
import { RunSecrets } from '../../load/secrets/run-secrets.ts';
import type { TrafficMask } from '../../load/secrets/traffic-mask.ts';
import { isFileSetting } from './setting-kinds.ts';

type Texts = Readonly<Record<string, string>>;

/** The size limit of a secret in Secret Manager, which is ample on Kubernetes too. */
export const maxSecretBytes = 65_536;

/** Reads the variables with these names from the environment. Adds a problem about `key` for each that is not set. */
export function readVariables(key: string, names: readonly string[], problems: string[]): Texts {
  const found = names.map((name) => [name, process.env[name] ?? ''] as const);
  for (const [name, value] of found)
    if (value === '') problems.push(`${key}: ${name} is not set; run \`export ${name}=...\` first`);
  return Object.fromEntries(found);
}

/** Reads files with secrets, relative to `folder`. Adds a problem about `key` for each that it cannot use. */
export function readFiles(key: string, paths: Texts, folder: string, problems: string[]): Texts {
  const texts: Record<string, string> = {};
  for (const [name, file] of Object.entries(paths)) {
    try {
      texts[name] = readSecret(name, resolve(folder, file));
    } catch (thrown) {
      problems.push(`${key}.${name}: cannot use ${file}: ${(thrown as Error).message}`);
    }
  }
  return texts;
}

const isAuthority = (name: string): boolean => isFileSetting(name) && !name.includes('CLIENT_');

function readSecret(name: string, path: string): string {
  const found = statSync(path);
  // Pulumi reads it again in another process, which a pipe does not allow.
  if (!found.isFile()) throw new Error('it is not a regular file');
  if (found.size === 0 || found.size > maxSecretBytes) {
    const advice = found.size > 0 && isAuthority(name) ? '; give a file with only your private authority' : '';
    throw new Error(`it has ${found.size} bytes; a secret must have 1 to ${maxSecretBytes}${advice}`);
  }
  return decodeText(readFileSync(path));
}

/** Returns why a node could not use these keys and certificates, which are given by the names of their settings. */
export function pemProblems(files: Texts): readonly string[] {
  const ofExporter = (name: string): string =>
    `OTEL_EXPORTER_OTLP_METRICS_${name}` in files ? `OTEL_EXPORTER_OTLP_METRICS_${name}` : `OTEL_EXPORTER_OTLP_${name}`;
  const pairs = [
    ['CLIENT_CERT_PATH', 'CLIENT_KEY_PATH'],
    [ofExporter('CLIENT_CERTIFICATE'), ofExporter('CLIENT_KEY')],
  ] as const;
  const attempt = (names: string, use: () => unknown): readonly string[] => {
    try {
      use();
      return [];
    } catch (thrown) {
      return [`${names}: cannot be used as PEM without a passphrase: ${(thrown as Error).message}`];
    }
  };
  const ofPairs = pairs.flatMap((names) => {
    const [cert, key] = names.map((name) => files[name]);
    if ((cert === undefined) !== (key === undefined)) return `${names.join(', ')}: set both or neither`;
    return cert === undefined ? [] : attempt(names.join(', '), () => createSecureContext({ cert, key }));
  });
  const authorities = Object.entries(files).filter(([name]) => isAuthority(name));
  return [...ofPairs, ...authorities.flatMap(([name, text]) => attempt(name, () => new X509Certificate(text)))];
}

/** Returns the values by the names that plans use for them. */
export function valuesByName({ secrets, env }: PlanPayload): SecretValues {
  const named = (kind: string, values: Readonly<Record<string, string>>): (readonly [string, string])[] =>
    // A node drops the line break at the end of each file.
    Object.entries(values).map(([name, value]) => [`${kind}.${name}`, value.replace(/\r?\n$/, '')]);
  return Object.fromEntries([...named('secret', secrets), ...named('env', env)]);
}

/** Returns a mask that hides these values and the plan's own secrets. */
export function maskOf(plan: Plan, values: PlanPayload): TrafficMask {
  const { mask } = new RunSecrets(plan, valuesByName(values));
  const keys = Object.entries(values.files ?? {}).filter(([name]) => name.includes('_KEY'));
  for (const [, text] of keys) mask.learn(text);
  for (const value of Object.values(values.settings ?? {})) {
    // A message may quote only one of several headers.
    for (const part of [value, ...value.split(',').map((pair) => pair.slice(pair.indexOf('=') + 1))]) mask.learn(part);
  }
  return mask;
}

/** Writes the logs of nodes to a file that only the user can read. Throws as the file system does. */
export function writeMasked(file: string, lines: readonly string[], mask: TrafficMask): void {
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  writeFileSync(file, lines.map((line) => `${visibleLines(mask.text(line).replaceAll('\r\n', '\n'))}\n`).join(''), {
    mode: 0o600,
  });
}
