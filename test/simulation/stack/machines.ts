import { wake } from '../../../infra/src/boot/waker.ts';
import { CloudFailure } from '../../../infra/src/failure.ts';
import type { Compute, MachineLocation } from '../../../infra/src/google/compute.ts';
import { GoogleFailure } from '../../../node/src/integrations/google/failure.ts';
import { type Clock, sleep } from '../../../node/src/lib/clock.ts';
import { machine as listed } from '../../support/cloud/fake-context.ts';
import { MachineClock } from '../cluster-run/world.ts';
import { buckets, planUrl } from './buckets.ts';
import type { StackNodes } from './nodes.ts';

const maxRunMs = 86_400_000;

export interface SimulatedMachine {
  /** The node on it. */
  readonly id: string;
  readonly name: string;
  status: 'RUNNING' | 'STOPPING' | 'TERMINATED';
  startedMs: number;
  /** Its zone has no capacity until then. */
  fullUntilMs: number;
}

/** Compute Engine in virtual time. Machines stop at their time limit, shut down slowly, and boot minutes apart. */
export class SimulatedMachines {
  readonly all: SimulatedMachine[] = [];
  /** How many starts and stops the commands and the waker have asked for. */
  readonly asked = { start: 0, stop: 0 };
  hasWaker = false;
  readonly #nodes: StackNodes;

  constructor(nodes: StackNodes) {
    this.#nodes = nodes;
    this.#callWaker().catch((error: unknown) => nodes.sim.bugs.push(error));
  }

  get #world() {
    return this.#nodes.sim.world;
  }

  of(id: string): SimulatedMachine | undefined {
    return this.all.find((machine) => machine.id === id);
  }

  create(id: string, name: string, bootMs: number): void {
    this.all.push({ id, name, status: 'TERMINATED', startedMs: 0, fullUntilMs: 0 });
    this.#run(this.all.at(-1)!, bootMs);
  }

  /** Dates the start of a running machine back, which spares the simulation a day of idle time. */
  leave(machine: SimulatedMachine, leftMs = maxRunMs): void {
    const startedMs = (machine.startedMs = this.#world.nowMs + leftMs - maxRunMs);
    this.#world.after(leftMs, () => machine.startedMs === startedMs && this.powerOff(machine));
  }

  powerOff(machine: SimulatedMachine): void {
    if (machine.status !== 'RUNNING') return;
    machine.status = 'STOPPING';
    this.#nodes.kill(machine.id);
    this.#world.after(this.#world.random.between(5_000, 100_000), () => (machine.status = 'TERMINATED'));
  }

  /** Returns the client of a command. A viewer may only list the machines. */
  forCommand(clock: Clock, isViewer: boolean): Pick<Compute, 'machines' | 'start' | 'stop'> {
    const find = async ({ instance }: MachineLocation): Promise<SimulatedMachine> => {
      await sleep(clock, 500);
      if (isViewer) throw new GoogleFailure('permanent', 'permission denied', { status: 403 });
      return this.all.find(({ name }) => name === instance)!;
    };
    return {
      machines: () =>
        Promise.resolve({
          items: this.all.map(({ name, status, startedMs }) => ({
            ...listed(name, 'zone-a', status),
            startedAt: new Date(startedMs).toISOString(),
          })),
          unreachable: [],
        }),
      start: async (location) => this.#start(await find(location)),
      stop: async (location) => {
        const machine = await find(location);
        this.asked.stop += 1;
        this.powerOff(machine);
        while (machine.status === 'STOPPING') await sleep(clock, 2_000);
      },
    };
  }

  #start(machine: SimulatedMachine): void {
    this.asked.start += 1;
    if (machine.status !== 'TERMINATED') throw new GoogleFailure('permanent', 'not ready', { status: 400 });
    if (this.#world.nowMs < machine.fullUntilMs) throw new CloudFailure('the zone is full');
    this.#run(machine, this.#world.random.pick([5_000, 20_000, 100_000]));
  }

  #run(machine: SimulatedMachine, bootMs: number): void {
    machine.status = 'RUNNING';
    this.leave(machine);
    this.#world.after(bootMs, () => machine.status === 'RUNNING' && this.#nodes.boot(machine.id));
  }

  async #callWaker(): Promise<never> {
    const clock = new MachineClock(this.#world, 0, 0);
    const storage = this.#nodes.storage.forCommand(clock, () => undefined);
    for (;;) {
      await sleep(clock, 60_000);
      if (!this.hasWaker) continue;
      await wake({
        machines: this.all.map(({ id }) => id),
        unixMs: () => this.#world.nowMs,
        async plan() {
          const plan = await storage.stat(buckets.config, 'plan.yaml');
          return plan && { version: `${planUrl}#${plan.generation}`, uploadedAtUnixMs: Date.parse(plan.updated) };
        },
        isDeployed: () => Promise.resolve(true),
        statusOf: (id) => Promise.resolve(this.of(id)!.status),
        start: (id) => sleep(clock, 500).then(() => this.#start(this.of(id)!)),
        async readStatus(from) {
          const objects = (await storage.list(buckets.results, 'status/')).filter(({ name }) => name >= from);
          return Promise.all(objects.map(({ name }) => storage.read(buckets.results, name)));
        },
        writeStatus: (object, text) => storage.write(buckets.results, object, text, 'text/plain').then(() => undefined),
      });
    }
  }
}
