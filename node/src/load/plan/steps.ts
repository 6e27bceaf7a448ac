/** The steps of a plan: their kinds, what they send and expect, and the variables that they read. */

export { authHeaderOf, authsOf, signedAudienceProblem } from './auth.ts';
export { describeAssertion, wantedSeparator } from './describe-assertion.ts';
export type { EffectNode } from './effects.ts';
export { rowsPerIteration, startsWithRow } from './files/row-use.ts';
export type { Call } from './flow-node.ts';
export { callsToReflect, needsReflection, type ReflectedCall } from './grpc/reflected-calls.ts';
export type { CallStep } from './kinds/call/call-step.ts';
export { isSent, type SentPlace } from './kinds/declare.ts';
export { acceptsStatus, canBothAccept, describeStatus, type ExpectedStatus } from './kinds/expected-status.ts';
export type { GrpcStep } from './kinds/grpc/grpc-step.ts';
export { type BodySpec, type MessageSpec, omit, type RequestSpec } from './kinds/kind.ts';
export {
  bindingOf,
  bodyOf,
  defaultStepName,
  kindOf,
  loadsResources,
  type ReportedKind,
  requestOf,
} from './kinds/kinds.ts';
export type { ReceiveStep, SendStep } from './kinds/message/message-step.ts';
export { plainGet, type RequestStep } from './kinds/request/request-step.ts';
export { assumedResources, resourceLimits, resourcesRowOf } from './kinds/request/resources-step.ts';
export type { WebSocketStep } from './kinds/websocket/websocket-step.ts';
export { strayCredentials, trustedOrigins, writtenOrigin } from './origins.ts';
export {
  actionAt,
  authFieldsOf,
  fieldsOf,
  generalFields,
  generalHeaderFields,
  jsonTemplateToken,
  withQuotedVariables,
  readsOf,
  resultsOf,
  sentFields,
  type TextField,
} from './template/fields.ts';
export { generalHeaders, headerNamesOf, type HeaderTemplate } from './template/general-headers.ts';
export {
  headerOf,
  inExpression,
  jsonValuesOf,
  listAsText,
  soleValueOf,
  textValuesAt,
  textValuesOf,
} from './template/sent-values.ts';
export { placeholdersOfSplit, variablesOfSplit } from './template/split-values.ts';
export { isUnreadAfterStart, templateExpressions, variablesIn, variablesReadBy } from './template/used-variables.ts';
