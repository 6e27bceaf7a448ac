import { getOrAdd } from '../../../node/src/lib/collections.ts';
import { sum, sumBy } from '../../../node/src/lib/sum.ts';
import type { ReportInput } from '../../../node/src/load/aggregate/report-input.ts';
import { Splitter } from '../../../node/src/load/generator/scenario/metrics/splitter.ts';
import type { StepContext } from '../../../node/src/load/generator/scenario/step-protocol.ts';
import { createTimes } from '../../../node/src/load/measure/answer-times.ts';
import { tally } from '../../../node/src/load/measure/during-load.ts';
import type { StepMeasurements } from '../../../node/src/load/measure/measurements.ts';
import { recordInBin, routeOf, sizeClassOf } from '../../../node/src/load/measure/response-bins.ts';
import { recordAnswer } from '../../../node/src/load/measure/statuses.ts';
import { gracefulStopMsOf } from '../../../node/src/load/plan/limits.ts';
import { parsePlan } from '../../../node/src/load/plan/parse.ts';
import type { Plan } from '../../../node/src/load/plan/plan.ts';
import { schedulesOf } from '../../../node/src/load/plan/schedules.ts';
import { arrivalTimeMs } from '../../../node/src/load/schedule/arrivals.ts';
import { ScenarioDealer } from '../../../node/src/load/schedule/choose-scenario.ts';
import { Random } from '../world/random.ts';
import type { Case } from './cases.ts';
import type { Clock } from './clock.ts';
import { horizonMs, Recording, type SimulatedNode } from './recording.ts';

/** How the generators behave. */
export interface Sending extends Pick<
  Case,
  'seed' | 'users' | 'maxInFlight' | 'thinkMs' | 'regions' | 'lostAtMs' | 'late'
> {
  /** The share of the users that are active at a run time. */
  readonly shareAt: (ms: number) => number;
  /** Present if each user keeps to one scenario. */
  readonly scenarioOf?: (user: number) => number;
}

/** Takes a request, and responds at most once. A null status means that the client's timeout has passed. */
export type Serve = (
  request: {
    readonly scenario: number;
    readonly position: number;
    readonly region: string;
    readonly user: number | null;
  },
  respond: (status: number | null, page?: Page, marks?: Marks) => void,
) => void;

/** What the splits see of a request. */
export interface Marks {
  readonly headers: Readonly<Record<string, string>>;
  readonly address?: string;
  /** One for each split by a value of the plan. */
  readonly values?: readonly string[];
}

/** What a response with status 200 was. The address is where redirects have led, if they did. */
export interface Page {
  readonly bytes: number;
  readonly address?: string;
  readonly isCompressed?: boolean;
  /** What the request asked for, if the requests of its step vary. */
  readonly url?: number;
  /** The path and the method of the request, if they vary, and the status that the bins get in place of 200. */
  readonly path?: string;
  readonly method?: string;
  readonly status?: number;
}

const noSecrets = { excerpt: (text: string) => text } as ReturnType<StepContext['mask']>;

/** Returns the plan with these keys, and throws if it is invalid. */
export function parsed(keys: object): Plan {
  const result = parsePlan(JSON.stringify(keys));
  if (!result.ok) throw new Error(JSON.stringify(result.problems));
  return result.plan;
}

/** Random arrivals have the same pattern in every run. This gives them another, because the judges must cope with any. */
export function withPattern(plan: Plan, seed: number): Plan {
  const { load } = plan;
  return 'random' in load ? { ...plan, load: { ...load, random: { ...load.random, seed } } } : plan;
}

/** Runs a plan in virtual time, from the clock's present, and records it with tutti's own code. */
export class Simulation {
  readonly #run: Sending;
  readonly #plan: Plan;
  readonly #serve: Serve;
  readonly #clock: Clock;
  readonly #startMs: number;
  readonly #random: Random;
  readonly #recording: Recording;
  readonly #dealer: ScenarioDealer | null;
  readonly #urls = new Map<StepMeasurements, Page['url'][]>();
  readonly #splitters = new Map<SimulatedNode, Splitter>();
  readonly #planned = [0, 0];
  /** How many iterations each scenario of the shared load has left in this round. */
  #cards: number[] = [];
  #loadEndMs: number;
  #ended: 'completed' | 'stopped' = 'completed';
  #second = 0;
  #isOver = false;

