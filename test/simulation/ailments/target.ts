import { Random } from '../world/random.ts';
import { type Case, farMs } from './cases.ts';

export interface Answer {
  readonly status: number;
  readonly atMs: number;
}

/** A rate limit, then one queue, and then work that runs in parallel. Requests must arrive in order. */
export class Target {
  readonly #run: Case;
  readonly #random: Random;
  readonly #levels: number[];
  #freeAtMs = 0;
  #bucket = { tokens: 0, atMs: -Infinity };

  constructor(run: Case) {
    this.#run = run;
    this.#random = new Random(run.seed, 'target');
    this.#levels = [run.wobble * this.#normal()];
  }

  /** A null `step` is that of the other load. */
  answer(nowMs: number, step: number | null, region: string): Answer {
    const run = this.#run;
    const tripMs = region === 'far' ? farMs : 1;
    if (step === null) return { status: 200, atMs: nowMs + tripMs + run.other!.ms * this.#noise(nowMs) };
    const ailment = run.ailments.find((each) => {
      const isPermanent = each.kind.startsWith('knee') || each.kind === 'rateLimit';
      const isNow = isPermanent || (each.fromMs <= nowMs && (nowMs < each.toMs || each.toMs >= run.seconds * 1_000));
      return isNow && step === (each.step ?? step) && region === (each.region ?? region);
    });
    const { capacity = run.capacity, failedShare = run.failedShare, factor = 1, limit, status = 429 } = ailment ?? {};
    if (limit !== undefined && !this.#admits(nowMs, limit)) return { status, atMs: nowMs + tripMs };
    if (this.#random.chance(failedShare)) return { status: 503, atMs: nowMs + tripMs };
    const progress = ailment?.kind === 'drift' ? (nowMs - ailment.fromMs) / (ailment.toMs - ailment.fromMs) : 1;
    const startMs = Math.max(nowMs, this.#freeAtMs);
    this.#freeAtMs = startMs + (1_000 / capacity) * this.#random.between(0.3, 1.7);
    const workMs = (tripMs + run.stepsMs[step]! * this.#noise(nowMs)) * (1 + (factor - 1) * progress);
    return { status: 200, atMs: startMs + workMs };
  }

  #admits(nowMs: number, limit: number): boolean {
    const tokens = Math.min(3 + limit / 5, this.#bucket.tokens + ((nowMs - this.#bucket.atMs) * limit) / 1_000);
    this.#bucket = { tokens: tokens < 1 ? tokens : tokens - 1, atMs: nowMs };
    return tokens >= 1;
  }

  #noise(nowMs: number): number {
    const { wobble, wobbleSeconds, spread, tailShare } = this.#run;
    const [levels, kept] = [this.#levels, Math.exp(-1 / wobbleSeconds)];
    while (levels.length <= nowMs / 1_000)
      levels.push(kept * levels.at(-1)! + Math.sqrt(1 - kept ** 2) * wobble * this.#normal());
    // A Pareto distribution.
    const tail = this.#random.chance(tailShare) ? Math.min(50, 3 * Math.exp(this.#random.exponential(0.7))) : 1;
    return tail * Math.exp(levels.at(-1)! + spread * this.#normal());
  }

  #normal(): number {
    return Math.sqrt(this.#random.exponential(2)) * Math.cos(2 * Math.PI * this.#random.next());
  }
}
