import { strict as assert } from 'node:assert';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { CloudStatus } from '../../../infra/src/cloud/status/status.ts';
import type { StackOutputs } from '../../../infra/src/outputs.ts';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import type { RunReport } from '../../../node/src/load/results/report.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { FakeGoogleCloud } from '../../support/cloud/fake-google-cloud.ts';
import type { SimulatedCloud } from './simulated-cloud.ts';

const checkout = join(import.meta.dirname, '../../..');
/** Much longer than it should take, since the rehearsal does not measure time. */
const formingTimeoutMs = 180_000;
const labels = { application: 'tutti', stack: 'dev' };

/**
 * Runs `scripts/cloud` on the simulated cloud. Its requests to Compute Engine stop and start the simulated machines.
 */
export class CloudScripts {
  readonly #world: SimulatedCloud;
  readonly #google: FakeGoogleCloud;
  readonly #environment: Readonly<Record<string, string>>;

  private constructor(world: SimulatedCloud, google: FakeGoogleCloud, environment: Readonly<Record<string, string>>) {
    this.#world = world;
    this.#google = google;
    this.#environment = environment;
  }

  /** The caller must close it. */
  static async open(world: SimulatedCloud, { nodes }: StackOutputs): Promise<CloudScripts> {
    const google = await FakeGoogleCloud.start();
    const bin = join(world.sandbox.directory, 'gcloud-bin');
    const machines = join(bin, 'machines.json');
    mkdirSync(bin, { recursive: true });
    const tellMachines = (): void => {
      const pids = nodes.map(({ instance }) => [instance, world.machines.get(instance).pid]);
      writeFileSync(machines, JSON.stringify(Object.fromEntries(pids)));
    };
    tellMachines();
    for (const { instance: name, zone } of nodes) google.machines.push({ name, zone, labels, status: 'RUNNING' });
    google.onMachine = async ({ name }, verb) => {
      const machine = world.machines.get(name);
      await (verb === 'stop' ? machine.stop() : machine.start());
      tellMachines();
    };
    const gcloud = join(bin, 'gcloud');
    writeFileSync(gcloud, `#!/bin/sh\nexec ${process.execPath} ${join(import.meta.dirname, 'gcloud.ts')} "$@"\n`);
    chmodSync(gcloud, 0o755);
    const { environment } = world.sandbox.workspace;
    return new CloudScripts(world, google, {
      ...environment,
      ...google.environment,
      GOOGLE_STORAGE_CUSTOM_ENDPOINT: `${world.store.endpoint}/storage/v1/`,
      REHEARSAL_MACHINES: machines,
      PATH: [bin, environment.PATH ?? ''].join(delimiter),
    });
  }

  close(): Promise<void> {
    return this.#google.stop();
  }

  /** Runs a command and returns its standard output. Rejects with all output if the exit code is not one of these. */
  async run(args: readonly string[], codes: readonly number[] = [exitCodes.ok]): Promise<string> {
    const folder = this.#world.sandbox.workspace.folder;
    const command = [join(checkout, 'scripts/cloud.ts'), ...args, '--cwd', folder, '--stack', 'dev'];
    const child = spawn(process.execPath, command, {
      env: { ...process.env, ...this.#environment },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const output = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const)
      child[name].setEncoding('utf8').on('data', (text: string) => (output[name] += text));
    const [code] = (await once(child, 'close')) as [number | null];
    assert.ok(
      codes.includes(code ?? -1),
      `scripts/cloud ${args.join(' ')} (${code}):\n${output.stdout}${output.stderr}`,
    );
    return output.stdout;
  }

  /**
   * Waits until `status` shows a complete cluster, and returns its leader. The node that reports may learn about a
   * restarted node a moment later.
   */
  leader(): Promise<string> {
    return waitFor('scripts/cloud status to show a whole cluster', formingTimeoutMs, async () => {
      const text = await this.run(['status', '--json'], [exitCodes.ok, exitCodes.noCluster]);
      const { cluster, nodes, unknown } = JSON.parse(text) as CloudStatus;
      assert.ok(cluster !== null, unknown ?? '');
      assert.deepEqual(new Set(nodes.map(({ machine }) => machine)), new Set(['RUNNING']));
      assert.ok(cluster.formed && cluster.leader !== null, JSON.stringify(cluster));
      return cluster.leader;
    });
  }
}

/**
 * Does what a user does between `up` and `destroy`: checks the status, runs another plan, and restarts all machines.
 * Without a plan, it only checks the status.
 */
export async function operateCluster(
  world: SimulatedCloud,
  outputs: StackOutputs,
  { plan, say }: { readonly plan: string | null; readonly say: (line: string) => void },
): Promise<void> {
  const scripts = await CloudScripts.open(world, outputs);
  try {
    say(
      `scripts/cloud status: reached a cluster of ${outputs.nodes.length} nodes through a tunnel; the leader is ${await scripts.leader()}`,
    );
    if (plan === null) return;
    // A busy machine may send its load late, which the report shows and which is not an error here.
    const late = [exitCodes.ok, exitCodes.generatorLimited, exitCodes.nodesLost];
    const { run, verdict, books } = JSON.parse(
      await scripts.run(['upload', plan, '--wait', '--json'], late),
    ) as RunReport;
    assert.ok(run.ended === 'completed' && books.balanced, JSON.stringify({ run, books }));
    say(`scripts/cloud upload --wait: ran ${run.submission ?? ''}; the verdict is ${verdict.kind}`);
    const pids = outputs.nodes.map(({ instance }) => world.machines.get(instance).pid);
    await scripts.run(['roll', '--no-up', '--yes']);
    for (const [at, { instance }] of outputs.nodes.entries())
      assert.notEqual(world.machines.get(instance).pid, pids[at], `${instance} has been restarted`);
    say(`scripts/cloud roll: restarted every machine; the leader is ${await scripts.leader()}`);
  } finally {
    await scripts.close();
  }
}
