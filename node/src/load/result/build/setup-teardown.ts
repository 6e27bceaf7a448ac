import type { Plan } from '../../plan/plan.ts';
import type { HookReport } from '../schema/report.ts';

export const hooks = ['setup', 'teardown'] as const;

/** The lists of steps that run once for the whole cluster. */
export type Hook = (typeof hooks)[number];
export type HookReports = Readonly<Partial<Record<Hook, HookReport>>>;

/** Says why a run was aborted whose setup has failed. */
export const setupFailure = (reason: string): string => `the setup failed: ${reason}`;

/**
 * Returns the state of the plan's setup and teardown. `begun` has those that have begun, and `ended` says why the run
 * has ended, or is null while it goes on.
 */
export function hookReports(plan: Plan, begun: HookReports, ended: string | null): HookReports {
  const cause = ended === 'stopped' ? 'the run was stopped' : 'the run was aborted';
  const hasSetupFailed = begun.setup !== undefined && begun.setup.state !== 'succeeded';
  const reportOf = (part: Hook): HookReport => {
    const report = begun[part] ?? { state: 'pending' };
    if (ended === null) return report;
    if (report.state === 'running') return { ...report, state: 'failed', reason: cause };
    if (report.state !== 'pending') return report;
    return { state: 'skipped', reason: hasSetupFailed ? 'the setup did not succeed' : cause };
  };
  return Object.fromEntries(hooks.flatMap((part) => (plan[part] === undefined ? [] : [[part, reportOf(part)]])));
}
