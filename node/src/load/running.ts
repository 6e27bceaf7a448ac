/** Sending load: a whole run on one machine, or the generators that a node drives. */

// `tutti run` takes a plan from its preparation to its result on this machine alone.
export { standaloneNode } from './run/standalone-result.ts';
export { type RunControls, runStandalone } from './run/standalone.ts';
export { filesDigest, planHash } from './validate/plan-hash.ts';

// A node drives a pool of generator processes. It passes them stripes, blocks and visits, and gets their intervals.
export type { RunInputs, SharedValues } from './generator/run-context.ts';
export type { Dispenser } from './run/generators/dispenser.ts';
export { generatorCommand, generatorEntry } from './run/generators/generator-command.ts';
export { createGeneratorPool } from './run/generators/generator-pool.ts';
export {
  type CreateGenerators,
  type Generators,
  type GeneratorsListener,
  type PrepareOutcome,
  readingTimeMs,
  seedOf,
} from './run/generators/generators.ts';
export type { Relay } from './run/generators/relay.ts';
export { idleInterval, sampleIntervals } from './run/generators/synthetic-intervals.ts';

// A plan needs connections, memory and allowed token audiences, which callers check before they run it.
export { connectionNeeds, type ShareOf } from './generator/connection-needs.ts';
export { memoryProblem, neededMemoryBytes } from './run/container-fit.ts';
export { audienceEntry, refusalOf } from './run/google-token.ts';

// Each machine reads the plan's secrets and fetches its tokens, and names the target without revealing them.
export { NodeTokens } from './run/node-tokens.ts';
export {
  type CheckSubmission,
  type ReadSecrets,
  readSecretValues,
  secretReader,
  withSecretCheck,
} from './run/read-secrets.ts';
export { withShownTarget } from './run/shown-target.ts';

// One machine reads the target's own metrics.
export { Monitor, type MonitoredPlan } from './run/monitoring/monitor.ts';
/** Returns how far a query looks back. Most plans never need the parser, so it is loaded here. */
export const queryWindowMs = async (query: string): Promise<number> =>
  (await import('./run/monitoring/promql.ts')).partsOf(query).windowMs;

// Outputs pass measurements and samples of requests to other tools during the run.
export { type SampleBatch, samplesHeaderOf } from './generator/sample-recorder.ts';
export { type ObservedRun, openOutputs, type Output, type RunOutput } from './run/output.ts';
