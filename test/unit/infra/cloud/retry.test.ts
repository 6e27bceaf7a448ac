import { expect, it } from 'vitest';
import type { Engine } from '../../../../infra/src/cloud/pulumi/engine.ts';
import { upWithRetries } from '../../../../infra/src/cloud/pulumi/retry.ts';
import { CloudFailure } from '../../../../infra/src/cloud/failure.ts';
import { fakeContext } from '../../../support/cloud/fake-context.ts';

const account = 'tutti-dev-use1-1@my-project.iam.gserviceaccount.com';
const unknownAccount = `googleapi: Error 400: Service account ${account} does not exist., badRequest`;

/** Returns how often `up` is called if it always fails with this error. */
async function attemptsWith(error: string, interrupt?: AbortController): Promise<number> {
  let attempts = 0;
  const up: Engine['up'] = (tell) => {
    attempts += 1;
    tell(`error: tutti-dev: 1 error occurred:\n\t* ${error}`);
    interrupt?.abort();
    return Promise.reject(new CloudFailure('pulumi: update failed'));
  };
  const { context } = fakeContext({ engine: { up }, ...(interrupt && { signal: interrupt.signal }) });
  await expect(upWithRetries(context, () => undefined)).rejects.toThrow('update failed');
  return attempts;
}

it.each([
  [unknownAccount, 5],
  [`Error 403: Permission 'iam.serviceaccounts.actAs' denied on service account ${account} (or it may not exist).`, 5],
  ['Error 403: Compute Engine API has not been used in project 123 before or it is disabled.', 5],
  ['Error 409: There were concurrent policy changes.', 5],
  ["Error 429: Quota exceeded for quota metric 'Write requests' and limit 'Write requests per minute'", 5],
  ["Error 403: Quota 'CPUS' exceeded. Limit: 8.0 in region us-east1., quotaExceeded", 1],
  ['Error 429: Project failed to initialize in this region due to quota exceeded.', 1],
  ['Error 503: ZONE_RESOURCE_POOL_EXHAUSTED', 1],
  ["Error 403: Required 'compute.networks.create' permission, forbidden", 1],
  [`Error 409: Service account ${account} already exists within project`, 1],
])('after "%s", up runs %i times', async (error, attempts) => {
  expect(await attemptsWith(error)).toBe(attempts);
});

it('up is not retried after an interrupt', async () => {
  expect(await attemptsWith(unknownAccount, new AbortController())).toBe(1);
});
