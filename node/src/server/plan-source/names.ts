/** The versions of a shared plan, and the objects and keys beside it, on which nodes, stacks and commands must agree. */

/** Returns the part of a submission id that identifies one upload, whatever its files and its profile are. */
export const versionOf = (submissionId: string): string =>
  submissionId.split(/\+(?:profile:|files:|[\da-f-]{36}$)/, 1)[0]!;

/** Returns the `filesDigest` in a submission id. */
export const filesDigestIn = (submissionId: string): string => /\+files:(\w+)/.exec(submissionId)?.[1] ?? '';

/** Returns the object or key whose content, `stop`, `stop all` or `stop RUN`, asks the leader to stop. */
export const stopNameOf = (plan: string): string => `${plan}.stop`;

/** Returns the key in Consul that holds the newest status records. */
export const statusNameOf = (plan: string): string => `${plan}.status`;

/**
 * Returns the object that a stack creates after its nodes, and therefore deletes before them. When it disappears, the
 * nodes stop the run and save its result (GCS_STACK_OBJECTS). The names of a stack's objects end in a slash, because
 * the name of a plan's file never does.
 */
export const stackMarkerOf = (plan: string): string => `${plan}.deployed/`;

/**
 * Returns the object that holds the `StackSettings` as JSON. They are not settings of the nodes, because a machine reads
 * those only when it restarts, and until then uploads would go to the wrong target.
 */
export const stackSettingsOf = (plan: string): string => `${plan}.profiles/`;
