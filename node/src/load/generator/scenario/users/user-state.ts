import { CookieJar, type ReceivedCookies } from '../../http/cookie-jar.ts';
import type { RequestChain, ResponseView } from '../response/response-view.ts';
import type { Value, Variables } from '../values/variables.ts';
import type { Account } from './account.ts';
import { Session, type StepCache } from './session.ts';
import { HttpCache } from '../../http/http-cache.ts';
import { UserRotation } from '../../user-rotation.ts';
import type { IterationStart } from '../runner-interface.ts';

/** How a scenario treats its users. */
export interface UserRules {
  /** Whether the engine starts further iterations with the same user number. */
  readonly keepsUsers: boolean;
  readonly hasCache: boolean;
  /** Whether each iteration of a returning user starts without the cookies of earlier ones. */
  readonly hasNewVisitors: boolean;
  /** The variables that stay with the user. Null unless the scenario has lasting users. */
  readonly userVariables: readonly string[] | null;
  /** Null if the scenario has no login that must be kept apart from others. */
  readonly accountOf: ((variables: Variables) => Account) | null;
  /** Only a teardown has them: the cookies of the setup, from `CookieJar.toText`. */
  readonly givenCookies?: string | undefined;
}

/** What a user keeps for one scenario. */
export class ScenarioMemory {
  session: Session | null = null;
  stepKeys: Account['stepKeys'] | null = null;
  /** Under a rate, the row of `dataFile` that a cached step has used. Null if none was left. */
  row: number | null | undefined;
  /** The values of `userVariables`. Null until `onStart` has succeeded. */
  values: Map<string, Value> | null = null;
  /** The cookies of `onStart`, if each iteration starts with them. */
  startCookies: readonly ReceivedCookies[] = [];
  lastIteration = 0;
  lastScenarioIteration: number | null = null;
}

/** What a user keeps from one request to the next: sessions, connections and variables. */
export class UserState {
  /** Null unless each user has connections of its own. */
  connections: { destroy(): void }[] | null = null;
  /** While it is not null, this list collects the cookies that the user receives. */
  received: ReceivedCookies[] | null = null;
  /** Stands for the object that the plan's code keeps for the user. Null until its first call. */
  ofCode: { readonly id: number; release(): void } | null = null;
  /** The session of the scenarios without a login. */
  readonly #shared = new Session(false);
  #session = this.#shared;
  #stepKeys: Account['stepKeys'] | null = null;
  #userVariables: UserRules['userVariables'] = null;
  #logins: { readonly key: string; preparation: Account['preparation']; readonly session: Session }[] | null = null;
  #memories: Map<UserRules, ScenarioMemory> | null = null;

  /** The cookies of the current session. Null until a response sets one. */
  get cookies(): CookieJar | null {
    return this.#session.cookies;
  }

