import { parentPort } from 'node:worker_threads';
import { filesNamedIn, type PlanWithVariables, withProfile, withStackVariables } from '../plan/text.ts';
import type { NamedFile, PlanFiles } from '../plan/plan-files.ts';
import type { PlanParseResult } from '../plan/plan.ts';
import { parseAndWarn } from './check-plan.ts';

/** A job for the thread of a `PlanChecker`: by default, to parse a plan. */
export interface PlanQuestion {
  readonly planText: string;
  readonly files?: PlanFiles;
  /** Only list the files that the plan names. */
  readonly isList?: true;
  /** Only write this profile into the text. */
  readonly profile?: string;
  /** Only write these variables of a stack into the text. */
  readonly variables?: Readonly<Record<string, string>>;
}

export type PlanAnswer = PlanParseResult | readonly NamedFile[] | PlanWithVariables | string;

/** The main module of a thread that parses plans for a `PlanChecker`. Each message gets one answer. */
parentPort!.on('message', ({ planText, files, isList, profile, variables }: PlanQuestion) => {
  if (variables !== undefined) return parentPort!.postMessage(withStackVariables(planText, variables, files));
  if (profile !== undefined) return parentPort!.postMessage(withProfile(planText, profile));
  const answer: PlanAnswer = isList === true ? filesNamedIn(planText, files) : parseAndWarn(planText, files);
  parentPort!.postMessage(answer);
});
