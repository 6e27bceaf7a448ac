import { GoogleFailure } from '../../../../node/src/for-infra/google.ts';
import type { Progress } from '../../../../node/src/lib/progress.ts';
import type { NodeOutputs, StackOutputs } from '../../outputs.ts';
import { unknownPrice } from '../../plan/cost.ts';
import type { StackContext } from '../context.ts';
import { CloudFailure } from '../../failure.ts';
import { isStopped, type Machine, wakeVerbOf } from '../../google/compute.ts';
import { isDenied } from '../../google/requests.ts';

const maxAttempts = 3;
const pollMs = 10_000;
/** Google gives a machine two minutes to shut down. */
const stopsWithinMs = 180_000;
const isStopping = (status: string): boolean => status === 'STOPPING' || status === 'SUSPENDING';

export interface WakeContext extends Omit<StackContext, 'signal'> {
  readonly progress: Progress;
}

/** The facts about a stack that both its outputs and its configuration provide. */
export interface WakeableStack extends Pick<StackOutputs, 'project' | 'stack' | 'cost' | 'plan' | 'results'> {
  readonly nodes: readonly Pick<NodeOutputs, 'id' | 'role' | 'region' | 'instance'>[];
  /** Null on Compute Engine. An update leaves out `stopsAt`, because it has just renewed the time limit. */
  readonly cloudRun: { readonly stopsAt?: string } | null;
  readonly idleMinutes?: number | null | undefined;
}

export type NodeMachine = Omit<Machine, 'id'> & WakeableStack['nodes'][number] & { readonly machineId?: string };

export interface FailedStart {
  readonly machine: NodeMachine;
  readonly error: Error;
}

/** Lists, stops and starts the machines of a stack for one command, which may ask many times but says everything once. */
export class StackMachines {
  readonly context: WakeContext;
  readonly stack: WakeableStack;
  readonly #told = new Set<string>();
  /** The nodes that this command has asked Google to stop, and has not started since. */
  readonly #restarting = new Set<string>();

  constructor(context: WakeContext, stack: WakeableStack) {
    this.context = context;
    this.stack = stack;
  }

  readonly tell: Progress = (line, level) => {
    if (!this.#told.has(line)) this.context.progress(line, level);
    this.#told.add(line);
  };

  /** Returns the nodes whose machines or pools exist. Where Google does not say, the status is UNKNOWN. */
  async list(): Promise<readonly NodeMachine[]> {
    const { compute, pools } = this.context;
    const { cloudRun, nodes, project, stack } = this.stack;
    const unknown = { name: '', zone: '', status: 'UNKNOWN', startedAt: null, stoppedAt: null, maxRunSecs: null };
    try {
      const regions = nodes.map(({ region }) => region);
      const { items, unreachable } =
        cloudRun === null
          ? await compute.machines(project, stack)
          : { items: await pools.list(project, stack, regions), unreachable: [] };
      if (unreachable.length > 0)
        this.tell(`Compute Engine could not reach ${unreachable.join(', ')}, so no machine there can be started`);
      return nodes.flatMap(({ id, role, region, instance }) => {
        const machine = items.find(({ name }) => name === instance);
        if (machine !== undefined) return { ...machine, machineId: machine.id, id, role, region, instance };
        return unreachable.length > 0 ? { ...unknown, id, role, region, instance } : [];
      });
    } catch (thrown) {
      if (!(thrown instanceof GoogleFailure)) throw thrown;
      this.tell(`cannot tell whether the nodes are running: ${thrown.message}`);
      return nodes.map((node) => ({ ...unknown, ...node }));
    }
  }

  /**
   * Starts the stopped machines on Compute Engine, and those that are shutting down once they have stopped. Resolves with
   * the machines that Google would not start.
   */
  async start(): Promise<readonly FailedStart[]> {
    const { nowMs, pause } = this.context;
    const deadlineMs = nowMs() + stopsWithinMs;
    const attempts = new Map<string, (Error | null)[]>();
    const isDue = ({ id, status }: NodeMachine): boolean => {
      const errors = attempts.get(id) ?? [];
      if (errors.length === maxAttempts || errors.some((error) => error === null || isDenied(error))) return false;
      return !isStopping(status) || nowMs() < deadlineMs;
    };
    for (;;) {
      // A start also fails if someone else was faster, so only the next listing tells whether that matters.
      const stopped = (await this.list()).filter(isStopped);
      if (!stopped.some(isDue))
        return stopped.flatMap((machine) => {
          const error = attempts.get(machine.id)?.at(-1);
          return error ? { machine, error } : [];
        });
      this.tell(`starting the stopped machines; ${describeWakeCost(this.stack.cost)}`);
      await Promise.all(
        stopped
          .filter((machine) => isDue(machine) && !isStopping(machine.status))
          .map(async (machine) =>
            attempts.set(machine.id, [...(attempts.get(machine.id) ?? []), await this.change('start', machine)]),
          ),
      );
      if (stopped.some(isDue)) await pause(pollMs);
    }
  }

  /** Like `start`, but rejects if a voter does not start. A zone that has taken a Spot machine often has no other. */
  async startOrFail(): Promise<void> {
    for (const { error, machine } of await this.start()) {
      if (machine.role === 'voter') throw error;
      this.context.progress(error.message, 'warning');
    }
  }

  /** Resolves with Google's error, or with null once the machine has started or stopped. */
  async change(verb: 'start' | 'stop', machine: NodeMachine): Promise<Error | null> {
    const { id, instance, zone } = machine;
    // Google goes on with a stop even if the wait for it fails.
    if (verb === 'stop') this.#restarting.add(id);
    try {
      await this.context.compute[verb === 'start' ? wakeVerbOf(machine) : verb]({
        project: this.stack.project,
        zone,
        instance,
      });
      if (verb === 'start') this.#restarting.delete(id);
      return null;
    } catch (thrown) {
      if (verb === 'stop' && isDenied(thrown)) this.#restarting.delete(id);
      if (thrown instanceof GoogleFailure || thrown instanceof CloudFailure) return thrown;
      throw thrown;
    }
  }

  /** Call this if the command fails. It starts nothing, because the machines might run a whole day without a test. */
  warnOfUnfinishedRestart(): void {
    if (this.#restarting.size === 0) return;
    const nodes = [...this.#restarting].join(', ');
    this.tell(`the restart is unfinished, which leaves ${nodes} stopped; to finish it, repeat this command`, 'warning');
  }
}

export const describeWakeCost = ({ usdPerHour, usdUntilStopped }: StackOutputs['cost']): string =>
  usdPerHour === null || usdUntilStopped === null
    ? `the nodes cost money until they stop again (${unknownPrice})`
    : `the nodes cost about ${usdPerHour} USD an hour, or ${usdUntilStopped} USD if they run until their time limit`;
