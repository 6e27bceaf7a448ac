import { strict as assert } from 'node:assert';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parse } from 'yaml';
import { objectOf } from '../../../../infra/src/outputs.ts';
import type { StatusRecord } from '../../../../node/src/cluster/state/status-record.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { waitFor } from '../../../../scripts/lib/wait-for.ts';
import { Stack } from '../../engine/stack.ts';
import { regions } from '../../proof/stacks.ts';
import { commandsUnder } from '../manual-commands.ts';
import { CloudScripts } from '../operate-cluster.ts';
import { project, type Setup, SimulatedCloud } from '../simulated-cloud.ts';
import { type Started, UserMachine } from '../user-machine.ts';

/** Much longer than any step should take, since the rehearsal must also pass on a busy machine. */
const timeoutMs = 400_000;
export const configBucket = `${project}-tutti-dev-config`;
/** A busy machine may send its load late, which rightly fails the update. */
export const passedOrLate = [0, 120, 121];

/** What `pulumi up` has left behind. */
export interface Deployed {
  readonly printed: string;
  readonly exitCode: number;
  readonly outputs: Readonly<Record<string, unknown>>;
  readonly report: RunReport;
}

/** Updates a stack with tutti:wait again and again, as a pipeline does. */
export class Deployer {
  readonly world: SimulatedCloud;
  readonly stack: Stack;
  readonly cloud: CloudScripts;
  readonly #machine: UserMachine;
  readonly #signal: AbortSignal;

  private constructor(world: SimulatedCloud, machine: UserMachine, stack: Stack, signal: AbortSignal) {
    this.world = world;
    this.stack = stack;
    this.cloud = new CloudScripts(world, machine);
    this.#machine = machine;
    this.#signal = signal;
  }

  /** Gives `story` a stack of three regions that has not been deployed yet. Adds the nodes' logs to a failure. */
  static async rehearse(
    setup: Setup,
    signal: AbortSignal,
    story: (deployer: Deployer) => Promise<void>,
  ): Promise<void> {
    const world = await SimulatedCloud.open(setup);
    const machine = await UserMachine.open(world, setup.gcloud.length > 0 ? setup.gcloud : undefined);
    try {
      const stack = await Stack.init(machine.workspace, 'dev');
      await stack.configure({
        'gcp:project': project,
        'tutti:plan': '../plan.yaml',
        'tutti:wait': 'true',
        'tutti:waitMinutes': '8',
        ...Object.fromEntries(regions.map((region, at) => [`tutti:regions[${at}]`, region])),
      });
      await story(new Deployer(world, machine, stack, signal));
      assert.deepEqual(machine.google.denied, []);
    } catch (error) {
      const logs = `${world.machines.lastOutput()}${world.cloudRun.lastOutput()}`;
      throw new Error(`${(error as Error).message}\n${logs}`, { cause: error });
    } finally {
      await machine.close();
      await world.close();
    }
  }

  /** Writes plan.yaml or a file beside it. */
  write(name: string, text: string): void {
    writeFileSync(join(this.world.sandbox.directory, name), text);
  }

  startUp(...flags: readonly string[]): Started {
    const { folder, environment } = this.#machine.workspace;
    return this.#machine.start(
      ['pulumi', 'up', '--cwd', folder, '--yes', '--skip-preview', '--color=never', ...flags],
      environment,
    );
  }

  /** Types the README's commands that judge a revision against the last good one. */
  startRevision(): Started {
    return this.#machine.type(commandsUnder('Launch a test with Pulumi', { block: 1 }));
  }

  /** Types the command that an update has printed to accept its run. */
  async accept({ printed }: Deployed): Promise<void> {
    const command = /to accept this run: (.*)/.exec(printed)?.[1];
    assert.ok(command !== undefined, printed);
    await UserMachine.outputOf(this.#machine.type(command));
  }

  /** Waits for an update. Rejects unless it has a result with one of these exit codes, and has failed if the test has. */
  async outcomeOf(up: Started, exitCodes: readonly number[] = passedOrLate): Promise<Deployed> {
    const code = await up.ended;
    const printed = up.output.stdout + up.output.stderr;
    const outputs = await this.stack.outputs();
    const exitCode = outputs.exitCode as number;
    assert.ok(exitCodes.includes(exitCode), printed);
    assert.equal(code === 0, exitCode === 0, printed);
    return { printed, exitCode, outputs, report: await this.reportIn(outputs.reports as string[]) };
  }

  async reportIn(reports: readonly string[]): Promise<RunReport> {
    const { bucket, object } = objectOf(reports.find((url) => url.endsWith('.json'))!);
    return JSON.parse(await this.world.store.read(bucket, object)) as RunReport;
  }

  async records(state: StatusRecord['state']): Promise<readonly StatusRecord[]> {
    const { store } = this.world;
    const bucket = (await store.buckets()).find((name) => name.startsWith('tutti-dev-results'))!;
    const names = (await store.list(bucket)).filter((name) => name.startsWith('status/'));
    const texts = await Promise.all(names.map((name) => store.read(bucket, name)));
    return texts.flatMap((text) => parse(text) as StatusRecord[]).filter((record) => record.state === state);
  }

  /** Uploads a plan without Pulumi, and returns its result. */
  async runUpload(text: string): Promise<RunReport> {
    const generation = await this.world.store.upload(configBucket, 'plan.yaml', text);
    const { reports = [] } = await this.until(
      'the result of the upload',
      async () => (await this.records('ended')).find(({ plan }) => plan?.endsWith(`#${generation}`)) ?? false,
    );
    return this.reportIn(reports);
  }

  until<Value>(what: string, ask: () => Promise<Value | false>): Promise<Value> {
    const { machines, cloudRun } = this.world;
    const stopWhen = (): string | null =>
      this.#signal.aborted ? 'was interrupted' : (machines.firstEnded() ?? cloudRun.firstEnded());
    return waitFor(what, timeoutMs, () => delay(500).then(ask), stopWhen);
  }
}

/** Checks that the target has received the requests of these results, and no others. */
export function assertReceived(received: number | undefined, ...reports: readonly RunReport[]): void {
  const all = reports.map(({ books }) => books);
  // Unless a node or a request has failed, both limits are the same.
  const least = all.reduce((sum, { answered }) => sum + answered, 0);
  const most = all.reduce((sum, { fired, lost }) => sum + fired + lost, 0);
  const isRight = received !== undefined && least > 0 && least <= received && received <= most;
  assert.ok(isRight, `the target received ${received ?? 0} requests for ${JSON.stringify(all)}`);
}
