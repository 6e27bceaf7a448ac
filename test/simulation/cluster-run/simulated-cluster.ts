import { isDeepStrictEqual } from 'node:util';
import type { ProvideFiles } from '../../../node/src/cluster/agent/context.ts';
import type { SecretValues } from '../../../node/src/load/plan/secrets.ts';
import type {
  CreateGenerators,
  GeneratorsJob,
  PrepareOutcome,
} from '../../../node/src/load/run/generators/generators.ts';
import type { AgentRef, Run } from '../../../node/src/cluster/state/state.ts';
import { missingMembers } from '../../../node/src/cluster/coordinator/missing-members.ts';
import { isOver } from '../../../node/src/cluster/state/reducer/transitions.ts';
import type { BrakeMessage } from '../../../node/src/cluster/state/agent-messages.ts';
import { sleepUntil } from '../../../node/src/lib/clock.ts';
import type { Log } from '../../../node/src/lib/log.ts';
import {
  createNodeRuntime,
  type NodeRuntime,
  type NodeRuntimeOptions,
} from '../../../node/src/cluster/node-runtime.ts';
import { FakeCluster } from './fake-cluster.ts';
import type { FakeConsensus } from './fake-consensus.ts';
import { FakeGenerators, Witness, type SimulatedTarget } from './fake-generators.ts';
import { MachineClock, World } from './world.ts';
import { checkPlanHere } from '../../../node/src/load/validate/check-plan.ts';
import { TuttiError } from '../../../node/src/lib/errors.ts';
import { planText } from './plan-texts.ts';

export { closedPlanText, planText, withStages } from './plan-texts.ts';

export interface SimulatedNode {
  readonly id: string;
  readonly self: AgentRef;
  readonly consensus: FakeConsensus;
  readonly runtime: NodeRuntime;
  readonly clock: MachineClock;
  readonly log: Log;
  generators: FakeGenerators | null;
}

export interface LogLine {
  readonly atMs: number;
  readonly node: string;
  readonly level: string;
  readonly message: string;
  readonly fields: object;
}

/** The agents and coordinators of a whole cluster in one process, in virtual time. The tests cause the faults. */
export class SimulatedCluster {
  readonly world: World;
  readonly cluster: FakeCluster;
  readonly witness = new Witness();
  readonly target: SimulatedTarget = {
    iterationMs: () => this.world.random.between(20, 300),
    onceMs: 700,
    fails: null,
  };
  readonly nodes = new Map<string, SimulatedNode>();
  readonly lines: LogLine[] = [];
  readonly jobs: GeneratorsJob[] = [];
  /** The id that the latest submission drew, even if it was refused. */
  lastRunId = '';
  readonly bugs: unknown[] = [];
  readonly unsent: { readonly node: string; readonly text: string }[] = [];
  /** The results of the next preparations, by node. Without one, the node is ready. */
  readonly failPrepare = new Map<string, string[]>();
  /** How long the generators of a node take to start, if that is long. */
  readonly slowStartMs = new Map<string, number>();
  /** Nodes that never become warm. */
  readonly cold = new Set<string>();
  /** Nodes that lack something that every plan needs. */
  readonly notSetUp = new Set<string>();
  /** The stops on the disk of each node, how long a write takes, and the nodes on which it fails. */
  readonly storedStops = new Map<string, readonly BrakeMessage[]>();
  writeMs = 10;
  readonly fullDisks = new Set<string>();
  wallClockErrorMs = 0;
  /** What the wall clock of a node has beyond that. */
  readonly wallClockErrorsMs = new Map<string, number>();
  /** Reads the target's metrics for the node that has these clocks. */
  monitorOf:
    | ((clock: MachineClock, unixMs: () => number) => NonNullable<NodeRuntimeOptions['monitoring']>['monitor'])
    | null = null;
  provideFiles: ProvideFiles = () => Promise.reject(new Error('these plans have no large files'));
  /** Replaces the fake generators of the node that has this clock. */
  realGenerators: ((clock: MachineClock) => CreateGenerators) | null = null;
  checkPlan = checkPlanHere;
  #sessions = 0;
  readonly #resumeWithinMs: number;
  readonly #savesAtShutdown: boolean;
  readonly #electionTimeoutMaxMs: number;

