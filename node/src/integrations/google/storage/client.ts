import type { GaxiosError, Storage } from '@google-cloud/storage';
import type { PassThroughClient as AuthClient } from 'google-auth-library';
import { failureOf, GoogleFailure } from '../failure.ts';
import { attempt, type GoogleAccess, type GoogleRequest } from '../request.ts';

const publicEndpoint = new URL('https://storage.googleapis.com');

/** The OAuth scopes that the credentials need. */
export const gcsScopes = {
  read: 'https://www.googleapis.com/auth/devstorage.read_only',
  write: 'https://www.googleapis.com/auth/devstorage.read_write',
} as const;

/** Returns the remedy for a missing role on a bucket. */
export function allowOn(bucket: string, role: string): string {
  return `to allow it, run: gcloud storage buckets add-iam-policy-binding gs://${bucket} --member=serviceAccount:EMAIL --role=${role}`;
}

export interface StorageRequest extends GoogleRequest {
  /** Added to the query, for conditions that a method of the library does not offer. */
  readonly query?: Readonly<Record<string, string>>;
}

/** Google's library for Cloud Storage, with what it lacks: time limits, cancellation, and messages with a remedy. */
export interface StorageClient {
  /** Makes one attempt, without retries. Rejects with a GoogleFailure. */
  request<Result>(
    request: StorageRequest,
    send: (storage: Storage, onProgress: () => void) => Promise<Result>,
  ): Promise<Result>;
}

/**
 * Loads Google's library and everything that it needs later, which takes most of a second on a slow machine. `adjust` may
 * change the HTTP client of each request.
 */
export async function loadStorageClient(
  { endpoint, credentials }: GoogleAccess,
  adjust?: (http: AuthClient['transporter']) => void,
): Promise<StorageClient> {
  const [library, { PassThroughClient }] = await Promise.all([
    import('@google-cloud/storage'),
    import('google-auth-library'),
  ]);
  // The library loads its HTTP client with the first request, so make one now that needs no network.
  await new library.Gaxios().request({ url: 'data:,' });
  const { host, origin } = endpoint ?? publicEndpoint;
  return {
    request(request, send) {
      return attempt(credentials, host, request, async (headers, signal, onProgress) => {
        const authClient = new PassThroughClient({
          transporterOptions: {
            headers,
            params: request.query,
            signal,
            // This API never redirects, and following a redirect could send the token to another server.
            redirect: 'error',
            // Node.js uses the proxy of the environment if NODE_USE_ENV_PROXY is set. The library would always do so,
            // even for an emulator on this machine.
            noProxy: [origin],
          },
        });
        authClient.transporter.interceptors.request.add({
          resolved(sent) {
            // To delete an object, the library puts two options of its HTTP client into the query, one as source code.
            for (const name of ['responseType', 'validateStatus'])
              if (sent.url.searchParams.has(name)) sent.url.searchParams.delete(name);
            // The URL has the parameters already, and the library would add them again to a URL without any.
            delete sent.params;
            return Promise.resolve(sent);
          },
        });
        adjust?.(authClient.transporter);
        const storage = new library.Storage({
          apiEndpoint: origin,
          authClient,
          // The library's own retries never end while the server responds with errors.
          retryOptions: { autoRetry: false },
          // Pass a dummy project. No request needs one, and the library would otherwise look for it.
          projectId: 'not-asked-for',
        });
        try {
          return await send(storage, onProgress);
        } catch (thrown) {
          const { status, message, response } = thrown as GaxiosError<unknown>;
          if (thrown instanceof GoogleFailure || status === undefined) throw thrown;
          const isParsed = typeof response?.data === 'object' && response.data !== null;
          throw failureOf(status, isParsed ? JSON.stringify(response.data) : message, request);
        }
      });
    },
  };
}
