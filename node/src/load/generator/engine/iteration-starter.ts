import { hasLastingUsers } from '../../plan/flow.ts';
import type { Schedule } from '../../plan/schedules.ts';
import { ScenarioDealer } from '../../schedule/choose-scenario.ts';
import type { ScheduleTable } from '../../schedule/types.ts';
import { sliceMs } from '../event-loop.ts';
import { Queue } from '../queue.ts';
import type { IterationStart } from '../scenario/runner-interface.ts';
import { UserRotation } from '../user-rotation.ts';
import type { LoadRecorder } from './interval-recorder.ts';
import type { EngineContext, LoadModel, TimeLimits } from './load-model.ts';
import { RowPicker } from './rows/row-picker.ts';
import type { NumberStock } from './stock/number-stock.ts';
import type { Stock } from './stock/stock.ts';

/** An iteration that a load model has found due, with the numbers within its load. */
type Due = Pick<IterationStart, 'iteration' | 'user' | 'plannedMs'>;

/** Carries out and records the decisions of a load model. */
export interface LoadModelHost {
  readonly context: EngineContext;
  readonly schedule: Schedule;
  readonly starter: IterationStarter;
  readonly recorder: LoadRecorder;
}

/** The load of a starter. Its model and limits are set later. */
interface StarterHost extends Omit<LoadModelHost, 'starter'> {
  readonly model: LoadModel;
  readonly limits: TimeLimits;
}

interface Waiting extends Due {
  readonly scenario: number;
  /** After this run time, the node may have been cut off, and its user may already run elsewhere (ADR 132). */
  readonly trustedUntilMs: number;
  /** It needs them all at once. Otherwise each might give back its row while the iteration waits for another. */
  readonly stocks: ReadonlySet<Stock>;
}

/** While rows are wanted, a tenth of the free users leave in this time, so that a brief need does not log out all. */
const yieldEveryMs = 50;
/** A shorter wait for a row is the normal round trip of a refill. */
const minHeldMs = 1_000;

/**
 * Gives the due iterations of one load their scenario, user and rows, and starts them. It also tells the load model
 * whether the generator can take more.
 */
export class IterationStarter {
  /** The users that are running their `onStop`. */
  stopping = 0;
  readonly #load: StarterHost;
  readonly #context: EngineContext;
  readonly #schedule: Schedule;
  readonly #recorder: LoadRecorder;
  readonly #dealer: ScenarioDealer;
  readonly #rows: RowPicker;
  /** For each scenario that reads `${scenarioIteration}`, where its values come from. */
  readonly #counters: (((iteration: number, user: number) => number) | undefined)[] = [];
  readonly #numberStocks: readonly (NumberStock | undefined)[];
  readonly #hasLastingUsers: boolean;
  /** Under a rate: the lasting users of each scenario. */
  readonly #rotations = new Map<number, UserRotation<number>>();
  #nextYieldMs = 0;
  /** Under a rate: the scenario of each lasting user that is in an iteration. */
  readonly #busy = new Map<number, number>();
  /** The iterations that wait for a row or a number, by the stock that lacks it. They count as in flight. */
  readonly #waiting = new Map<Stock, Queue<Waiting>>();
  readonly #demand = new Map<Stock, number>();

