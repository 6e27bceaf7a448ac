import { parentPort } from 'node:worker_threads';
import { maskPlan } from '../../load/plan-text.ts';
import type { DerivedFormat, ShownPlan } from '../formats.ts';
import { renderAs } from '../render.ts';
import type { RunReport } from '../../load/result/schema/report.ts';

/** A job for the thread of a `ReportRenderer`: mask a plan, or render a report that is given as JSON. */
export type RenderJob =
  | { readonly planText: string }
  | { readonly format: DerivedFormat; readonly json: Uint8Array; readonly plan: ShownPlan | undefined };

function textFor(job: RenderJob): string {
  if ('planText' in job) return maskPlan(job.planText);
  return renderAs(job.format, JSON.parse(new TextDecoder().decode(job.json)) as RunReport, job.plan);
}

/** This is the entry point of the thread. It replies to each job with one text in UTF-8. */
parentPort!.on('message', (job: RenderJob) => {
  const bytes = new TextEncoder().encode(textFor(job));
  parentPort!.postMessage(bytes, [bytes.buffer]);
});
