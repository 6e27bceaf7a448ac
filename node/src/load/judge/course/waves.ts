import { sum } from '../../../lib/sum.ts';
import type { TimeSpan } from '../../result/rates.ts';
import { medianOf } from './division.ts';

/** Two troubles may be a coincidence. */
export const minWaves = 3;
/** A wave may be early or late by this share of the period. */
const maxJitter = 0.1;
/** If a period has fewer steps of the resolution than this, any gaps look even. */
const minSteps = 4;
/** A rhythm allows for a stray trouble, whose two gaps fit no beat. */
const minShareOnBeat = 0.7;

/** Returns when each wave began. Times that overlap are one wave. They must be in order. */
export function startsOf(times: readonly TimeSpan[]): readonly number[] {
  const starts: number[] = [];
  let endMs = -Infinity;
  for (const { fromMs, toMs } of times) {
    if (fromMs > endMs) starts.push(fromMs);
    endMs = Math.max(endMs, toMs);
  }
  return starts;
}

/** Returns the time from one wave to the next, if they keep a rhythm. Some waves may have gone unnoticed. */
export function periodOf(times: readonly TimeSpan[], resolutionMs: number): number | undefined {
  const starts = startsOf(times);
  if (starts.length < minWaves) return undefined;
  const gaps = starts.slice(1).map((ms, at) => ms - starts[at]!);
  const usualMs = medianOf(gaps);
  const beatsIn = (gapMs: number): number => Math.max(1, Math.round(gapMs / usualMs));
  const toleranceMs = Math.max(resolutionMs, maxJitter * usualMs);
  const onBeat = gaps.filter((gapMs) => Math.abs(gapMs - beatsIn(gapMs) * usualMs) <= toleranceMs);
  const evenGaps = onBeat.filter((gapMs) => beatsIn(gapMs) === 1);
  const hasRhythm = evenGaps.length >= minWaves - 1 && onBeat.length >= minShareOnBeat * gaps.length;
  return hasRhythm && usualMs >= minSteps * resolutionMs ? sum(onBeat) / sum(onBeat.map(beatsIn)) : undefined;
}
