import { GoogleFailure } from '../../../../node/src/for-infra/google.ts';
import { visibleLines } from '../../../../node/src/lib/escape/terminal.ts';
import { isStopped, wakeVerbOf } from '../../google/compute.ts';
import { isDenied } from '../../google/requests.ts';
import type { NodesState } from '../follow-upload.ts';
import { type Upload, UploadTracker } from '../upload-tracker.ts';
import type { NodeMachine, StackMachines } from './machines.ts';

/** The time from the start of the machines until they have a leader. */
const bootsWithinMs = 300_000;

/**
 * Starts the machines of a stack while one upload is waiting for them (ADR 158). The plan must be in the bucket already, so
 * that the nodes find no older plan there.
 */
export class UploadWaker {
  readonly #machines: StackMachines;
  readonly #tracker: UploadTracker;
  readonly #upCommand: string | undefined;
  #mayStart: boolean;
  #startedMs: number | undefined;

  /** `upCommand` is the command that always wakes this stack, if there is one. */
  constructor(machines: StackMachines, upload: Upload, upCommand?: string) {
    this.#machines = machines;
    this.#tracker = new UploadTracker(machines.context.storage, upload);
    this.#upCommand = upCommand;
    // Pools need a new cluster and a new time limit, which only an update gives them.
    this.#mayStart = machines.stack.cloudRun === null;
  }

  /** Resolves with whether the plan is waiting while machines are stopped. Rejects as Storage does. */
  async isNeeded(): Promise<boolean> {
    return (await this.#machines.list()).some(isStopped) && this.#tracker.isPending();
  }

  /** Starts the stopped machines if the plan still needs them. Call it again during a wait. Google's errors are warnings. */
  readonly wake = async (): Promise<NodesState> => {
    const { context, stack, tell } = this.#machines;
    const existing = await this.#machines.list();
    let stopped: readonly NodeMachine[] = existing.filter(isStopped);
    const isPending = stopped.length > 0 && (await this.#isPending());
    if (isPending) stopped = await this.#start(stopped);
    const all = votersIn(stack.nodes);
    const missing = votersIn(stopped) + all - votersIn(existing);
    const hasMajority = missing * 2 < all;
    if (isPending && stopped.length > 0) {
      const consequence = hasMajority
        ? `the plan may run without ${stopped.map(({ id }) => id).join(', ')}, unless you start the stopped nodes`
        : `${missing} of ${all} voting nodes are stopped, so the plan runs only once you start them`;
      tell(`${consequence}: ${this.#remedy(stopped)}`, 'warning');
    }
    if (votersIn(existing) * 2 <= all)
      tell(
        'Google lists too few nodes to run a plan; to restore deleted nodes, repeat the last pulumi up with --refresh',
        'warning',
      );
    if (!hasMajority) return stopped.length > 0 ? 'stopped' : 'missing';
    return context.nowMs() - (this.#startedMs ?? -Infinity) < bootsWithinMs ? 'starting' : 'running';
  };

  /** Returns the machines that stay stopped. */
  async #start(stopped: readonly NodeMachine[]): Promise<readonly NodeMachine[]> {
    const { context, stack, tell } = this.#machines;
    if (this.#mayStart) {
      const failures = await this.#machines.start();
      if (failures.length < stopped.length) this.#startedMs = context.nowMs();
      if (!failures.some(({ error }) => isDenied(error))) {
        for (const { error, machine } of failures) tell(visibleLines(`${machine.id}: ${error.message}`), 'warning');
        return failures.map(({ machine }) => machine);
      }
      this.#mayStart = false;
      if (stack.idleMinutes == null)
        tell('you may not start the machines; that needs compute.instances.start or .resume');
      else {
        tell('you may not start the machines, but the stack wakes itself within a minute of an upload');
        this.#startedMs = context.nowMs();
      }
    }
    const expectsWaker = stack.idleMinutes != null && context.nowMs() - (this.#startedMs ?? -Infinity) < bootsWithinMs;
    return expectsWaker ? [] : stopped;
  }

  #remedy(stopped: readonly NodeMachine[]): string {
    const { cloudRun, project } = this.#machines.stack;
    const starts = stopped.map((machine) => {
      const verb = wakeVerbOf(machine) === 'resume' ? 'resume' : 'start';
      return `gcloud compute instances ${verb} ${machine.instance} --zone=${machine.zone} --project=${project}`;
    });
    return this.#upCommand ?? (cloudRun === null ? starts.join('; ') : 'repeat the last pulumi up');
  }

  async #isPending(): Promise<boolean> {
    try {
      return await this.#tracker.isPending();
    } catch (thrown) {
      if (!(thrown instanceof GoogleFailure)) throw thrown;
      // An uploader need not have access to the results. The nodes never run an answered plan again.
      return true;
    }
  }
}

const votersIn = (nodes: readonly Pick<NodeMachine, 'role'>[]): number =>
  nodes.filter(({ role }) => role === 'voter').length;
