import { sumBy } from '../../../../node/src/lib/sum.ts';
import { belongsTo, type Claim, type Evidence, extentOf, minPeriods, slackPeriods } from './evidence.ts';
import { around, type Objection, outside, tolerances } from './figures.ts';
import { minHarmed, unwellShare } from './health.ts';
import {
  begunIn,
  endedIn,
  groupsOf,
  hangMs,
  isOk,
  type Log,
  type Logged,
  openAt,
  overlaps,
  perSecond,
  quantile,
  shareOf,
  timeOf,
  widened,
  type Window,
} from './log.ts';

type Check = (claim: Claim, own: Log, evidence: Evidence) => readonly Objection[];

/** The smallest rise that a reader accepts as "slower" or as "piled up". */
export const noticeable = 1.25;
/** "About a tenth". */
const minHungShare = 0.07;
/** If so many harmed requests are due at the edge of a claim and none is there, the edge is wrong. */
const expectedAtEdge = 10;

const partsOf = ({ fromMs, toMs }: Window, count: number): readonly Window[] =>
  Array.from({ length: count }, (_, at) => ({
    fromMs: fromMs + ((toMs - fromMs) * at) / count,
    toMs: fromMs + ((toMs - fromMs) * (at + 1)) / count,
  }));

/** The medians near a moment, by start and by end. */
const mediansAt = (own: Log, atMs: number, periodMs: number): readonly number[] =>
  partsOf(widened({ fromMs: atMs, toMs: atMs }, slackPeriods * periodMs), 2 * slackPeriods)
    .flatMap((part) => [begunIn(own, part), endedIn(own, part)])
    .flatMap((log) => around(log, 0.5));

function usualTimes(claim: Claim, own: Log, evidence: Evidence, rank: number): readonly number[] {
  const rest = evidence.untroubled(own);
  return [
    rest,
    begunIn(own, { fromMs: 0, toMs: claim.fromMs }),
    own.filter(({ startMs }) => startMs < claim.fromMs || startMs >= claim.toMs),
    rest.filter(({ startMs }) => startMs < claim.fromMs),
    own.filter((each) => !evidence.claims.some((told) => belongsTo(each, told.subject) && overlaps(each, told))),
    evidence.calm.filter((each) => belongsTo(each, claim.subject)),
  ].flatMap((log) => around(log, rank));
}

function emptyEdge(
  claim: Claim,
  own: Log,
  evidence: Evidence,
  share: number,
  isHarmed: (request: Logged) => boolean,
): Objection {
  const edgeMs = [claim.fromMs, claim.toMs].find((ms) => {
    const edge = widened({ fromMs: ms, toMs: ms }, (slackPeriods + 1) * evidence.periodMs(claim.subject));
    const near = own.filter((each) => overlaps(each, edge));
    return (near.length / 2) * share >= expectedAtEdge && !near.some(isHarmed);
  });
  return edgeMs !== undefined && `nothing was wrong around ${edgeMs} ms`;
}

const slow: Check = (claim, own, evidence) => {
  const { percentile = 50, slowMs, usualMs } = claim.figures;
  const rank = percentile / 100;
  return [
    outside(
      'slowMs',
      slowMs,
      // The chart has requests where they ended.
      [...evidence.readings(claim).map((each) => begunIn(own, each)), endedIn(own, claim)].flatMap((log) =>
        around(log, rank),
      ),
      tolerances.time,
    ),
    outside('usualMs', usualMs, usualTimes(claim, own, evidence, rank), tolerances.level),
    slowMs! < usualMs! * noticeable && 'that is hardly slower',
    emptyEdge(claim, own, evidence, 1 - rank, (each) => timeOf(each) > usualMs! * noticeable),
  ];
};

const slowing: Check = (claim, own, evidence) => {
  const { usualMs, slowMs } = claim.figures;
  const periodMs = Math.max(evidence.periodMs(claim.subject), (claim.toMs - claim.fromMs) / 30);
  const [first, middle, last] = partsOf(claim, 3).map((part) => quantile(begunIn(own, part), 0.5));
  return [
    outside('usualMs', usualMs, mediansAt(own, claim.fromMs, periodMs), tolerances.level),
    outside('slowMs', slowMs, mediansAt(own, claim.toMs, periodMs), tolerances.level),
    // A straight line rises by a third of the whole from each third to the next, and a jump does so only once.
    Math.min(middle! - first!, last! - middle!) < (slowMs! - usualMs!) / 30 &&
      `the rise was not steady: ${[first!, middle!, last!].map(Math.round).join(', ')} ms`,
  ];
};

const failing: Check = (claim, own, evidence) => {
  const { failedShare, status } = claim.figures;
  const counted = own.filter((each) => isOk(each) || evidence.hasFailed(each));
  const readings = evidence.readings(claim).map((each) => endedIn(counted, each));
  const isMain = (log: Log): boolean => {
    const count = log.filter((each) => each.status === status).length;
    return (
      count > 0 &&
      groupsOf(log.filter(evidence.hasFailed), (each) => each.status).every(
        ({ length }) => length <= count * noticeable,
      )
    );
  };
  return [
    outside(
      'failedShare',
      failedShare,
      readings.map((log) => shareOf(log, evidence.hasFailed)),
      tolerances.share,
    ),
    status !== undefined && !readings.some(isMain) && `status ${status} is not the main failure`,
    emptyEdge(claim, own, evidence, failedShare!, evidence.hasFailed),
  ];
};

