import * as z from 'zod';
import { googleHeaders } from '../auth.ts';
import { effectShapes } from '../effects.ts';
import type { FlowNode } from '../flow-node.ts';
import { load, pause } from './load-shape.ts';
import { call, fields, step, textOrNone } from './step-shape.ts';

export type StoredFlowNode = FlowNode<'websocket' | 'request' | 'grpc'>;

const flow: z.ZodType<readonly StoredFlowNode[]> = z.lazy(() => z.array(flowNode));
const flowNode = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('step'), step: z.number() }),
  ...effectShapes,
  z.strictObject({ type: z.literal('call'), call, timeoutMs: z.number().exactOptional() }),
  z.strictObject({ type: z.literal('pause'), ...pause.shape }),
  z.strictObject({ type: z.literal('if'), condition: z.string(), steps: flow, else: flow }),
  z.strictObject({
    type: z.literal('forEach'),
    in: z.string(),
    as: z.string(),
    max: z.number(),
    hasOwnMax: z.literal(true).exactOptional(),
    parallel: z.number().exactOptional(),
    steps: flow,
  }),
  z.strictObject({
    type: z.literal('repeat'),
    group: z.number().nullable(),
    until: textOrNone,
    everyMs: z.number(),
    max: z.number(),
    steps: flow,
  }),
  z.strictObject({ type: z.literal('group'), group: z.number(), steps: flow }),
  z.strictObject({ type: z.literal('parallel'), group: z.number(), steps: flow }),
  z.strictObject({ type: z.enum(['websocket', 'request', 'grpc']), step: z.number(), steps: flow }),
]);

/** All texts are templates. */
export const auth = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('basic'), user: z.string(), password: z.string() }),
  z.strictObject({ type: z.literal('bearer'), token: z.string() }),
  z.strictObject({
    type: z.literal('google'),
    audience: z.string(),
    selfSigned: z.literal(true).exactOptional(),
    maxRequestsPerSecond: z.number().exactOptional(),
    /** Absent for Authorization. */
    header: z.enum(googleHeaders).exactOptional(),
  }),
  // The password grant if there is a user, and client credentials otherwise.
  z.strictObject({
    type: z.literal('oauth2'),
    tokenUrl: z.string(),
    clientId: z.string(),
    clientSecret: textOrNone,
    scope: textOrNone,
    user: textOrNone,
    password: textOrNone,
    /** Further fields of the request for a token. Their names are not templates. */
    form: fields.exactOptional(),
  }),
]);

export const strategy = z.enum(['sequential', 'cycle', 'random', 'unique']);

export const scenario = z.strictObject({
  name: z.string(),
  weight: z.number(),
  /** In the order of the document. A step in a loop is listed once. */
  steps: z.array(step),
  /** Gives each iteration a row of a table, by its position in `tables`. */
  data: z.strictObject({ table: z.number(), strategy }).exactOptional(),
  /** Absent if the steps simply follow each other. */
  flow: flow.exactOptional(),
  /** The parts of the flow that have a total time. */
  groups: z.array(z.strictObject({ name: z.string(), kind: z.enum(['group', 'parallel', 'repeat']) })).exactOptional(),
  retry: z.strictObject({ count: z.number(), delayMs: z.number() }).exactOptional(),
  /** Takes precedence over `auth` of the plan, if both set the same header. */
  auth: auth.exactOptional(),
  /** From the `config` of the scenario, or else of the plan. Absent if a virtual user keeps its cookies. */
  cookies: z.literal('perIteration').exactOptional(),
  /** Absent if the scenario shares the load of the plan. `workers` means what it means for that load. */
  load: load.exactOptional(),
  workers: z.number().exactOptional(),
  /** The data sets that the scenario uses, by their position in `sets` of the plan. */
  sets: z.array(z.number()).exactOptional(),
  /** The steps of these flows are in `steps` too, so a scenario that has one of them also has a `flow`. */
  onStart: flow.exactOptional(),
  finally: flow.exactOptional(),
  onStop: flow.exactOptional(),
  /** Present if it reads `${scenarioIteration}`, and the plan has no variable of its own with that name. */
  hasScenarioIteration: z.literal(true).exactOptional(),
  measured: z.literal(false).exactOptional(),
});
