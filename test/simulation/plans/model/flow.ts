// docs/reference/flow.md: follows the steps of an iteration, and finds each request that they must send among those that arrived.
import { dataOf, millisecondsOf, routeOf, type Pause, type Request, type Step } from '../plan.ts';
import { imagesOf, type Answer, type Exchange } from '../target.ts';
import { attempt, compute, evaluate, Failure, holds, render, type Lookup } from './expressions.ts';
import { checkIn, checkRequest, type Attempt, type Iteration, type Take } from './iteration.ts';
import { build, expectsStatus, extract, forImage, redirected, succeeds, withResponse, type Built } from './messages.ts';
import { cacheKeyOf, startsAnew } from './sessions.ts';
import { fromCell, shortest, textOf, type Value } from './values.ts';

const retriedStatuses: readonly Answer['status'][] = ['reset', 'silence', 429, 502, 503, 504];
/** How long a generator may take to notice a timeout. */
const timeoutCheckMs = 110;

/** Steps that run one after the other. A method throws a `Failure` if its step fails. */
export class Strand {
  /** The variables that steps have set, with undefined for those that they have unset. */
  variables = new Map<string, Value | undefined>();
  /** By the prefix of their columns. */
  rows = new Map<string, Take>();
  /** The next request arrives at this time, or up to `slackMs` later. */
  nowMs: number;
  slackMs = 0;
  readonly #iteration: Iteration;
  #outer: Lookup;
  #round = '';
  #parent: Strand | null = null;

  constructor(iteration: Iteration, outer: Lookup) {
    this.#iteration = iteration;
    this.#outer = outer;
    this.nowMs = iteration.exchanges[0]?.atMs ?? 0;
  }

  readonly lookup: Lookup = (name) => {
    for (const [prefix, take] of this.rows) {
      // Until a request has shown the row, only a request that cannot be built reads it, so any row will do.
      if (name.startsWith(prefix)) return fromCell(take.set.rows[take.row ?? 0]![name.slice(prefix.length)]!, take.set);
    }
    return this.variables.has(name) ? this.variables.get(name) : this.#outer(name);
  };

  /** Returns whether the steps have succeeded. */
  completes(steps: readonly Step[] = []): boolean {
    return this.#survives(() => this.#runAll(steps));
  }