const servedIn = (own: Log, window: Window): number => perSecond(endedIn(own, window).filter(isOk).length, window);

const served = (claim: Claim, own: Log, evidence: Evidence): Objection =>
  outside(
    'servedPerSecond',
    claim.figures.servedPerSecond,
    evidence.readings(claim).map((each) => servedIn(own, each)),
    tolerances.rate,
  );

/** A sentence about a load that rose may give its peak. */
function offered(claim: Claim, evidence: Evidence): readonly number[] {
  const windows = [...evidence.readings(claim), ...(/rose to|up to/.test(claim.text) ? partsOf(claim, 10) : [])];
  return windows.map((each) => evidence.offered(claim.subject, each));
}

function unlevel(claim: Claim, own: Log): Objection {
  const [low, high] = partsOf(claim, 2)
    .map((half) => endedIn(own, half).filter(isOk).length)
    .sort((a, b) => a - b);
  return (
    high! > low! * noticeable + 3 * Math.sqrt(high!) &&
    `successes kept to no rate: ${low!} in one half, ${high!} in the other`
  );
}

const capped: Check = (claim, own, evidence) => {
  const arrivals = partsOf(claim, 10).map((part) => perSecond(begunIn(own, part).length, part));
  return [
    ...failing(claim, own, evidence),
    served(claim, own, evidence),
    unlevel(claim, own),
    'offeredPerSecond' in claim.figures &&
      outside(
        'offeredPerSecond',
        claim.figures.offeredPerSecond,
        [...arrivals, ...offered(claim, evidence)],
        tolerances.rate,
      ),
  ];
};

const overloaded: Check = (claim, own, evidence) => {
  const { servedPerSecond, offeredPerSecond, slowMs } = claim.figures;
  const arrived = begunIn(own, claim);
  // Little's law gives the open work of a target that keeps up.
  const usualOpen = sumBy(arrived, (each) => evidence.health.usualMs(each)) / (claim.toMs - claim.fromMs);
  const open = [claim.fromMs, ...partsOf(claim, 10).map(({ toMs }) => toMs)].map((ms) => openAt(own, ms).length);
  const drainedMs = own.reduce(
    (last, each) => (overlaps(each, claim) ? Math.max(last, each.endMs) : last),
    claim.figures.recoveredAtMs ?? claim.toMs,
  );
  const untilMs =
    claim.toMs >= evidence.loadEndMs ? evidence.endMs : drainedMs + slackPeriods * evidence.periodMs(claim.subject);
  const periods = evidence
    .periodsOf(claim.subject)
    .filter(({ fromMs, toMs }) => toMs > claim.fromMs && fromMs <= untilMs);
  const highest = Math.max(
    ...periods.flatMap((period) => {
      // The chart also counts the requests that are overdue at the end of a period.
      const [ended, waiting] = [
        endedIn(own, period),
        openAt(own, period.toMs).map((each) => ({ ...each, endMs: period.toMs })),
      ];
      return [ended, [...ended, ...waiting.filter((each) => timeOf(each) > hangMs)]].map(
        (log) => around(log, 0.95)[1] || 0,
      );
    }),
  );
  return [
    served(claim, own, evidence),
    outside('offeredPerSecond', offeredPerSecond, offered(claim, evidence), tolerances.rate),
    (servedPerSecond! >= offeredPerSecond! ||
      evidence.readings(claim).every((each) => servedIn(own, each) >= evidence.offered(claim.subject, each))) &&
      'the target served all that was offered',
    Math.max(...open) < Math.max(minHarmed, usualOpen * noticeable) && `no work piled up: ${open.join(' ')} open`,
    outside('slowMs', slowMs, [quantile(endedIn(own, claim), 0.8) || 0, highest], tolerances.time),
  ];
};

const saturated: Check = (claim, own, evidence) => {
  const { usualMs, slowMs, users, mostUsers } = claim.figures;
  const periodMs = evidence.periodMs(claim.subject);
  const later = [...partsOf(claim, 4).slice(1), claim].flatMap((part) => around(begunIn(own, part), 0.5));
  return [
    served(claim, own, evidence),
    unlevel(claim, own),
    outside(
      'usualMs',
      usualMs,
      [...usualTimes(claim, own, evidence, 0.5), ...mediansAt(own, claim.fromMs, periodMs)],
      tolerances.level,
    ),
    outside('slowMs', slowMs, [...later, ...mediansAt(own, claim.toMs, periodMs)], tolerances.level),
    (mostUsers! <= users! || slowMs! <= usualMs!) && 'the users or the times did not grow',
  ];
};

