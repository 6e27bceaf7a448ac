import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { checkBadNews, noticeable } from './bad-news.ts';
import { type Claim, Evidence } from './evidence.ts';
import type { Objection } from './figures.ts';
import { checkHeld, checkOnly, checkRecovery, saysRecovered } from './good-news.ts';
import { begunIn, groupsOf, isTimed, type Log, quantile } from './log.ts';

/** One statement of a report. It is true if it has no objections. */
export interface Checked {
  readonly name: string;
  readonly isGoodNews: boolean;
  readonly claim?: Claim | undefined;
  readonly objections: readonly string[];
}

const maxFindings = 4;
/** A step with fewer requests has no calm time to compare with, so widely spread times count as a queue. */
const fewRequests = 60;
const mayHaveQueued = (step: Log): boolean =>
  step.length < fewRequests && quantile(step, 0.9) > 4 * quantile(step, 0.2);

const checked = (name: string, isGoodNews: boolean, objections: readonly Objection[], claim?: Claim): Checked => ({
  name,
  isGoodNews,
  claim,
  objections: objections.filter((each) => typeof each === 'string'),
});

/** Holds every statement about the target against its log, without any of tutti's judges. */
export function checkAll(evidence: Evidence): readonly Checked[] {
  const {
    claims,
    findings,
    report: { held },
  } = evidence;
  const all = claims.flatMap((claim) => {
    const isSurplus = findings.indexOf(claim) >= maxFindings && 'there are too many findings';
    return [
      checked(claim.code, false, [...checkBadNews(claim, evidence), isSurplus], claim),
      ...(saysRecovered(claim) ? [checked('recovered', true, [checkRecovery(claim, evidence)], claim)] : []),
      ...(claim.text.includes('only in') ? [checked('only', true, [checkOnly(claim, evidence)], claim)] : []),
    ];
  });
  if (held?.ratePerSecond) all.push(checked('held', true, checkHeld(held, evidence)));
  if (held?.limit?.cause === 'growth') {
    // After a spike, the higher load came before the one that held.
    const beyond = [{ fromMs: held.fromMs ?? 0, toMs: Infinity }, ...claims].map((time) =>
      begunIn(evidence.log, time).filter(isTimed),
    );
    all.push(
      checked('growth', false, [
        beyond.every((log) => evidence.complaint(log, evidence.health, noticeable) === null) &&
          !groupsOf(evidence.log, ({ step }) => step).some(mayHaveQueued) &&
          'the target kept up',
      ]),
    );
  }
  return all;
}

export const describeClaim = ({ code, subject, fromMs, toMs }: Claim): string =>
  `${code} ${subject} ${fromMs / 1_000}..${toMs / 1_000}s`;

export const describeLie = ({ name, claim, objections }: Checked): string =>
  `${[name !== claim?.code && name, claim && describeClaim(claim)].filter(Boolean).join(' of ')}: ${objections.join('; ')}`;

/** Returns a line for each false statement of a report. */
export const liesIn = (report: RunReport, log: Log): readonly string[] =>
  checkAll(new Evidence(report, log))
    .filter(({ objections }) => objections.length > 0)
    .map(describeLie);
