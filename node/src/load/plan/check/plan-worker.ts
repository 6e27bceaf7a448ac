import { parentPort } from 'node:worker_threads';
import { filesNamedIn } from '../files/named-files.ts';
import type { NamedFile, PlanFiles } from '../files/plan-files.ts';
import { parsePlan } from '../parse.ts';
import type { PlanParseResult } from '../plan.ts';

/** A job for the thread of a `PlanChecker`: parse a plan or, with `isList`, only list the files that it names. */
export interface PlanQuestion {
  readonly planText: string;
  readonly files?: PlanFiles;
  readonly isList?: true;
}

export type PlanAnswer = PlanParseResult | readonly NamedFile[];

/** The main module of a thread that parses plans for a `PlanChecker`. Each message gets one answer. */
parentPort!.on('message', ({ planText, files, isList }: PlanQuestion) => {
  const answer: PlanAnswer = isList === true ? filesNamedIn(planText) : parsePlan(planText, files);
  parentPort!.postMessage(answer);
});
