import { expect, it } from 'vitest';
import { fileSource } from '../../../../node/src/server/plan-source/file.ts';
import { errorWith } from '../../../support/error-with.ts';

const patient = new AbortController().signal;

it('the same content is the same submission', async () => {
  const texts = ['a', 'b', 'a'];
  const source = fileSource('/plan.yaml', () => Promise.resolve(texts.shift()!));
  const [first, second, third] = [
    await source.fetch(patient, null),
    await source.fetch(patient, null),
    await source.fetch(patient, null),
  ];
  expect([first.text, second.text]).toEqual(['a', 'b']);
  expect(first.submissionId).toMatch(/^file:[0-9a-f]{64}$/);
  expect(second.submissionId).not.toBe(first.submissionId);
  expect(third).toEqual(first);
});

it('a file that cannot be read is a problem of the settings, with the reason', async () => {
  const source = fileSource('/plan.yaml', () => Promise.reject(new Error('that is a directory')));
  await expect(source.fetch(patient, null)).rejects.toMatchObject({
    code: 'SETTINGS_INVALID',
    message: 'CLUSTER_CONFIG_FILE: cannot read /plan.yaml: that is a directory',
  });
});

it('a file system that hangs gets an answer each time, and occupies a single thread', async () => {
  let reads = 0;
  const hanging = Promise.withResolvers<string>();
  const begun = Promise.withResolvers<undefined>();
  const source = fileSource('/plan.yaml', () => {
    reads += 1;
    begun.resolve(undefined);
    return hanging.promise;
  });
  const patience = new AbortController();
  const fetched = [source.fetch(patience.signal, null), source.fetch(patience.signal, null)];
  await begun.promise;
  patience.abort();
  for (const fetch of [...fetched, source.fetch(patience.signal, null)]) {
    await expect(fetch).rejects.toMatchObject(
      errorWith('SETTINGS_INVALID', '/plan.yaml: it did not deliver a plan in time'),
    );
  }
  expect(reads).toBe(1);
  const next = source.fetch(patient, null);
  hanging.resolve('a plan');
  expect((await next).text).toBe('a plan');
  expect(reads).toBe(2);
});
