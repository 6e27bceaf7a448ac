import type { Plan } from '../plan/plan.ts';
import type { HookReport } from '../result/schema/report.ts';

export const hooks = ['setup', 'teardown'] as const;

/** A hook is a list of steps that runs once for the whole cluster. */
export type Hook = (typeof hooks)[number];
export type HookReports = Readonly<Partial<Record<Hook, HookReport>>>;

/** Returns the abort reason for a run whose setup failed. */
export const setupFailure = (reason: string): string => `the setup failed: ${reason}`;

/**
 * Returns the state of each hook in the plan. `begun` holds the hooks that have begun. `ended` says why the run ended,
 * or is null while the run is in progress.
 */
export function hookReports(plan: Plan, begun: HookReports, ended: string | null): HookReports {
  const cause = ended === 'stopped' ? 'the run was stopped' : 'the run was aborted';
  const hasSetupFailed = begun.setup !== undefined && begun.setup.state !== 'succeeded';
  const reportOf = (hook: Hook): HookReport => {
    const report = begun[hook] ?? { state: 'pending' };
    if (ended === null) return report;
    if (report.state === 'running') return { ...report, state: 'failed', reason: cause };
    if (report.state !== 'pending') return report;
    return { state: 'skipped', reason: hasSetupFailed ? 'the setup did not succeed' : cause };
  };
  return Object.fromEntries(hooks.flatMap((hook) => (plan[hook] === undefined ? [] : [[hook, reportOf(hook)]])));
}
