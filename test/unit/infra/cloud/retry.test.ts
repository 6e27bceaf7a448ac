import { expect, it } from 'vitest';
import type { Engine } from '../../../../infra/src/cloud/pulumi/engine.ts';
import { upWithRetries } from '../../../../infra/src/cloud/pulumi/retry.ts';
import { CloudFailure } from '../../../../infra/src/failure.ts';
import { fakeContext } from '../../../support/cloud/fake-context.ts';

const account = 'tutti-dev-use1-1@my-project.iam.gserviceaccount.com';
const unknownAccount = `googleapi: Error 400: Service account ${account} does not exist., badRequest`;

/** Returns for how many minutes `up` is retried if it always fails with this error. */
async function minutesWith(error: string, interrupt?: AbortController): Promise<number> {
  const up: Engine['up'] = (tell) => {
    tell(`error: tutti-dev: 1 error occurred:\n\t* ${error}`);
    interrupt?.abort();
    return Promise.reject(new CloudFailure('pulumi: update failed'));
  };
  const { context } = fakeContext({ engine: { up }, ...(interrupt && { signal: interrupt.signal }) });
  await expect(upWithRetries(context, () => undefined)).rejects.toThrow('update failed');
  return context.nowMs() / 60_000;
}

it.each([
  [unknownAccount, 10],
  [`Error 403: Permission 'iam.serviceaccounts.actAs' denied on service account ${account} (or it may not exist).`, 10],
  ['Error 403: Compute Engine API has not been used in project 123 before or it is disabled.', 10],
  ['Error 409: There were concurrent policy changes.', 10],
  ["Error 429: Quota exceeded for quota metric 'Write requests' and limit 'Write requests per minute'", 10],
  ["Error 403: Quota 'CPUS' exceeded. Limit: 8.0 in region us-east1., quotaExceeded", 0],
  ['Error 429: Project failed to initialize in this region due to quota exceeded.', 0],
  ['Error 503: ZONE_RESOURCE_POOL_EXHAUSTED', 0],
  ["Error 403: Required 'compute.networks.create' permission, forbidden", 0],
  [`Error 409: Service account ${account} already exists within project`, 0],
])('after "%s", up is retried for %i minutes', async (error, minutes) => {
  expect(await minutesWith(error)).toBe(minutes);
});

it('up is not retried after an interrupt', async () => {
  expect(await minutesWith(unknownAccount, new AbortController())).toBe(0);
});