  /** The user's cache of resources. An iteration that stands for a new visitor has a cache of its own. */
  get httpCache(): HttpCache {
    return ((this.#session.isPerIteration ? this.#session : this.#shared).httpCache ??= new HttpCache());
  }

  /** Returns null if users keep nothing for the scenario but their shared cookies. */
  memoryOf(scenario: UserRules): ScenarioMemory | null {
    if (!scenario.hasCache && !scenario.hasNewVisitors && scenario.userVariables === null) return null;
    let memory = this.#memories?.get(scenario);
    if (memory === undefined) (this.#memories ??= new Map()).set(scenario, (memory = new ScenarioMemory()));
    return memory;
  }

  /** Returns whether the user has got past the `onStart` of a scenario with lasting users. */
  hasStarted(scenario: UserRules): boolean {
    return this.#memories?.get(scenario)?.values != null;
  }

  /** Switches to the session of a scenario. `variables` must hold the rows of the iteration. */
  enter(scenario: UserRules, memory: ScenarioMemory | null, variables: Variables): void {
    if (memory?.session === null) {
      const account = scenario.accountOf?.(variables) ?? null;
      memory.session = this.#sessionFor(account, scenario.hasNewVisitors);
      memory.stepKeys = account?.stepKeys ?? null;
    }
    this.#session = memory?.session ?? this.#shared;
    this.#stepKeys = memory?.stepKeys ?? null;
    this.#userVariables = scenario.userVariables;
    if (scenario.givenCookies !== undefined) this.#session.cookies ??= CookieJar.fromText(scenario.givenCookies);
    if (!this.#session.isPerIteration) return;
    this.#session.cookies = this.#session.httpCache = null;
    for (const received of memory!.startCookies) this.#session.setCookies(received);
  }

  #sessionFor(account: Account | null, isPerIteration: boolean): Session {
    if (account === null) return isPerIteration ? new Session(true) : this.#shared;
    const { key, preparation, mayUseSharedCookies } = account;
    const logins = (this.#logins ??= []);
    const known = logins.find(
      (each) => each.key === key && (preparation === null || (each.preparation ?? preparation) === preparation),
    );
    if (known !== undefined) {
      known.preparation ??= preparation;
      return known.session;
    }
    // The first account takes the shared cookies, so that scenarios without a login run in its session.
    const takesShared = mayUseSharedCookies && !isPerIteration && logins.every((each) => each.session !== this.#shared);
    const session = takesShared ? this.#shared : new Session(isPerIteration);
    logins.push({ key, preparation, session });
    return session;
  }

  /** Returns the number of cookies that were refused. */
  setCookies(received: ReceivedCookies): number {
    this.received?.push(received);
    return this.#session.setCookies(received);
  }

  /** Forgets the cookies of the current session, and also its cached steps, so that a cached login is sent again. */
  clearCookies(): void {
    this.received?.splice(0);
    this.#session.clear();
  }

  /** Keeps the values that the step has just extracted, and the cookies that it has received. */
  remember(step: StepCache, view: ResponseView, chain: RequestChain | null, nowMs: number): void {
    this.#session.remember(this.#stepKeys?.get(step.row) ?? step, step, view, chain, nowMs);
  }

  /** Restores the variables and cookies that a cached step set. Returns false if the step has to be sent. */
  recall(step: StepCache, variables: Variables, nowMs: number): boolean {
    return this.#session.recall(this.#stepKeys?.get(step.row) ?? step, step, variables, this.#userVariables, nowMs);
  }

  disconnect(): void {
    if (this.connections !== null) for (const connection of this.connections.splice(0)) connection.destroy();
  }

  clear(): void {
    this.disconnect();
    this.#shared.clear();
    this.ofCode?.release();
    this.ofCode = this.#logins = this.#memories = this.#shared.httpCache = null;
  }
}

/**
 * Holds the state of a generator's users. Virtual users and lasting users are kept by their number. Any other arrival is
 * a new user, except that the users of a scenario with a cached step return, and take turns.
 */
export class UserStates {
  readonly #byNumber = new Map<number, UserState>();
  readonly #returning: ReadonlyMap<UserRules, { readonly index: number; readonly users: UserRotation<UserState> }>;
  readonly #maxUsers: (scenario: number) => number;
  /** Cleared states, for reuse. */
  readonly #blank: UserState[] = [];

  constructor(scenarios: readonly UserRules[], maxUsers: (scenario: number) => number) {
    this.#returning = new Map(
      scenarios.flatMap((each, index) => (each.hasCache ? [[each, { index, users: new UserRotation() }]] : [])),
    );
    this.#maxUsers = maxUsers;
  }

  take(scenario: UserRules, { user, row }: IterationStart, nowMs: number): UserState {
    if (scenario.keepsUsers) {
      let state = this.#byNumber.get(user);
      if (state === undefined) this.#byNumber.set(user, (state = new UserState()));
      return state;
    }
    const users = this.#returning.get(scenario)?.users;
    if (users === undefined) return this.#blank.pop() ?? new UserState();
    // When the rows are used up, only the users that already have one can go on.
    if (row === null ? users.free > 0 : !this.isNew(scenario, user)) return users.take(nowMs);
    const state = this.#blank.pop() ?? new UserState();
    users.add(state, nowMs);
    return state;
  }

  /** Returns whether `take` would return a user that has yet to start the scenario. */
  isNew(scenario: UserRules, user: number): boolean {
    if (scenario.keepsUsers) return this.#byNumber.get(user)?.hasStarted(scenario) !== true;
    const returning = this.#returning.get(scenario);
    if (returning === undefined) return true;
    return returning.users.free === 0 || returning.users.wantsUser(this.#maxUsers(returning.index));
  }

  /** Closes the connections of a virtual user that this generator no longer runs. */
  disconnect(user: number): void {
    this.#byNumber.get(user)?.disconnect();
  }

  /** Forgets a user, and returns its state if it has one. */
  remove(user: number): UserState | undefined {
    const state = this.#byNumber.get(user);
    this.#byNumber.delete(user);
    return state;
  }

  /** Forgets all users that are kept by their number, and returns their states. */
  removeAll(): readonly UserState[] {
    const states = [...this.#byNumber.values()];
    this.#byNumber.clear();
    return states;
  }

  /** Takes back the state of an iteration that has ended. */
  release(scenario: UserRules, state: UserState, nowMs: number, hasFailed: boolean): void {
    if (scenario.keepsUsers) return;
    const users = this.#returning.get(scenario)?.users;
    // A user without a row could only fail in each of its turns.
    if (users !== undefined && state.memoryOf(scenario)!.row !== null) return users.giveBack(state, nowMs, hasFailed);
    users?.remove(state);
    state.clear();
    this.#blank.push(state);
  }
}
