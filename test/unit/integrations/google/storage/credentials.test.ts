import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { gcsScopes, loadStorageClient } from '../../../../../node/src/integrations/google/storage/client.ts';
import { defaultCredentials } from '../../../../../node/src/integrations/google/credentials.ts';
import { readText } from '../../../../../node/src/integrations/google/storage/read-text.ts';
import { FakeGoogle, withoutCredentials } from './fake-google.ts';
import { HastyClock } from './hasty-clock.ts';
import { errorWith } from '../../../../support/error-with.ts';

describe('Application Default Credentials', () => {
  let google: FakeGoogle;
  let end: () => void;

  beforeEach(async () => {
    google = await FakeGoogle.start();
    google.onRequest = (request) => request.give(google.requests.length, 'plan');
    end = withoutCredentials((name, value) => vi.stubEnv(name, value));
  });
  afterEach(async () => {
    vi.unstubAllEnvs();
    end();
    await google.stop();
  });

  const onGoogleCloud = (): void => {
    vi.stubEnv('GCE_METADATA_HOST', google.host);
    vi.stubEnv('METADATA_SERVER_DETECTION', 'assume-present');
  };
  const reader = async (): Promise<() => Promise<unknown>> => {
    const credentials = await defaultCredentials(gcsScopes.read);
    const address = { ...google.address, client: await loadStorageClient({ ...google.access, credentials }) };
    const patience = { clock: new HastyClock(), random: () => 0, signal: new AbortController().signal };
    return () => readText(address, null, patience);
  };

  it('come from the metadata server, which is asked once for a token and for nothing else', async () => {
    onGoogleCloud();
    const read = await reader();
    await read();
    await read();
    expect(google.requests.map(({ authorization }) => authorization)).toEqual(['Bearer the-token', 'Bearer the-token']);
    expect(google.metadataPaths).toEqual([expect.stringMatching(/service-accounts\/default\/token$/)]);
  });

  it('that are missing are reported with a remedy, before any request is sent', async () => {
    const read = await reader();
    await expect(read()).rejects.toMatchObject(
      errorWith('GCS_FAILED', /^there are no Google credentials; .*gcloud auth application-default login$/),
    );
    expect(google.requests).toEqual([]);
  });

  it('that were missing are found once they are there', async () => {
    const read = await reader();
    await expect(read()).rejects.toThrow(/no Google credentials/);
    onGoogleCloud();
    expect(await read()).toMatchObject({ text: 'plan' });
  });

  it('that cannot be read are reported with the reason', async () => {
    vi.stubEnv('GOOGLE_APPLICATION_CREDENTIALS', '/no/such/key.json');
    const read = await reader();
    await expect(read()).rejects.toThrow(/cannot get a token.*GOOGLE_APPLICATION_CREDENTIALS.*no\/such\/key.json/);
  });
});
