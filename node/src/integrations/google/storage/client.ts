import type { GaxiosError, Storage } from '@google-cloud/storage';
import { type FailureTexts, failureOf } from '../failure.ts';
import { attempt, type GoogleAccess } from '../request.ts';

const publicEndpoint = new URL('https://storage.googleapis.com');

export interface StorageRequest extends FailureTexts {
  /** Added to the query, for conditions that a method of the library does not offer. */
  readonly query?: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** Google's client of Cloud Storage, with what it lacks: time limits, cancellation, and messages with a remedy. */
export interface StorageClient {
  /** Makes one attempt, without retries. Rejects with a GoogleFailure. */
  request<Taken>(request: StorageRequest, send: (storage: Storage) => Promise<Taken>): Promise<Taken>;
}

/** Loads Google's library and all that it needs later, which takes most of a second on a slow machine. */
export async function loadStorageClient({ endpoint, credentials }: GoogleAccess): Promise<StorageClient> {
  const [library, { PassThroughClient }] = await Promise.all([
    import('@google-cloud/storage'),
    import('google-auth-library'),
  ]);
  // The library loads its HTTP client with the first request, so this one, which leaves the process nowhere, is made now.
  await new library.Gaxios().request({ url: 'data:,' });
  const { host, origin } = endpoint ?? publicEndpoint;
  return {
    request({ query: params, timeoutMs, signal, ...texts }, send) {
      const about = `${texts.about} at ${host}`;
      return attempt({ credentials, about, timeoutMs, signal }, async (headers, inTime) => {
        const authClient = new PassThroughClient({
          transporterOptions: {
            headers,
            params,
            signal: inTime,
            // This API never redirects, and following a redirect could send the token to another server.
            redirect: 'error',
            // Node.js uses the proxy of the environment if NODE_USE_ENV_PROXY is set. The library would always do so,
            // even for an emulator on this machine.
            noProxy: [origin],
          },
        });
        const storage = new library.Storage({
          apiEndpoint: origin,
          authClient,
          retryOptions: { autoRetry: false },
          // No request needs a project, and the library would look for one.
          projectId: 'not-asked-for',
        });
        try {
          return await send(storage);
        } catch (thrown) {
          const { status, message } = thrown as GaxiosError;
          throw status === undefined ? thrown : failureOf(status, message, texts);
        }
      });
    },
  };
}
