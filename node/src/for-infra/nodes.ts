/** What a deployment must know of the nodes: their image, package, secrets, health and status records. */

export { nodeImageName } from '../cli/temporary-cluster/node-image.ts';
export {
  maskOf,
  maxSecretBytes,
  pemProblems,
  readFiles,
  readVariables,
  valuesByName,
  writeMasked,
} from '../cli/temporary-cluster/node-values.ts';
export { packageFiles } from '../cli/temporary-cluster/package-files.ts';
export { tarOf } from '../lib/files/tar.ts';
export type { ClusterHealth } from '../server/api/health.ts';
export { healthObject } from '../server/discovery/bucket/names.ts';
export { baseFormat } from '../cluster/state/formats.ts';
export type { StatusRecord } from '../cluster/state/status-record.ts';
export { filesDigestIn, stackMarkerOf, stackSettingsOf, stopNameOf, versionOf } from '../server/plan-source/names.ts';
export {
  metadataOf,
  notesIn,
  type StackSettings,
  stackSettings,
  type StackTest,
  variablesProblem,
} from '../server/plan-source/stack.ts';
export {
  type ClusterProgress,
  clusterProgress,
  incompleteFolder,
  parseStatus,
  progressObject,
  statusFolder,
} from '../server/status/format.ts';
