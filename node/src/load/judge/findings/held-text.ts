import { findingsOf } from '../../result/findings.ts';
import type { Finding, HeldLoad, RunReport } from '../../result/schema/report.ts';
import { formatCounted } from '../../../lib/text/format-number.ts';
import { hasOwnDelays } from '../blame.ts';
import { subjectWords } from '../../figures/names.ts';
import { ratesText } from '../../figures/run.ts';

/** Returns the finding that says how much of the growing load the target could serve, if there is one. */
function throughputFinding({ load, toMs: heldUntilMs = 0 }: HeldLoad, report: RunReport): Finding | undefined {
  const others = load === undefined ? [] : (report.loads ?? []).filter(({ name }) => name !== load);
  const isOfOtherLoad = (subject: string): boolean =>
    others.some(
      ({ name, scenarios }) =>
        subject === `load:${name}` || scenarios.some((each) => subject.startsWith(`step:${each}/`)),
    );
  return findingsOf(report, 'target').find(
    ({ subject, figures, toMs = 0 }) => 'servedPerSecond' in figures && toMs >= heldUntilMs && !isOfOtherLoad(subject),
  );
}

/**
 * A threshold, failures or wrong pages may set a different limit from the throughput's. A backlog and drops are the
 * same limit.
 */
function otherLimitText(
  { ratePerSecond, requestsPerSecond, users, limit }: HeldLoad,
  { code }: Finding,
  ofLoad: string,
): string | null {
  const isOther =
    limit?.cause === 'threshold' ||
    limit?.cause === 'responses' ||
    (limit?.cause === 'failures' && code !== 'target_capped');
  if (!isOther || ratePerSecond === null) return null;
  const amount = users === undefined ? ratesText(ratePerSecond, requestsPerSecond) : formatCounted(users, 'user');
  return `above ${amount}${ofLoad}, ${limit.text}`;
}

/**
 * Describes the highest rate that the target sustained under a growing load, as a sentence without a full stop. If a
 * finding gives the target's throughput, this says only what the finding does not, which may be nothing.
 */
export function heldText(report: RunReport): string | null {
  const { held } = report;
  if (held === undefined) return null;
  if (held.limit?.cause === 'unplaced') return `no sustained rate can be given, because ${held.limit.text}`;
  const ofLoad = held.load === undefined ? '' : ` of ${subjectWords(`load:${held.load}`, report)}`;
  const told = throughputFinding(held, report);
  if (told !== undefined) return otherLimitText(held, told, ofLoad)?.concat(ignoredText(report)) ?? null;
  const { ratePerSecond, requestsPerSecond, users, limit } = held;
  const doubt = hasOwnDelays(report) ? '; the generators could not keep up, so the target may sustain more' : '';
  const rate = `rate${ofLoad}`;
  if (ratePerSecond === null) return `the target sustained no ${rate}${limit ? `: ${limit.text}` : ''}${doubt}`;
  const withUsers = users === undefined ? '' : `, with ${formatCounted(users, 'user')}`;
  const noHigherLoad = users === undefined ? '; no higher load lasted long enough to judge' : '';
  const beyond = limit ? `; beyond that, ${limit.text}` : noHigherLoad;
  return `the highest sustained ${rate} was ${ratesText(ratePerSecond, requestsPerSecond)}${withUsers}${beyond}${doubt}${ignoredText(report)}`;
}

/** The windows that prove a rate are too short for most gauges, so their thresholds may have failed at that rate. */
function ignoredText({ thresholds = [] }: RunReport): string {
  const [first, other] = thresholds.filter(({ condition, passed }) => condition?.type === 'gauge' && passed === false);
  if (first === undefined) return '';
  return `; this ignores ${other ? 'failed thresholds on gauges, such as' : 'the failed threshold'} ${first.text}`;
}
