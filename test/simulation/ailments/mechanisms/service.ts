import { Random } from '../../world/random.ts';
import { farMs } from '../cases.ts';
import type { Logged } from '../checker/log.ts';
import type { Clock } from '../clock.ts';
import type { Serve } from '../simulation.ts';
import { type MechanismCase, never, stepName, type Trouble } from './case.ts';
import { Pool } from './pool.ts';

/** A line of the log, with the trouble that failed the request or delayed it most, or -1. Only the score reads that. */
export interface Attributed extends Logged {
  readonly trouble: number;
  readonly delayMs: number;
}

interface Job extends Pick<Logged, 'step' | 'region' | 'startMs'> {
  readonly workMs: number;
  /** In [0, 1). Selects the backend. */
  readonly route: number;
  readonly respond: (status: number | null) => void;
  /** The time lost to each trouble, and the trouble for which the request is waiting now, or -1. */
  readonly delaysMs: number[];
  cause: number;
  sinceMs: number;
}

/** The share of its time that a pool's work takes before and after the trouble. */
const soundHoldShare = 0.1;

/** A request passes a proxy, takes a worker, passes the mechanism of each trouble, and then does its own work. */
export class Service {
  readonly #log: Attributed[] = [];
  readonly #open = new Set<Job>();
  readonly #run: MechanismCase;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #workers: Pool<Job>;
  readonly #states: readonly { pool: Pool<Job>; cached: Set<number>; dueMs: number }[];

