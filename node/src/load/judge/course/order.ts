import { sumBy } from '../../../lib/sum.ts';
import type { TimeSpan } from '../../result/rates.ts';
import type { Finding } from '../../result/schema/report.ts';
import type { CourseFigures } from './codes.ts';

// The order in which troubles are told: the gravest first, after what led up to it. This reads only a result's figures.

type Timed = Partial<Pick<Finding, 'code' | 'fromMs' | 'toMs'>>;

/** A finding begins with a whole second, and a stall anywhere within one. */
const roundingMs = 1_000;

/** Returns whether a trouble that began earlier went on until another one, and did not last much longer than that. */
export function ledUpTo(early: Timed, { fromMs = 0, toMs = 0 }: Timed): boolean {
  const { code, fromMs: earlyFromMs = 0, toMs: earlyToMs = 0 } = early;
  // A drift does not pass. Its episode ends where the times begin to rise faster.
  const touches = earlyFromMs < toMs && (earlyToMs + roundingMs >= fromMs || code === 'target_slowing');
  const outlasts = earlyToMs - toMs > toMs - fromMs;
  return code !== 'target_slow_start' && touches && !outlasts;
}

/** A busy machine can multiply short times, and those of the tail most. */
const much = { ratio: 5, riseMs: 100, tailRiseMs: 1_000 };

/** Returns whether the figures of a trouble show times that nobody would call sound. */
export const isMuchSlower = ({ usualMs = NaN, slowMs = NaN, percentile }: CourseFigures): boolean =>
  slowMs >= Math.max(usualMs * much.ratio, usualMs + (percentile ? much.tailRiseMs : much.riseMs));

/** The results of 0.8.0 and earlier lack this figure. */
const spoiledBy = ({ figures }: Finding): number => figures['spoiledRequests'] ?? 0;

/** Orders findings that are given in the order in which they began. */
export function inOrderOfTelling(findings: readonly Finding[]): readonly Finding[] {
  const told = new Set<Finding>();
  const tell = (finding: Finding): void => {
    const earlier = findings.slice(0, findings.indexOf(finding));
    for (const each of earlier) if (!told.has(each) && ledUpTo(each, finding)) tell(each);
    told.add(finding);
  };
  findings.toSorted((one, other) => spoiledBy(other) - spoiledBy(one)).forEach(tell);
  return [...told];
}

/** One of the stalls, or of a region's outages. They are no findings, but share a sentence of their own. */
export interface Blow extends TimeSpan {
  readonly spoiledRequests?: number;
}

/** Returns how many of the ordered findings are told before that sentence. */
export function placeAmong(findings: readonly Finding[], blows: readonly Blow[] = []): number {
  const harm = sumBy(blows, ({ spoiledRequests = 0 }) => spoiledRequests);
  const place = findings.findIndex((finding, at) => {
    // The times of a recurring finding are those of its worst wave.
    const beganAtMs = finding.figures['firstFromMs'] ?? finding.fromMs ?? 0;
    const earlier = blows.filter(({ fromMs }) => fromMs < beganAtMs + roundingMs);
    const isCause = earlier.some((blow) => ledUpTo(blow, finding));
    const isEffect = earlier.length === 0 && blows.some((blow) => ledUpTo(finding, blow));
    const isGravest = findings.slice(at).every((each) => spoiledBy(each) < harm);
    return isCause || (isGravest && !isEffect);
  });
  return place < 0 ? findings.length : place;
}
