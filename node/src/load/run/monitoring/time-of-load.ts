import type { Clock } from '../../../lib/clock.ts';
import { formatRunTime } from '../../../lib/text/format-number.ts';
import { hurried, type MetricSource, queryRange, serverTimeMs } from './query-range.ts';

// A source stamps its samples with its own wall clock, and any wall clock may be set at any time. So tutti asks for
// that clock before and after the load, and compares the two answers by the run time, which never jumps.

export interface MeasuredTime {
  /** By the wall clock of the machine that started the load. */
  readonly startUnixMs: number;
  /** By the clock of the source, if it told its time before the load. */
  readonly sourceStartUnixMs?: number | undefined;
  /** On this machine's `Clock`. A node that has restarted since the load does not know it. */
  readonly startMs?: number | undefined;
  readonly durationMs: number;
}

interface Clocks {
  readonly source: MetricSource;
  readonly clock: Clock;
  readonly unixMs: () => number;
}

/** Clocks that differ by less are close enough for a timeline of seconds. */
const maxSkewMs = 2_000;
/** The clocks of two machines run apart by up to this share. */
const maxDrift = 0.0002;
/** A later answer says too little about the time. */
const answerWithinMs = 3_000;

/** The least and the most that must be added to the `Clock` to get the time of the source. */
type Offsets = readonly [leastMs: number, mostMs: number];

async function offsetsOf({ source, clock }: Clocks, signal: AbortSignal): Promise<Offsets | null> {
  const sentMs = clock.nowMs();
  const serverMs = await serverTimeMs(
    hurried(source, () => answerWithinMs),
    signal,
  );
  return serverMs === null ? null : [serverMs - clock.nowMs(), serverMs - sentMs];
}

const distanceOf = ([leastMs, mostMs]: Offsets, ms: number): number => Math.max(0, leastMs - ms, ms - mostMs);

/** Returns how far the last scrapes of all targets lie in the future, as they do after the clock was set back. */
async function scrapesAheadMs({ source }: Clocks, nowUnixMs: number, signal: AbortSignal): Promise<number> {
  // A query still sees a sample that is a few minutes old.
  const atMs = 1_000 * Math.round(nowUnixMs / 1_000 + 120);
  const range = { startMs: atMs, endMs: atMs, stepMs: 1_000 };
  const { series } = await queryRange(
    hurried(source, () => answerWithinMs),
    'min(timestamp(up))',
    range,
    signal,
  );
  const secs = series[0]?.values.get(atMs) ?? 0;
  // Some servers give each step as the time of its sample.
  return 1_000 * secs === atMs ? 0 : 1_000 * secs - nowUnixMs;
}

/** Returns what to add to the `Clock` to get the time of the source, if it tells. Rejects with a `QueryFailure`. */
export async function sourceOffsetMs(clocks: Clocks, signal: AbortSignal): Promise<number | undefined> {
  const offsets = await offsetsOf(clocks, signal);
  if (offsets === null) return undefined;
  const aheadMs = await scrapesAheadMs(clocks, clocks.clock.nowMs() + offsets[1], signal).catch(() => 0);
  // Old samples then lie in the time of the load. With the time before the jump, the check after the load fails.
  if (aheadMs > maxSkewMs) return offsets[1] + aheadMs;
  const ownMs = clocks.unixMs() - clocks.clock.nowMs();
  // Some servers tell only whole seconds, so a wall clock that fits their answer is more exact.
  return distanceOf(offsets, ownMs) <= 1_000 ? ownMs : (offsets[0] + offsets[1]) / 2;
}

/** The time of a load on the clock of the source. */
export class TimeOfLoad {
  readonly startUnixMs: number;
  /** On this machine's `Clock`. */
  readonly endMs: number;
  readonly durationMs: number;
  readonly #clocks: Clocks;
  readonly #run: MeasuredTime;
  readonly #startMs: number;

  constructor(clocks: Clocks, run: MeasuredTime) {
    this.#clocks = clocks;
    this.#run = run;
    this.#startMs = run.startMs ?? clocks.clock.nowMs() - (clocks.unixMs() - run.startUnixMs);
    this.startUnixMs = Math.round(run.sourceStartUnixMs ?? run.startUnixMs);
    this.durationMs = run.durationMs;
    this.endMs = this.#startMs + run.durationMs;
  }

  /** The time that the source has now, unless its clock has been set. */
  get nowUnixMs(): number {
    return this.startUnixMs + this.#clocks.clock.nowMs() - this.#startMs;
  }

  /**
   * Checks that the samples so far have the expected times, or says why they are `missing`. It is not `isSettled` if
   * the source has told its time before the load, but does not now. Never rejects.
   */
  async check(
    source: MetricSource,
    signal: AbortSignal,
  ): Promise<{ readonly missing?: string; readonly notes: readonly string[]; readonly isSettled: boolean }> {
    const { clock, unixMs } = this.#clocks;
    const told = await offsetsOf({ source, clock, unixMs }, signal).catch(() => null);
    const skewMs = this.startUnixMs - this.#run.startUnixMs;
    const guessedMs = unixMs() + skewMs - clock.nowMs();
    const movedMs = distanceOf(told ?? [guessedMs, guessedMs], this.startUnixMs - this.#startMs);
    const isSettled = told !== null || this.#run.sourceStartUnixMs === undefined;
    if (movedMs > maxSkewMs + maxDrift * (clock.nowMs() - this.#startMs)) {
      const whose = told === null ? 'this machine' : 'the source';
      const cause =
        this.#run.startMs === undefined
          ? `the node that reads them has restarted since, and the wall clocks disagree by ${formatRunTime(movedMs)}`
          : `the clock of ${whose} has jumped by ${formatRunTime(movedMs)} against the time of the run`;
      const missing = `tutti cannot tell which samples are from the load, because ${cause}; run again once the clocks are steady`;
      return { missing, notes: [], isSettled };
    }
    const corrected = `the clock of the source was ${formatRunTime(Math.abs(skewMs))} ${skewMs > 0 ? 'ahead' : 'behind'}, and its times are corrected`;
    const notes = [
      ...(Math.abs(skewMs) > maxSkewMs ? [corrected] : []),
      ...(told === null ? ['the source did not tell its time, so its clock is unchecked'] : []),
    ];
    return { notes, isSettled };
  }
}