  constructor(load: StarterHost, numberStocks: ReadonlyMap<number, NumberStock>) {
    const { context, schedule, recorder } = load;
    const { plan, round } = context;
    this.#load = load;
    this.#context = context;
    this.#schedule = schedule;
    this.#recorder = recorder;
    this.#dealer = new ScenarioDealer(plan, schedule);
    this.#rows = new RowPicker(context, schedule, this.#dealer, (waitedMs) => {
      if (schedule.isClosed && waitedMs >= minHeldMs) recorder.held(waitedMs);
    });
    this.#numberStocks = plan.scenarios.map((_, at) => numberStocks.get(at));
    for (const at of schedule.scenarios.filter((each) => plan.scenarios[each]!.hasScenarioIteration)) {
      const stock = numberStocks.get(at);
      this.#counters[at] = stock ? () => stock.take(round.runMs) : this.#dealer.turnsAmong([at]);
    }
    const lasting = schedule.scenarios.filter((at) => hasLastingUsers(plan, plan.scenarios[at]!));
    this.#hasLastingUsers = lasting.length > 0;
    if (!schedule.isClosed) for (const scenario of lasting) this.#rotations.set(scenario, new UserRotation());
  }

  /** Whether this round may start another iteration before responses are read again. */
  get hasTime(): boolean {
    return this.#context.clock.nowMs() < this.#context.round.nowMs + sliceMs;
  }

  /** How long the oldest pending work of the iterations in flight has waited for the generator. */
  get backlogMs(): number {
    return Math.max(0, this.#context.round.nowMs - this.#context.runner.waitingSinceMs, this.#readingBacklogMs);
  }

  /** Whether an iteration is in flight, or a lasting user has yet to leave. */
  get isBusy(): boolean {
    if (this.#recorder.inFlight + this.stopping > 0) return true;
    return (
      this.#hasLastingUsers && (this.#recorder.users > 0 || [...this.#rotations.values()].some(({ free }) => free > 0))
    );
  }

  get acceptsUsers(): boolean {
    return this.#context.runner.acceptsUsers && this.#readingBacklogMs <= 0;
  }

  get #readingBacklogMs(): number {
    const { round, runner } = this.#context;
    return round.nowMs - (runner.unreadSinceMs?.(this.#schedule.scenarios) ?? Infinity);
  }

  setTables(tables: readonly ScheduleTable[]): void {
    this.#rows.setTables(tables);
  }

  /** Counts the waiting iterations that need something of this stock. */
  waitingFor(stock: Stock): number {
    return this.#demand.get(stock) ?? 0;
  }

  /** Starts an iteration, at once or as soon as it has its rows. */
  fire(due: Due): void {
    this.#recorder.fired();
    const scenario = this.#dealer.deal(due.iteration, due.user);
    const rotation = this.#rotations.size === 0 ? undefined : this.#rotations.get(scenario);
    if (rotation === undefined) return this.#start(scenario, due);
    const { runMs } = this.#context.round;
    const isNew =
      rotation.free === 0 || (rotation.wantsUser(this.#load.model.maxInFlight!) && this.#rows.canSpare(scenario, due));
    if (isNew) rotation.add(due.user, runMs);
    this.#start(scenario, isNew ? due : { ...due, user: rotation.take(runMs) });
  }

  iterationEnded(user: number, hasFailed: boolean, runMs: number): void {
    this.#rows.iterationEnded(user);
    const scenario = this.#rotations.size === 0 ? undefined : this.#busy.get(user);
    if (scenario === undefined) return;
    this.#busy.delete(user);
    const rotation = this.#rotations.get(scenario)!;
    if (this.#rows.isComplete(scenario, user)) return rotation.giveBack(user, runMs, hasFailed);
    rotation.remove(user);
    this.dismiss(user);
  }

  /** Starts the iterations whose rows have come, and dismisses the free users that are no longer needed. */
  review(hasEnded: boolean): void {
    const { runMs } = this.#context.round;
    for (const [stock, queue] of this.#waiting) this.#reviewWaiting(stock, queue, runMs);
    for (const [scenario, rotation] of this.#rotations) {
      if (hasEnded) for (const user of rotation.removeFree(rotation.free)) this.dismiss(user);
      if (rotation.free === 0 || runMs < this.#nextYieldMs || !this.#rows.holdsWantedRows(scenario)) continue;
      this.#nextYieldMs = runMs + yieldEveryMs;
      for (const user of rotation.removeFree(Math.ceil(rotation.free / 10))) this.dismiss(user);
    }
  }

  /** Lets an idle user go. `onGone` is called after the user's `onStop`, which may be before this returns. */
  dismiss(user: number, onGone?: () => void): void {
    const { numbers, runner } = this.#context;
    const inRun = numbers.user(this.#schedule.index, user);
    if (!this.#hasLastingUsers) {
      runner.userLeft(inRun);
      return onGone?.();
    }
    this.stopping++;
    runner.stopUser!(inRun, () => {
      this.stopping--;
      this.#rows.release(user);
      onGone?.();
    });
  }

  #reviewWaiting(stock: Stock, queue: Queue<Waiting>, runMs: number): void {
    const { limits, model } = this.#load;
    const { isClosed } = this.#schedule;
    // Beyond the horizon, a table that is still to come may have moved the user.
    const isHeld = isClosed && runMs >= limits.horizonMs && limits.horizonMs < limits.endMs;
    for (let due = queue.first; due !== undefined; due = queue.first) {
      if (runMs > limits.lastStartMs || (runMs >= due.trustedUntilMs && model.hasMoved?.(due.user) === true)) {
        this.#withdraw(this.#dequeue(queue), runMs);
        continue;
      }
      if (isHeld || this.#awaited(due.scenario, due) === stock) return;
      this.#dequeue(queue);
      if (isClosed && !stock.isWanted && stock.size > 0 && runMs - due.plannedMs >= minHeldMs)
        this.#recorder.held(runMs - due.plannedMs);
      this.#start(due.scenario, isClosed ? { ...due, plannedMs: runMs } : due);
    }
  }

  #dequeue(queue: Queue<Waiting>): Waiting {
    const first = queue.shift()!;
    for (const stock of first.stocks) this.#demand.set(stock, this.waitingFor(stock) - 1);
    return first;
  }

  /** Gives up an iteration that has sent nothing, so that its user can leave. */
  #withdraw({ scenario, user }: Waiting, runMs: number): void {
    this.#recorder.withdrawn(scenario);
    this.#load.model.iterationEnded(user, runMs, 0, 0);
    this.#rotations.get(scenario)?.remove(user);
    if (this.#rotations.has(scenario)) this.dismiss(user);
  }

  #awaited(scenario: number, start: Due): Stock | null {
    const numbers = this.#numberStocks[scenario];
    return this.#rows.awaited(scenario, start, this.#context.round.runMs) ?? (numbers?.size === 0 ? numbers : null);
  }

  #start(scenario: number, start: Due): void {
    const { numbers, round, runner } = this.#context;
    const awaited = this.#awaited(scenario, start);
    if (awaited !== null) {
      if (!this.#waiting.has(awaited)) this.#waiting.set(awaited, new Queue());
      const trustedUntilMs = Math.min(round.runMs + minHeldMs, this.#load.limits.horizonMs);
      const stocks = new Set([awaited, ...this.#rows.stocksOf(scenario, start)]);
      for (const stock of stocks) this.#demand.set(stock, this.waitingFor(stock) + 1);
      return this.#waiting.get(awaited)!.push({ trustedUntilMs, ...start, scenario, stocks });
    }
    if (this.#rotations.has(scenario)) this.#busy.set(start.user, scenario);
    const scenarioIteration = this.#counters[scenario]?.(start.iteration, start.user);
    const picked = this.#rows.pick(scenario, start);
    runner.start({
      scenario,
      plannedMs: round.nowMs - (round.runMs - start.plannedMs),
      iteration: numbers.iteration(this.#schedule.index, start.iteration),
      user: numbers.user(this.#schedule.index, start.user),
      scenarioIteration,
      row: picked?.row,
      rows: picked?.rows,
      nextRow: picked?.nextRow,
    });
  }
}
