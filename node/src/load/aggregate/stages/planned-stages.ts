import type { LineCurve } from '../../plan/plan.ts';
import type { TimeSpan } from '../../result/rates.ts';
import type { StageReport } from '../../result/schema/report.ts';
import { valueAt } from '../../schedule/curve.ts';
import { isSameRate, isSameUsers } from '../../schedule/load-changes.ts';
import type { LoadTerms } from '../../schedule/types.ts';

/** The rate or the users of a load from a run time on. */
export interface TermsFrom {
  readonly fromMs: number;
  readonly terms: LoadTerms;
}

export type PlannedStage = Pick<StageReport, 'number' | 'fromMs' | 'toMs' | 'planned' | 'isUnfinished'>;

/**
 * Lists the straight lines of a load during the time in which it has been on. A constant load has none. If there are more
 * than `most`, the last one covers the rest.
 */
export function plannedStages(history: readonly TermsFrom[], time: TimeSpan, most: number): readonly PlannedStage[] {
  const amounts = history.filter(({ terms }, at) => at === 0 || !isSameAmount(terms, history[at - 1]!.terms));
  if (amounts.length < 2 && amounts[0]?.terms.curve === undefined) return [];
  const stages: PlannedStage[] = [];
  for (const [at, { fromMs, terms }] of amounts.entries()) {
    const toMs = Math.min(time.toMs, amounts[at + 1]?.fromMs ?? Infinity);
    for (const stage of stagesUnder(terms, { fromMs: Math.max(time.fromMs, fromMs), toMs })) {
      if (stages.length >= most) return stages.with(-1, { fromMs: stages.at(-1)!.fromMs, toMs: time.toMs });
      stages.push(stage);
    }
  }
  return stages;
}

const isSameAmount = (one: LoadTerms, other: LoadTerms): boolean =>
  one.ratePerSecond === null ? isSameUsers(one, other) : isSameRate(one, other);

function* stagesUnder(
  { curve, ratePerSecond, workers }: LoadTerms,
  time: TimeSpan,
): Generator<PlannedStage, undefined, undefined> {
  if (time.toMs <= time.fromMs || curve?.model === 'timestamps') return;
  const unit = ratePerSecond === null ? 'users' : 'perSecond';
  const amount = ratePerSecond ?? workers!;
  if (curve === undefined) return yield { ...time, planned: { unit, from: amount, to: amount } };
  for (const { number, target, ...line } of linesOf(curve, time.fromMs)) {
    if (line.fromMs >= time.toMs) return;
    const [fromMs, toMs] = [Math.max(line.fromMs, time.fromMs), Math.min(line.toMs, time.toMs)];
    if (toMs <= fromMs) continue;
    const isCut = toMs < line.toMs;
    yield {
      ...(number !== undefined && { number, ...(isCut && { isUnfinished: true }) }),
      fromMs,
      toMs,
      planned: { unit, from: valueAt(curve, fromMs), to: isCut ? valueAt(curve, toMs) : target },
    };
  }
}

type Line = TimeSpan & { readonly number?: number; readonly target: number };

/** Begins with the cycle that contains `sinceMs`. A curve that does not repeat keeps its last value for ever. */
function* linesOf({ points, repeats, afterMs = 0 }: LineCurve, sinceMs: number): Generator<Line, undefined, undefined> {
  const last = points.at(-1)!;
  for (let cycle = repeats ? Math.floor((sinceMs - afterMs) / last.atMs) : 0; ; cycle++) {
    const startMs = afterMs + cycle * last.atMs;
    for (const [at, { atMs, value }] of points.slice(1).entries())
      yield { number: at + 1, fromMs: startMs + points[at]!.atMs, toMs: startMs + atMs, target: value };
    if (!repeats) return yield { fromMs: startMs + last.atMs, toMs: Infinity, target: last.value };
  }
}
