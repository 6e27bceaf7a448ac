import { systemClock } from '../../lib/clock.ts';
import { deferred } from '../../lib/async/deferred.ts';
import { TuttiError } from '../../lib/errors.ts';
import { visibleLines } from '../../lib/escape/terminal.ts';
import { exitCodes } from '../../lib/exit-codes.ts';
import type { Log } from '../../lib/log.ts';
import { PlanChecker } from '../../load/parsing.ts';
import { type ReadSecrets, withSecretCheck } from '../../load/running.ts';
import { LocalRuns, type LocalPlan, type LocalRunsOptions } from '../../server/standalone/local-runs.ts';
import { startPageServer } from '../../server/standalone/page-server.ts';
import { openInBrowser } from '../open-in-browser.ts';
import { printNote } from '../output.ts';
import { onThisMachine, withBaseline } from '../results/baseline-option.ts';
import { ownHistory } from '../results/own-history.ts';

/**
 * Implements `tutti run --open`. Serves the live page, runs the first plan, and then runs the plans that the page
 * submits, until `signal` is aborted. Rejects if the first run fails, as the command does without a page.
 */
export async function runWithPage(
  first: LocalPlan,
  options: Pick<LocalRunsOptions, 'execute'> & {
    /** The value of `--baseline`. */
    readonly baseline: string | undefined;
    readonly readSecrets: ReadSecrets;
    readonly signal: AbortSignal;
    readonly log: Log;
  },
): Promise<void> {
  const { baseline, execute, log, readSecrets, signal } = options;
  const checker = new PlanChecker({ clock: systemClock });
  const runs = new LocalRuns({
    checkPlan: withSecretCheck((...given) => checker.check(...given), readSecrets),
    filesNamedIn: checker.filesNamedIn,
    withBaseline: baseline === undefined ? undefined : (next) => compared(next, baseline),
    async execute(...given) {
      await execute(...given);
      if (!signal.aborted) printNote(`the page stays at ${page.url} and can start another run; press Ctrl-C to end`);
    },
    onFailure(thrown) {
      console.error(visibleLines(`tutti: ${TuttiError.from(thrown).message}`));
      process.exitCode = exitCodes.unexpected;
    },
  });
  const page = await startPageServer(runs, ownHistory(), log);
  try {
    printNote(`live page: ${page.url}`);
    openInBrowser(page.url, (problem) => log.warn({}, problem));
    const firstRun = runs.run(first);
    const closed = deferred<undefined>();
    const close = (): void => void runs.close().then(() => closed.resolve(undefined));
    if (signal.aborted) close();
    else signal.addEventListener('abort', close);
    await Promise.all([firstRun, closed.promise]);
  } finally {
    await Promise.all([page.close(), checker.close()]);
  }
}

/** Chooses the baseline anew, and without `--accept`, which holds only for the first run. Rejects with PLAN_INVALID. */
function compared(next: LocalPlan, baseline: string): Promise<LocalPlan> {
  return withBaseline(next, { baseline }, onThisMachine).catch((cause: unknown) => {
    throw new TuttiError('PLAN_INVALID', TuttiError.from(cause).message, { cause });
  });
}
