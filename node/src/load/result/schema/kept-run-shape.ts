import * as z from 'zod';
import { amount, each, object, optional, percentiles, text, type TypeOf } from './values.ts';

export const keptRunShape = object({
  /** Identifies the result even if a plan gives several runs the same id. In a bucket, this is the gs:// name. */
  key: text,
  id: text,
  label: optional(text),
  /** When the load started or, if it never did, when the run was submitted. */
  at: z.iso.datetime(),
  /** The name of the plan, or else of its file, or else its target, followed by any profile in brackets. */
  plan: text,
  ...each(text.nullable(), 'load', 'target'),
  /** Present if somebody changed the load during the run. `load` then says how. */
  isLoadChanged: optional(z.literal(true)),
  /**
   * Equal for runs of the same plan, profile, target and load. Null if the run did not send its whole load as planned, or
   * may have got the wrong pages.
   */
  series: text.nullable(),
  headline: z.object({ outcome: text, reason: text, tone: z.enum(['good', 'warning', 'bad', 'neutral']) }),
  ...each(amount, 'durationMs', 'requestsPerSecond'),
  /** The requests, plus the steps that could not be built. */
  attempts: amount,
  failed: amount,
  /** The class of step that failed most often, if the run has failures and several classes. */
  undiluted: optional(object({ only: text, ...each(amount, 'attempts', 'failed') })),
  response: percentiles,
});
/** The summary of a run in a list of runs. Times are in milliseconds. */
export type KeptRun = TypeOf<typeof keptRunShape>;
