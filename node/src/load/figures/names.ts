import { clip } from '../../lib/text/clip.ts';
import { type RunReport, otherAddresses } from '../result/schema/report.ts';

// How sentences name steps and loads. The names that programs read, such as the subject of a finding, are always full.

interface StepName {
  readonly scenario: string;
  readonly name: string;
}

/** A report or a plan. */
export interface Scenarios {
  readonly scenarios: readonly { readonly name: string; readonly steps: readonly { readonly name: string }[] }[];
}

/** Returns `step "pay"`, or `step "pay" in scenario "guest"` if another scenario has a step of that name. */
export function stepWords({ scenario, name }: StepName, { scenarios }: Scenarios): string {
  const isAmbiguous = scenarios.some((each) => each.name !== scenario && each.steps.some((step) => step.name === name));
  return `step "${clip(name)}"${isAmbiguous ? ` in scenario "${clip(scenario)}"` : ''}`;
}

/** Returns `load "export"`, or `the shared load`. At most one load of a plan has several scenarios. */
export const loadWords = (scenarioNames: readonly string[]): string =>
  scenarioNames.length === 1 ? `load "${clip(scenarioNames[0]!)}"` : 'the shared load';

/** Like `loadWords`, for a load of a plan. */
export const scheduleWords = (schedule: { readonly scenarios: readonly number[] }, { scenarios }: Scenarios): string =>
  loadWords(schedule.scenarios.map((at) => scenarios[at]!.name));

/** Shortens the title "product / product" to "product". */
export const withoutRepeat = (title: string): string => title.replace(/^(.+) \/ \1$/s, '$1');

/** Names the `subject` of a finding, as in `step "pay"`. Returns null for the whole run. */
export function subjectWords(subject: string, report: Pick<RunReport, 'scenarios' | 'loads'>): string | null {
  const [, kind, name] = /^(\w+):(.*)$/s.exec(subject) ?? [];
  if (name === undefined) return null;
  if (kind === 'load') return loadWords(report.loads?.find((load) => load.name === name)?.scenarios ?? [name]);
  // Both names of a step may contain a slash.
  const owner = report.scenarios.find(
    (each) => kind === 'step' && each.steps.some((step) => `${each.name}/${step.name}` === name),
  );
  return owner
    ? stepWords({ scenario: owner.name, name: name.slice(owner.name.length + 1) }, report)
    : `${kind!} "${clip(name)}"`;
}

export const addressWords = (address: string | undefined): string =>
  address === undefined ? 'the requested address' : address === otherAddresses ? 'various addresses' : clip(address);
