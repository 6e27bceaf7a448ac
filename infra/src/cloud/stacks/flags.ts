import { resolve } from 'node:path';
import { parseStackConfig, StackConfigError } from '../../config/parse.ts';
import { isFileSetting, mayBeSecret, settingKinds } from '../../../../node/src/for-infra/settings.ts';
import { orNull } from '../../../../node/src/lib/or-null.ts';
import { type CloudCommand, type CommandOptions, textOf, textsOf } from '../command.ts';
import { CloudFailure } from '../../failure.ts';
import type { StackDefinition } from './own-stacks.ts';

/** The options that define a stack without Pulumi's commands. */
export const stackFlags: CloudCommand['options'] = [
  ['--project <id>', 'Google Cloud project'],
  ['--regions <names>', 'regions to send the load from: NAME,NAME,...'],
  ['--zones <names>', 'zones for new machines: NAME,NAME,... (default: any zone of the region)'],
  ['--runtime <gce|cloudrun>', 'Compute Engine VMs, or Cloud Run worker pools (default: gce)'],
  [
    '--subnet <region=subnet>',
    'put the nodes of a region into an existing subnet, by name or id; one for each region',
    [],
  ],
  [
    '--address <node=address>',
    'give a node an external address that you have reserved, by name; one for each node',
    [],
  ],
  ['--no-external-addresses', 'give the nodes no external addresses'],
  ['--secret <name=file>', 'let plans read this file as ${secret.NAME}; may be repeated', []],
  [
    '--existing-secret <name=secret>',
    'let plans read projects/PROJECT/secrets/SECRET of Secret Manager as ${secret.NAME}; may be repeated',
    [],
  ],
  ['--service-account <email>', 'run all nodes as this existing account (default: a new account for each node)'],
  ['--env <name>', 'let plans read this environment variable as ${env.NAME}; may be repeated', []],
  [
    '--setting <name[=value]>',
    'a node setting, such as CLIENT_CERT_PATH=client.pem; without a value, from the environment; may be repeated',
    [],
  ],
  ['--allow-code', 'let plans run their own code on the nodes (PLAN_ALLOW_CODE)'],
  [
    '--set <key=value>',
    'any other key of the stack, such as runtime.machineType=e2-standard-8; lists and maps as JSON; may be repeated',
    [],
  ],
];

export const planFlags: CloudCommand['options'] = [
  ['--plan <file>', 'with --project: the plan that runs first (default: none)'],
  ['--profile <name>', 'with --plan: use the variables of this profile'],
  ['--var <name=value>', 'with --plan: set a variable of the plan; may be repeated', []],
  ['--upload-profile <name>', 'with --project: run every plan with this profile, however it is uploaded'],
];

/** Throws CloudFailure if one of `planFlags` would have no effect. */
export function checkPlanFlags(options: CommandOptions): void {
  if (textsOf(options, 'var').length > 0 && textOf(options, 'plan') === null)
    throw CloudFailure.input('--var needs --plan; for a later plan, pass it to tutti cloud upload');
  if (textOf(options, 'profile') !== null && textOf(options, 'plan') === null)
    throw CloudFailure.input(
      '--profile needs --plan; for a later plan, pass it to tutti cloud upload, or use --upload-profile',
    );
}

type Values = Record<string, unknown>;

/** A cluster needs three voters. */
const minVoters = 3;

/** Whether the options define a stack. Throws CloudFailure if they do so only in part. */
export function definesStack(options: CommandOptions): boolean {
  const given = [
    'project',
    'regions',
    'zones',
    'runtime',
    'subnet',
    'address',
    'secret',
    'env',
    'setting',
    'set',
    'plan',
  ].filter((name) => textsOf(options, name).length > 0);
  if (options.externalAddresses === false) given.push('no-external-addresses');
  if (options.allowCode === true) given.push('allow-code');
  if (textOf(options, 'uploadProfile') !== null) given.push('upload-profile');
  if (textsOf(options, 'existingSecret').length > 0) given.push('existing-secret');
  if (textOf(options, 'serviceAccount') !== null) given.push('service-account');
  const lacking = ['project', 'regions'].filter((name) => !given.includes(name));
  if (given.length === 0 || lacking.length === 0) return given.length > 0;
  throw CloudFailure.input(`--${given[0]!} needs ${lacking.map((name) => `--${name}`).join(' and ')}`);
}

/**
 * Turns the options into the checked configuration of a stack. `runtime` holds defaults for the keys of that map. Throws
 * CloudFailure.
 */
