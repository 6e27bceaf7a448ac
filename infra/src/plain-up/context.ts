import { setTimeout as delay } from 'node:timers/promises';
import { getClientConfig } from '@pulumi/gcp/organizations/getClientConfig.js';
import { log, type Resource, runtime } from '@pulumi/pulumi';
import type { Credentials } from '../../../node/src/for-infra/google.ts';
import type { CloudContext } from '../cloud/command.ts';
import { computeOf } from '../cloud/google/compute.ts';
import { endpointsOf } from '../cloud/google/endpoints.ts';
import { poolsOf } from '../cloud/google/pools.ts';
import { computeRequests, googleRest } from '../cloud/google/requests.ts';
import { storageOf } from '../cloud/google/storage.ts';

/** With this exit code, a program tells Pulumi that it has failed and has already said why. */
const failedAfterLogging = 32;

/** The state of a test that the program waits for. */
export interface WaitStatus {
  /** Short pieces, the most important first, such as "4:10 left". */
  readonly figures: readonly string[];
  /** What the user can do meanwhile, such as how to stop the test. */
  readonly hints: readonly string[];
}

/** What the program needs to check a stack and wait for its test. */
export interface UpContext extends Pick<CloudContext, 'compute' | 'pools' | 'storage' | 'nowMs' | 'pause' | 'signal'> {
  readonly isPreview: boolean;
  /** Shows a line. A line that begins with "warning: " becomes a warning of Pulumi. */
  readonly progress: (line: string) => void;
  /** Shows the state of the wait in place of the previous one. Call it every few seconds, and with null at the end. */
  readonly status: (status: WaitStatus | null) => void;
  /** Lets the update finish, and then makes it fail. */
  readonly fail: (message: string) => void;
  /** Fails the update at once. Pulumi finishes the changes that it has begun. */
  readonly abort: (message: string) => Promise<never>;
}

/** `tutti cloud` sets this variable, because it makes the checks and waits for results itself. */
export const isPlainUp = (): boolean => process.env.TUTTI_CLOUD_COMMAND !== 'true';

/**
 * Connects a component to Google and to Pulumi's log, which gets each message through `reword`. Throws CloudFailure if a
 * variable names an invalid endpoint.
 */
export function upContext(parent: Resource, reword: (message: string) => string): UpContext {
  // The provider's login need not be the default credentials. The provider caches and renews its token.
  const credentials: Credentials = async () =>
    new Headers({ authorization: `Bearer ${(await getClientConfig({ parent })).accessToken}` });
  const endpoints = endpointsOf(process.env);
  // Pulumi ends the process when the user interrupts it.
  const shared = { credentials, signal: new AbortController().signal };
  return {
    compute: computeOf(computeRequests({ ...shared, endpoint: endpoints.compute })),
    pools: poolsOf(googleRest({ ...shared, endpoints })),
    storage: storageOf({ ...shared, endpoint: endpoints.storage }),
    nowMs: () => performance.now(),
    pause: (ms) => delay(ms),
    signal: shared.signal,
    isPreview: runtime.isDryRun(),
    progress(line) {
      const warning = /^warning: (.*)/s.exec(line)?.[1];
      void (warning === undefined ? log.info(reword(line)) : log.warn(reword(warning)));
    },
    status(status) {
      if (status !== null) void log.info(status.figures.join(', '), undefined, undefined, true);
    },
    fail(message) {
      void log.error(reword(message));
      // After an exception or an earlier exit code, Pulumi would not delete the nodes that this update removes.
      process.once('exit', () => (process.exitCode = failedAfterLogging));
    },
    async abort(message) {
      // Pulumi would bury an exception under a prefix for each property that was waiting for the check.
      await log.error(reword(message));
      process.exit(failedAfterLogging);
    },
  };
}
