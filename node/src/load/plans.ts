/** A plan that has been checked: its types, and what can be said of it without running it. This loads no parser. */

// Scenarios, loads and thresholds
export { type Phase, phases } from './measure/phases.ts';
export { hostsOf, mayUseTls } from './plan/destinations.ts';
export { hasNoTimeLimit, peakOf, regionShares } from './plan/estimates.ts';
export { longerTimesFor } from './plan/extent.ts';
export { withFileName } from './plan/file-name.ts';
export { nodesOf, sequencesOf } from './plan/flow.ts';
export { brakeLeadMs, gracefulStopMsOf, stoppedGraceMs } from './plan/graceful-stop.ts';
export { plainGet } from './plan/kinds/request/request-step.ts';
export { planLimits } from './plan/limits.ts';
export { isServerTiming, type MetricType, serverTimingPrefix } from './plan/metrics.ts';
export { type DataFormat, type LargeFile, type Plan, type PlanProblem, type Scenario, type Step } from './plan/plan.ts';
export { defaultStepName } from './plan/draft/steps.ts';
export { countsByLoad, loadTimes, planOf, regionsNamedIn, type Schedule, schedulesOf } from './plan/schedules.ts';
export { describeThreshold, type Threshold } from './plan/thresholds.ts';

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
export { hidden, hideCredentials } from './secrets/known-values.ts';
export { PlanValueMask } from './secrets/plan-value-mask.ts';
export { RunSecrets } from './secrets/run-secrets.ts';
export { credentialField, credentialHeader, noMask, TrafficMask } from './secrets/traffic-mask.ts';
