import * as z from 'zod';
import { parseJson } from '../../lib/text/parse-json.ts';

/** What a stack tells its nodes through the config bucket (ADR 151). Both sides ignore fields that they do not know. */

export const stackSettings = z.object({
  /** tutti:profile, which applies only to the stack's own plan. */
  profile: z.string().nullable(),
  /** tutti:uploadProfile, with which every plan in the bucket runs. */
  uploadProfile: z.string().nullable(),
  variables: z.record(z.string(), z.string()).optional(),
  /** Whether `variables` apply to uploaded plans too. */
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

/** How a test relates to its baseline (ADR 161). Only later commands read this, and not the nodes. */
const comparison = z.object({
  /** With `unused`, no threshold refers to the baseline. With `impossible`, `obstacle` says why. */
  kind: z.enum(['first', 'compared', 'unused', 'impossible']),
  obstacle: z.string().optional(),
  isStrict: z.boolean(),
  /** The hashes of the thresholds that have fixed limits. */
  fixed: z.array(z.number()),
  /** The hashes of the thresholds on the baseline, and whether the baseline's own test had one that is not among them. */
  relative: z.array(z.number()).optional(),
  lacksThreshold: z.boolean().optional(),
  /** Its `mixDigest`. */
  mix: z.string().optional(),
  /** The share of failures in the baseline. */
  failedShare: z.number().optional(),
  /** The last accepted run, or else the first baseline. Each test passes it on, so it outlasts its result. */
  origin: z.object({ name: z.string(), p95: z.number(), isAccepted: z.boolean() }).optional(),
  /** The pages that accepted runs got within a run: a hash of step and address, and the size. Each test passes them on. */
  acceptedPages: z.array(z.tuple([z.number(), z.number()])).optional(),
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

/** Warns that an uploaded plan has other values than the stack. It shows no values, since the plan's may be secret. */
export const variablesWarning = (names: readonly string[]): string =>
  `an uploaded plan keeps its own ${names.length === 1 ? 'value for the variable' : 'values for the variables'} ${names.join(', ')}, ` +
  'which the stack sets differently; to give uploads the values of the stack, set tutti:uploadVariables to true';
