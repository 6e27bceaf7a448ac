import type { UserConnections } from '../http/exchange.ts';
import type { Origin } from '../http/origin.ts';
import type { CompiledScenario, CompiledStep } from './compile.ts';
import { CookieJar } from './cookie-jar.ts';
import type { Variables } from './variables.ts';

interface CachedStep {
  readonly untilMs: number;
  readonly values: ReturnType<Variables['extractedBy']>;
}

/** What a user keeps from one request to the next: cookies, connections, and the values of steps with a cache. */
export class UserState {
  /** Null until a response sets a cookie. */
  cookies: CookieJar | null = null;
  /** Null unless each user has connections of its own. */
  connections: UserConnections | null = null;
  /** In open models, the row of the scenario's data. It stays the same if the user returns. */
  row: number | null = null;
  #cached: Map<CompiledStep, CachedStep> | null = null;

  /** Returns the number of cookies that were refused. */
  setCookies(headers: readonly string[], origin: Origin, path: string): number {
    const jar = (this.cookies ??= new CookieJar());
    return headers.filter((header) => !jar.set(header, origin, path)).length;
  }

  /** Keeps the values that the step has just extracted. */
  remember(step: CompiledStep, variables: Variables, nowMs: number): void {
    const cached = { untilMs: nowMs + step.cache!.ttlMs, values: variables.extractedBy(step.cache!.names) };
    (this.#cached ??= new Map()).set(step, cached);
  }

  /** Sets the variables of a step as it left them. Returns false if the step has to be sent. */
  recall(step: CompiledStep, variables: Variables, nowMs: number): boolean {
    const cached = this.#cached?.get(step);
    if (cached === undefined || cached.untilMs <= nowMs) return false;
    for (const { name, value, isJson } of cached.values) variables.set(name, value, isJson);
    return true;
  }

  disconnect(): void {
    if (this.connections !== null) for (const connection of this.connections.splice(0)) connection.destroy();
  }

  clear(): void {
    this.disconnect();
    this.cookies = null;
    this.row = null;
    this.#cached = null;
  }
}

/**
 * Knows the users of a generator. In closed models, the state of a user lasts as long as the run. In open models, each
 * arrival is a new user, except in scenarios with a cached step: there it is one who has finished an iteration and
 * returns, if there is any. So there are as many users as iterations in flight, as with the workers of the Rust tool.
 */
export class UserStates {
  readonly #byNumber: Map<number, UserState> | null;
  readonly #returning: ReadonlyMap<CompiledScenario, UserState[]>;
  /** Cleared states, for reuse. */
  readonly #blank: UserState[] = [];

  constructor(scenarios: readonly CompiledScenario[], isClosedModel: boolean) {
    this.#byNumber = isClosedModel ? new Map() : null;
    const cached = scenarios.filter((steps) => steps.some(({ cache }) => cache !== null));
    this.#returning = new Map(cached.map((steps) => [steps, []]));
  }

  take(steps: CompiledScenario, user: number): UserState {
    if (this.#byNumber === null) return (this.#returning.get(steps) ?? this.#blank).pop() ?? new UserState();
    let state = this.#byNumber.get(user);
    if (state === undefined) this.#byNumber.set(user, (state = new UserState()));
    return state;
  }

  /** Closes the connections of a virtual user that this generator no longer runs. */
  disconnect(user: number): void {
    this.#byNumber?.get(user)?.disconnect();
  }

  /** Takes back the state of an iteration that has ended. */
  release(steps: CompiledScenario, state: UserState): void {
    if (this.#byNumber !== null) return;
    const returning = this.#returning.get(steps);
    if (returning === undefined) state.clear();
    (returning ?? this.#blank).push(state);
  }
}