  constructor(run: MechanismCase, clock: Clock) {
    this.#run = run;
    this.#clock = clock;
    this.#random = new Random(run.seed, 'service');
    const pool = (workers: number): Pool<Job> => new Pool(workers, run.order, this.#random);
    this.#workers = pool(run.workers);
    this.#states = run.troubles.map((each) => ({
      pool: pool(each.kind === 'pool' ? each.workers : 0),
      cached: new Set(),
      dueMs: 0,
    }));
    for (const [at, trouble] of run.troubles.entries())
      if (trouble.kind === 'down')
        clock.add(trouble.fromMs, () => this.#open.forEach((job) => concerns(trouble, job) && this.#end(job, 502, at)));
  }

  readonly serve: Serve = ({ scenario, position, region }, respond) => {
    const [run, { nowMs }] = [this.#run, this.#clock];
    const job: Job = {
      step: stepName(scenario, position),
      region,
      startMs: nowMs,
      workMs: this.#vary(run.scenarios[scenario]!.stepsMs[position]!) + (region === 'far' ? farMs : 0),
      route: this.#random.next(),
      respond,
      delaysMs: run.troubles.map(() => 0),
      cause: -1,
      sinceMs: nowMs,
    };
    this.#open.add(job);
    for (const [at, trouble] of run.troubles.entries()) {
      const status = concerns(trouble, job) && this.#isOn(trouble) ? this.#refusal(trouble, at) : null;
      if (status !== null) return this.#clock.after(2, () => this.#end(job, status, at));
    }
    this.#clock.after(run.timeoutMs, () => this.#end(job, run.timeoutStatus));
    if (this.#workers.holders.size >= run.workers)
      job.cause = [...this.#workers.holders].find(({ cause }) => cause >= 0)?.cause ?? -1;
    this.#workers.acquire(job, () => this.#pass(job, 0));
  };

  /** Closes the connections that are still open, and returns the log. */
  close(): readonly Attributed[] {
    for (const job of this.#open) this.#end(job, null);
    return this.#log;
  }

  #isOn({ fromMs, toMs, waves }: Trouble): boolean {
    const { nowMs } = this.#clock;
    return fromMs <= nowMs && nowMs < toMs && (!waves || (nowMs - fromMs) % waves.everyMs < waves.lengthMs);
  }

  #refusal(trouble: Trouble, at: number): number | null {
    const [state, { nowMs }] = [this.#states[at]!, this.#clock];
    if (trouble.kind === 'down') return 502;
    if (trouble.kind === 'errors') return this.#random.chance(trouble.share) ? 500 : null;
    if (trouble.kind === 'pool') return state.pool.queue.length >= (trouble.maxQueue ?? never) ? 503 : null;
    if (trouble.kind !== 'rateLimit') return null;
    // A leaky bucket that holds a second's requests and five more.
    if (state.dueMs - nowMs > 1_000 + 5_000 / trouble.perSecond) return 429;
    state.dueMs = Math.max(state.dueMs, nowMs) + 1_000 / trouble.perSecond;
    return null;
  }

  #pass(job: Job, at: number): void {
    const trouble = this.#run.troubles[at];
    const next = (): void => this.#pass(job, at + 1);
    this.#blame(job, trouble && this.#clock.nowMs >= trouble.fromMs ? at : -1);
    if (trouble === undefined)
      return this.#work(job, job.workMs, () => {
        this.#end(job, this.#random.chance(this.#run.failedShare) ? 500 : 200);
        this.#workers.release(job);
      });
    if (!concerns(trouble, job)) return next();
    if (trouble.kind !== 'pool')
      return this.#isOn(trouble) ? this.#work(job, this.#delayMs(job, trouble, at), next) : next();
    const { pool } = this.#states[at]!;
    pool.acquire(job, () => {
      const isOn = this.#isOn(trouble);
      if (!isOn || trouble.fromMs === 0) this.#blame(job, -1);
      this.#work(job, this.#vary(trouble.holdMs) * (isOn ? 1 : soundHoldShare), () => {
        pool.release(job);
        next();
      });
    });
  }

  #delayMs({ workMs }: Job, trouble: Trouble, at: number): number {
    const sinceMs = this.#clock.nowMs - trouble.fromMs;
    if (trouble.kind === 'hang') return trouble.toMs - this.#clock.nowMs;
    if (trouble.kind === 'pauses') return Math.max(0, trouble.pauseMs - (sinceMs % trouble.everyMs));
    if (!('factor' in trouble)) return 0;
    const extraMs = workMs * (trouble.factor - 1);
    if (trouble.kind === 'leak') return (extraMs * sinceMs) / (this.#run.seconds * 1_000 - trouble.fromMs);
    if (trouble.kind !== 'cache') return extraMs;
    const [{ cached }, key] = [this.#states[at]!, Math.floor(this.#random.between(0, trouble.keys))];
    if (cached.has(key)) return 0;
    this.#clock.after(extraMs, () => cached.add(key));
    return extraMs;
  }

  #work(job: Job, ms: number, then: () => void): void {
    this.#clock.after(this.#run.cancels && !this.#open.has(job) ? 0 : ms, then);
  }

  #blame(job: Job, cause: number): void {
    if (job.cause >= 0) job.delaysMs[job.cause]! += this.#clock.nowMs - job.sinceMs;
    job.cause = cause;
    job.sinceMs = this.#clock.nowMs;
  }

  #end(job: Job, status: number | null, failedBy?: number): void {
    if (!this.#open.delete(job)) return;
    this.#blame(job, job.cause);
    const { step, region, startMs, delaysMs } = job;
    const delayMs = Math.max(0, ...delaysMs);
    const trouble = failedBy ?? (delayMs > 0 && status !== 500 ? delaysMs.indexOf(delayMs) : -1);
    this.#log.push({ step, region, startMs, endMs: this.#clock.nowMs, status, trouble, delayMs });
    job.respond(status);
  }

  /** A log-normal time with this mean. */
  #vary(meanMs: number): number {
    const normal = Math.sqrt(this.#random.exponential(2)) * Math.cos(2 * Math.PI * this.#random.next());
    return meanMs * Math.exp(this.#run.spread * normal - this.#run.spread ** 2 / 2);
  }
}

const concerns = ({ step, region, backends = 1 }: Trouble, job: Job): boolean =>
  job.step === (step ?? job.step) && job.region === (region ?? job.region) && job.route * backends < 1;
