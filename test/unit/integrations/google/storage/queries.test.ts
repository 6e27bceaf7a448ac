import { expect, it, onTestFinished } from 'vitest';
import { downloadObject } from '../../../../../node/src/integrations/google/storage/download.ts';
import { neverAborted } from '../../../../../node/src/lib/async/backoff.ts';
import { BucketStore } from '../../../../../node/src/server/discovery/bucket/bucket-store.ts';
import { FakeGoogle } from './fake-google.ts';

it('a node deletes, downloads and lists objects with only the parameters that Cloud Storage knows', async () => {
  const google = await FakeGoogle.start();
  onTestFinished(() => google.stop());
  google.onRequest = (request) => request.answer(200, '{}');
  const store = new BucketStore(google.address.client, 'nodes', () => 60_000);

  await store.deleteIf('a/lock', '7', 60_000);
  await downloadObject(google.address, '8', () => Promise.resolve(), neverAborted);
  await new Promise((resolve, reject) => onTestFinished(store.watchAll('a/', resolve, reject)));

  expect(google.requests.map(({ method, query }) => [method, Object.fromEntries(query)])).toEqual([
    ['DELETE', { ifGenerationMatch: '7' }],
    ['GET', { alt: 'media', generation: '8' }],
    ['GET', { prefix: 'a/' }],
  ]);
});
