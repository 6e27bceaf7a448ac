import { strict as assert } from 'node:assert';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parse, parseDocument } from 'yaml';
import { bucketOf, objectOf, outputsSchema, type StackOutputs } from '../../../infra/src/outputs.ts';
import type { StatusRecord } from '../../../node/src/cluster/state/status-record.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { Stack } from '../engine/stack.ts';
import { commandsUnder } from './manual-commands.ts';
import type { SimulatedCloud } from './simulated-cloud.ts';
import { type Started, UserMachine } from './user-machine.ts';

/** Much longer than any step should take, since the rehearsal must also pass on a busy machine. */
const timeoutMs = 240_000;
/** Longer than the rehearsal lets any run go on. */
export const untilStoppedSecs = 900;

export interface ReadmeOptions {
  readonly world: SimulatedCloud;
  readonly machine: UserMachine;
  /** Returns a plan with one request in each iteration, whose path begins with the plan's name. */
  readonly planOf: (name: string, durationSecs: number) => string;
  readonly say: (line: string) => void;
  readonly signal: AbortSignal;
}

/** The first line uploads the plan, and the others show the answer. */
const uploadLines = (): readonly string[] => commandsUnder('Upload a plan to the bucket').split('\n');

/** Types the commands of the README, with the real Pulumi and gcloud and without tutti, and checks what they do. */
export class ReadmeUser {
  readonly stack: Stack;
  readonly #options: ReadmeOptions;
  #resultsBucket = '';
  /** The number of status records before the last upload. */
  #earlierRecords = 0;

  constructor(options: ReadmeOptions) {
    this.#options = options;
    this.stack = new Stack(options.machine.workspace, 'dev');
  }

  /** Creates the stack from the sample file, with these keys changed in it, and runs the plan "first" to its result. */
  async launch(changes: Readonly<Record<string, unknown>> = {}): Promise<StackOutputs> {
    const { world, planOf, say } = this.#options;
    const file = join(world.sandbox.workspace.folder, 'sample-stack.yaml');
    const sample = parseDocument(readFileSync(file, 'utf8'));
    for (const [key, value] of Object.entries(changes)) sample.setIn(['config', key], value);
    // The file is a link into the checkout.
    rmSync(file);
    writeFileSync(file, String(sample));
    this.#writePlan(planOf('first', 3));
    const up = this.#type(commandsUnder('Launch a test with Pulumi'), world.sandbox.directory);
    const printed = await UserMachine.outputOf(up, [0, 1, 255]);
    assert.match(printed + up.output.stderr, /started: /);
    assert.doesNotMatch(printed, /could not check/);
    const all = await this.stack.outputs();
    // A busy machine may send its load late, which rightly fails the update.
    assert.ok([0, 120, 121].includes(all.exitCode as number), printed);
    assert.equal((await up.ended) === 0, all.exitCode === 0, printed);
    const outputs = outputsSchema.parse(all);
    this.#resultsBucket = bucketOf(outputs.results);
    say(`pulumi up: ended with the verdict ${all.verdict as string}`);
    await this.result('first', 'completed');
    const { verdict, reports = [] } = await this.#record('ended');
    assert.deepEqual([all.verdict, (all.reports as string[]).toSorted()], [verdict, reports.toSorted()]);
    await this.stack.unset('tutti:wait');
    return outputs;
  }