const stall: Check = (claim, own, evidence) => {
  const hangs = (each: Logged): boolean =>
    timeOf(each) >
    Math.max(hangMs * (1 - tolerances.time.share), each.status === null ? 0 : 2 * evidence.health.usualMs(each));
  const slackMs = slackPeriods * evidence.periodMs(claim.subject);
  const share = Math.max(...evidence.readings(claim).map((each) => shareOf(begunIn(own, each), hangs) || 0));
  const longest = [
    quantile(endedIn(begunIn(own, claim), claim), 1) || 0,
    quantile(
      own.filter((each) => overlaps(each, widened(claim, slackMs))),
      1,
    ),
  ];
  const earlier = evidence.claims.findLast(
    ({ code, subject, fromMs }) => code === 'stall' && subject === claim.subject && fromMs < claim.fromMs,
  );
  const isUnbroken = (step: Log): boolean =>
    openAt(openAt(step, earlier!.toMs), claim.fromMs + hangMs).filter(hangs).length >= minHarmed / 2 &&
    begunIn(step, { fromMs: earlier!.toMs, toMs: claim.fromMs }).every(hangs);
  // Requests that hang end together, or not at all. Those of a slow target keep ending.
  const keepsServing = partsOf(claim, 4)
    .slice(1)
    .every((part) => {
      const ended = endedIn(own, widened(part, -hangMs / 2)).filter(hangs);
      return ended.filter(isOk).length >= Math.max(minHarmed, ended.length / 2);
    });
  return [
    keepsServing && 'its slow responses kept coming',
    share < minHungShare && `only ${(share * 100).toFixed(1)} % hung`,
    outside('longestWaitMs', claim.figures.longestWaitMs, longest, tolerances.wait),
    earlier !== undefined && groupsOf(own, ({ step }) => step).some(isUnbroken) && 'it continues the stall before it',
  ];
};

const outage: Check = (claim, own, evidence) => [
  evidence
    .readings(claim)
    .every((window) => shareOf(begunIn(own, window), (each) => isOk(each) && timeOf(each) < hangMs) > 0.5) &&
    'the region was served',
];

/** Whether a reader could call these requests unwell. Bad news gets the benefit of the doubt. */
const looksUnwell = (log: Log, { health, hasFailed }: Evidence): boolean =>
  [log, ...groupsOf(log, ({ step }) => step).filter(({ length }) => length >= 4 * minHarmed)].some(
    (part) =>
      shareOf(part, (each) => hasFailed(each) || health.isVerySlow(each)) >= unwellShare / 5 ||
      shareOf(part, (each) => timeOf(each) > health.usualMs(each) * noticeable) >= 0.5 ||
      shareOf(part, (each) => timeOf(each) > health.usualMs(each) * 3) >= unwellShare,
  );

const course: Check = (claim, own, evidence) => {
  const [{ fromMs, toMs }, { occurrences = 1 }] = [extentOf(claim), claim.figures];
  const reachMs = minPeriods * evidence.periodMs(claim.subject);
  const isWell = (start: number, end: number): boolean => {
    const log = own.filter((each) => overlaps(each, { fromMs: start, toMs: end }));
    // A step's few requests before an early trouble make no batch of calm ones.
    const isSlower = quantile(log, 0.5) > 2 * quantile(begunIn(own, { fromMs: 0, toMs: fromMs }), 0.5);
    return log.length >= minHarmed && !isSlower && !looksUnwell(log, evidence);
  };
  // A trouble that keeps returning is not over between two of its occurrences.
  const gapMs = occurrences > 1 ? (toMs - fromMs) / (occurrences - 1) : 0;
  return [
    (fromMs > claim.fromMs || toMs < claim.toMs) && 'it lies outside of its occurrences',
    fromMs < claim.fromMs &&
      [reachMs / 3, reachMs, 3 * reachMs].every((ms) => isWell(fromMs, fromMs + ms)) &&
      'nothing was wrong at firstFromMs',
    toMs > claim.toMs &&
      [reachMs / 3, reachMs, 3 * reachMs].every((ms) => isWell(toMs - ms, toMs)) &&
      'nothing was wrong at lastToMs',
    claim.text.includes('did not recover') &&
      [reachMs, reachMs + gapMs].every((ms) => isWell(evidence.loadEndMs - ms, Infinity)) &&
      'it was well at the end',
  ];
};

const checks: Readonly<Record<string, Check>> = {
  target_slow: slow,
  target_slow_start: slow,
  target_slow_tail: slow,
  target_slowing: slowing,
  target_failing: failing,
  target_capped: capped,
  target_overloaded: overloaded,
  target_saturated: saturated,
  stall,
  outage,
};

/** Holds what a claim says about a trouble against the log. */
export function checkBadNews(claim: Claim, evidence: Evidence): readonly Objection[] {
  const [check, own] = [checks[claim.code], evidence.of(claim.subject)];
  if (check === undefined || own.length === 0) return ['its code or its subject is unknown'];
  return [...check(claim, own, evidence), ...course(claim, own, evidence)];
}
