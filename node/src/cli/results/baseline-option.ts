import type { Command } from 'commander';
import { withLevel } from '../../lib/progress.ts';
import { formatCounted } from '../../lib/text/format-number.ts';
import type { LoadedPlan } from '../../load/editing.ts';
import type { ConnectionOptions } from '../cluster/connect.ts';
import { printNote } from '../output.ts';

export interface BaselineOptions {
  readonly baseline?: string;
}

/** Adds `--baseline`. Pass its value to `withBaseline`. */
export const addBaselineOption = (command: Command): Command =>
  command.option(
    '--baseline <result>',
    'the earlier run or saved result that thresholds such as "p95 < baseline + 10%" refer to',
  );

/**
 * Replaces `baseline` in the plan's thresholds with numbers, or warns that those thresholds are skipped. Rejects with
 * RESULT_UNREADABLE. Loads its code on demand, because most runs have no baseline.
 */
export async function withBaseline(
  loaded: LoadedPlan,
  options: BaselineOptions & ConnectionOptions,
): Promise<LoadedPlan> {
  const { baseline } = options;
  const { length: count } = loaded.plan.baselineThresholds ?? [];
  if (baseline !== undefined) {
    const result = await (await import('./open-result.ts')).openResult(baseline, options);
    if (count === 0)
      printNote(
        'warning: no threshold refers to --baseline, so no time is compared with it; write, for example, "p95 < baseline + 10%"',
      );
    return (await import('../../load/editing.ts')).applyBaseline(loaded, result, (...line) =>
      printNote(withLevel(...line)),
    );
  }
  if (count > 0)
    printNote(
      `warning: skipping ${formatCounted(count, 'threshold')} with a baseline; to compare with an earlier result, pass --baseline`,
    );
  return loaded;
}
