import { setImmediate as nextTurn } from 'node:timers/promises';
import { createNodeRuntime, type NodeRuntime } from '../../../node/src/cluster/node-runtime.ts';
import { FullReplica } from '../../../node/src/cluster/replica-result.ts';
import { createReplicatedState } from '../../../node/src/cluster/replicated-state.ts';
import { agentMethods, encodeAcknowledge, encodeInterval } from '../../../node/src/cluster/state/agent-messages.ts';
import { byAgent } from '../../../node/src/cluster/state/by-agent.ts';
import type { CommandResult } from '../../../node/src/cluster/state/commands.ts';
import { agentKey, type AgentRef, type Run } from '../../../node/src/cluster/state/state.ts';
import type { Consensus } from '../../../node/src/consensus/member/consensus.ts';
import type { Clock } from '../../../node/src/lib/clock.ts';
import { silentLog } from '../../../node/src/lib/log.ts';
import { kindOf } from '../../../node/src/load/measure/answer-times.ts';
import { encodeMeasurements } from '../../../node/src/load/measure/encoding/encoding.ts';
import { SparseHistogram } from '../../../node/src/load/measure/histogram/sparse-histogram.ts';
import { zeroCounts, type EncodedMeasurements } from '../../../node/src/load/measure/measurements.ts';
import { createMeasurements } from '../../../node/src/load/measure/merge.ts';
import { phases, type Phase } from '../../../node/src/load/measure/phases.ts';
import { checkPlanHere } from '../../../node/src/load/validate/check-plan.ts';
import type { Plan } from '../../../node/src/load/plan/plan.ts';
import type { GeneratorsListener } from '../../../node/src/load/run/generators/generators.ts';
import { Relay } from '../../../node/src/load/run/generators/relay.ts';
import { Splitter } from '../../../node/src/load/generator/scenario/metrics/splitter.ts';
import { splitLimits } from '../../../node/src/load/plan/splits.ts';
import { TrafficMask } from '../../../node/src/load/secrets/traffic-mask.ts';
import { LeaderConsensus, regionOf, sessionOf } from './leader-consensus.ts';

/** Iterations per second on each node. */
const nodeRate = 100;
/** All nodes end a second together. Their messages arrive within this time. */
const arrivalSpreadMs = 50;
/** Linux updates the processor time of a running thread this often (HZ = 250). */
const cpuTickMs = 4;
/** As many as a real agent sends at once. */
const maxIntervalsPerMessage = 8;
const maxBytesPerMessage = 1024 * 1024;

/** What a run costs its leader. */
export interface Cost {
  readonly cpuMsPerSecond: number;
  readonly logBytesPerSecond: number;
  /** What the leader still holds in memory at the end, after a garbage collection. */
  readonly heldBytes: number;
  /** The longest time for which the event loop did nothing else, by what the leader did. */
  readonly longestPauseMs: Readonly<Record<'prepare' | 'run' | 'progress' | 'report' | 'snapshot', number>>;
  /** How many of the intervals that the nodes sent were not counted two seconds later. */
  readonly uncounted: number;
}

/**
 * A clock that skips the time in which there is nothing to do. Work takes as long as it takes, so whatever arrives
 * meanwhile waits.
 */
class SkippingClock implements Clock {
  #skippedMs = 0;
  #timers = new Set<{ readonly atMs: number; readonly callback: () => void }>();

  nowMs(): number {
    return performance.now() + this.#skippedMs;
  }

  at(atMs: number, callback: () => void): () => void {
    const timer = { atMs, callback };
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  }

  skipTo(ms: number): void {
    this.#skippedMs += Math.max(0, ms - this.nowMs());
  }

