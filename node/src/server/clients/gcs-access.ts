import { gcsScopes, loadStorageClient, type StorageClient } from '../../integrations/google/storage/client.ts';
import type { ObjectAddress } from '../../integrations/google/storage/read-object.ts';
import { defaultCredentials, noCredentials } from '../../integrations/google/credentials.ts';
import { TuttiError } from '../../lib/errors.ts';
import { planLimits } from '../../load/plan/limits.ts';
import type { Settings } from '../../settings/schema.ts';

/**
 * Returns the client of Cloud Storage that the settings describe. Call it when the node starts, because a leader that
 * loads Google's library after its election misses heartbeats.
 */
export async function gcsClient(settings: Settings, use: 'read' | 'write'): Promise<StorageClient> {
  const { gcsApiEndpoint, gcsApiEndpointAuth } = settings;
  const sendsToken = gcsApiEndpoint === null || gcsApiEndpointAuth === 'adc';
  return loadStorageClient({
    endpoint: gcsApiEndpoint === null ? null : new URL(gcsApiEndpoint),
    credentials: sendsToken ? await defaultCredentials(gcsScopes[use]) : noCredentials,
  });
}

/** Returns the object that holds the plan. Rejects with SETTINGS_INVALID if the settings do not name it. */
export async function objectAddress(settings: Settings): Promise<ObjectAddress> {
  const { gcsBucket: bucket, gcsObject: object } = settings;
  if (bucket === null || object === null) {
    throw new TuttiError('SETTINGS_INVALID', 'GCS_CONFIG_BUCKET, GCS_CONFIG_OBJECT: required');
  }
  return { client: await gcsClient(settings, 'read'), bucket, object, maxBytes: planLimits.textBytes };
}