  #survives(action: () => void): boolean {
    const hasSucceeded = attempt(() => (action(), true)) === true;
    // A user waits the think times of the steps that it skips.
    if (!hasSucceeded) this.slackMs = Infinity;
    return hasSucceeded;
  }

  #runAll(steps: readonly Step[] = []): void {
    for (const [at, step] of steps.entries()) {
      if (step.nextRow !== undefined) this.#takeRow(`${step.nextRow}.`, steps[at + 1]!);
      else if (step.if !== undefined && !holds(step.if, this.lookup)) this.#runAll(step.else);
      else if (step.forEach) this.#runForEach(step, step.forEach);
      else this.#run(step);
    }
  }

  #run(step: Step): void {
    if (step.request) this.#runRequest(step);
    else {
      const { times = 1, until, max = times, every } = step.repeat ?? {};
      for (let round = 1; ; round++) {
        this.#runBlock(step);
        if (until === undefined ? round === times : holds(until, this.lookup)) break;
        if (round === max) throw new Failure('the condition never held');
        this.#wait(every);
      }
    }
    this.#wait(step.thinkTime);
  }

  #runBlock(step: Step): void {
    const { session, recorded } = this.#iteration;
    for (const [name, value] of Object.entries(step.set ?? {})) this.variables.set(name, compute(value, this.lookup));
    if (step.record) attempt(() => recorded.push(Number(textOf(evaluate(step.record!.total, this.lookup)))));
    if (step.clearCookies) session.clear();
    this.#runAll(step.steps);
    if (step.include)
      this.#with(compute(step.with ?? {}, this.lookup) as Map<string, Value>, () => this.#runAll(step.include));
    if (!step.parallel) return;
    const branches = step.parallel.map(() =>
      Object.assign(this.#fork(), { variables: this.variables, rows: this.rows }),
    );
    const outcomes = branches.map((branch, at) => branch.completes([step.parallel![at]!]));
    this.#join(branches, outcomes.includes(false));
  }

  /** Only the action sees these values. */
  #with(values: ReadonlyMap<string, Value>, action: () => void): void {
    const outer = this.#outer;
    this.#outer = (name) => values.get(name) ?? outer(name);
    try {
      action();
    } finally {
      this.#outer = outer;
    }
  }

  #runForEach(step: Step, { in: list, as, max = 100, parallel }: NonNullable<Step['forEach']>): void {
    const elements = (shortest(evaluate(list, this.lookup)) as Value[]).slice(0, max);
    if (parallel === undefined) {
      for (const element of elements) this.#with(new Map([[as, element]]), () => this.#run(step));
      return;
    }
    const rounds: Strand[] = [];
    let hasFailed = false;
    let hasSkipped = false;
    for (const [at, element] of elements.entries()) {
      const round = this.#fork();
      round.#round += `/${textOf(element)}`;
      if (at >= parallel) round.slackMs = Infinity;
      // After a failure no further round begins. Each round begins with a request, which shows whether it did.
      hasSkipped ||=
        at >= parallel &&
        hasFailed &&
        round.#next((step.request ?? step.steps!.find(({ request }) => request)!.request!).path) === undefined;
      if (hasSkipped) break;
      if (!round.#survives(() => round.#with(new Map([[as, element]]), () => round.#run(step)))) hasFailed = true;
      rounds.push(round);
    }
    for (const [name, value] of rounds.flatMap((round) => [...round.variables])) this.variables.set(name, value);
    const taken = rounds.flatMap(({ rows }) => [...rows]).filter(([prefix, take]) => this.rows.get(prefix) !== take);
    for (const [prefix, take] of taken) this.rows.set(prefix, take);
    this.#join(rounds, hasFailed);
  }

  #fork(): Strand {
    const strand = new Strand(this.#iteration, this.lookup);
    strand.#parent = this;
    strand.#round = this.#round;
    return Object.assign(strand, { rows: new Map(this.rows), nowMs: this.nowMs, slackMs: this.slackMs });
  }

  #join(strands: readonly Strand[], hasFailed: boolean): void {
    this.nowMs = Math.max(this.nowMs, ...strands.map(({ nowMs }) => nowMs));
    this.slackMs = Math.max(this.slackMs, ...strands.map(({ slackMs }) => slackMs));
    if (hasFailed) throw new Failure('a branch has failed');
  }

  #wait(pause: Pause | undefined): void {
    if (pause === undefined) return;
    const { min, max } = typeof pause === 'string' ? { min: pause, max: pause } : pause;
    const [minMs, maxMs] = [min, max].map((each) => millisecondsOf(render(each, this.lookup))) as [number, number];
    if (minMs > millisecondsOf(this.#iteration.plan.config.gracefulStop)) {
      this.#iteration.isCutShort = true;
      throw new Failure('no time is left');
    }
    this.nowMs += minMs;
    this.slackMs += maxMs - minMs + this.#iteration.toleranceMs;
  }

  /** The step after a generated `nextRow` sends the row, so its request shows whether one was left. */
  #takeRow(prefix: string, following: Step): void {
    const { plan, scenario, takes, exhausted } = this.#iteration;
    const set = dataOf(plan, scenario).get(prefix)!;
    if (set.strategy === 'unique') {
      this.slackMs = Infinity;
      if (this.#next(following.request!.path) === undefined) {
        exhausted.push(set);
        throw new Failure('no row is left');
      }
    }
    takes.push({ set, row: null });
    this.rows.set(prefix, takes.at(-1)!);
  }

  #runRequest(step: Step): void {
    if (step.cache && this.#usesCache(step)) return;
    const progress = { hasExtracted: false };
    if (step.onFailure !== 'continue') return this.#sendRounds(step, progress);
    if (attempt(() => (this.#sendRounds(step, progress), true)) === true || progress.hasExtracted) return;
    for (const each of step.extract ?? [])
      if (each.default === undefined && !each.keep) this.variables.set(each.name, undefined);
  }

  #usesCache(step: Step): boolean {
    const { request, extract: extractions = [] } = step;
    const { plan, scenario, session, toleranceMs } = this.#iteration;
    const cached = session.cache.get(cacheKeyOf(step));
    if (cached === undefined) return false;
    const mayHaveExpired = this.nowMs + this.slackMs + toleranceMs >= cached.untilMs;
    if (this.nowMs - toleranceMs > cached.untilMs || (mayHaveExpired && this.#next(request!.path))) return false;
    for (const each of extractions) {
      const value = cached.variables.get(each.name) ?? extract(each, cached.answers, this.lookup);
      if (value !== undefined) this.variables.set(each.name, value);
    }
    if (startsAnew(plan, scenario)) for (const answer of cached.answers) session.receive(answer);
    return true;
  }

  #sendRounds(step: Step, progress: { hasExtracted: boolean }): void {
    const { times = 1, until, max = times, every } = step.repeat ?? {};
    for (let round = 1; ; round++) {
      const sent = this.#sendWithRetries(step);
      const { answer } = sent.chain.at(-1)!;
      // `until` may need the values, so they are extracted before the other assertions are checked.
      const assertions = (step.assertions ?? []).filter(({ type }) => type === 'statusCode');
      const extracts = until ? succeeds({ ...step, assertions }, answer, this.lookup) : !sent.hasFailed;
      const isAmbiguous =
        extracts && attempt(() => (this.#keepValues(step, sent, progress.hasExtracted), true)) !== true;
      if (isAmbiguous) sent.hasFailed = true;
      else progress.hasExtracted ||= extracts;
      let isLast = round === max;
      if (until !== undefined && typeof answer.status === 'number' && !isAmbiguous) {
        const isMet = attempt(() => holds(until, withResponse(answer, this.lookup))) === true;
        // Before the last response, only a server error counts.
        if (isMet) isLast = true;
        else
          sent.hasFailed = isLast || (answer.status >= 500 && !succeeds({ ...step, assertions }, answer, this.lookup));
      }
      if (isLast && sent.hasFailed) throw new Failure('the request has failed');
      if (isLast) return step.request!.resources && this.#fetchImages(step, sent.chain.at(-1)!);
      this.#wait(every);
    }
  }

  #fetchImages({ name, request }: Step, { route, message }: Exchange): void {
    const { session, attempts } = this.#iteration;
    const paths = imagesOf(route).filter((path) => !session.images.has(path));
    const branches = paths.map((path) => {
      const branch = this.#fork();
      const image = branch.#expect(forImage(this.#build({ path }), request!, message), 0);
      if ('cache-control' in image.answer.headers) session.images.add(path);
      attempts.push({ step: { name: `${name!} (resources)` }, chain: [image], hasFailed: image.answer.status !== 200 });
      return branch;
    });
    this.#join(branches, false);
  }

  #keepValues(step: Step, { chain }: Attempt, isAfterOwnRound: boolean): void {
    const answers = chain.map(({ answer }) => answer);
    const variables = new Map<string, Value>();
    for (const each of step.extract ?? []) {
      const value = extract(each, answers, this.lookup);
      if (value !== undefined) variables.set(each.name, value);
      if (value !== undefined || !(each.keep ?? isAfterOwnRound)) this.variables.set(each.name, value);
    }
    if (step.cache && variables.size === (step.extract?.length ?? 0))
      this.#iteration.session.cache.set(cacheKeyOf(step), {
        untilMs: this.nowMs + millisecondsOf(step.cache.ttl),
        variables,
        answers,
      });
  }

  #sendWithRetries(step: Step): Attempt {
    const { plan, scenario } = this.#iteration;
    const { retryCount = 0, retryDelay = '1s', timeout = plan.config.timeout ?? '30s' } = scenario.config ?? {};
    const timeoutMs = millisecondsOf(step.timeout ?? timeout);
    for (let retries = 0; ; retries++) {
      const sent = this.#send(step, timeoutMs);
      const { status, headers } = sent.chain.at(-1)!.answer;
      if (retries === retryCount || !retriedStatuses.includes(status) || expectsStatus(step, status)) return sent;
      this.nowMs += Math.max(millisecondsOf(retryDelay), Math.min(millisecondsOf(headers['retry-after']), timeoutMs));
    }
  }

  #send(step: Step, timeoutMs: number): Attempt {
    const { attempts } = this.#iteration;
    const marks = this.#next(step.request!.path)?.marks ?? {};

    // If the request cannot be built, the marks are those of a later round.
    this.#build(step.request!);
    for (const [prefix, take] of this.rows)
      if (prefix in marks) take.row ??= take.set.rows.findIndex(({ id }) => id === marks[prefix]);
    const chain: Exchange[] = [];
    for (
      let built: Built | null = this.#build(step.request!);
      built !== null;
      built = redirected(step, built, chain.at(-1)!.answer, this.#iteration.plan.config)
    )
      chain.push(this.#expect(built, timeoutMs));
    attempts.push({ step, chain, hasFailed: !succeeds(step, chain.at(-1)!.answer, this.lookup) });
    return attempts.at(-1)!;
  }

  #build(request: Request): Built {
    const { plan, scenario } = this.#iteration;
    const auth = scenario.auth ?? plan.config.auth;
    return build(request, plan.config.customHeaders ?? {}, auth, this.lookup, (name) => this.#hasUnset(name));
  }

  #hasUnset(name: string): boolean {
    if (this.variables.has(name)) return this.variables.get(name) === undefined;
    return this.#parent !== null && this.#parent.#hasUnset(name);
  }

  #next(path: string): Exchange | undefined {
    return this.#iteration.unexplained.find(
      ({ route, marks }) => route === routeOf(path) && (marks['round'] ?? '') === this.#round,
    );
  }

  #expect(built: Built, timeoutMs: number): Exchange {
    const iteration = this.#iteration;
    const { session, unexplained, toleranceMs } = iteration;
    const exchange = this.#next(built.path);
    checkRequest(iteration, built, exchange);
    const { answer, atMs, endMs } = exchange;
    const lateMs = Math.round(atMs - this.nowMs);
    checkIn(
      iteration,
      lateMs >= -toleranceMs && lateMs <= this.slackMs + toleranceMs,
      'a request arrives on time',
      `${built.path} was ${lateMs} ms late`,
    );
    unexplained.splice(unexplained.indexOf(exchange), 1);
    session.receive(answer);
    [this.nowMs, this.slackMs] = answer.status === 'silence' ? [atMs + timeoutMs, timeoutCheckMs] : [endMs, 0];
    return exchange;
  }
}
