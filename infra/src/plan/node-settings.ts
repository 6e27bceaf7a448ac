import { mayBeSecret, settingKinds } from '../../../node/src/for-infra/settings.ts';

/** The settings that the user gives the nodes of a stack (../config/schema.ts). */
export interface GivenSettings {
  readonly settings: Readonly<Record<string, string>>;
  readonly secretSettings: readonly string[];
}

const refusals: readonly (readonly [names: RegExp, why: string])[] = [
  [/^PLAN_ENV/, 'give plans a variable with --env NAME (tutti:env)'],
  [/^PLAN_SECRETS_DIR$/, 'give plans a secret with --secret NAME=FILE (tutti:secrets)'],
  [/^PLAN_GOOGLE_PROJECTS$/, 'list the projects in tutti:monitoredProjects, which also grants the role'],
  [/^PLAN_GOOGLE_ROLE_WAIT_SECS$/, 'with tutti:monitoredProjects or tutti:signTokens, the nodes wait for their roles'],
  [/^SAMPLES_/, 'nothing fetches samples from the nodes, so they would be deleted with the stack'],
  [/^SOURCE_ADDRESSES$/, 'each node has one address; for more addresses, add nodes with tutti:loadNodesPerRegion'],
  [/^METRICS_ADDR$/, 'push the metrics with OTLP_ENABLED, or read /metrics through tutti cloud tunnel'],
  [/_TEMPORALITY_PREFERENCE$/, 'tutti always pushes cumulative values'],
  [/^GOOGLE_APPLICATION_CREDENTIALS$/, 'each node uses its own service account'],
];

/** Returns a problem for each setting that a stack does not accept, or not under this key. Never shows a value. */
export function settingProblems({ settings, secretSettings }: GivenSettings): readonly string[] {
  const refusal = (name: string): string | null => {
    const why = refusals.find(([names]) => names.test(name))?.[1];
    if (why === undefined && settingKinds.has(name)) return null;
    return `a stack does not accept this setting; ${why ?? 'see docs/reference/google-cloud.md, "Node settings"'}`;
  };
  const ofPlain = ([name, value]: readonly [string, string]): string | null => {
    const kind = settingKinds.get(name);
    if (kind === 'secret' || (kind === 'url' && /[@?]/.test(value)))
      return `may contain a secret; set it in the environment, and give only its name: --setting ${name} (tutti:secretSettings)`;
    return secretSettings.includes(name) ? 'is also in tutti:secretSettings; give it only once' : refusal(name);
  };
  const ofSecret = (name: string): string | null =>
    refusal(name) ?? (mayBeSecret(name) ? null : 'holds no secret itself; move it to tutti:settings');
  return [
    ...Object.entries(settings).map((entry) => [`tutti:settings.${entry[0]}`, ofPlain(entry)] as const),
    ...secretSettings.map((name) => [`tutti:secretSettings: ${name}`, ofSecret(name)] as const),
  ].flatMap(([key, problem]) => (problem === null ? [] : `${key}: ${problem}`));
}
