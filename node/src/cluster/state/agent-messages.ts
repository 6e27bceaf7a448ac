import { z } from 'zod';
import { TuttiError } from '../../lib/errors.ts';
import type { IntervalCounts } from '../../load/aggregate/counting.ts';
import type { IterationCounts } from '../../load/measure/measurements.ts';
import { countNames } from '../../load/measure/merge.ts';
import { byUsageField, type NodeUsage, optionalFields } from '../../load/measure/node-usage.ts';
import { blockRequest, hook, hookOutcome, loadCounts, visits } from './codec.ts';
import type { CommandBody } from './commands.ts';
import type { Acknowledgement, AgentRef, StartQuality } from './state.ts';

/**
 * The JSON messages between agents and the coordinator. They come from authenticated peers, but the receiver checks
 * them all the same, because the leader copies their content into the log, which must never contain invalid data.
 *
 * A receiver ignores fields that it does not know, so a newer peer may send more.
 */
export const agentMethods = {
  acknowledge: 'agent.acknowledge',
  runTime: 'agent.runTime',
  interval: 'agent.interval',
  iterations: 'agent.iterations',
  visits: 'agent.visits',
  onceEnded: 'agent.onceEnded',
  setupValues: 'agent.setupValues',
  passedValues: 'agent.passedValues',
  keepPassedValues: 'agent.keepPassedValues',
  digestKey: 'agent.digestKey',
  keepDigestKey: 'agent.keepDigestKey',
  brake: 'agent.brake',
} as const;

export interface AcknowledgeMessage {
  readonly runId: string;
  readonly acknowledgement: Acknowledgement;
}

export type IterationsMessage = Omit<Extract<CommandBody, { kind: 'dealIterations' }>, 'kind'>;
export type VisitsMessage = Omit<Extract<CommandBody, { kind: 'reportVisits' }>, 'kind'>;
export type HookEndedMessage = Omit<Extract<CommandBody, { kind: 'endOnce' }>, 'kind'>;

export type PassedValuesMessage = Readonly<z.output<typeof passedValues>>;

/** Tells a node that the run has been stopped, before the log does. */
export type BrakeMessage = Readonly<z.output<typeof brakeMessage>>;

/** Asks another agent for the run time, the values of the setup, or the passed values. */
export type RunQuestion = Readonly<z.output<typeof runQuestion>>;

/** The run time was `runMs`, give or take `errorMs`, when the monotonic clock of the answering node showed `nowMs`. */
export type RunTimeAnswer = Readonly<z.output<typeof runTimeAnswer>>;

/**
 * Contains the oldest intervals that the agent's replica does not show as counted, without gaps. If there are none, the
 * message only reports the agent's state.
 */
export interface IntervalMessage {
  readonly runId: string;
  readonly agent: AgentRef;
  readonly start: StartQuality | null;
  /** How many generators can still send load. If none can, other agents should take over the agent's stripe. */
  readonly generators: number;
  /**
   * Whether the agent's process is shutting down. Other agents should take over its stripe, but its last measurements
   * are still to come.
   */
  readonly isEnding: boolean;
  /** Sent by an agent that is shutting down, as a promise that it starts no iteration from this run time on. */
  readonly untilMs?: number;
  readonly cuts: readonly ReceivedInterval[];
}

/**
 * An interval whose measurements are still encoded and unchecked. Once decoded, the measurements of one busy node take
 * hundreds of kilobytes a second.
 */
export type ReceivedInterval = Omit<IntervalCounts, 'usage'> & {
  readonly measurements: unknown;
  readonly usage?: NodeUsage;
  readonly brakedAtMs?: number;
};

const agent = z.object({ node: z.string().min(1), session: z.string().min(1), region: z.string() });
const acknowledgeMessage = z.object({
  runId: z.string().min(1),
  acknowledgement: z.object({
    agent,
    attempt: z.int().nonnegative(),
    outcome: z.discriminatedUnion('ok', [
      z.object({ ok: z.literal(true), generators: z.int().nonnegative() }),
      z.object({ ok: z.literal(false), step: z.string(), message: z.string() }),
    ]),
  }),
}) satisfies z.ZodType<AcknowledgeMessage>;
const runQuestion = z.object({ runId: z.string() });
const runTimeAnswer = z.object({
  nowMs: z.number(),
  runMs: z.number(),
  errorMs: z.number().nonnegative(),
});
const count = z.int().nonnegative();
const interval = z.object({
  number: count,
  final: z.boolean(),
  books: z.object(
    Object.fromEntries(countNames.map((name) => [name, count])) as Record<keyof IterationCounts, typeof count>,
  ),
  inFlight: count,
  users: count.exactOptional(),
  loads: loadCounts.exactOptional(),
  measurements: z.unknown(),
  brakedAtMs: z.number().nonnegative().exactOptional(),
  usage: z
    .object({
      ...Object.fromEntries(optionalFields.map((field) => [field, count.exactOptional()])),
      ...byUsageField(() => count),
    })
    .exactOptional(),
});
const intervalMessage = z.object({
  runId: z.string().min(1),
  agent,
  start: z.object({ clockErrorMs: z.number(), startedLateMs: z.number() }).nullable(),
  generators: z.int().nonnegative(),
  isEnding: z.boolean(),
  untilMs: z.number().nonnegative().exactOptional(),
  cuts: z.array(interval).max(64),
}) satisfies z.ZodType<IntervalMessage>;

