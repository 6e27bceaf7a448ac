import { inflateRawSync } from 'node:zlib';
import { regions } from '../../../infra/src/plan/regions.ts';
import type { StatusRecord } from '../../../node/src/cluster/state/status-record.ts';
import { writeNewObject } from '../../../node/src/integrations/google/storage/write-object.ts';
import { withStackVariables } from '../../../node/src/load/editing.ts';
import { filesNamedIn } from '../../../node/src/load/plan/files/named-files.ts';
import { withProfile } from '../../../node/src/load/plan/yaml/edit.ts';
import { SleepController } from '../../../node/src/server/member/sleep-controller.ts';
import { gcsSource, objectsBeside, progressWriter, readStack } from '../../../node/src/server/plan-source/gcs.ts';
import { versionOf } from '../../../node/src/server/plan-source/names.ts';
import { SharedDelivery } from '../../../node/src/server/plan-source/shared-delivery.ts';
import { withFiles } from '../../../node/src/server/plan-source/with-files.ts';
import { parseStatus } from '../../../node/src/server/status/format.ts';
import { startSaving } from '../../../node/src/server/status/start-saving.ts';
import { statusWriter, type WriteResult } from '../../../node/src/server/status/writers.ts';
import { noRenderer } from '../cluster-run/shared-source.ts';
import { SimulatedCluster } from '../cluster-run/simulated-cluster.ts';
import { buckets, SimulatedBuckets } from './buckets.ts';
import { SimulatedMachines } from './machines.ts';

/** The regions of the generated histories. A stack begins with three. */
export const usualRegions = ['us-east1', 'europe-west1', 'asia-east1', 'us-west1', 'europe-north1'];
/** Node n0 is in the first region, and so on. */
export const allRegions = [...new Set([...usualRegions, ...regions.map(({ name }) => name)])];

const resumeWithinMs = 300_000;

/** A line in the target's log. */
export interface Hit {
  readonly atMs: number;
  readonly run: string;
  /** The version of the plan, or the key of the submission, that started the run. */
  readonly version: string;
  readonly region: string;
  readonly site: string;
  readonly page: string;
  /** The revision that answered, and how quickly. */
  readonly revision: number;
  readonly responseMs: number;
}

/** The nodes of a stack with their real plan source, their buckets, and the service that they test. */
export class StackNodes {
  readonly sim: SimulatedCluster;
  readonly storage: SimulatedBuckets;
  readonly machines: SimulatedMachines;
  readonly hits: Hit[] = [];
  readonly deliveries = new Map<string, SharedDelivery>();
  service = { revision: 0, responseMs: 100 };

  constructor(seed: number) {
    const sim = (this.sim = new SimulatedCluster(seed, 3, 300, resumeWithinMs, true));
    for (const id of sim.cluster.listed) sim.kill(id);
    for (const [at, region] of allRegions.entries()) sim.cluster.regions.set(`n${at}`, region);
    this.storage = new SimulatedBuckets(sim.world);
    this.machines = new SimulatedMachines(this);
    sim.target.respond = ({ plan, slot }) => {
      const node = slot.split('/')[0]!;
      const { id: run, submissionId } = sim.run(node)!;
      const site = new URL(plan.baseUrl).hostname.split('.')[0]!;
      const rows = plan.tables?.[0]?.rows;
      const page = rows === undefined ? '' : String(inflateRawSync(Buffer.from(rows, 'base64')));
      const region = sim.cluster.regions.get(node)!;
      this.hits.push({
        atMs: sim.world.nowMs,
        run,
        version: versionOf(submissionId),
        region,
        site,
        page,
        ...this.service,
      });
      return this.service.responseMs;
    };
  }

  /** Starts a node, unless it is running. A new one becomes a member only now. */
  boot(id: string): void {
    const { sim } = this;
    if (sim.nodes.has(id)) return;
    if (!sim.cluster.listed.includes(id)) sim.cluster.listed.push(id);
    sim.boot(id);
    const { clock, consensus, log, runtime, self } = sim.nodes.get(id)!;
    const machine = this.machines.of(id);
    const timing = { clock, random: () => sim.world.random.next() };
    const client = this.storage.forNode(clock);
    const address = { client, bucket: buckets.config, object: 'plan.yaml', maxBytes: 1_000_000 };
    const bare = gcsSource({ address, pollMs: 10_000, isInStack: true, ...timing });
    const source = withFiles(
      { ...bare, writeProgress: progressWriter(address, client, timing) },
      {
        clock,
        filesNamedIn: (...given) => Promise.resolve(filesNamedIn(...given)),
        readFile: objectsBeside(address, timing),
        summarize: () => Promise.reject(new Error('these plans have no large files')),
        stack: {
          read: (version, signal) => readStack(address, version, { ...timing, signal }),
          get bootedAtUnixMs() {
            return machine?.startedMs;
          },
          withProfile: (...given) => Promise.resolve(withProfile(...given)),
          withVariables: (...given) => Promise.resolve(withStackVariables(...given)),
        },
      },
    );
    const writeResult: WriteResult = async (result, signal) => ({
      isNew: await writeNewObject(client, { bucket: buckets.results, ...result }, signal),
      where: `gs://${buckets.results}/${result.object}`,
    });
    const node = { ...timing, consensus, log, runtime, source, state: () => consensus.replicated.state() };
    const saving = startSaving({
      ...node,
      nextTurn: () => Promise.resolve(),
      history: consensus.disk.history,
      renderer: noRenderer,
      writeResult,
      writeStatus: statusWriter(undefined, writeResult),
      isDeployed: undefined,
      timeoutMs: 10_000,
      resumeWithinMs,
    });
    const powerOff = (): void => this.machines.powerOff(machine!);
    // It ends with the clock of its node.
    new SleepController({ ...node, self, replica: consensus.replica, saving, powerOff });
    const settings = { minNodes: 1, started: null, patienceMs: 30_000, onReload: 'next', onConfigError: null } as const;
    this.deliveries.set(
      id,
      new SharedDelivery({ ...node, ...settings, saving, newRunId: () => `run-${timing.random()}` }),
    );
  }

  kill(id: string): void {
    if (!this.sim.nodes.has(id)) return;
    this.sim.kill(id);
    this.deliveries.get(id)!.close();
    this.deliveries.delete(id);
  }

  records(): readonly StatusRecord[] {
    const names = [...this.storage.objects.keys()].filter((name) => name.startsWith(`${buckets.results}/status/`));
    return names.sort().flatMap((name) => parseStatus(this.storage.objects.get(name)!.text));
  }

  /** Lets virtual time pass. */
  async pass(ms: number): Promise<void> {
    let isOver = false;
    this.sim.world.after(ms, () => (isOver = true));
    await this.sim.until(() => isOver, Infinity);
  }
}
