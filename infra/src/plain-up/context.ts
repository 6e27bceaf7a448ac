import { closeSync, openSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { getClientConfig } from '@pulumi/gcp/organizations/getClientConfig.js';
import { DependencyResource, log, type Resource, runtime } from '@pulumi/pulumi';
import { avoidExitDeadlock } from '../../../node/src/lib/process/exit-deadlock.ts';
import type { Progress } from '../../../node/src/lib/progress.ts';
import type { Credentials } from '../../../node/src/for-infra/google.ts';
import type { StackContext } from '../operations/context.ts';
import { computeOf } from '../google/compute.ts';
import { endpointsOf } from '../google/endpoints.ts';
import { poolsOf } from '../google/pools.ts';
import { computeRequests, googleRest } from '../google/requests.ts';
import { storageOf } from '../google/storage.ts';
import { type Row, StatusLog, urnOf, type WaitStatus, withoutMarkup } from './display.ts';

/** With this exit code, a program tells Pulumi that it has failed and has already said why. */
export const failedAfterLogging = 32;

/** What the program needs to check a stack and wait for its test. */
export interface UpContext extends StackContext {
  readonly isPreview: boolean;
  readonly progress: Progress;
  /** Resolves once Pulumi has the warning. A failed update drops the messages that are still on their way. */
  readonly warn: (message: string) => Promise<void>;
  /** Shows the state of the wait at a readable pace. Call it every few seconds, and with null at the end. */
  readonly status: (status: WaitStatus | null) => void;
  /** Lets the update finish, and then makes it fail. */
  readonly fail: (message: string) => void;
  /** Fails the update at once. Pulumi finishes the changes that it has begun. */
  readonly abort: (message: string) => Promise<never>;
}

/** `tutti cloud` sets this variable, because it makes the checks and waits for results itself. */
export const isPlainUp = (): boolean => process.env.TUTTI_CLOUD_COMMAND !== 'true';

/** Whether Pulumi probably draws its table. It does not tell the program. Either kind of output is readable if this errs. */
function isInTerminal(): boolean {
  if (process.env.CI) return false;
  try {
    closeSync(openSync('/dev/tty', 'r'));
    return true;
  } catch {
    return false;
  }
}

/** Counts the rows of all tests in the program. */
let shownRows = 0;
/** Pulumi shuffles the rows that it gets between two of its frames. */
const betweenRowsMs = 150;

/** The messages are ephemeral, so that Pulumi does not repeat them above the result. */
function show(row: Row): Promise<void> {
  const line = withoutMarkup(row.join('  '));
  if (!isInTerminal()) return log.info(line, undefined, undefined, true);
  const resource = new DependencyResource(withoutMarkup(urnOf(row, (shownRows += 1))));
  // The table adds the first line of the message to the row, while `pulumi up --diff` shows only the message.
  return log.info(`\n${line}`, resource, undefined, true).then(() => delay(betweenRowsMs));
}

/**
 * Connects a component to Google and to Pulumi's log, which gets each message through `reword`. Throws CloudFailure if a
 * variable names an invalid endpoint.
 */
export function upContext(parent: Resource, reword: (message: string) => string): UpContext {
  // Pulumi waits for the program to exit.
  avoidExitDeadlock();
  // The provider's login need not be the default credentials. The provider caches and renews its token.
  const credentials: Credentials = async () =>
    new Headers({ authorization: `Bearer ${(await getClientConfig({ parent })).accessToken}` });
  const endpoints = endpointsOf(process.env);
  // Pulumi ends the process when the user interrupts it.
  const shared = { credentials, signal: new AbortController().signal };
  const textOf = (message: string): string => withoutMarkup(reword(message));
  let shown = Promise.resolve();
  let statusLog = new StatusLog(reword, isInTerminal());
  return {
    compute: computeOf(computeRequests({ ...shared, endpoint: endpoints.compute })),
    pools: poolsOf(googleRest({ ...shared, endpoints })),
    storage: storageOf({ ...shared, endpoint: endpoints.storage }),
    nowMs: () => performance.now(),
    unixMs: () => Date.now(),
    pause: (ms) => delay(ms),
    signal: shared.signal,
    isPreview: runtime.isDryRun(),
    progress: (text, level) => void (level === 'warning' ? log.warn : log.info)(textOf(text)),
    warn: (message) => log.warn(textOf(message)),
    status(status) {
      if (status === null) statusLog = new StatusLog(reword, isInTerminal());
      else for (const row of statusLog.rowsFor(status, performance.now())) shown = shown.then(() => show(row));
    },
    fail(message) {
      void log.error(textOf(message));
      // After an exception or an earlier exit code, Pulumi would not delete the nodes that this update removes.
      process.once('exit', () => (process.exitCode = failedAfterLogging));
    },
    async abort(message) {
      // Pulumi would bury an exception under a prefix for each property that was waiting for the check.
      await log.error(textOf(message));
      process.exit(failedAfterLogging);
    },
  };
}
