import { shortName } from '../load/plan/limits.ts';
import type { RunReport } from '../load/result/schema/report.ts';

/** Returns the name of the plan, or else the name of its file, or else its target. */
export const titleOf = ({ run }: Pick<RunReport, 'run'>): string =>
  shortName(run.planName ?? run.planFile ?? run.target ?? null) ?? 'Unnamed plan';

/** Returns the id of a run, with its label if it has one. */
export const labelledId = ({ id, label }: Pick<RunReport['run'], 'id' | 'label'>): string =>
  label === undefined ? id : `${id} (${label})`;

export const profileText = ({ profile }: RunReport['run']): string | undefined => profile && `profile ${profile}`;
