import { setTimeout as delay } from 'node:timers/promises';
import type { InstancesClient } from '@google-cloud/compute/build/src/v1/instances_client.js';
import { backoffMs } from '../../../lib/async/backoff.ts';
import type { Credentials } from '../credentials.ts';
import { failureOf, GoogleFailure } from '../failure.ts';
import { attempt } from '../request.ts';

export type CallOptions = NonNullable<Parameters<InstancesClient['aggregatedListAsync']>[1]>;

/** Google answers a wait for an operation within two minutes, whether it is done or not. */
const requestTimeoutMs = 150_000;
const maxPages = 100;
const attempts = 4;
const pauses = { firstMs: 300, maxMs: 4_000 };

export interface ComputeZone {
  /** The URL of the API, up to and including the version. */
  readonly endpoint: URL;
  readonly credentials: Credentials;
  readonly project: string;
  readonly zone: string;
}

interface Page<Item> {
  readonly items?: readonly Item[] | null;
  readonly nextPageToken?: string | null;
}

/** The fields of google-gax's GoogleError that are used here. */
interface GoogleError extends Error {
  /** Missing without a response. */
  readonly httpStatusCode?: number;
}

/**
 * Sends a request to Compute Engine, and repeats it after temporary errors. So a change must have an id by which Google
 * recognizes its repetitions. `about` names what the request needs. Rejects with a GoogleFailure.
 */
export async function requestCompute<Answer>(
  { credentials, endpoint, project, zone }: ComputeZone,
  about: string,
  send: (options: CallOptions) => Promise<Answer>,
): Promise<Answer> {
  const texts = {
    about,
    missing: `there is no ${about} in project ${project} and zone ${zone}`,
    allow: `gcloud projects add-iam-policy-binding ${project} --member=serviceAccount:EMAIL --role=roles/compute.instanceAdmin.v1`,
  };
  const { signal } = new AbortController();
  const asked = { credentials, about: `${about} at ${endpoint.host}`, timeoutMs: requestTimeoutMs, signal };
  for (let failures = 1; ; failures += 1) {
    try {
      return await attempt(asked, async (headers) => {
        const otherArgs = { headers: Object.fromEntries(headers) };
        try {
          return await send({ timeout: requestTimeoutMs, retry: null, autoPaginate: false, otherArgs });
        } catch (thrown) {
          const { httpStatusCode: status, message } = thrown as GoogleError;
          throw status === undefined ? thrown : failureOf(status, message, texts);
        }
      });
    } catch (thrown) {
      const mayPass = thrown instanceof GoogleFailure && thrown.kind === 'passing';
      if (!mayPass || failures === attempts) throw thrown;
      await delay(backoffMs(failures, Math.random, pauses));
    }
  }
}

/** Resolves with the items of all pages of a list. Rejects with a GoogleFailure. */
export async function listCompute<Item>(
  zone: ComputeZone,
  about: string,
  ask: (next: { readonly pageToken?: string }, options: CallOptions) => Promise<readonly unknown[]>,
): Promise<readonly Item[]> {
  const items: Item[] = [];
  let next: { readonly pageToken?: string } = {};
  for (let pages = 1; pages <= maxPages; pages += 1) {
    // The client returns the items, the next request, and the answer, which contains both.
    const [, , answer] = await requestCompute(zone, about, (options) => ask(next, options));
    const { items: found, nextPageToken } = answer as Page<Item>;
    items.push(...(found ?? []));
    if ((nextPageToken ?? '') === '') return items;
    next = { pageToken: nextPageToken! };
  }
  throw new GoogleFailure('lasting', `the list of ${about} does not end`);
}
