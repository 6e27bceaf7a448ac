import { sumBy } from '../../../../node/src/lib/sum.ts';
import { belongsTo, type Claim, type Evidence, extentOf, minPeriods, slackPeriods } from '../checker/evidence.ts';
import { overloadShare } from '../checker/good-news.ts';
import { hangMs, isOk, isTimed, overlaps, timeOf, widened, type Window } from '../checker/log.ts';
import { limitOf, type MechanismCase, shareAt, type Trouble } from './case.ts';
import type { Attributed } from './service.ts';

/** A trouble, with the requests that it harmed in order of arrival. */
export interface Harm extends Window {
  readonly trouble: Trouble;
  readonly subject: string;
  readonly requests: readonly Attributed[];
  readonly size: number;
  /** Whether it is long and plain enough that a report must tell it. */
  readonly counts: boolean;
}

/** A delay harms if it triples a time and can be felt. */
const [minFactor, minDelayMs] = [3, 50];
/** A trouble shows in a period if it harms a tenth of the requests, and in a run if it harms this many. */
const [minShare, minRequests] = [0.1, 20];

/** A failure counts 1, as does a hundredfold time. A tenfold time counts half. */
function harmOf(request: Attributed): number {
  if (!isOk(request)) return request.status === null && !isTimed(request) ? 0 : 1;
  const factor = timeOf(request) / (timeOf(request) - request.delayMs);
  return factor < minFactor || request.delayMs < minDelayMs ? 0 : Math.min(1, Math.log10(factor) / 2);
}

/** Lists the troubles that harmed any request, the worst first. */
export function harmsOf(evidence: Evidence, log: readonly Attributed[], run: MechanismCase): readonly Harm[] {
  return run.troubles
    .flatMap((trouble, at) => {
      const requests = log
        .filter((each) => each.trouble === at && harmOf(each) > 0)
        .sort((a, b) => a.startMs - b.startMs);
      if (requests.length === 0) return [];
      const subject =
        trouble.step && evidence.steps.length > 1
          ? `step:${trouble.step}`
          : trouble.region
            ? `region:${trouble.region}`
            : 'run';
      const [periodMs, limit, harmed] = [evidence.periodMs(subject), limitOf(run, trouble), new Set<object>(requests)];
      const showing = [...Map.groupBy(evidence.of(subject), ({ startMs }) => Math.floor(startMs / periodMs))].filter(
        ([period, all]) =>
          all.filter((each) => harmed.has(each)).length >= all.length * minShare &&
          (limit === Infinity || run.rate * shareAt(run, period * periodMs) > limit * (1 + overloadShare)),
      );
      const lasts = Math.min(trouble.toMs, evidence.loadEndMs) - trouble.fromMs >= minPeriods * periodMs;
      // Users that hang send nothing in the following periods.
      const shows = showing.length >= minPeriods || (trouble.kind === 'hang' && showing.length > 0);
      // A constant number of users at a constant pool looks like any slow target.
      const isConstant =
        run.users !== null && run.shape === 'steady' && trouble.kind === 'pool' && trouble.fromMs === 0;
      return {
        trouble,
        subject,
        requests,
        size: sumBy(requests, harmOf),
        fromMs: requests[0]!.startMs,
        toMs: requests.reduce((last, { endMs }) => Math.max(last, endMs), 0),
        counts: lasts && shows && !isConstant && requests.length >= minRequests,
      };
    })
    .sort((one, other) => other.size - one.size);
}

function fits({ code }: Claim, request: Attributed, { kind }: Trouble): boolean {
  if (code === 'outage' || (kind === 'pool' && /overloaded|saturated|capped/.test(code))) return true;
  if (code === 'stall') return timeOf(request) > hangMs / 2;
  return /failing|capped/.test(code) ? !isOk(request) : isTimed(request);
}

/** The share of a harm that claims of a fitting kind cover. A claim about the step at fault also covers its victims. */
export function coveredShare(
  { requests, subject, trouble, size }: Harm,
  claims: readonly Claim[],
  evidence: Evidence,
): number {
  const extents = claims.map((claim) => widened(extentOf(claim), slackPeriods * evidence.periodMs(claim.subject)));
  const covered = requests.filter((each) =>
    claims.some(
      (claim, at) =>
        overlaps(each, extents[at]!) &&
        fits(claim, each, trouble) &&
        (claim.subject === subject || belongsTo(each, claim.subject)),
    ),
  );
  return sumBy(covered, harmOf) / size;
}
