import { placeAmong } from '../judge/course/index.ts';
import { gaugesIn } from '../figures/gauges.ts';
import { findingsOf } from '../result/findings.ts';
import type { TimeSpan } from '../result/rates.ts';
import type { GravestEpisode, RunReport } from '../result/schema/report.ts';

/** Gives the gravest episode and each stage the values of the gauges. The report must have its findings. */
export function withGauges(report: RunReport): RunReport {
  if (gaugesIn(report, { fromMs: 0, toMs: 0 }).length === 0) return report;
  const withValues = <Part extends TimeSpan>(part: Part): Part & Pick<GravestEpisode, 'gauges'> => ({
    ...part,
    gauges: gaugesIn(report, part),
  });
  const episode = gravestIn(report);
  const before = episode && calmBefore(episode, report);
  return {
    ...report,
    ...(report.stages && { stages: report.stages.map(withValues) }),
    ...(episode && { gravestEpisode: { ...withValues(episode), ...(before && { before: withValues(before) }) } }),
  };
}

/** Returns the trouble that the headline tells first. */
function gravestIn(report: RunReport): Omit<GravestEpisode, 'gauges' | 'before'> | undefined {
  const { run, stalls = [] } = report;
  const findings = findingsOf(report, 'target');
  const [stall] = stalls.toSorted((one, other) => (other.spoiledRequests ?? 0) - (one.spoiledRequests ?? 0));
  if (stall !== undefined && placeAmong(findings, stalls) === 0)
    return { code: 'target_stalled', subject: stall.subject ?? 'run', fromMs: stall.fromMs, toMs: stall.toMs };
  if (findings[0] === undefined) return undefined;
  const { code, subject, fromMs = 0, toMs = run.durationMs } = findings[0];
  return { code, subject, fromMs, toMs };
}

/** A shorter time between two troubles is only the edge of both. */
const minCalmMs = 2_000;

/** Returns the last time without trouble before an episode, because an earlier trouble would hide the difference. */
function calmBefore(episode: TimeSpan, { episodes = [], stalls = [] }: RunReport): TimeSpan | undefined {
  const troubles = [...episodes, ...stalls, episode].filter(({ fromMs }) => fromMs <= episode.fromMs);
  let [calm, fromMs]: [TimeSpan | undefined, number] = [undefined, 0];
  for (const trouble of troubles.sort((one, other) => one.fromMs - other.fromMs)) {
    if (trouble.fromMs - fromMs >= minCalmMs) calm = { fromMs, toMs: trouble.fromMs };
    fromMs = Math.max(fromMs, trouble.toMs);
  }
  return calm;
}