  async uploadTypo(): Promise<void> {
    const text = this.#options.planOf('typo', 3).replace('target:', 'traget:');
    const line = text.split('\n').findIndex((one) => one.includes('traget')) + 1;
    await this.#upload(text);
    await this.#record('refused');
    const records = parse(await UserMachine.outputOf(this.#type(uploadLines().slice(1).join('\n')))) as StatusRecord[];
    assert.match(records.at(-1)!.message, new RegExp(`:${line}:\\d+.*traget.*target`));
    assert.equal(await this.#received('typo'), 0);
    this.#options.say('gcloud storage: a plan with a typo was refused, with its line and the remedy');
  }

  /** Copies a file beside the plan in the bucket. */
  async uploadFile(file: string): Promise<void> {
    await UserMachine.outputOf(this.#type(`gcloud storage cp '${file}' "$(dirname "$(pulumi stack output plan)")/"`));
  }

  /** Uploads a plan, and waits until the target receives its load. */
  async start(name: string, durationSecs: number): Promise<void> {
    await this.#upload(this.#options.planOf(name, durationSecs));
    await this.#record('started');
    await this.#until(`the load of ${name}`, async () => (await this.#received(name)) >= 20);
  }

  /** Starts a run, and stops it as the guide does. */
  async startAndStop(): Promise<void> {
    await this.start('stopped', untilStoppedSecs);
    await UserMachine.outputOf(this.#type(commandsUnder('Stop a run', { page: 'docs/guides/google-cloud.md' })));
    await this.#record('stopping');
    await this.result('stopped', 'stopped');
  }

  /** Starts a run, destroys the stack, and checks that the run has left its result. */
  async destroyDuringRun(): Promise<void> {
    await this.start('destroyed', untilStoppedSecs);
    const printed = await UserMachine.outputOf(this.#type(commandsUnder('Tear it down')));
    const log = printed.slice(printed.search(/^- time:/m));
    const records = parse(log) as StatusRecord[];
    const runsThat = (state: string): unknown =>
      new Set(records.filter((one) => one.state === state).map(({ run }) => run));
    assert.deepEqual(runsThat('ended'), runsThat('started'), `a run has no result:\n${log}`);
    await this.result('destroyed', 'stopped');
  }

  /** Waits for the result of the last upload, and compares it with the requests that the target has received. */
  async result(name: string, ended: 'completed' | 'stopped'): Promise<RunReport> {
    const { world, say } = this.#options;
    const { reports = [], message } = await this.#record('ended');
    assert.ok(reports.length > 0, message);
    const report = JSON.parse(await world.store.read(this.#resultsBucket, objectOf(reports[0]!).object)) as RunReport;
    const { run, books } = report;
    const received = await this.#received(name);
    const counts = `the target received ${received} requests of ${name}: ${JSON.stringify(books)}`;
    assert.deepEqual([run.planName, run.ended, books.balanced], [name, ended, true], `${message}; ${counts}`);
    // Unless a node or a request has failed, both limits are the same.
    assert.ok(books.answered > 0 && books.answered <= received && received <= books.fired + books.lost, counts);
    say(
      `result of "${name}": ${ended}; ${books.answered} answered, ${books.lost} lost; the target received ${received}`,
    );
    return report;
  }

  async #upload(text: string): Promise<void> {
    this.#earlierRecords = (await this.#recordNames()).length;
    this.#writePlan(text);
    await UserMachine.outputOf(this.#type(uploadLines()[0]!));
    // The file is also the stack's own plan, which a later `pulumi up` must find unchanged.
    this.#writePlan(this.#options.planOf('first', 3));
  }

  #writePlan(text: string): void {
    writeFileSync(join(this.#options.world.sandbox.directory, 'plan.yaml'), text);
  }

  #type(commands: string, folder?: string): Started {
    assert.doesNotMatch(commands, /\btutti /);
    return this.#options.machine.type(commands, folder);
  }

  async #recordNames(): Promise<readonly string[]> {
    return (await this.#options.world.store.list(this.#resultsBucket)).filter((name) => name.startsWith('status/'));
  }

  /** Waits for a record that is newer than the last upload. It does without gcloud, which takes seconds to start. */
  #record(state: StatusRecord['state']): Promise<StatusRecord> {
    return this.#until(`a record "${state}"`, async () => {
      const names = (await this.#recordNames()).slice(this.#earlierRecords);
      const texts = await Promise.all(names.map((name) => this.#options.world.store.read(this.#resultsBucket, name)));
      const found = texts.flatMap((text) => parse(text) as StatusRecord[]).find((one) => one.state === state);
      assert.ok(found !== undefined, `the new records are:\n${texts.join('')}`);
      return found;
    });
  }

  async #received(name: string): Promise<number> {
    const paths = Object.entries(await this.#options.world.seenByPath());
    return paths.reduce((sum, [path, count]) => sum + (path.startsWith(`/${name}`) ? count : 0), 0);
  }

  #until<Value>(what: string, ask: () => Promise<Value | false>): Promise<Value> {
    const { world, signal } = this.#options;
    const stopWhen = (): string | null =>
      signal.aborted ? 'was interrupted' : (world.machines.firstEnded() ?? world.cloudRun.firstEnded());
    return waitFor(what, timeoutMs, () => delay(500).then(ask), stopWhen);
  }
}
