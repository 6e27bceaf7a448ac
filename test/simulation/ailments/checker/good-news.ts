import type { HeldLoad } from '../../../../node/src/load/result/schema/report.ts';
import { belongsTo, type Claim, type Evidence, extentOf, minPeriods, slackPeriods } from './evidence.ts';
import { type Objection, outside, tolerances } from './figures.ts';
import { Health, minHarmed, unwellShare } from './health.ts';
import {
  begunIn,
  endedIn,
  isOk,
  type Log,
  openAt,
  overlaps,
  perSecond,
  quantile,
  widened,
  type Window,
} from './log.ts';

/** An overload counts if it is above a tenth. */
export const overloadShare = 0.1;

export const saysRecovered = ({ figures, text }: Claim): boolean =>
  'recoveredAtMs' in figures || /(?<!not |partly )recovered/.test(text);

const healthBefore = (claim: Claim, evidence: Evidence): Health =>
  new Health(
    evidence.calm,
    evidence.untroubled(
      begunIn(evidence.log, {
        fromMs: 0,
        toMs: extentOf(claim).fromMs - slackPeriods * evidence.periodMs(claim.subject),
      }),
    ),
  );

/** The requests of a window, as they stood at its end. */
const seenIn = (log: Log, window: Window): Log =>
  begunIn(log, window).map((each) => (each.endMs > window.toMs ? { ...each, endMs: window.toMs, status: 200 } : each));

/** After a recovery, every step must be as well as before, until the next trouble that the report tells. */
export function checkRecovery(claim: Claim, evidence: Evidence): Objection {
  const atMs = claim.figures.recoveredAtMs ?? extentOf(claim).toMs;
  const periodMs = evidence.periodMs(claim.subject);
  const toMs = Math.min(
    ...evidence.claims
      .filter((other) => other !== claim)
      .map((other) => {
        const extent = extentOf(other);
        if (extent.fromMs >= atMs) return extent.fromMs - slackPeriods * evidence.periodMs(other.subject);
        // The report does not say when a recurring trouble returns next.
        const isBetween = extent.toMs > atMs + periodMs && (other.toMs <= atMs || other.fromMs >= atMs);
        return isBetween ? atMs + minPeriods * periodMs : Infinity;
      }),
  );
  if (!endedIn(evidence.of(claim.subject), { fromMs: atMs - periodMs, toMs: Infinity }).some(isOk))
    return 'nothing succeeded afterwards';
  // The slack must not swallow all that is left of the run.
  const fromMs = atMs + Math.min(slackPeriods * periodMs, Math.max(0, evidence.loadEndMs - atMs) / 2);
  return evidence.complaint(seenIn(evidence.log, { fromMs, toMs }), healthBefore(claim, evidence));
}

/** "Only in" needs every other step or region to have had requests, and to have been well. */
export function checkOnly(claim: Claim, evidence: Evidence): Objection {
  const { subject, fromMs, toMs } = claim;
  const parts = subject.startsWith('region:')
    ? evidence.report.regions.map(({ region }) => `region:${region}`)
    : evidence.steps.map((step) => step.subject);
  const inner = widened(claim, -Math.min(evidence.periodMs(subject), (toMs - fromMs) / 4));
  const others = evidence.log.filter((each) => !belongsTo(each, subject));
  const idle = parts.find((part) => part !== subject && !evidence.of(part).some((each) => overlaps(each, claim)));
  if (idle !== undefined) return `${idle} got no requests`;
  const [during, health] = [begunIn(others, inner), healthBefore(claim, evidence)];
  // Journeys that were under way when a trouble began say nothing about the rest of it.
  if (!others.some((each) => overlaps(each, inner))) return 'no other part got requests';
  return evidence.complaint(during, health);
}

/** A rate held if at least that much was sent, and no step failed or fell behind. */
export function checkHeld({ ratePerSecond, fromMs = 0, toMs = 0 }: HeldLoad, evidence: Evidence): readonly Objection[] {
  const window = { subject: 'run', fromMs, toMs };
  const sent = evidence.readings(window).map((each) => perSecond(evidence.iterationsIn(each), each));
  return [
    outside('the rate', ratePerSecond!, [0, ...sent], tolerances.rate),
    ...['run', ...evidence.steps.map(({ subject }) => subject)].flatMap((subject) => {
      const own = evidence.of(subject);
      const [arrived, ended] = [begunIn(own, window), endedIn(own, window)];
      const usualMs = quantile(
        evidence.calm.filter((each) => belongsTo(each, subject)),
        0.99,
      );
      const overdueAt = (ms: number): number => openAt(own, ms).filter(({ startMs }) => ms - startMs > usualMs).length;
      const [behind, failed] = [overdueAt(toMs) - overdueAt(fromMs), ended.filter(evidence.hasFailed).length];
      return [
        // A count varies by its square root, which a target with enough capacity works off later.
        behind >= Math.max(minHarmed, arrived.length * overloadShare + Math.sqrt(arrived.length)) &&
          `${subject} fell behind by ${behind} of ${arrived.length}`,
        failed >= Math.max(minHarmed, ended.length * unwellShare) &&
          `${failed} of ${ended.length} failed in ${subject}`,
      ];
    }),
  ];
}