const iterationsMessage = z.object({
  runId: z.string().min(1),
  agent,
  number: count,
  pool: count.exactOptional(),
  request: blockRequest,
});
const visitsMessage = z.object({ runId: z.string().min(1), agent, number: count, report: visits });
const hookEndedMessage = z.object({ runId: z.string().min(1), part: hook, outcome: hookOutcome });
/** The values go to generators, never to the log, so their fields are not checked here. */
const setupValues = z.array(z.unknown());
const passedValues = z.object({ runId: z.string().min(1), values: z.record(z.string(), z.string()) });
export const brakeMessage = z.object({
  runId: z.string().min(1),
  /** The run time of the stop, or null if the node that got the stop did not know it. */
  atMs: z.number().nullable(),
  /** The index of the threshold that stopped the run, if one did. */
  threshold: count.exactOptional(),
});

export const encodeBrake = (message: BrakeMessage): Uint8Array => encode(message);
export const decodeBrake = (body: Uint8Array): BrakeMessage => decode(brakeMessage, body);
export const encodeIterations = (message: IterationsMessage): Uint8Array => encode(message);
export const decodeIterations = (body: Uint8Array): IterationsMessage => decode(iterationsMessage, body);
export const encodeVisits = (message: VisitsMessage): Uint8Array => encode(message);
export const decodeVisits = (body: Uint8Array): VisitsMessage => decode(visitsMessage, body);
export const encodeHookEnded = (message: HookEndedMessage): Uint8Array => encode(message);
export const decodeHookEnded = (body: Uint8Array): HookEndedMessage => decode(hookEndedMessage, body);
export const encodeSetupValues = (values: readonly unknown[]): Uint8Array => encode(values);
export const decodeSetupValues = (body: Uint8Array): readonly unknown[] => decode(setupValues, body);
export const encodePassedValues = (message: PassedValuesMessage): Uint8Array => encode(message);
export const decodePassedValues = (body: Uint8Array): PassedValuesMessage => decode(passedValues, body);
export const encodeAcknowledge = (message: AcknowledgeMessage): Uint8Array => encode(message);
export const decodeAcknowledge = (body: Uint8Array): AcknowledgeMessage => decode(acknowledgeMessage, body);
export const encodeRunQuestion = (question: RunQuestion): Uint8Array => encode(question);
export const decodeRunQuestion = (body: Uint8Array): RunQuestion => decode(runQuestion, body);
export const encodeRunTimeAnswer = (answer: RunTimeAnswer): Uint8Array => encode(answer);
export const decodeRunTimeAnswer = (body: Uint8Array): RunTimeAnswer => decode(runTimeAnswer, body);

/** `cuts` are intervals as JSON texts. An agent keeps them encoded, so that resending them is cheap. */
export function encodeInterval(head: Omit<IntervalMessage, 'cuts'>, cuts: readonly string[]): Uint8Array {
  const text = JSON.stringify(head);
  return new TextEncoder().encode(`${text.slice(0, -1)},"cuts":[${cuts.join(',')}]}`);
}

export const decodeInterval = (body: Uint8Array): IntervalMessage => decode(intervalMessage, body);

function encode(message: object): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(message));
}

function decode<Message>(schema: z.ZodType<Message>, body: Uint8Array): Message {
  let json: unknown;
  try {
    json = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(body));
  } catch (thrown) {
    throw new TuttiError('INTERNAL', 'a message between nodes is not JSON', { cause: thrown });
  }
  const read = schema.safeParse(json);
  if (!read.success)
    throw new TuttiError('INTERNAL', `a message between nodes is invalid: ${z.prettifyError(read.error)}`);
  return read.data;
}
