// Draws instances with a gauge whose true course is known, and what a server would have stored of it.
import fc from 'fast-check';
import type { WrittenSeries } from '../../../../support/remote-write.ts';
import { delayMs } from './server.ts';

/** Those that are not `none` or `born` cost samples. */
export const accidents = [
  'none',
  'born',
  /** One instance leaves for good, with or without a marker. */
  'removed',
  'vanished',
  /** One instance is silent for a time: its scrapes fail, it is no target meanwhile, or it pushes nothing. */
  'failing',
  'unready',
  'paused',
  /** The server is down for a time, and comes back with or without its storage. */
  'restarted',
  'emptied',
] as const;
export type Accident = (typeof accidents)[number];

export interface History {
  readonly accident: Accident;
  readonly everyMs: number;
  readonly durationMs: number;
  /** The time of the accident. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly series: readonly WrittenSeries[];
  /** The true gauge of each instance that exists at that time. */
  readonly truthAt: (ms: number) => readonly number[];
}

const share = fc.integer({ min: 0, max: 999 }).map((each) => each / 1_000);
const draws = fc.noBias(
  fc.record({
    everyMs: fc.constantFrom(2_000, 5_000, 15_000, 15_000, 30_000),
    scrapes: fc.integer({ min: 10, max: 24 }),
    phases: fc.array(share, { minLength: 1, maxLength: 4 }),
    start: share,
    length: share,
    hasPeak: fc.boolean(),
  }),
);

/** The gauge `queue` is 10, and may be 900 on the first instance just while the accident hides it. `work_total` sums it up. */
export function drawHistory(job: string, accident: Accident, seed: number): History {
  const { everyMs, scrapes, phases, start, length, hasPeak } = fc.sample(draws, { seed, numRuns: 1 })[0]!;
  const durationMs = everyMs * scrapes;
  const fromMs = Math.round((start * 1.1 - 0.2) * durationMs);
  const toMs = Math.min(fromMs + Math.round((1 + 8 * length) * everyMs), durationMs + everyMs);
  const isDuring = (ms: number): boolean => ms >= fromMs && ms < toMs;
  const exists = (at: number, ms: number): boolean =>
    at > 0 || (accident === 'born' ? ms >= fromMs : !['removed', 'vanished'].includes(accident) || ms < fromMs);
  const valueOf = (at: number, ms: number): number => (at === 0 && hasPeak && isDuring(ms) ? 900 : 10);
  const series = phases.flatMap((phase, at) => {
    const stored = { up: [], queue: [], work_total: [] } as Record<string, [number, number | null][]>;
    const store = (name: string, ms: number, value: number | null): void => {
      if (value !== null || typeof stored[name]!.at(-1)?.[1] === 'number') stored[name]!.push([ms, value]);
    };
    let work = 0;
    for (let turn = -Math.ceil(400_000 / everyMs); (turn + phase) * everyMs < durationMs + delayMs; turn++) {
      // A scrape is a few milliseconds late.
      const ms = Math.round((turn + phase) * everyMs) + ((turn * turn * (seed % 97)) % 40);
      work += (valueOf(at, ms) * everyMs) / 1_000;
      const isHit = (...kinds: readonly Accident[]): boolean => at === 0 && kinds.includes(accident) && isDuring(ms);
      const isUnstored = (accident === 'restarted' && isDuring(ms)) || (accident === 'emptied' && ms < toMs);
      if (isUnstored || isHit('paused') || (accident === 'vanished' && !exists(at, ms))) continue;
      const [isTarget, isServed] = [
        exists(at, ms) && !isHit('unready'),
        exists(at, ms) && !isHit('unready', 'failing'),
      ];
      store('up', ms, isTarget ? Number(isServed) : null);
      store('queue', ms, isServed ? valueOf(at, ms) : null);
      store('work_total', ms, isServed ? work : null);
    }
    return Object.entries(stored).map(([name, samples]) => ({
      labels: { __name__: name, job, instance: `i${at}` },
      samples,
    }));
  });
  const truthAt = (ms: number): readonly number[] => phases.flatMap((_, at) => (exists(at, ms) ? valueOf(at, ms) : []));
  return { accident, everyMs, durationMs, fromMs, toMs, series, truthAt };
}
