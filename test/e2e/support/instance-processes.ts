import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { Processes } from '../../../scripts/lib/processes.ts';
import type { FakeGoogleCloud, FakeMachine } from '../../support/cloud/fake-google-cloud.ts';
import { endWithUs } from '../../support/end-with-us.ts';
import { tuttiPath } from '../../support/tutti-path.ts';

/**
 * Runs the node of each fake instance as a process on this machine, at the instance's own loopback address. Like the unit in
 * examples/deploy/compute-engine, it starts a node again that was told to restart, and otherwise ends with it.
 */
export class InstanceProcesses {
  readonly #directory: string;
  readonly #processes: Processes;

  constructor(google: FakeGoogleCloud, directory: string) {
    this.#directory = directory;
    this.#processes = new Processes(directory);
    google.onMachine = async (machine, verb) => {
      if (['insert', 'start'].includes(verb)) this.#start(machine);
      if (['stop', 'delete'].includes(verb)) await this.#processes.kill(machine.name, 'SIGTERM');
      if (verb === 'delete') rmSync(join(directory, machine.name), { recursive: true });
    };
  }

  pidOf(name: string): number {
    return this.#processes.pidOf(name);
  }

  /** Cuts the power of an instance. */
  async kill(name: string): Promise<void> {
    await this.#processes.kill(name, 'SIGKILL');
  }

  lastWords(): string {
    return this.#processes.lastWords();
  }

  async stop(): Promise<void> {
    await this.#processes.stopAll();
  }

  #start(machine: FakeMachine): void {
    const { value = '' } = machine.metadata?.items.find(({ key }) => key === 'tutti-settings') ?? {};
    const address = machine.networkInterfaces![0]!.networkIP;
    const settings = value.replaceAll('=0.0.0.0:', `=${address}:`).trim().split('\n');
    const environment = {
      ...Object.fromEntries(settings.map((line) => /^(.*?)=(.*)$/.exec(line)!.slice(1) as [string, string])),
      CLUSTER_DATA_DIR: join(this.#directory, machine.name, 'data'),
      GENERATORS: '1',
    };
    const child = endWithUs(this.#processes.start(machine.name, [tuttiPath, 'node'], environment));
    child.once('exit', (code) => {
      if (code === exitCodes.restart) this.#start(machine);
      else machine.status = 'TERMINATED';
    });
  }
}
