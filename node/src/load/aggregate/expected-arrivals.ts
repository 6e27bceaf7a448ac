import { sumBy } from '../../lib/sum.ts';
import type { TimeSpan } from '../result/rates.ts';
import { totalAt } from '../schedule/curve.ts';
import type { ReportInput } from './report-input.ts';

/** Returns how many iterations the rate of a load asks for in a time. Random arrivals scatter around this number. */
function expectedArrivals({ termsOfLoads, loads, run }: ReportInput, load: number, time: TimeSpan): number {
  const history = termsOfLoads?.[load] ?? [];
  const { fromMs: startMs = 0, toMs: endMs = run.durationMs } = loads?.[load] ?? {};
  return sumBy(history, ({ fromMs: sinceMs, terms: { curve, ratePerSecond } }, at) => {
    const fromMs = Math.max(time.fromMs, startMs, sinceMs);
    const toMs = Math.min(time.toMs, endMs, history[at + 1]?.fromMs ?? Infinity);
    if (ratePerSecond === null || toMs <= fromMs) return 0;
    return curve ? totalAt(curve, toMs) - totalAt(curve, fromMs) : (ratePerSecond * (toMs - fromMs)) / 1_000;
  });
}

/** Returns whether chance decides the arrivals in each second of a load. Timestamps fix them, however they are spaced. */
export function isLeftToChance({ loads, plan }: ReportInput, at: number): boolean {
  const { load } = loads?.[at]?.schedule ?? plan;
  return load !== undefined && 'random' in load && load.curve?.model !== 'timestamps';
}

/** Returns by how many iterations chance has raised a load in a time. It is negative after a lull. */
export const surplusOf = (input: ReportInput, load: number, time: TimeSpan, due: number): number =>
  isLeftToChance(input, load) ? due - expectedArrivals(input, load, time) : 0;
