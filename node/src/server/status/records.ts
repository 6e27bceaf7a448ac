import type { ClusterState, Run, SourceDecision } from '../../cluster/state/state.ts';
import type { StatusRecord } from '../../cluster/state/status-record.ts';
import { clockTime } from '../../lib/text/format-number.ts';
import { formatDurationMs } from '../../lib/text/units.ts';
import { shownTargetOf } from '../../load/aggregate/tally.ts';
import { courseTexts, exitCodeOf, headlineOf, reasonsBeyondHeadline } from '../../load/judgement.ts';
import { hasChains } from '../../load/plan/schedules.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { keyFigures } from '../../report/content/summary.ts';
import { versionOf } from '../plan-source/names.ts';

/** A record before the journal gives it its time. */
export type NewRecord = Omit<StatusRecord, 'time'>;

/** With these limits, twenty records fit into a value of Consul. */
const maxMessageLength = 4_000;
const maxWarningLength = 600;
const maxWarnings = 5;
const maxCauses = 3;

const shortened = (text: string, length: number): string =>
  text.length <= length ? text : `${text.slice(0, length).replace(/\p{Cs}$/u, '')}...`;

export const shortMessage = (message: string): string => shortened(message, maxMessageLength);

/** Gives new records times that follow those of the `earlier` ones, even if this node's clock is behind. */
export function stamped(
  records: readonly NewRecord[],
  earlier: readonly StatusRecord[],
  unixMs: number,
): readonly StatusRecord[] {
  const last = earlier.at(-1);
  const firstMs = Math.max(unixMs, last === undefined ? 0 : Date.parse(last.time) + 1);
  return records.map(({ message, warnings = [], ...record }, at) => ({
    time: new Date(firstMs + at).toISOString(),
    ...record,
    message: shortMessage(message),
    ...(warnings.length > 0 && {
      warnings: warnings.slice(0, maxWarnings).map((text) => shortened(text, maxWarningLength)),
    }),
  }));
}

/** Returns the version of the source's plan that started a run, or undefined if a client submitted the plan. */
export function versionThatStarted({ submissions }: ClusterState, runId: string, source: string): string | undefined {
  const { submissionId = '' } = submissions.find((each) => each.runId === runId) ?? {};
  return submissionId.startsWith(source) ? versionOf(submissionId) : undefined;
}

/** Describes the cluster's decision on a plan from the source with this name. Returns null if it is no news. */
export function decisionRecord(
  state: ClusterState,
  { submissionId, runId: run, refusal }: SourceDecision,
  source: string,
  warnings: readonly string[],
): NewRecord | null {
  const plan = versionOf(submissionId);
  if (run === null) {
    const remedy = 'wait until the run has ended, or stop it, and then send the plan again';
    return { state: 'refused', plan, message: `${refusal ?? 'a run is in progress'}; ${remedy}` };
  }
  // A refused version also gets a run when a client submits the same plan.
  if (!state.submissions.some((each) => versionOf(each.submissionId) === plan)) return null;
  if (versionThatStarted(state, run, source) !== plan)
    return { state: 'applied', plan, run, message: `${run} continues with the load of this plan`, warnings };
  if (state.run?.id !== run) return { state: 'started', plan, run, message: `the plan became ${run}`, warnings };
  const message = describeStart(state.run);
  return {
    state: 'started',
    plan,
    run,
    message,
    warnings: [...warnings, ...(state.run.plan.warnings?.map(({ text }) => text) ?? [])],
  };
}

function describeStart({ plan, expected }: Run): string {
  const nodes = expected.length === 1 ? '1 node tests' : `${expected.length} nodes test`;
  const duration =
    plan.load.iterations === undefined && !hasChains(plan) ? ` for ${formatDurationMs(plan.durationMs)}` : '';
  const profile = plan.profile === undefined ? '' : `, with the profile ${plan.profile}`;
  const standby = plan.standby === undefined ? '' : '; standby load follows until you stop it';
  return `${nodes} ${shownTargetOf(plan)}${duration}${profile}${standby}`;
}

/** Describes the end of a run. `report` is null if this node does not have the result. */
export function endRecord(run: string, report: RunReport | null, reports: readonly string[]): NewRecord {
  if (report === null) {
    const message = 'the leader does not have the result of this run; look for it in the history of the other nodes';
    return { state: 'ended', run, message };
  }
  const { outcome, reason } = headlineOf(report);
  // Consul has no reports, so the record itself must say why a run was aborted or cannot be trusted.
  const causes = reasonsBeyondHeadline(report).slice(0, maxCauses);
  return {
    state: 'ended',
    run,
    ...(report.run.label !== undefined && { label: report.run.label }),
    verdict: report.verdict.kind,
    exitCode: exitCodeOf(report),
    ...(reports.length > 0 && { reports }),
    ...(report.warnings && { warnings: report.warnings }),
    message: [`${outcome}: ${reason}`, ...courseTexts(report), ...causes, figuresOf(report)].join('\n'),
  };
}

/** Describes an incomplete result. The record has no exit code, because the run may still get its `ended`. */
export function interruptionRecord(report: RunReport, reports: readonly string[]): NewRecord {
  const { outcome, reason } = headlineOf(report);
  const lines = [
    `${outcome}: ${reason}, because it lost its leader at ${clockTime(report.run.durationMs)}`,
    figuresOf(report),
    'if most voters are down, start them again; if their disks are lost, see tutti recover --help',
    ...(reports.length > 0 ? [] : ['for the reports so far: tutti result --node URL --out report.html']),
  ];
  return {
    state: 'interrupted',
    run: report.run.id,
    ...(report.run.label !== undefined && { label: report.run.label }),
    ...(reports.length > 0 && { reports }),
    message: lines.join('\n'),
  };
}

const figuresOf = (report: RunReport): string =>
  keyFigures(report)
    .map(({ label, value }) => `${label.toLowerCase()} ${value}`)
    .join(', ');
