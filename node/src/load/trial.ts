/** Running one iteration in this process and watching each step, as `tutti try` and the replay of an import do. */

export { CodeThread } from './generator/code/code-thread.ts';
export { partialTeardown } from './generator/partial-teardown.ts';
export type { TranscriptEntry } from './generator/protocols/protocol-parts.ts';
export type { Decision } from './generator/scenario/flow/observer.ts';
export type { RecordedValue } from './generator/scenario/metrics/metric-sink.ts';
export type { Variables } from './generator/scenario/values/variables.ts';
export type { EndedIteration } from './generator/single-iteration.ts';
export { doubtsAboutTrial } from './judge/responses/one-page.ts';
export { foundRowsProblem } from './plan/rows.ts';
export { generatorEnvironment } from './run/generators/generator-environment.ts';
export type { ReceivedResponse, SentRequest } from './run/trial/recording-client.ts';
export { withShortPauses } from './run/trial/short-pauses.ts';
export {
  type ExtractedValue,
  type TrialListener,
  type TriedStep,
  tryScenario,
  withDefinitions,
} from './run/trial/try-scenario.ts';
export { iapHeader } from './generator/http/iap.ts';
