import * as z from 'zod';
import { parseJson } from '../../lib/text/parse-json.ts';
import { comparisonShape } from '../../load/plan/stored.ts';

/** What a stack tells its nodes through the config bucket (ADR 151). Both sides ignore fields that they do not know. */

export const stackSettings = z.object({
  /** tutti:profile, which applies only to the stack's own plan. */
  profile: z.string().nullable(),
  /** tutti:uploadProfile, with which every plan in the bucket runs. */
  uploadProfile: z.string().nullable(),
  variables: z.record(z.string(), z.string()).optional(),
  /** Whether `variables` apply to uploaded plans too. If it is unset, an upload with other values is refused. */
  uploadVariables: z.boolean().optional(),
  regions: z.array(z.string()).readonly().optional(),
  /** False once the stack has no tutti:plan, which withdraws a test that is still queued. */
  hasPlan: z.boolean().optional(),
  /** The bucket in which the leader shows its progress. */
  liveBucket: z.string().optional(),
  /** Present if the stack has a waker. The nodes then power off after this time without work. */
  idleMinutes: z.number().optional(),
  /** The time limit. Machines stop this long after their start, and pools stop at about this time. */
  maxRunSecs: z.number().optional(),
  stopsAtUnixMs: z.number().optional(),
});
export type StackSettings = Readonly<z.output<typeof stackSettings>>;

/** How a test relates to its baseline (ADR 161). It outlasts the result, and only later commands read it. */
const comparison = comparisonShape.extend({
  /** False if a release up to 0.9.0 has started the test with a lenient baseline. */
  isStrict: z.boolean(),
  /** Only up to 0.9.0, whose results do not say so: the hashes of the thresholds that have fixed limits. */
  fixed: z.array(z.number()).optional(),
  /** The `thresholds` and the `mix` of its fingerprint. */
  relative: z.array(z.number()).optional(),
  mix: z.string().optional(),
  /** For a rollback, the version of the plan with which its revision had passed. */
  rollsBackTo: z.string().optional(),
  /** Present if no node had read the previous test, which therefore has left nothing that a clean-up could delete. */
  followsUnread: z.boolean().optional(),
});

const stackTest = z.object({
  /** The generation of the object with which the stack has asked for this test. */
  request: z.string(),
  label: z.string().optional(),
  revision: z.string().optional(),
  /** tutti:baseline at the time of the upload. */
  baseline: z.string().optional(),
  /** Absent without a baseline, and up to 0.7.0. */
  comparison: comparison.optional(),
  /** The digests of its files (`filesDigest`), its triggers and its load. */
  files: z.string(),
  triggers: z.string(),
  load: z.string(),
  /** How many nodes it waits for in each region of the stack. */
  nodes: z.record(z.string(), z.number()),
  /** The earlier version whose run may take on this plan's load. Without one, the test needs a run of its own. */
  adjusts: z.string().optional(),
});
export type StackTest = Readonly<z.output<typeof stackTest>>;

const uploadNotes = z.object({
  /** Present if the stack itself has uploaded this version. */
  test: stackTest.optional(),
  /** The object beside the plan that holds its baseline. */
  baselineObject: z.string().optional(),
  /** The variables that were set with `--var`, and that the stack's values must not replace. */
  explicitVariables: z.array(z.string()).readonly().optional(),
  /** Whether the uploader starts stopped machines, for which the plan should wait. */
  startsMachines: z.boolean().optional(),
});
/** What an uploader says about one version of the plan. It travels in the metadata, so both change in one step. */
export type UploadNotes = Readonly<z.output<typeof uploadNotes>>;

export const metadataOf = (notes: UploadNotes): Readonly<Record<string, string>> => ({ tutti: JSON.stringify(notes) });

export const notesIn = ({ tutti }: Readonly<Record<string, unknown>>): UploadNotes =>
  (typeof tutti === 'string' ? parseJson(uploadNotes, tutti) : null) ?? {};

/** Says why an upload with other values than the stack's is refused. It shows no values, since the plan's may be secret. */
export const variablesProblem = (names: readonly string[]): string =>
  `an uploaded plan has ${names.length === 1 ? 'another value for the variable' : 'other values for the variables'} ${names.join(', ')} ` +
  "than tutti:variables, so its load might go to another target; set tutti:uploadVariables to true for the stack's values, or to false for the plan's own";