  constructor(run: Sending, plan: Plan, clock: Clock, serve: Serve) {
    this.#run = run;
    this.#plan = plan;
    this.#clock = clock;
    this.#serve = serve;
    this.#startMs = clock.nowMs;
    this.#loadEndMs = plan.durationMs;
    this.#random = new Random(run.seed, 'users');
    this.#recording = new Recording(run, plan, () => ({ nowMs: this.#nowMs, readDelayMs: this.#delayMs(true) }));
    this.#dealer = 'random' in plan.load ? new ScenarioDealer(plan, schedulesOf(plan)[0]!) : null;
    for (const { index, isClosed } of schedulesOf(this.#plan)) if (!isClosed) this.#arrive(index);
    for (let user = 0; user < (run.users ?? 0); user++) this.#visit(user);
  }

  /** Continues until this second, or until the run is over. */
  until(lastSecond: number): ReportInput {
    while (this.#second < lastSecond && !this.#isOver) {
      const nowMs = ++this.#second * 1_000;
      this.#clock.advanceTo(this.#startMs + nowMs);
      const isIdle = this.#recording.nodes.every(({ recorder }) => recorder.inFlight === 0);
      this.#isOver = nowMs >= this.#loadEndMs + (isIdle ? 0 : gracefulStopMsOf(this.#plan, this.#ended));
      for (const node of this.#recording.nodes) {
        if (this.#isOver) this.#giveUp(node);
        node.recorder.closeUntil(Math.min(node.lostAtMs, nowMs));
      }
    }
    return this.#recording.input({
      reportedSeconds: this.#second,
      endMs: Math.min(this.#second * 1_000, this.#loadEndMs),
      ended: this.#isOver ? this.#ended : null,
      planned: this.#planned,
    });
  }

  /** Ends the load a second from now. */
  stop(): void {
    if (this.#nowMs + 1_000 >= this.#loadEndMs) return;
    this.#loadEndMs = this.#nowMs + 1_000;
    this.#ended = 'stopped';
  }

  get #nowMs(): number {
    return this.#clock.nowMs - this.#startMs;
  }

  #at(runMs: number, action: () => void): void {
    this.#clock.add(this.#startMs + runMs, () => this.#isOver || action());
  }

  /** Follows `TimedStep.giveUp`: short waits are left out, and only requests from the time of the load fail. */
  #giveUp({ open }: SimulatedNode): void {
    for (const { step, plannedMs } of open) {
      step.waiting--;
      if (this.#nowMs - plannedMs < 1_000) continue;
      (step.unanswered ??= createTimes()).responseUs.record((this.#nowMs - plannedMs) * 1_000);
      if (plannedMs > this.#loadEndMs) continue;
      step.requests++;
      countFailure(step, 0, null);
    }
    open.clear();
  }

  #ownerOf(number: number): SimulatedNode | null {
    const owners = this.#recording.nodes.filter(({ lostAtMs }) => this.#nowMs < lostAtMs + horizonMs);
    const owner = owners[number % owners.length]!;
    return this.#nowMs < owner.lostAtMs ? owner : null;
  }

  #arrive(load: number): void {
    const atMs = arrivalTimeMs(schedulesOf(this.#plan)[load]!.load, this.#planned[load]!);
    if (atMs === Infinity) return;
    this.#at(atMs, () => {
      if (this.#nowMs >= this.#loadEndMs) return;
      const node = this.#ownerOf(this.#planned[load]!++);
      const inFlight = sumBy(this.#recording.nodes, ({ recorder }) => recorder.loads[0]!.inFlight);
      if (load === 0 && inFlight >= this.#run.maxInFlight) node?.recorder.loads[0]!.dropped(1);
      else if (node) this.#iterate(node, load, null, () => {});
      this.#arrive(load);
    });
  }

  #visit(user: number): void {
    const { shareAt, users } = this.#run;
    if (this.#nowMs >= this.#loadEndMs) return;
    const node = user <= Math.max(0, users! * shareAt(this.#nowMs) - 0.5) ? this.#ownerOf(user) : null;
    if (node === null) return this.#at(this.#nowMs + 250, () => this.#visit(user));
    node.recorder.loads[0]!.users++;
    this.#iterate(node, 0, user, () => {
      node.recorder.loads[0]!.users--;
      this.#visit(user);
    });
  }

  /** Random arrivals have tutti's own order. Any other load keeps its weights exact in each round. */
  #pickScenario(load: number): number {
    const { scenarios } = schedulesOf(this.#plan)[load]!;
    if (scenarios.length === 1) return scenarios[0]!;
    if (this.#dealer) return this.#dealer.deal(this.#planned[load]! - 1, 0);
    if (sum(this.#cards) === 0) this.#cards = scenarios.map((at) => this.#plan.scenarios[at]!.weight);
    let left = this.#random.between(0, sum(this.#cards));
    const picked = this.#cards.findIndex((count) => (left -= count) < 0);
    this.#cards[picked]!--;
    return scenarios[picked]!;
  }

  #iterate(node: SimulatedNode, load: number, user: number | null, done: () => void): void {
    const picked = (user === null ? null : this.#run.scenarioOf?.(user)) ?? this.#pickScenario(load);
    const [scenario, startMs] = [node.recorder.measurements.scenarios[picked]!, this.#nowMs];
    node.recorder.loads[load]!.fired();
    tally(scenario, 0, 'begun');
    const next = (step: number, isOk: boolean): void => {
      if (isOk && step < scenario.steps.length && this.#nowMs < node.lostAtMs)
        return this.#request(node, { scenario: picked, position: step, region: node.region, user }, (hasSucceeded) =>
          this.#at(this.#nowMs + this.#run.thinkMs * this.#random.between(0.5, 1.5), () =>
            next(step + 1, hasSucceeded),
          ),
        );
      scenario[isOk ? 'succeeded' : 'failed']++;
      for (const key of ['ended', isOk ? 'succeeded' : 'failed'] as const) tally(scenario, 0, key);
      scenario.durationUs.record((this.#nowMs - startMs) * 1_000);
      node.recorder.loads[load]!.ended(isOk);
      done();
    };
    next(0, true);
  }

  /** Follows `BinRecorder`. */
  #urlChangesOf(step: StepMeasurements, { bytes, url }: Page): 0 | 1 {
    const urls = getOrAdd(this.#urls, step, () => []);
    const previous = urls[sizeClassOf(bytes)] ?? url;
    urls[sizeClassOf(bytes)] = url;
    return previous === url ? 0 : 1;
  }

  #delayMs(isReading: boolean): number {
    const { late } = this.#run;
    return late?.isReading === isReading && late.fromMs < this.#nowMs && this.#nowMs <= late.toMs ? late.ms : 0.5;
  }

  #request(node: SimulatedNode, sent: Parameters<Serve>[0], done: (hasSucceeded: boolean) => void): void {
    const { scenario, position } = sent;
    const request = { step: node.recorder.measurements.scenarios[scenario]!.steps[position]!, plannedMs: this.#nowMs };
    const { step, plannedMs } = request;
    const segment = plannedMs < this.#loadEndMs ? 0 : null;
    const afterDelay = (isReading: boolean, action: () => void): void =>
      this.#at(this.#nowMs + this.#delayMs(isReading) * this.#random.between(0.5, 1.5), action);
    const record = (sentMs: number, status: number | null, page?: Page, marks?: Marks): void => {
      const [responseUs, serviceUs] = [(this.#nowMs - plannedMs) * 1_000, (this.#nowMs - sentMs) * 1_000];
      if (status === null) (step.unanswered ??= createTimes()).responseUs.record(responseUs);
      else recordAnswer(step, status, status !== 200, responseUs, serviceUs);
      if (page)
        recordInBin(
          (step.responseBins ??= []),
          page.bytes,
          page.isCompressed ? 1 : 0,
          page.address ?? '',
          serviceUs,
          this.#urlChangesOf(step, page),
          page.status,
          page.method,
          page.path === undefined ? 0 : routeOf(page.path),
        );
      if (marks)
        getOrAdd(this.#splitters, node, () => new Splitter(this.#plan)).record(
          { measured: step, mask: () => noSecrets, splitValues: marks.values ?? null, user: sent.user ?? plannedMs },
          {
            response:
              status === null ? null : { headers: (name) => (name in marks.headers ? [marks.headers[name]!] : []) },
            address: marks.address ?? null,
            isRequest: true,
            hasFailed: status !== 200,
            timedAs: status === null ? 'unanswered' : 'answered',
            responseMs: responseUs / 1_000,
            serviceMs: serviceUs / 1_000,
            nowMs: this.#nowMs,
          },
        );
      if (status === 200) tally(step, segment, 'succeeded');
      else countFailure(step, segment, status);
      tally(step, segment, 'ended');
      step.latenessUs.record(responseUs - serviceUs);
      step.requests++;
      step.waiting--;
      node.open.delete(request);
      done(status === 200);
    };
    afterDelay(false, () => {
      const sentMs = this.#nowMs;
      step.waiting++;
      node.open.add(request);
      tally(step, segment, 'begun');
      this.#serve(sent, (status, page, marks) => afterDelay(true, () => record(sentMs, status, page, marks)));
    });
  }
}

function countFailure(step: StepMeasurements, segment: number | null, status: number | null): void {
  const error = status === null ? 'timeout_error' : status < 500 ? 'client_error' : 'server_error';
  step.errors.set(error, (step.errors.get(error) ?? 0) + 1);
  step.failed++;
  tally(step, segment, 'failed');
}
