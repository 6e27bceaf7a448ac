import { z } from 'zod';
import { readingShape } from '../../load/measure/metrics/readings.ts';
import { invariant } from '../../lib/invariant.ts';
import {
  fromBaselineTags,
  fromLiteralFields,
  fromStoredPlan,
  loadCurve,
  planShape,
  type StoredPlan,
  toStoredPlan,
} from '../../load/plan/stored.ts';
import type { Command } from './commands.ts';
import { baseFormat, checkReadable, firstFormat, formatOf } from './formats.ts';
import { packUsage, unpackUsage } from './usage-in-log.ts';
import { journalMarks } from './journal.ts';
import { journalRecord } from './status-record.ts';

const whole = z.number().int().nonnegative();
/** A run time: never negative, possibly fractional. */
const runMs = z.number().nonnegative();
const agent = z.strictObject({ node: z.string().min(1), session: z.string().min(1), region: z.string() });
const slots = z.array(z.string().min(1)).min(1);
const term = whole;
/** The fields of every command. */
const common = { term, format: whole.exactOptional() };
const runId = z.string().min(1);

const outcome = z.discriminatedUnion('ok', [
  z.strictObject({ ok: z.literal(true), generators: whole }),
  z.strictObject({ ok: z.literal(false), step: z.string(), message: z.string() }),
]);
const books = z.strictObject({
  fired: whole,
  dropped: whole,
  notFired: whole,
  lost: whole,
  answered: whole,
  failed: whole,
  heldUserMs: whole,
});
export const loadCounts = z.array(
  z.strictObject({ books, inFlight: whole, users: whole, overruns: whole, isBusy: z.literal(true).exactOptional() }),
);
const terms = z.strictObject({
  ratePerSecond: z.number().positive().nullable(),
  workers: z.number().int().positive().nullable(),
  durationMs: z.number().positive(),
  curve: loadCurve.exactOptional(),
});
const interval = z.strictObject({
  agent,
  number: whole,
  final: z.boolean(),
  books,
  inFlight: whole,
  users: whole.exactOptional(),
  loads: loadCounts.exactOptional(),
  start: z.strictObject({ clockErrorMs: z.number(), startedLateMs: z.number() }).nullable(),
});

export const hook = z.enum(['setup', 'teardown']);
const succeeded = z.strictObject({ state: z.literal('succeeded'), durationMs: whole });
const unsuccessful = z.strictObject({
  state: z.enum(['failed', 'skipped']),
  durationMs: whole.exactOptional(),
  reason: z.string(),
});
export const hookOutcome = z.discriminatedUnion('state', [
  succeeded.extend({ rowCounts: z.array(whole).readonly().exactOptional() }),
  unsuccessful.extend({ teardown: z.discriminatedUnion('state', [succeeded, unsuccessful]).exactOptional() }),
]);
export const visits = z.strictObject({ asOfMs: runMs, users: z.array(z.tuple([whole, runMs.nullable()])) });
const blocks = z.array(z.tuple([whole, whole]).readonly()).readonly();
export const blockRequest = z.strictObject({
  wanted: whole,
  claimed: blocks.exactOptional(),
  isShort: z.literal(true).exactOptional(),
  returned: blocks,
  isIdle: z.boolean(),
  lastEndMs: runMs,
});

type Submission = Extract<Command, { kind: 'submitRun' }>;
type StoredCommand = Exclude<Command, Submission> | (Omit<Submission, 'plan'> & { readonly plan: StoredPlan });

const marked = z.object({ format: whole });

/**
 * The schema of every command in the log. A test compares it with a recorded copy, so that nobody changes it without
 * adding a format.
 */
