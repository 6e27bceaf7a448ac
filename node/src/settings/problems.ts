import { SettingsError } from './fields.ts';
import { settings, type SettingName, type Settings } from './schema.ts';

/** The problem of a missing setting comes with an assignment for a shell, such as `CLUSTER_EXPECT_NODES=3`. */
export type SettingProblem = string | { readonly text: string; readonly assignment: string };

/** An example of a value for each setting. */
type Examples = Readonly<Partial<Record<SettingName, string>>>;

const namesIn = (examples: Examples): readonly SettingName[] => Object.keys(examples) as SettingName[];

const unsetOf = (read: Settings, examples: Examples): readonly SettingName[] =>
  namesIn(examples).filter((name) => read[name] === null);

/** Returns a problem for each of these settings that is not set. `why` continues the word "required". */
export function required(read: Settings, why: string, examples: Examples): readonly SettingProblem[] {
  return unsetOf(read, examples).map((name) => ({
    text: `${settings[name].env}: required${why}`,
    assignment: `${settings[name].env}=${examples[name]!}`,
  }));
}

/** Returns a problem if only some of these settings are set. */
export function together(read: Settings, rule: string, examples: Examples): readonly SettingProblem[] {
  const all = namesIn(examples).map((name) => settings[name].env);
  const unset = unsetOf(read, examples).map((name) => `${settings[name].env}=${examples[name]!}`);
  return unset.length === 0 || unset.length === all.length
    ? []
    : [{ text: `${all.join(', ')}: ${rule}`, assignment: unset.join(' ') }];
}

/** The shell makes the secret, so that no log contains it, and no two clusters share an example. */
const randomSecret = '$(openssl rand -hex 16)';

export const missingSecret = (name: 'secret' | 'apiAuthToken', text: string): SettingProblem => ({
  text,
  assignment: `${settings[name].env}=${randomSecret}`,
});

/** Returns the error that lists these problems, and then the lines that set what is missing. */
export function invalid(problems: readonly SettingProblem[], advice?: string): SettingsError {
  const count = problems.length === 1 ? '1 problem' : `${problems.length} problems`;
  const lines = [
    ...new Set(problems.flatMap((each) => (typeof each === 'string' ? [] : `  export ${each.assignment}`))),
  ];
  const summary = [`${count} in the settings; nothing was started`];
  if (lines.length > 0) summary.push('', 'To set what is missing, adapt and paste these lines:', ...lines);
  if (lines.some((line) => line.endsWith(randomSecret)))
    summary.push('Make each secret once, and give all nodes the same value.');
  if (advice !== undefined) summary.push('', advice);
  return new SettingsError(
    problems.map((each) => (typeof each === 'string' ? each : each.text)),
    summary.join('\n'),
  );
}
