import { expect, it, onTestFinished } from 'vitest';
import { storageOf } from '../../../../infra/src/google/storage.ts';
import { noCredentials } from '../../../../node/src/for-infra/google.ts';
import { FakeGoogleCloud } from '../../../support/cloud/fake-google-cloud.ts';

it('lists the versions of an object, each with the attributes of its upload', async ({ signal }) => {
  const google = await FakeGoogleCloud.start();
  onTestFinished(() => google.stop());
  const storage = storageOf({ endpoint: new URL('/storage/v1/', google.url), credentials: noCredentials, signal });
  const first = String(google.storage.upload('b', 'plan', 'a', { cacheControl: 'no-store' }));
  await storage.write('b', 'plan', 'b', 'text/plain', first, { tutti: 'notes' });
  google.put('b', 'other', '');
  expect(await storage.versions('b', 'plan')).toMatchObject([
    { generation: first, isLive: false, cacheControl: 'no-store', md5: 'DMF1ucDxtqgxw5niaXcmYQ==' },
    { isLive: true, cacheControl: null, metadata: { tutti: 'notes' } },
  ]);
});
