import type { Load } from '../plan/plan.ts';
import type { RunProgress } from './progress.ts';

/** Returns how far a run has come: by its time, or by its iterations if it has a fixed number and they are ahead. */
export function shareDone(
  { iterations }: Load,
  { elapsedMs, durationMs, ended }: { readonly elapsedMs: number; readonly durationMs: number; readonly ended: number },
): Pick<RunProgress, 'percent' | 'plannedIterations'> {
  const percent = durationMs === 0 ? 100 : (elapsedMs / durationMs) * 100;
  if (iterations === undefined) return { percent };
  return { percent: Math.max(percent, (ended / iterations) * 100), plannedIterations: iterations };
}
