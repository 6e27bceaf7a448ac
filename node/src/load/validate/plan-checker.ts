import { extname } from 'node:path';
import type { Clock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { JobThread, type JobThreadOptions, onceInARow } from '../../lib/async/job-thread.ts';
import { mayNameFiles, type PlanWithVariables } from '../plan/text.ts';
import { type NamedFile, noFiles } from '../plan/plan-files.ts';
import type { Plan, PlanParseResult } from '../plan/plan.ts';
import { type CheckPlan, planOrThrow } from './check-plan.ts';
import { planHash } from './plan-hash.ts';
import type { PlanAnswer, PlanQuestion } from './plan-worker.ts';

/** Far above what the largest plans need, even on a busy machine. */
const timeoutMs = 20_000;

export interface PlanCheckerOptions extends Partial<Pick<JobThreadOptions<PlanQuestion>, 'timeoutMs' | 'maxMemoryMb'>> {
  readonly clock: Clock;
  /** The module that the thread runs. Tests replace it. */
  readonly entry?: URL;
  /** If set, the thread starts with the first job, and ends after this time without one. */
  readonly idleMs?: number;
}

/** Parses plans on a thread of its own, since a large one takes hundreds of milliseconds. */
export class PlanChecker {
  readonly #thread: JobThread<PlanQuestion, PlanAnswer>;
  readonly #once = onceInARow<PlanAnswer>();

  constructor({
    entry = new URL(`plan-worker${extname(import.meta.url)}`, import.meta.url),
    ...limits
  }: PlanCheckerOptions) {
    this.#thread = new JobThread({ entry, timeoutMs, ...limits, errors });
  }

  /** Also rejects with PLAN_INVALID if the thread fails or runs out of memory or time. */
  readonly check: CheckPlan = async (planText, fileName, files): Promise<Plan> => {
    const question = { planText, ...(files !== undefined && { files }) };
    const result = await this.#once(planHash(planText, files), () => this.#thread.ask(() => question));
    return planOrThrow(result as PlanParseResult, fileName);
  };

  /** Lists the files that a plan names. Rejects with PLAN_INVALID if that takes too long. */
  readonly filesNamedIn = async (planText: string, files = noFiles): Promise<readonly NamedFile[]> =>
    mayNameFiles(planText) ? ((await this.#thread.ask(() => ({ planText, files, isList: true }))) as NamedFile[]) : [];

  /** Writes the choice of a profile into the text of a plan. Rejects with PLAN_INVALID if that takes too long. */
  readonly withProfile = async (planText: string, profile: string): Promise<string> =>
    (await this.#thread.ask(() => ({ planText, profile }))) as string;

  /** Likewise writes the variables of a stack into the text. */
  readonly withVariables = async (
    planText: string,
    variables: Readonly<Record<string, string>>,
    files = noFiles,
  ): Promise<PlanWithVariables> =>
    (await this.#thread.ask(() => ({ planText, variables, files }))) as PlanWithVariables;

  close(): Promise<void> {
    return this.#thread.close();
  }
}

const makeItShorter =
  'look for deeply nested code, includes or expressions and for large data files, or make it shorter';
const reportIt = 'this is a bug in tutti; please report it';

const errors = {
  timedOut: (limitMs: number) =>
    notChecked(`it took longer than ${limitMs / 1000} s`, `${makeItShorter}; if the machine is busy, try again`),
  threw: (error: NodeJS.ErrnoException) =>
    notChecked(error.message, error.code === 'ERR_WORKER_OUT_OF_MEMORY' ? makeItShorter : reportIt, error),
  ended: () => notChecked('the thread that checks plans has ended', reportIt),
};

function notChecked(why: string, remedy: string, cause?: unknown): TuttiError {
  // A node that has passed a plan on recognizes this error by its first words (cluster/state/format-readers.ts).
  return new TuttiError('PLAN_INVALID', `the plan could not be checked: ${why}; ${remedy}`, { cause });
}