export const command = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('submitRun'),
    ...common,
    runId,
    submissionId: z.string().min(1),
    source: z.string().min(1).nullable(),
    planText: z.string(),
    plan: planShape,
    rules: z.literal([2, 3, 4, 5, 6]).exactOptional(),
    hasPassedValues: z.literal(true).exactOptional(),
    label: z.string().exactOptional(),
    expectedRegions: z.array(z.string()).readonly().exactOptional(),
    // Only formats 26 to 28 have it, and it changed only what generators sent.
    allowsForPauses: z.literal(true).exactOptional(),
    skippedThresholds: z.array(z.string()).readonly().exactOptional(),
    planHash: z.string().min(1),
    expected: z.array(agent).min(1),
    missing: z.array(z.string().min(1)),
    submittedAtUnixMs: z.number(),
  }),
  z.strictObject({
    kind: z.literal('noteSource'),
    ...common,
    source: z.string().min(1),
    reason: z.string().min(1).nullable(),
    isWaiting: z.boolean(),
  }),
  z.strictObject({
    kind: z.literal('setHosts'),
    ...common,
    hosts: z.strictObject({
      desired: z.strictObject({ numberReplicas: whole, runningSince: z.string().nullable() }),
      restarting: z.strictObject({ node: z.string().min(1), session: z.string().min(1) }).nullable(),
      awaitingRestart: z.array(z.string().min(1)),
    }),
  }),
  z.strictObject({
    kind: z.literal('acknowledge'),
    ...common,
    runId,
    acknowledgement: z.strictObject({ agent, attempt: whole, outcome }),
  }),
  z.strictObject({
    kind: z.literal('retryPrepare'),
    ...common,
    runId,
    attempt: whole,
    expected: z.array(agent).min(1),
  }),
  z.strictObject({
    kind: z.literal('scheduleStart'),
    ...common,
    runId,
    start: z.strictObject({ leader: z.string().min(1), term, leaderMs: z.number() }),
    startedAtUnixMs: z.number(),
    sourceStartUnixMs: z.number().exactOptional(),
    slots,
    horizonMs: runMs,
  }),
  z.strictObject({ kind: z.literal('markRunning'), ...common, runId }),
  z.strictObject({ kind: z.literal('extendHorizon'), ...common, runId, horizonMs: runMs, runMs }),
  z.strictObject({ kind: z.literal('assignStripes'), ...common, runId, slots, reason: z.string() }),
  z.strictObject({
    kind: z.literal('handOver'),
    ...common,
    runId,
    agent: z.string().min(1),
    heir: z.string().min(1),
    fromMs: runMs,
    reason: z.string(),
  }),
  z.strictObject({
    kind: z.literal('changeLoad'),
    ...common,
    runId,
    submissionId: z.string().min(1),
    source: z.string().min(1).nullable(),
    planHash: z.string().min(1),
    terms,
    otherTerms: z.array(terms).exactOptional(),
  }),
  z.strictObject({
    kind: z.literal('countIntervals'),
    ...common,
    runId,
    intervals: z.array(interval).min(1),
    // The reducer decodes and checks the measurements (load/measure/encoding/encoding.ts).
    regions: z.array(
      z.strictObject({ region: z.string(), measurements: z.array(z.any()), windows: z.array(z.any()).exactOptional() }),
    ),
  }),
  z.strictObject({
    kind: z.literal('beginDraining'),
    ...common,
    runId,
    stop: z
      .strictObject({
        reason: z.enum(['completed', 'stopped']),
        atMs: runMs,
        deadlineMs: runMs,
        threshold: whole.exactOptional(),
        abortReason: z.string().exactOptional(),
      })
      .refine((stop) => stop.deadlineMs >= stop.atMs, 'the deadline is before the end'),
  }),
  z.strictObject({ kind: z.literal('beginOnce'), ...common, runId, part: hook, agent }),
  z.strictObject({ kind: z.literal('endOnce'), ...common, runId, part: hook, outcome: hookOutcome }),
  z.strictObject({
    kind: z.literal('dealIterations'),
    ...common,
    runId,
    agent,
    number: whole,
    pool: whole.exactOptional(),
    request: blockRequest,
  }),
  z.strictObject({ kind: z.literal('reportVisits'), ...common, runId, agent, number: whole, report: visits }),
  z.strictObject({ kind: z.literal('giveUpVisits'), ...common, runId, agents: z.array(agent), asOfMs: runMs }),
  z.strictObject({
    kind: z.literal('endLoad'),
    ...common,
    runId,
    end: z.strictObject({ load: whole, atMs: whole, nextFromMs: whole }),
    silent: z.array(z.string().min(1)),
  }),
  z.strictObject({ kind: z.literal('finishRun'), ...common, runId, readings: z.array(readingShape).exactOptional() }),
  z.strictObject({ kind: z.literal('abortRun'), ...common, runId, reason: z.string() }),
  z.strictObject({ kind: z.literal('endStandby'), ...common, runId }),
  z.strictObject({ kind: z.literal('widenSteps'), ...common, runId, secondsPerStep: z.number().int().min(2) }),
  z.strictObject({
    kind: z.literal('changeJournal'),
    ...common,
    records: z.array(journalRecord.strict()),
    marks: journalMarks,
  }),
  z.strictObject({ kind: z.literal('sleep'), ...common, agents: z.array(agent) }),
]) satisfies z.ZodType<StoredCommand>;

/**
 * Encodes a command for the log, as JSON with the format that a reader needs. An invalid command breaks an invariant
 * here, on the node that made it, instead of later on all nodes.
 */
export function encodeCommand(given: Command): Buffer {
  const packed = given.kind === 'submitRun' ? { ...given, plan: toStoredPlan(given.plan) } : packUsage(given);
  const read = command.safeParse(packed);
  invariant(read.success, `invalid command: ${read.success ? '' : z.prettifyError(read.error)}`);
  return Buffer.from(JSON.stringify({ ...packed, format: formatOf(given)?.number ?? baseFormat }));
}

/**
 * Decodes the command of the log entry at `index`, and converts it if an earlier release wrote it. A node that cannot
 * read a committed command must stop: this throws DATA_TOO_NEW if a newer version wrote it, and breaks an invariant if
 * it is damaged.
 */
export function decodeCommand(data: Uint8Array, index: number): Command {
  let json: unknown;
  try {
    json = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(data));
  } catch (thrown) {
    invariant(false, `the command of entry ${index} is not JSON: ${String(thrown)}`);
  }
  const format = formatIn(json);
  checkReadable(format, `the command of entry ${index}`);
  const read = command.safeParse(json);
  invariant(
    read.success,
    `the command of entry ${index} is unknown: ${read.success ? '' : z.prettifyError(read.error)}`,
  );
  if (read.data.kind !== 'submitRun') return unpackUsage(read.data);
  const { allowsForPauses: _, plan, ...submission } = read.data;
  return { ...submission, plan: fromBaselineTags(fromLiteralFields(fromStoredPlan(plan), format), format) };
}

/** Reads the format alone, because this version does not know the shape of a newer command. */
function formatIn(json: unknown): number {
  const read = marked.safeParse(json);
  return read.success ? read.data.format : firstFormat;
}
