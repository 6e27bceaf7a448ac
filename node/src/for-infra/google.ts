/** The clients of Google Cloud that `tutti cloud` shares with the nodes. */

export {
  type CallOptions,
  type ComputeCall,
  ComputeClient,
  computeTimeoutMs,
  type ResourceKind,
} from '../integrations/google/compute/client.ts';
export { type Credentials, defaultCredentials, noCredentials } from '../integrations/google/credentials.ts';
export { GoogleFailure, isTransient, unlessMissing } from '../integrations/google/failure.ts';
export { allPages, fetchBody, type GoogleRequest } from '../integrations/google/request.ts';
export type { PlanPayload } from '../integrations/google/secrets/plan-payload.ts';
export { loadStorageClient, type StorageClient } from '../integrations/google/storage/client.ts';
