import type { ClusterState } from '../../../node/src/cluster/state/state.ts';
import type { StatusRecord } from '../../../node/src/cluster/state/status-record.ts';
import { TuttiError } from '../../../node/src/lib/errors.ts';
import { SleepController } from '../../../node/src/server/member/sleep-controller.ts';
import type { PlanDelivery } from '../../../node/src/server/plan-source/source.ts';
import { SharedDelivery } from '../../../node/src/server/plan-source/shared-delivery.ts';
import type {
  PlanSource,
  SourcedPlan,
  SourceListener,
  StopRequests,
  StoredRequest,
} from '../../../node/src/server/plan-source/source.ts';
import { parseStatus } from '../../../node/src/server/status/format.ts';
import { type Saving, startSaving } from '../../../node/src/server/status/start-saving.ts';
import { statusWriter, type WriteResult } from '../../../node/src/server/status/writers.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

/** The content that the tests set, with numbers like those of Consul. It counts every read. */
class FakeSource {
  readonly reads: string[] = [];
  hasMarker = true;
  /** What a stack adds to each plan. */
  ofStack: Pick<SourcedPlan, 'files' | 'stackRegions' | 'startsMachines'> = {};
  idleMinutes: number | undefined;
  failingStopReads = 0;
  #stop: StoredRequest | null = null;
  #stops = 0;
  #text: string | null = null;
  #index = 0;
  #down = false;
  #hangs = false;
  readonly #listeners = new Set<{ readonly listener: SourceListener; readonly node: string; knownIndex: number }>();

