/**
 * For a process that opens a member in steps and serves its APIs, as `tutti node` does. Unlike index.ts, this is
 * not published.
 */

// Storage
export { identityFile } from './storage/data-dir/identity.ts';
export { acquireLock, type ProcessTable, systemProcesses } from './storage/data-dir/lock-file.ts';
export { readMarker } from './storage/data-dir/storage-marker.ts';
export { openStorage } from './storage/open-stores.ts';

// The APIs
export { type AdminBackend, endpoints } from './admin/endpoints.ts';
export { statusOfError } from './admin/errors.ts';
export { LeaderClient } from './admin/leader-client.ts';
export { ClientServices } from './member/raft-api/client-services.ts';
export { raftApiService } from './member/raft-api/contract.ts';
export { maxRequestBytes } from './member/requests/request-client.ts';

// The member and its timings
export { openInDirectory } from './member/open-in-directory.ts';
export { rungOf, timingsForRung, timingsProblem } from './raft/timings.ts';
