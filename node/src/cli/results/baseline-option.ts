import type { Command } from 'commander';
import { TuttiError } from '../../lib/errors.ts';
import { formatCounted } from '../../lib/text/format-number.ts';
import type { LoadedPlan } from '../../load/editing.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { printNote } from '../output.ts';
import type { BaselineUse } from './choose-baseline.ts';

export interface BaselineOptions {
  readonly baseline?: string;
  readonly accept?: true;
}

export const onThisMachine: BaselineUse = { history: 'machine', regions: ['local'] };

/** Adds `--baseline`, and `--accept` if the command's runs can become a baseline. Pass their values to `withBaseline`. */
export function addBaselineOption(command: Command, { mayAccept = true } = {}): Command {
  command.option(
    '--baseline <results>',
    'what thresholds such as "p95 < baseline + 10%" refer to: a folder or gs://bucket/prefix/ of results, recent for the history, or one result',
  );
  return mayAccept
    ? command.option(
        '--accept',
        'with --baseline: accept a change on purpose, and start the baseline anew from this run',
      )
    : command;
}

/**
 * Gives a plan its baseline, or warns that the thresholds on it are skipped. Rejects with RESULT_UNREADABLE, or with
 * SETTINGS_INVALID if the run could not be compared. Loads its code on demand, because most runs have no baseline.
 */
export async function withBaseline<Loaded extends Pick<LoadedPlan, 'plan' | 'files'>>(
  loaded: Loaded,
  options: BaselineOptions,
  use: BaselineUse,
): Promise<Loaded> {
  const { baseline, accept = false } = options;
  const { length: count } = loaded.plan.baselineThresholds ?? [];
  if (baseline === undefined) {
    if (accept)
      throw new TuttiError('SETTINGS_INVALID', '--accept needs --baseline, whose runs the accepted one replaces');
    if (count > 0)
      printNote(
        `warning: skipping ${formatCounted(count, 'threshold')} with a baseline; to compare with earlier results, pass --baseline`,
      );
    return loaded;
  }
  const { chooseBaseline } = await import('./choose-baseline.ts');
  const chosen = await chooseBaseline(loaded.plan, baseline, accept, use);
  if (count === 0)
    printNote(
      'warning: no threshold refers to --baseline, so no time is compared with it; write, for example, "p95 < baseline + 10%"',
    );
  return (await import('../../load/editing.ts')).withBaselineData(loaded, chosen);
}

/** Names `--accept` after a run that has failed only because of its baseline. */
export async function adviseAcceptance(report: RunReport): Promise<void> {
  if (report.baseline?.kind === 'compared') (await import('./choose-baseline.ts')).nameAcceptance(report);
}