  /** Unless `isNoticed`, watches hear nothing of it, like a poll that is not due yet. */
  put(text: string | null, isNoticed = true): void {
    this.#text = text;
    this.#index += 1;
    if (isNoticed) for (const each of this.#listeners) this.#tell(each);
  }

  stop(text = 'stop'): void {
    this.#stop = { version: `stop@${++this.#stops}`, order: this.#index + 0.5, content: Buffer.from(text) };
  }

  fail(isDown: boolean): void {
    this.#down = isDown;
    for (const { listener } of this.#listeners) if (isDown) listener.onFailure(this.#failure());
    if (!isDown) for (const each of this.#listeners) this.#tell({ ...each, knownIndex: 0 });
  }

  /** Leaves the next reads without an answer until they are given up. */
  hang(hangs: boolean): void {
    this.#hangs = hangs;
  }

  at(node: string, isWatched: boolean): PlanSource {
    return {
      kind: 'consul-kv',
      sharedBy: 'cluster',
      name: 'consul-kv:k',
      idleMinutes: () => Promise.resolve(this.idleMinutes),
      ...(isWatched && { stopRequests: this.#stopRequests() }),
      fetch: (signal) => {
        this.reads.push(node);
        if (this.#hangs) {
          return new Promise((_, reject) => signal.addEventListener('abort', () => reject(this.#failure())));
        }
        if (this.#down) return Promise.reject(this.#failure());
        return this.#text === null ? Promise.reject(this.#missing()) : Promise.resolve(this.#plan(this.#text));
      },
      watch: isWatched
        ? (since, listener) => {
            const each = { listener, node, knownIndex: since === `consul-kv:k@${this.#index}` ? this.#index : -1 };
            this.#listeners.add(each);
            this.#tell(each);
            return () => void this.#listeners.delete(each);
          }
        : null,
    };
  }

  #stopRequests(): StopRequests {
    const answer = <Value>(value: Value) => (this.#down ? Promise.reject(this.#failure()) : Promise.resolve(value));
    return {
      name: 'k.stop',
      pollMs: 10_000,
      read: () => (this.failingStopReads-- > 0 ? Promise.reject(this.#failure()) : answer(this.#stop)),
      storedPlan: () =>
        answer(this.#text === null ? null : { version: this.#plan('').submissionId, order: this.#index }),
      isDeployed: () => answer(this.hasMarker),
    };
  }

  #tell(each: { readonly listener: SourceListener; readonly node: string; knownIndex: number }): void {
    if (each.knownIndex === this.#index || this.#down) return;
    each.knownIndex = this.#index;
    this.reads.push(each.node);
    if (this.#text === null) each.listener.onFailure(this.#missing());
    else each.listener.onPlan(this.#plan(this.#text));
  }

  #plan(text: string): SourcedPlan {
    return { ...this.ofStack, text, submissionId: `consul-kv:k@${this.#index}` };
  }

  #missing(): TuttiError {
    return new TuttiError('SOURCE_FAILED', 'there is no key k');
  }

  #failure(): TuttiError {
    return new TuttiError('CONSUL_FAILED', 'Consul is away');
  }
}

/** The real one needs a thread, and no simulation reads its reports. */
export const noRenderer = {
  render: (): Promise<Buffer> => Promise.resolve(Buffer.of()),
  maskPlan: (): Promise<string> => Promise.resolve(''),
  close: (): Promise<void> => Promise.resolve(),
};

export interface Sourcing {
  readonly seed?: number;
  readonly electionTimeoutMaxMs?: number;
  readonly resumeWithinMs?: number;
  readonly isWatched?: boolean;
  /** The nodes that can power off, after which they are down. */
  readonly poweringOff?: readonly string[];
  readonly onReload?: 'refuse' | 'next';
  readonly onConfigError?: (error: TuttiError) => void;
}

/** A simulated cluster whose nodes share a source. */
export class SourcedCluster {
  readonly sim: SimulatedCluster;
  readonly source = new FakeSource();
  readonly plans = new Map<string, PlanDelivery>();
  isBucketDown = false;
  /** Only nodes that can power off write results. */
  refusesResults = false;
  readonly #bucket = new Map<string, string>();
  readonly #savings = new Map<string, Saving>();
  readonly #sleeps = new Map<string, SleepController>();
  readonly #sourcing: Sourcing;

  constructor(sourcing: Sourcing = {}, size = 3) {
    this.sim = new SimulatedCluster(
      sourcing.seed ?? 1,
      size,
      sourcing.electionTimeoutMaxMs,
      sourcing.resumeWithinMs,
      true,
    );
    this.#sourcing = sourcing;
    for (const id of this.sim.nodes.keys()) this.open(id);
  }

  open(id: string): void {
    const { clock, consensus, log, runtime, self } = this.sim.nodes.get(id)!;
    const { random } = this.sim.world;
    const source = this.source.at(id, this.#sourcing.isWatched ?? false);
    const toBucket: WriteResult = async ({ object, content }) => {
      await new Promise((resolve) => this.sim.world.after(random.between(20, 200), () => resolve(null)));
      if (this.isBucketDown || !consensus.isAlive) throw new Error('the bucket is away');
      const isNew = !this.#bucket.has(object);
      if (isNew) this.#bucket.set(object, String(content));
      return { isNew, where: object };
    };
    const writeResult: WriteResult = ({ object }) =>
      this.refusesResults ? Promise.reject(new Error('too large')) : Promise.resolve({ isNew: true, where: object });
    const saving = startSaving({
      clock,
      consensus,
      log,
      runtime,
      source,
      state: () => consensus.replicated.state(),
      random: () => random.next(),
      nextTurn: () => Promise.resolve(),
      history: {
        list: () => Promise.resolve({ runs: [], problems: [] }),
        open: () => Promise.reject(new Error('empty')),
      },
      writeResult: this.#sourcing.poweringOff ? writeResult : null,
      renderer: noRenderer,
      writeStatus: statusWriter(undefined, toBucket),
      isDeployed: source.stopRequests?.isDeployed,
      timeoutMs: 10_000,
      resumeWithinMs: this.#sourcing.resumeWithinMs ?? 0,
    });
    this.#savings.set(id, saving);
    if (this.#sourcing.poweringOff?.includes(id)) {
      const node = { clock, consensus, log, runtime, self, saving, source, replica: consensus.replica };
      this.#sleeps.set(
        id,
        new SleepController({ ...node, state: () => consensus.replicated.state(), powerOff: () => this.kill(id) }),
      );
    }
    this.plans.set(
      id,
      new SharedDelivery({
        minNodes: 1,
        started: null,
        clock,
        consensus,
        log,
        runtime,
        patienceMs: 30_000,
        source,
        saving,
        state: () => consensus.replicated.state(),
        newRunId: () => `run-${random.next()}`,
        random: () => random.next(),
        onReload: this.#sourcing.onReload ?? 'refuse',
        onConfigError: this.#sourcing.onConfigError ?? null,
      }),
    );
  }

  kill(id: string): void {
    this.plans.get(id)!.close();
    this.plans.delete(id);
    this.#sleeps.get(id)?.close();
    this.sim.kill(id);
  }

  restart(id: string): void {
    if (this.sim.nodes.has(id)) this.kill(id);
    this.sim.boot(id);
    this.open(id);
  }

  /** Simulates SIGTERM, in the order of a real node. */
  async end(id: string): Promise<void> {
    const node = this.sim.nodes.get(id)!;
    this.plans.get(id)!.close();
    await this.#savings.get(id)!.beginShutdown();
    if (node === this.sim.leader()) this.sim.cluster.depose();
    await this.#savings.get(id)!.close();
    await node.runtime.close();
    this.kill(id);
  }

  /** Returns the records in the bucket, as `gcloud storage cat` prints them. */
  records(): readonly StatusRecord[] {
    return parseStatus(
      [...this.#bucket.keys()]
        .sort()
        .map((name) => this.#bucket.get(name))
        .join(''),
    );
  }

  state(id = 'n0'): ClusterState {
    return this.sim.nodes.get(id)!.consensus.replicated.state();
  }

  /** Returns the problem with the source that each running node reports. */
  problems(): readonly (string | null)[] {
    return [...this.plans.values()].map((plan) => plan.problem()?.reason ?? null);
  }

  async reload(id: string): Promise<unknown> {
    const outcome: unknown[] = [];
    this.plans
      .get(id)!
      .reload()
      .then(
        (answer) => outcome.push(answer),
        (error: unknown) => outcome.push(error),
      );
    await this.sim.until(() => outcome.length > 0);
    return outcome[0];
  }
}
