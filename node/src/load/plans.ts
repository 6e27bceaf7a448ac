/** A plan that has been checked: its types, and what can be said of it without running it. This loads no parser. */

// Scenarios, loads and thresholds
export { choosesScenario, covers, splitByPlan, splitByRegion } from './judge/thresholds/each.ts';
export { type Phase, phases } from './measure/phases.ts';
export { describeIntensity, describeLoad } from './plan/describe-load.ts';
export { hasNoTimeLimit, meanPacingMs, peakOf, rateOf, regionShares, withFlow } from './plan/estimates.ts';
export { gracefulStopFor, journeyMs, requestsOf, weightedMean } from './plan/extent.ts';
export { withFileName } from './plan/file-name.ts';
export { iterationFlowOf, nodesOf, sequencesOf, sharedVariables, variablesSetIn, wholeFlowOf } from './plan/flow.ts';
export { brakeLeadMs, defaultGracefulStopMs, stoppedGraceMs, gracefulStopMsOf } from './plan/graceful-stop.ts';
export { bodyOf, kindOf, requestOf } from './plan/kinds/kinds.ts';
export { plainGet } from './plan/kinds/request/request-step.ts';
export { planLimits } from './plan/limits.ts';
export { isMeasured, isServerTiming, mayRecord, type MetricType, serverTimingPrefix } from './plan/metrics.ts';
export {
  type Assertion,
  type DataFormat,
  type Extraction,
  type FlowNode,
  formOf,
  type LargeFile,
  type Part,
  type Plan,
  type PlanProblem,
  type Scenario,
  type Step,
} from './plan/plan.ts';
export { defaultStepName } from './plan/raw-steps.ts';
export {
  countsByLoad,
  loadTimes,
  planOf,
  regionsNamedIn,
  type Schedule,
  scheduleOf,
  schedulesOf,
} from './plan/schedules.ts';
export {
  type BaselineThreshold,
  describeLimit,
  describeThreshold,
  isKnownOnlyAtEnd,
  isUpperLimit,
  phaseMetrics,
  streamMetrics,
  type Threshold,
  unitOf,
} from './plan/thresholds.ts';

// Files
export {
  fileAt,
  filesSizeProblem,
  type FileSummary,
  identityOf,
  isOutside,
  largeFileProblem,
  largeFilesRemedy,
  type NamedFile,
  noFiles,
  normalized,
  type PlanFiles,
  travellingBytes,
} from './plan/files/plan-files.ts';
export { withoutData } from './plan/files/without-data.ts';

// Templates and values
export { strictOnlyFunctions } from './plan/template/expression-text.ts';
export {
  builtinVariables,
  isSecretName,
  isVariableName,
  scanTemplate,
  variableNameSyntax,
  variablesOf,
} from './plan/template/template.ts';
export {
  functionsCalledIn,
  messageFieldsReadIn,
  responseFieldsReadIn,
  templateExpressions,
  variablesIn,
} from './plan/template/used-variables.ts';
export { baseUrlProblem, pathProblem } from './plan/values/addresses.ts';
export { headerProblem } from './plan/values/headers.ts';
export { commonMethods, safeMethods } from './plan/values/methods.ts';
export { withoutLookAlikes } from './plan/yaml/look-alikes.ts';

// Secrets
export { secretsIn, type SecretValues, withBaseUrl } from './plan/secrets.ts';
export { fromBase64, hidden, hidePlaces, KnownValues } from './secrets/known-values.ts';
export { PlanValueMask } from './secrets/plan-value-mask.ts';
export { RunSecrets } from './secrets/run-secrets.ts';
export { credentialField, credentialHeader, noMask, TrafficMask } from './secrets/traffic-mask.ts';
