/** Sending load: a whole run on one machine, or the generators that a node drives. */

// Generators
export { connectionNeeds, type ShareOf } from './generator/connection-needs.ts';
export type { RunInputs, SharedValues } from './generator/run-context.ts';
export { type SampleBatch, samplesHeader } from './generator/sample-recorder.ts';
export { retryAfterMs } from './generator/scenario/flow/retry.ts';
export type { Dispenser } from './run/generators/dispenser.ts';
export { generatorCommand } from './run/generators/generator-command.ts';
export { createGeneratorPool } from './run/generators/generator-pool.ts';
export {
  type CreateGenerators,
  type Generators,
  type GeneratorsListener,
  type PrepareOutcome,
  readingTimeMs,
  seedOf,
} from './run/generators/generators.ts';
export { IntervalMerger } from './run/generators/interval-merger.ts';
export type { Relay } from './run/generators/relay.ts';
export { StripeAccounting } from './run/generators/stripe-accounting.ts';

// A run, its secrets and its outputs
export { generatorsFor, memoryProblem, neededMemoryBytes } from './run/container-fit.ts';
export { audienceEntry, refusalOf } from './run/google-token.ts';
export { NodeTokens } from './run/node-tokens.ts';
export { type ObservedRun, openOutputs, type Output, type RunOutput } from './run/output.ts';
export {
  type CheckSubmission,
  type ReadSecrets,
  readSecretValues,
  secretReader,
  withSecretCheck,
} from './run/read-secrets.ts';
export { withShownTarget } from './run/shown-target.ts';
export { standaloneNode } from './run/standalone-result.ts';
export { type RunControls, runStandalone } from './run/standalone.ts';
export { planHash } from './validate/plan-hash.ts';
