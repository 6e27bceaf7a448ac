import * as z from 'zod';

/** What identifies the test that a run made, so that later runs know whether they can be compared with it. */
export const fingerprintShape = z.object({
  /** The digests of its rates, users and stages, and of what else makes a load heavier or lighter. */
  load: z.string(),
  mix: z.string().exactOptional(),
  /** A hash for each of its thresholds on the baseline, with the margin. */
  thresholds: z.array(z.number()).exactOptional(),
});

/** How a run relates to its baseline. Results have this too. */
export const comparisonShape = z.object({
  /** With `unused`, no threshold refers to the baseline. An `accepted` run starts the baseline anew. */
  kind: z.enum(['first', 'compared', 'unused', 'impossible', 'accepted']),
  /** Why it is `impossible`. */
  obstacle: z.string().exactOptional(),
  /** Present if a command has named one run, which may have failed, instead of a series of passes. */
  isNamedRun: z.literal(true).exactOptional(),
  /** Whether the baseline's own run had a threshold on the baseline that this run lacks. */
  lacksThreshold: z.boolean().exactOptional(),
  /** The share of failures in the baseline, and the regions that sent its load. */
  failedShare: z.number().exactOptional(),
  regions: z.array(z.string()).exactOptional(),
  /** The last accepted run, or else the first baseline. Each run passes it on, so it outlasts its result. */
  origin: z.object({ name: z.string(), p95: z.number(), isAccepted: z.boolean() }).exactOptional(),
  /** The pages that accepted runs got within a run: a hash of step and address, and the size. Each run passes them on. */
  acceptedPages: z.array(z.tuple([z.number(), z.number()])).exactOptional(),
});

/** All that a run needs of its baseline. The command that has read the earlier results sends it along with the plan. */
export const baselineShape = comparisonShape.extend({
  /** The id, label, start and target of the runs that gave the limits. */
  name: z.string().exactOptional(),
  /** The limits of the threshold with this id. With `each`, it has an entry for each of its steps or scenarios. */
  limits: z.array(
    z.object({
      id: z.string(),
      scenario: z.string().exactOptional(),
      step: z.string().exactOptional(),
      limit: z.number(),
      regionLimits: z.array(z.tuple([z.string(), z.number()])).exactOptional(),
    }),
  ),
  /** The `bins` of each of the baseline's steps as JSON, by the keys of `stepsByKey`. */
  responses: z.object({ isByScenario: z.boolean(), steps: z.record(z.string(), z.string()) }).exactOptional(),
});
