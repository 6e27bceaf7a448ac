// The types that a plan's code imports from `tutti/code`.

/** The second argument of a function that a step calls. The first is the step's `with`. */
export interface Context<State extends object = Record<string, unknown>> {
  /** A number that no other user of the run has, like `${user}`. */
  readonly user: number;
  /** A number that no other iteration of the run has, like `${iteration}`. */
  readonly iteration: number;
  /** Stays with the user from call to call. It is empty at first, and may hold anything, such as a connection. */
  readonly state: Partial<State>;
  /** Aborts when the step times out, or fails before the function has returned. */
  readonly signal: AbortSignal;
  /** Adds a value to one of the plan's `metrics`. Throws if there is no such metric, or if the call has ended. */
  readonly record: (metric: string, value: number | bigint | boolean | string) => void;
}