  constructor(seed: number, size: number, electionTimeoutMaxMs = 300, resumeWithinMs = 0, savesAtShutdown = false) {
    this.#savesAtShutdown = savesAtShutdown;
    this.#resumeWithinMs = resumeWithinMs;
    this.#electionTimeoutMaxMs = electionTimeoutMaxMs;
    this.world = new World(seed);
    this.cluster = new FakeCluster(this.world, size);
    for (let index = 0; index < size; index++) this.boot(`n${index}`);
  }

  boot(id: string): void {
    const { random } = this.world;
    const session = `s${this.#sessions++}`;
    const clock = new MachineClock(this.world, random.between(0, 1e6), random.between(-100, 100));
    const consensus = this.cluster.boot(id, session, clock);
    const self = { node: id, session, region: consensus.identity.region };
    const log = this.#logOf(id);
    const unixMs = (): number => this.world.nowMs + this.wallClockErrorMs + (this.wallClockErrorsMs.get(id) ?? 0);
    const monitor = (): ReturnType<NonNullable<typeof this.monitorOf>> => this.monitorOf!(clock, unixMs);
    const runtime = createNodeRuntime({
      monitoring: {
        monitor: {
          googleProjects: [],
          check: (...given) => monitor().check(...given),
          sourceOffsetMs: (...given) => monitor().sourceOffsetMs(...given),
          read: (...given) => monitor().read(...given),
        },
        readSecrets: () => Promise.resolve({}),
      },
      provideFiles: (...given) => this.provideFiles(...given),
      checkPlan: (text, name, files) =>
        this.notSetUp.has(id)
          ? Promise.reject(new TuttiError('NOT_SET_UP', 'a secret is missing'))
          : this.checkPlan(text, name, files),
      rememberedFormat: () => null,
      consensus,
      state: () => consensus.replicated.state(),
      replica: consensus.replica,
      self,
      createGenerators: (job, listener) => {
        this.jobs.push(job);
        if (this.realGenerators !== null) return this.realGenerators(clock)(job, listener);
        const prepare = this.#prepare(id, job.prepareTimeoutMs);
        const generators = new FakeGenerators({
          world: this.world,
          clock,
          witness: this.witness,
          target: this.target,
          job,
          listener,
          prepare,
        });
        node.generators = generators;
        return generators;
      },
      warmUp: () => (this.cold.has(id) ? new Promise(() => undefined) : Promise.resolve()),
      settings: { configTimeoutMs: 6_000, electionTimeoutMaxMs: () => this.#electionTimeoutMaxMs },
      clock,
      unixMs,
      resumeWithinMs: this.#resumeWithinMs,
      savesAtShutdown: this.#savesAtShutdown,
      newDigestKey: () => `key of ${id}`,
      newRunId: () => (this.lastRunId = `run-${random.next()}`),
      stops: {
        earlier: this.storedStops.get(id) ?? [],
        write: async (stops) => {
          await sleepUntil(clock, clock.nowMs() + this.writeMs);
          if (this.fullDisks.has(id)) throw new Error('ENOSPC');
          this.storedStops.set(id, stops);
        },
      },
      writeUnsent: (_runId, text) => {
        this.unsent.push({ node: id, text });
        return Promise.resolve('unsent');
      },
      log,
      onBug: (error) => this.bugs.push(error),
    });
    const node: SimulatedNode = { id, self, consensus, runtime, clock, log, generators: null };
    this.nodes.set(id, node);
  }

  /** Takes the snapshot from which the node starts after each restart. A real node takes one early in its first run. */
  snapshot(id: string): void {
    this.cluster.diskOf(id).takeSnapshot(this.nodes.get(id)!.consensus);
  }

  kill(id: string): void {
    void this.nodes.get(id)?.generators?.close();
    this.nodes.delete(id);
    this.cluster.kill(id);
  }

  /**
   * Simulates SIGTERM: another node takes over the lead, the runtime closes as in a real node, and the process ends.
   */
  async end(id: string): Promise<void> {
    const node = this.nodes.get(id)!;
    if (node === this.leader()) this.cluster.depose();
    await node.runtime.close();
    if (this.nodes.get(id) === node) this.kill(id);
  }

  /** Pauses the process. Its generators are separate processes and continue. */
  pause(id: string): void {
    this.nodes.get(id)!.consensus.pause();
    this.cluster.cutOff(id);
  }

  resume(id: string): void {
    this.nodes.get(id)?.consensus.resume();
    this.cluster.heal(id);
  }

  /** Waits until there is a leader and all nodes have connected to each other. */
  untilFormed(): Promise<boolean> {
    const isMet = (node: SimulatedNode): boolean => missingMembers(node.consensus).length === 0;
    return this.until(() => this.leader() !== null && [...this.nodes.values()].every(isMet));
  }

  leader(): SimulatedNode | null {
    return [...this.nodes.values()].find((node) => node.consensus.status().leading) ?? null;
  }

  run(id: string): Run | null {
    return this.nodes.get(id)?.consensus.replicated.state().run ?? null;
  }

  runMs(): number | null {
    for (const node of this.nodes.values()) {
      const run = this.run(node.id);
      const runMs = run === null ? null : node.runtime.runMs(run.id);
      if (runMs !== null) return runMs;
    }
    return null;
  }

  until(isDone: () => boolean, withinMs = 120_000): Promise<boolean> {
    return this.world.run(isDone, this.world.nowMs + withinMs);
  }

  /** Waits until the run has ended on every running node. If its end is recorded, they must have the same records. */
  untilOver(withinMs?: number): Promise<boolean> {
    const journalOf = (node?: SimulatedNode | null) => node?.consensus.replicated.state().journal;
    return this.until(
      () =>
        [...this.nodes.keys()].every((id) => {
          const phase = this.run(id)?.phase;
          const isBehind =
            this.#savesAtShutdown && !isDeepStrictEqual(journalOf(this.nodes.get(id)), journalOf(this.leader()));
          return phase !== undefined && isOver(phase) && !isBehind;
        }),
      withinMs,
    );
  }

  async submit(planText: string, at = 'n0', passed?: SecretValues): Promise<string> {
    const answers: string[] = [];
    const failures: unknown[] = [];
    this.nodes
      .get(at)!
      .runtime.runs.submit({ planText, submissionId: `sub-${this.world.nowMs}`, ...(passed && { passed }) })
      .then(
        (answer) => answers.push(answer.runId),
        (error: unknown) => failures.push(error),
      );
    await this.until(() => answers.length + failures.length > 0);
    const runId = answers[0];
    if (runId === undefined) throw failures[0];
    return runId;
  }

  /** Like the pool, fails if the generators take too long, and then starts new ones. */
  #prepare(id: string, timeoutMs: number): () => Promise<PrepareOutcome> {
    return () =>
      new Promise((resolve) => {
        this.world.after(timeoutMs, () => resolve({ ok: false, step: 'prepare', message: 'not ready in time' }));
        this.world.after(this.slowStartMs.get(id) ?? this.world.random.between(20, 300), () => {
          const failure = this.failPrepare.get(id)?.shift();
          if (failure === undefined) resolve({ ok: true, generators: FakeGenerators.count });
          else if (failure !== 'never') resolve({ ok: false, step: 'resolve names', message: failure });
        });
      });
  }

  #logOf(node: string): Log {
    const line =
      (level: string) =>
      (fields: object, message: string): void => {
        this.lines.push({ atMs: this.world.nowMs, node, level, message, fields });
      };
    return { debug: line('debug'), info: line('info'), warn: line('warn'), error: line('error') };
  }
}

/** Returns a cluster with a run of 50 arrivals per second that has reached `runMs`. */
export async function runningAt(
  runMs: number,
  of: { seed?: number; size?: number; seconds?: number } = {},
): Promise<SimulatedCluster> {
  const sim = new SimulatedCluster(of.seed ?? 1, of.size ?? 3);
  await sim.untilFormed();
  await sim.submit(planText(50, of.seconds ?? 10));
  if (!(await sim.until(() => (sim.runMs() ?? -1) >= runMs))) throw new Error(`the run never came to ${runMs} ms`);
  return sim;
}

export function others(sim: SimulatedCluster, id: string): readonly string[] {
  return [...sim.nodes.keys()].filter((each) => each !== id);
}
