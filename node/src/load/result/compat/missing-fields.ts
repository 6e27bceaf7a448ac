import type { ReportedKind } from '../../plan/steps.ts';
import type { Finding, RunReport, StepReport } from '../schema/report.ts';

// Derives what the results of earlier releases lack. The values stay out of the result itself, so that a result is
// exported as it was saved.
//
// Other fields cannot be derived, and are optional in the schema for that reason: `run.load`, `run.target`, `timeline`,
// `events`, `totals.histogram`, `batches`, the `totals` of a region, the `usage` of a node, the `condition` of a
// threshold, and the `firstStep` and `lastStep` of a group.

/** Results of 0.3.0 and earlier lack the kind, but the figures of a step that has ever succeeded give it away. */
export function guessedKind(step: StepReport): ReportedKind {
  const statuses = Object.keys(step.statuses);
  if (step.webSocket !== undefined) return 'websocket';
  if (statuses.some((status) => Number.isNaN(Number(status)))) return 'grpc';
  if (step.stream !== undefined) return 'stream';
  if (statuses.length > 0 || step.requests + (step.notBuilt ?? 0) <= step.failed) return 'request';
  return (step.outcomes?.succeeded ?? step.response).count > 0 ? 'receive' : 'send';
}

/** Nodes of 0.3.0 count a conversation that the target closed only in `notBuilt`, which has no other kind of reset. */
export function uncountedCloses({ notBuilt = 0, errors }: StepReport): number {
  const others =
    (errors.template_error ?? 0) + (errors.auth_error ?? 0) + (errors.assertion_failed ?? 0) + (errors.code_error ?? 0);
  return Math.max(0, Math.min(errors.reset_error ?? 0, notBuilt - others));
}

/** Returns whether only nodes that report no usage measured a run. Their verdict ignores unsent iterations. */
export const ignoresUnsent = (run: RunReport['run'], nodes: readonly { readonly usage?: unknown }[]): boolean =>
  run.rules === undefined && nodes.every(({ usage }) => usage === undefined);

/**
 * Results up to 0.6.0 have the reasons of their verdict only as sentences. This gives each one the code and the effect
 * that the other fields suggest.
 */
export function guessedFindings({ run, verdict, totals }: RunReport, lateAboveMs: number): readonly Finding[] {
  const { kind, limitedBy, reasons } = verdict;
  const usualCode =
    limitedBy === 'inFlight' ? 'dropped_at_limit' : limitedBy === 'stall' ? 'delayed_by_target' : 'unknown';
  return reasons.map((text, at) => {
    // A degraded run may have been limited too. Such reasons come last.
    const isLate = at === reasons.length - 1 && totals.lateness.p95 > lateAboveMs;
    return {
      code: at === 0 && run.state === 'aborted' ? 'run_aborted' : usualCode,
      subject: 'run',
      effect: kind === 'generator-limited' || isLate ? 'limited' : 'missing',
      text,
      figures: {},
    };
  });
}
