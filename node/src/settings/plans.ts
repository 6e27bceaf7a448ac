import { z } from 'zod';
import { isProjectId } from '../lib/google-project.ts';
import { oneOf, setting, text, toggle, wholeNumber, type Setting, optional } from './fields.ts';

/** Where a node gets plans and their files, and how long it may prepare a run. */
export const planSourceSettings = {
  configSource: setting(
    'CLUSTER_CONFIG_SOURCE',
    oneOf(['api', 'file', 'consul-kv', 'gcs']).nullable().default(null),
    'none (required)',
    'Where plans come from. api: only POST /config and `tutti submit`, which also work with every other source. file: CLUSTER_CONFIG_FILE. consul-kv: CONSUL_CONFIG_KEY. gcs: GCS_CONFIG_BUCKET.',
  ),
  configFile: optional(
    'CLUSTER_CONFIG_FILE',
    text,
    'The plan file, when CLUSTER_CONFIG_SOURCE is file. The node submits it when it starts; the same content runs only once.',
  ),
  configProfile: optional(
    'CLUSTER_CONFIG_PROFILE',
    text,
    'The profile with which plans from file, consul-kv or gcs run. Use the same value on every node. It does not apply to plans that clients submit.',
  ),
  filesDirectory: optional(
    'CLUSTER_FILES_DIR',
    text,
    'A folder with files for plans, especially files that are too large to submit with a plan. The node searches it after the folder or bucket of its plan source. Every client that may submit a plan can use all files in it.',
  ),
  planMinNodes: setting(
    'PLAN_MIN_NODES',
    wholeNumber(1, 1000).default(1),
    '1',
    'How many nodes must have joined before the cluster’s first plan from consul-kv or gcs starts. The leader waits for them for at most five minutes.',
  ),
  configTimeoutSecs: setting(
    'CLUSTER_CONFIG_TIMEOUT_SECS',
    wholeNumber(1, 3600).default(30),
    '30',
    'How long the nodes may take in total to prepare a run, including up to three retries. Raise it if generators start slowly, as on a small machine, or if nodes have to read large files.',
  ),
};

const names = z.string().transform((value, context) => {
  const given = value
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');
  const bad = given.find((name) => !/^[A-Za-z_][A-Za-z0-9_]*$/.test(name));
  if (bad === undefined) return given;
  context.addIssue({ code: 'custom', message: `must be names of variables separated by commas, not '${bad}'` });
  return z.NEVER;
});

const audiences = z.string().transform((value, context) => {
  const entries = value.split(',').filter((entry) => entry.trim() !== '');
  return entries.map((entry) => {
    const [audience = '', target = audience] = entry.split('=').map((part) => part.trim());
    const origin = /^https?:/.test(target) ? URL.parse(target)?.origin : undefined;
    if (origin !== undefined) return { audience, origin };
    context.addIssue({ code: 'custom', message: `must be URLs or AUDIENCE=URL, separated by commas, not '${entry}'` });
    return z.NEVER;
  });
});

const projects = z
  .string()
  .transform((value) => value.split(/[\s,]+/).filter((id) => id !== ''))
  .refine((ids) => ids.every(isProjectId), 'must be the ids of projects, separated by commas');

/** What plans may read from the machine that runs them. */
export const planSecretsSettings = {
  planEnvironment: setting(
    'PLAN_ENV',
    names.default([]),
    'none',
    'The environment variables that plans may read as ${env.NAME}: NAME,... Settings of tutti are refused, because they contain its secrets.',
  ),
  planEnvironmentDir: optional(
    'PLAN_ENV_DIR',
    text,
    'A folder with one file for each additional variable that plans may read as ${env.NAME}. Read at the start of each run.',
  ),
  planSecretsDir: optional(
    'PLAN_SECRETS_DIR',
    text,
    'A folder with one file for each secret, which plans read as ${secret.NAME}. Read at the start of each run.',
  ),
  allowCode: {
    ...toggle(
      'PLAN_ALLOW_CODE',
      'Lets plans run their own code. Everyone who can submit a plan can then run arbitrary code, with access to the files and credentials of this machine.',
    ),
    flag: 'allow-code',
  },
  googleAudiences: setting(
    'PLAN_GOOGLE_AUDIENCES',
    audiences.default([]),
    'none',
    'The audiences for which plans may use this machine’s identity token (auth: google): URL,... If the target’s origin differs from its audience, write AUDIENCE=URL. The audience of a self-signed token for IAP is the URL followed by `/*`.',
  ),
  googleProjects: setting(
    'PLAN_GOOGLE_PROJECTS',
    projects.default([]),
    'none',
    'The projects whose metrics plans may read from Cloud Monitoring with this machine’s credentials (monitoring.googleProject): ID,...',
  ),
  googleRoleWaitSecs: setting(
    'PLAN_GOOGLE_ROLE_WAIT_SECS',
    wholeNumber(0, 3600).default(0),
    '0',
    'For how long after this process has started a run waits if Google refuses to sign a token or to show metrics. A new role takes minutes to apply.',
  ),
} satisfies Record<string, Setting>;
