import { sumBy } from '../../../../node/src/lib/sum.ts';
import { groupsOf, isOk, isTimed, type Log, type Logged, quantiles, shareOf, timeOf } from './log.ts';

/** So many requests give a mean that is good to about a tenth. */
const batchSize = 30;
/** By chance, the means of calm batches differ by up to this factor. */
const calmFactor = 1.6;
/** Fewer requests than this prove no trouble. */
export const minHarmed = 5;
/** Chance yields such evidence once in e^10 tries, which is rare even among all windows and steps of a run. */
const minEvidence = 10;
/** No reader calls twice the median or three times p95 "as before", unless the difference is too small to feel. */
const [slowFactor, slowMarginMs, tailFactor, tailMarginMs] = [2, 20, 3, 50];
/**
 * The further share of failures or very slow requests that makes a target unwell, and the share that chance explains.
 */
export const unwellShare = 0.05;
const chanceShare = 0.01;
/** Nor is a target as before if this share takes twice p95, as with one ill backend among several. */
const laggingShare = 0.15;

const keyOf = ({ step, region }: Logged): string => `${step} ${region}`;

/**
 * Returns the successful requests from the times in which each step was at its best. The log must be in order of
 * arrival.
 */
export const calmOf = (log: Log): Log =>
  groupsOf(log.filter(isOk), keyOf).flatMap((own) => {
    const count = Math.ceil(own.length / batchSize);
    const batches = groupsOf(own, (_, at) => Math.floor((at * count) / own.length));
    const means = batches.map((batch) => sumBy(batch, timeOf) / batch.length);
    const best = Math.min(...means);
    return batches.filter((_, at) => means[at]! <= best * calmFactor).flat();
  });

/** Whether so many requests match that the expected share cannot explain it (Chernoff's bound). */
function exceeds(log: Log, matches: (request: Logged) => boolean, least: number, expected: number): boolean {
  const share = Math.min(shareOf(log, matches), 1 - 1e-9);
  const divergence = share * Math.log(share / expected) + (1 - share) * Math.log((1 - share) / (1 - expected));
  return share > least && Math.round(share * log.length) >= minHarmed && divergence * log.length >= minEvidence;
}

/** Compares requests with what is usual for their step in their region. */
export class Health {
  readonly #usual = new Map<string, { p50: number; p95: number; failedShare: number }>();

  /** `before` sets the standard for the steps of which it has enough requests, and `calm` for the others. */
  constructor(calm: Log, before: Log = []) {
    for (const own of [
      ...groupsOf(calm, keyOf),
      ...groupsOf(before, keyOf).filter(({ length }) => length >= batchSize / 2),
    ]) {
      const [p50, p95] = quantiles(own, [0.5, 0.95]);
      this.#usual.set(keyOf(own[0]!), { p50: p50!, p95: p95!, failedShare: 1 - shareOf(own, isOk) });
    }
  }

  usualMs(request: Logged): number {
    return this.#usual.get(keyOf(request))?.p50 ?? 0;
  }

  isVerySlow(request: Logged, factor = tailFactor): boolean {
    return timeOf(request) > (this.#usual.get(keyOf(request))?.p95 ?? Infinity) * factor + tailMarginMs;
  }

  /** Says how these requests were clearly unwell, or returns null. */
  complaint(log: Log, hasFailed: (request: Logged) => boolean, factor = slowFactor): string | null {
    const usualShare = sumBy(log, (each) => this.#usual.get(keyOf(each))?.failedShare ?? 0) / log.length;
    const signs = [
      ['failed', log, hasFailed, usualShare + unwellShare, usualShare + chanceShare],
      ['were very slow', log, (each: Logged) => this.isVerySlow(each), unwellShare, chanceShare],
      ['lagged', log, (each: Logged) => this.isVerySlow(each, slowFactor), laggingShare, unwellShare],
      [
        'were slow',
        log.filter(isTimed),
        (each: Logged) => timeOf(each) > (this.usualMs(each) || Infinity) * factor + slowMarginMs,
        0.6,
        0.3,
      ],
    ] as const;
    for (const [words, among, matches, least, expected] of signs)
      if (exceeds(among, matches, least, expected))
        return `${among.filter(matches).length} of ${among.length} ${words}`;
    return null;
  }
}