  /** Runs what was due when the turn began, as Node.js does. */
  runDue(): void {
    const nowMs = this.nowMs();
    for (const timer of [...this.#timers]) if (timer.atMs <= nowMs && this.#timers.delete(timer)) timer.callback();
  }
}

/**
 * A node other than the leader. Every second, it sends the intervals that the leader's state does not show as counted. If
 * they do not fit into one message, it sends the next when the first ones are counted.
 */
interface SimulatedAgent {
  readonly agent: AgentRef;
  /** How long after the end of a second its message arrives. */
  readonly delayMs: number;
  readonly measurements: string;
  sentUpTo: number;
}

/** Measures the leader of a cluster of this size during `seconds` of a run. */
export async function measure(size: number, planText: string, seconds: number): Promise<Cost> {
  const plan = await checkPlanHere(planText);
  return new BusyLeader(size, plan, planText, seconds).measure();
}

class BusyLeader {
  readonly #seconds: number;
  readonly #planText: string;
  readonly #clock = new SkippingClock();
  readonly #replicated = createReplicatedState();
  readonly #consensus: LeaderConsensus;
  readonly #runtime: NodeRuntime;
  readonly #agents: readonly SimulatedAgent[];
  readonly #own: EncodedMeasurements;
  #ownListener: GeneratorsListener | null = null;
  /** The second whose intervals arrive next, and the agent that sends next. */
  #second = 0;
  #nextAgent = 0;
  readonly #behind = new Set<SimulatedAgent>();
  #longestMs = 0;

  constructor(size: number, plan: Plan, planText: string, seconds: number) {
    this.#planText = planText;
    this.#seconds = seconds;
    const ids = Array.from({ length: size }, (_, at) => `node-${at}`);
    const agentOf = (node: string): AgentRef => ({ node, session: sessionOf(node), region: regionOf(node) });
    this.#consensus = new LeaderConsensus(ids, this.#replicated, this.#clock);
    const samples = Array.from({ length: 20 }, (_, seed) => sampleMeasurements(plan, seed + 1));
    const texts = samples.map((sample) => JSON.stringify(sample));
    this.#own = samples[0]!;
    this.#agents = ids.slice(1).map((id, at) => ({
      agent: agentOf(id),
      delayMs: (arrivalSpreadMs * at) / size,
      measurements: texts[at % texts.length]!,
      sentUpTo: -1,
    }));
    this.#runtime = createNodeRuntime({
      provideFiles: () => Promise.reject(new Error('these plans have no large files')),
      rememberedFormat: () => null,
      // The coordinator and the agent use nothing else.
      consensus: this.#consensus as unknown as Consensus<CommandResult>,
      state: () => this.#replicated.state(),
      replica: new FullReplica(() => this.#replicated.state()),
      self: agentOf(ids[0]!),
      clock: this.#clock,
      log: silentLog,
      unixMs: Date.now,
      newDigestKey: () => 'key',
      newRunId: () => 'run',
      stops: { earlier: [], write: () => Promise.resolve() },
      writeUnsent: () => Promise.reject(new Error('nothing is unsent')),
      checkPlan: () => Promise.resolve(plan),
      warmUp: () => Promise.resolve(),
      settings: { configTimeoutMs: 30_000, electionTimeoutMaxMs: () => 300 },
      onBug: (error) => {
        throw error;
      },
      createGenerators: (job, listener) => {
        this.#ownListener = listener;
        const none = (): void => undefined;
        return {
          relay: new Relay(job.plan, 1, none, none),
          start: none,
          setTables: none,
          setHorizon: none,
          drain: none,
          confirm: none,
          setValues: none,
          runHook: () => Promise.resolve({ ok: true, values: [] }),
          close: () => Promise.resolve(),
          aliveCount: () => 1,
          prepare: () => Promise.resolve({ ok: true, generators: 1 }),
        };
      },
    });
  }

  async measure(): Promise<Cost> {
    this.#consensus.subscribe(() => this.#sendRest());
    const before = heldBytes();
    const submitted = this.#runtime.runs.submit({ planText: this.#planText, submissionId: 'bench' });
    await this.#until(() => this.#run?.phase.name === 'preparing');
    await submitted;
    const prepare = await this.#longest(async () => {
      for (const [at, { agent }] of this.#agents.entries())
        this.#clock.at(this.#clock.nowMs() + at, () => void this.#acknowledge(agent));
      await this.#until(() => this.#run?.phase.name === 'running');
    });
    // Until then, compiling takes a large share.
    await this.#untilRunMs(5_000);
    const [bytesBefore, cpuBefore, fromMs] = [this.#consensus.logBytes, process.cpuUsage(), this.#runMs];
    const run = await this.#longest(() => this.#untilRunMs(5_000 + this.#seconds * 1_000));
    const { user, system } = process.cpuUsage(cpuBefore);
    const seconds = (this.#runMs - fromMs) / 1_000;
    const logBytes = this.#consensus.logBytes - bytesBefore;
    const snapshot = await this.#longest(async () => {
      for (const _ of piecesOf(this.#replicated.stateMachine.snapshot!())) await this.#turn();
    });
    const progress = await this.#longest(() => this.#answer(this.#runtime.runs.progress()));
    const report = await this.#longest(() => this.#answer(this.#runtime.runs.report()));
    const due = Math.floor(this.#runMs / 1_000) - 2;
    const counted = this.#run!.agents.map(({ lastInterval }) => lastInterval);
    const missing = this.#agents.length + 1 - counted.length;
    return {
      cpuMsPerSecond: (user + system) / 1_000 / seconds,
      logBytesPerSecond: logBytes / seconds,
      heldBytes: heldBytes() - before,
      longestPauseMs: { prepare, run, progress, report, snapshot },
      uncounted: counted.reduce((sum, last) => sum + Math.max(0, due - last), missing * (due + 1)),
    };
  }

  get #run(): Run | null {
    return this.#replicated.state().run;
  }

  get #runMs(): number {
    return this.#runtime.runMs('run') ?? -Infinity;
  }

  /** Runs the action and returns the longest pause of the event loop meanwhile. */
  async #longest(action: () => Promise<unknown>): Promise<number> {
    this.#longestMs = 0;
    await action();
    return this.#longestMs;
  }

  async #answer(answer: Promise<unknown>): Promise<void> {
    let isThere = false;
    void answer.then(() => (isThere = true));
    await this.#until(() => isThere);
  }

  #untilRunMs(runMs: number): Promise<void> {
    return this.#until(() => this.#runMs >= runMs);
  }

  async #until(isDone: () => boolean): Promise<void> {
    for (let turns = 0; !isDone(); turns += 1) {
      if (turns > 1e6) throw new Error('the run does not get anywhere');
      await this.#turn();
    }
  }

  /** One turn of the event loop: timers first, then messages. */
  async #turn(): Promise<void> {
    const beganMs = this.#clock.nowMs();
    const cpuBeganMs = threadCpuMs();
    this.#clock.runDue();
    this.#deliver();
    await nextTurn();
    // Time in which other processes had the core is not a pause of ours.
    const pauseMs = Math.min(this.#clock.nowMs() - beganMs, threadCpuMs() - cpuBeganMs + cpuTickMs);
    this.#longestMs = Math.max(this.#longestMs, pauseMs);
    this.#clock.skipTo(beganMs + 1);
  }

  #acknowledge(agent: AgentRef): Promise<unknown> {
    const acknowledgement = { agent, attempt: 1, outcome: { ok: true, generators: 1 } } as const;
    const body = encodeAcknowledge({ runId: 'run', acknowledgement });
    return this.#consensus.request('', agentMethods.acknowledge, body);
  }

  /** Delivers what has arrived since the last turn. */
  #deliver(): void {
    if (this.#run?.phase.name !== 'running') return;
    const runMs = this.#runMs;
    for (;;) {
      const next = this.#agents[this.#nextAgent];
      if (runMs < (this.#second + 1) * 1_000 + (next?.delayMs ?? 0)) return;
      if (next !== undefined) {
        this.#send(next);
        this.#nextAgent += 1;
        continue;
      }
      this.#ownListener?.onInterval({ ...countsOf(this.#second), measurements: this.#own });
      this.#nextAgent = 0;
      this.#second += 1;
    }
  }

  /** Sends the intervals that did not fit into an earlier message. */
  #sendRest(): void {
    for (const each of this.#behind) if (this.#countedUpTo(each) >= each.sentUpTo) this.#send(each);
  }

  #countedUpTo({ agent }: SimulatedAgent): number {
    return byAgent(this.#run!.agents).get(agentKey(agent))?.lastInterval ?? -1;
  }

  #send(from: SimulatedAgent): void {
    const { agent, measurements } = from;
    const first = this.#countedUpTo(from) + 1;
    const most = Math.min(maxIntervalsPerMessage, Math.max(1, Math.floor(maxBytesPerMessage / measurements.length)));
    from.sentUpTo = Math.min(this.#second, first + most - 1);
    if (from.sentUpTo < this.#second) this.#behind.add(from);
    else this.#behind.delete(from);
    const texts = Array.from({ length: from.sentUpTo + 1 - first }, (_, at) => {
      const head = JSON.stringify(countsOf(first + at));
      return `${head.slice(0, -1)},"measurements":${measurements}}`;
    });
    const state = { start: { clockErrorMs: 0.1, startedLateMs: 0.2 }, generators: 1, isEnding: false };
    const body = encodeInterval({ runId: 'run', agent, ...state }, texts);
    // If the leader refuses it, the node sends it again a second later.
    this.#consensus.request('', agentMethods.interval, body).catch(() => undefined);
  }
}

const countsOf = (number: number) => ({
  number,
  final: false,
  inFlight: 3,
  books: { ...zeroCounts(), fired: nodeRate, answered: nodeRate },
});

/**
 * A second of log-normal response times around 20 ms, with one failure and one of the slowest requests so far.
 * Each header by which the plan splits has as many values as a run keeps.
 */
function sampleMeasurements(plan: Plan, seed: number): EncodedMeasurements {
  const measurements = createMeasurements(plan);
  const splitter = plan.splits && new Splitter(plan);
  let state = seed;
  const random = (): number => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647;
  const normal = (): number => Math.sqrt(-2 * Math.log(random())) * Math.cos(2 * Math.PI * random());
  for (const scenario of measurements.scenarios) {
    scenario.succeeded = nodeRate;
    for (const step of scenario.steps) {
      step.requests = nodeRate;
      step.statuses.set(200, nodeRate - 1).set(503, 1);
      step.errors.set('server_error', (step.failed = 1));
      step.slowest = [{ atMs: seed, ms: 100 + seed, node: `node-${seed}`, status: 200 }];
      for (let request = 0; request < nodeRate; request += 1) {
        const serviceUs = 20_000 * Math.exp(0.6 * normal());
        const lateUs = 200 * Math.exp(0.6 * normal());
        step.latenessUs.record(lateUs);
        step.answers.record(
          step,
          request === 0 ? kindOf(503, true) : kindOf(200, false),
          serviceUs + lateUs,
          serviceUs,
        );
        const downloadUs = request % 4 === 0 ? lateUs : 0;
        const byPhase = { blocked: 0, send: 0, firstByte: serviceUs - downloadUs, download: downloadUs };
        for (const [name, us] of Object.entries(byPhase))
          (step.phasesUs[phases.indexOf(name as Phase)] ??= new SparseHistogram()).record(us);
        scenario.durationUs.record(serviceUs * scenario.steps.length);
        const value = `shop-7d9f8b6c5d-x2v${Math.floor(random() * splitLimits.values)}`;
        splitter?.record(
          { measured: step, mask: () => new TrafficMask(), splitValues: null, user: 0 },
          {
            response: { headers: (name) => (plan.splits!.some(({ header }) => header === name) ? [value] : []) },
            address: null,
            isRequest: true,
            hasFailed: request === 0,
            timedAs: 'answered',
            responseMs: (serviceUs + lateUs) / 1_000,
            serviceMs: serviceUs / 1_000,
            nowMs: request,
          },
        );
      }
    }
  }
  return encodeMeasurements(measurements);
}

const piecesOf = (snapshot: Uint8Array | Iterable<Uint8Array>): Iterable<Uint8Array> =>
  snapshot instanceof Uint8Array ? [snapshot] : snapshot;

function threadCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}

function heldBytes(): number {
  if (globalThis.gc === undefined) throw new Error('run this with --expose-gc');
  globalThis.gc();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}
