import { strict as assert } from 'node:assert';
import { join } from 'node:path';
import type { CloudStatus } from '../../../infra/src/cloud/status.ts';
import type { StackOutputs } from '../../../infra/src/outputs.ts';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { owner, Principal } from '../../support/cloud/iam/principal.ts';
import { documentedRoles } from '../../support/cloud/iam/roles.ts';
import type { SimulatedCloud } from './simulated-cloud.ts';
import { UserMachine } from './user-machine.ts';

const checkout = join(import.meta.dirname, '../../..');
/** Much longer than it should take, since the rehearsal does not measure time. */
const formingTimeoutMs = 180_000;

/** Runs `scripts/cloud` on the stack of the sandbox. */
export class CloudScripts {
  readonly #world: SimulatedCloud;
  readonly #user: UserMachine;

  constructor(world: SimulatedCloud, user: UserMachine) {
    this.#world = world;
    this.#user = user;
  }

  /** Runs a command and returns its standard output. Rejects with all output if the exit code is not one of these. */
  run(args: readonly string[], codes?: readonly number[]): Promise<string> {
    const { folder, environment } = this.#world.sandbox.workspace;
    const { PULUMI_BACKEND_URL = '', PULUMI_CONFIG_PASSPHRASE = '' } = environment;
    const command = [process.execPath, join(checkout, 'scripts/cloud.ts'), ...args, '--cwd', folder, '--stack', 'dev'];
    return UserMachine.outputOf(this.#user.start(command, { PULUMI_BACKEND_URL, PULUMI_CONFIG_PASSPHRASE }), codes);
  }

  /** Runs `doctor` as another user. Rejects if something is missing. */
  async doctorAs(user: Principal): Promise<void> {
    const { project } = this.#world.sandbox;
    const before = project.user;
    project.user = user;
    await this.run(['doctor']).finally(() => (project.user = before));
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
 * Without a plan, it only checks the status and the project.
 */
export async function operateCluster(
  world: SimulatedCloud,
  user: UserMachine,
  outputs: StackOutputs,
  { plan, say }: { readonly plan: string | null; readonly say: (line: string) => void },
): Promise<void> {
  const scripts = new CloudScripts(world, user);
  say(
    `scripts/cloud status: reached a cluster of ${outputs.nodes.length} nodes through a tunnel; the leader is ${await scripts.leader()}`,
  );
  await scripts.doctorAs(owner);
  await scripts.doctorAs(Principal.user(...documentedRoles('gce')));
  say('scripts/cloud doctor: neither an Owner nor a user with the roles of the manual lacks anything');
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
}