export function definitionOf(options: CommandOptions, stack: string, runtime: Values = {}): StackDefinition {
  const regions = (textOf(options, 'regions') ?? '').split(',').map((region) => region.trim());
  const zones = textOf(options, 'zones')?.split(',');
  const [plan, profile] = [textOf(options, 'plan'), textOf(options, 'profile')];
  const uploadProfile = textOf(options, 'uploadProfile');
  const secrets = pairsOf(options, 'secret', 'NAME=FILE').map(([name, file]) => [name, resolve(file)]);
  const existing = pairsOf(options, 'existing-secret', 'NAME=projects/PROJECT/secrets/SECRET');
  const serviceAccount = textOf(options, 'serviceAccount');
  const variables = plan === null ? [] : pairsOf(options, 'var', 'NAME=VALUE');
  const env = textsOf(options, 'env');
  // The message does not repeat the option, whose value may be a secret.
  if (env.some((name) => name.includes('=')))
    throw CloudFailure.input('--env: expected only the name of a variable; set its value in the environment');
  const values: Values = {
    regions,
    nodesPerRegion: Math.ceil(minVoters / regions.length),
    runtime: { kind: textOf(options, 'runtime') ?? 'gce', ...runtime },
    ...(plan !== null && { plan: resolve(plan) }),
    // Without --plan, the profile and the variables belong to the plan that `run` uploads.
    ...(plan !== null && profile !== null && { profile }),
    ...(variables.length > 0 && { variables: Object.fromEntries(variables) }),
    ...(uploadProfile !== null && { uploadProfile }),
    ...(zones && { zones: zones.map((zone) => zone.trim()) }),
    ...networkOf(options),
    ...(secrets.length > 0 && { secrets: Object.fromEntries(secrets) as Values }),
    ...(existing.length > 0 && { existingSecrets: Object.fromEntries(existing) }),
    ...(serviceAccount !== null && { serviceAccount }),
    ...(env.length > 0 && { env }),
    ...settingsOf([...textsOf(options, 'setting'), ...(options.allowCode === true ? ['PLAN_ALLOW_CODE=true'] : [])]),
  };
  for (const [key, text] of pairsOf(options, 'set', 'KEY=VALUE'))
    setAt(values, key.replace(/^tutti:/, '').split('.'), typed(text));
  if ('secretValues' in values)
    throw CloudFailure.input(
      '--set: secretValues would be stored unencrypted; use --secret NAME=FILE or --existing-secret',
    );
  if ('wait' in values || 'waitMinutes' in values)
    throw CloudFailure.input(
      '--set: wait and waitMinutes apply only to plain `pulumi up`; use tutti cloud run, or tutti cloud result --wait',
    );
  const texts = Object.entries(values).map(([key, value]) => [
    key,
    typeof value === 'string' ? value : JSON.stringify(value),
  ]);
  try {
    const project = textOf(options, 'project') ?? undefined;
    const config = parseStackConfig({ project, stack, values: Object.fromEntries(texts) as Record<string, string> });
    return { config, values };
  } catch (thrown) {
    if (!(thrown instanceof StackConfigError)) throw thrown;
    throw CloudFailure.input(
      `${thrown.message}\nHere, use the flags or --set KEY=VALUE in place of \`pulumi config\`.`,
    );
  }
}

function networkOf(options: CommandOptions): Values {
  const subnets = pairsOf(options, 'subnet', 'REGION=SUBNET');
  const addresses = pairsOf(options, 'address', 'NODE=ADDRESS, such as europe-west1-1=my-address');
  const hasNone = options.externalAddresses === false;
  if (hasNone && addresses.length > 0) throw CloudFailure.input('use either --address or --no-external-addresses');
  return {
    ...(subnets.length > 0 && { network: { subnets: Object.fromEntries(subnets) } }),
    ...(addresses.length > 0 && { externalAddresses: Object.fromEntries(addresses) }),
    ...(hasNone && { externalAddresses: false }),
  };
}

/** Turns the values of `--setting` into keys of the stack. A secret stays in the environment. Throws CloudFailure. */
function settingsOf(texts: readonly string[]): Values {
  const settings: Record<string, string> = {};
  const secretSettings = new Set<string>();
  for (const text of texts) {
    const [, name, written] = /^(\w+)(?:=(.*))?$/s.exec(text) ?? [];
    if (name === undefined) throw CloudFailure.input('--setting: expected NAME=VALUE, or only NAME');
    // The check of the configuration says why a stack does not accept a name.
    if (written === undefined && (mayBeSecret(name) || !settingKinds.has(name))) {
      secretSettings.add(name);
      continue;
    }
    const value = written ?? process.env[name] ?? '';
    if (value === '') throw CloudFailure.input(`--setting: ${name} has no value; write ${name}=VALUE, or export it`);
    settings[name] = isFileSetting(name) ? resolve(value) : value;
  }
  return {
    ...(Object.keys(settings).length > 0 && { settings }),
    ...(secretSettings.size > 0 && { secretSettings: [...secretSettings] }),
  };
}

/** Reads a whole number, a boolean, a list or a map as JSON. Any other text stays as it is, for the schema to check. */
const typed = (text: string): unknown =>
  (/^(\d+$|true$|false$|[[{])/.test(text) ? orNull((): unknown => JSON.parse(text)) : null) ?? text;

function pairsOf(options: CommandOptions, name: string, form: string): readonly (readonly [string, string])[] {
  const option = name.replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase());
  return textsOf(options, option).map((text) => {
    const [, key, value] = /^([^=]+)=(.+)$/s.exec(text) ?? [];
    if (key === undefined || value === undefined) throw CloudFailure.input(`--${name}: expected ${form}`);
    return [key, value];
  });
}

function setAt(values: Values, [key = '', ...rest]: readonly string[], value: unknown): void {
  if (rest.length === 0) {
    values[key] = value;
    return;
  }
  const inner = { ...(typeof values[key] === 'object' && values[key]) };
  setAt(inner, rest, value);
  values[key] = inner;
}
