import assert from 'node:assert/strict';
import { followUpload } from '../../../infra/src/operations/follow-upload.ts';
import { uploadAndWake } from '../../../infra/src/cloud/commands/upload.ts';
import { followRun } from '../../../node/src/cli/cluster/follow-run.ts';
import { sleep } from '../../../node/src/lib/clock.ts';
import { TuttiError } from '../../../node/src/lib/errors.ts';
import { exitCodeOf } from '../../../node/src/load/judge/exit-code.ts';
import { settled, simulatedClient } from '../cluster-run/simulated-client.ts';
import { planText as simplePlan } from '../cluster-run/simulated-cluster.ts';
import type { Random } from '../world/random.ts';
import { buckets, planUrl } from './buckets.ts';
import { hasOtherLoad, type Request } from './checks.ts';
import { type Checkout, planText, type SimulatedStack, type UpOptions } from './stack.ts';

/** Runs the commands of a history, and notes what each has asked for and what it was told. */
export class Users {
  readonly stack: SimulatedStack;
  readonly requests: Request[] = [];
  readonly #random: Random;
  readonly #lines: [atMs: number, text: string][] = [];
  readonly #waiting = new Set<Promise<unknown>>();
  /** The stack's test, and how many disturbances there had been when it was asked for. */
  #test: { readonly identity: string; readonly request: Request; readonly disturbances: number } | null = null;
  /** The update that holds the lock of the stack. */
  #update: { readonly cancel: () => void } | null = null;
  disturbances = 0;
  #printed: readonly string[] = [];

  constructor(stack: SimulatedStack, random: Random) {
    this.stack = stack;
    this.#random = random;
  }

  /** Returns the output of the last update or upload. */
  printed(): string {
    return this.#printed.join('\n');
  }

  /** Waits for all commands to end. */
  async settle(): Promise<void> {
    assert.ok(
      await this.stack.sim.until(() => this.#waiting.size === 0, 3_000_000),
      'no outcome: a command never ended',
    );
  }

  story(): string {
    const records = this.stack
      .records()
      .map(
        ({ time, state, plan = '', run = '', message }) =>
          [Date.parse(time), `  ${state} ${plan} ${run} ${message.split('\n')[0]!}`] as const,
      );
    const lines = [...this.#lines, ...records].sort(([one], [other]) => one - other);
    return lines.map(([atMs, text]) => `${(atMs / 1_000).toFixed(1)} ${text.replaceAll(planUrl, '')}`).join('\n');
  }

  async up(changes: Partial<Checkout>, options: UpOptions): Promise<void> {
    const { stack } = this;
    if (this.#random.chance(0.5)) this.#update?.cancel();
    await stack.sim.until(() => this.#update === null, 3_000_000);
    this.say(`up ${JSON.stringify({ ...changes, ...options })}`);
    const checkout = { ...stack.checkout, ...changes };
    const identity = [checkout.revision, checkout.path, checkout.page, checkout.rate].join();
    let asked: Request | undefined;
    const onTest = (): void => {
      if (identity !== this.#test?.identity || options.replace) {
        const before = this.#test?.request;
        const isPlain = options.asReleased === true || (before?.isPlain === true && identity === this.#test?.identity);
        const changesLoad = before?.checkout?.revision === checkout.revision;
        const followsOtherLoad = this.requests.some(
          ({ checkout: other }) => other && (other.rate !== checkout.rate || other.regions !== checkout.regions),
        );
        // An earlier acceptance would give that test a second outcome.
        const run = before?.outcomes.find(hasOtherLoad)?.run;
        if (run !== undefined) stack.storage.put(buckets.config, `plan.yaml.accepted/${run}`, '');
        const request = this.#request('test', { site: 'staging', changesLoad, followsOtherLoad, isPlain, checkout });
        this.#test = { identity, request, disturbances: this.disturbances };
      }
      asked = this.#test.request;
    };
    const onPlan = (version: string): void => {
      this.say(`${asked?.name ?? 'nobody'} is ${version}`);
      asked?.versions.push(version);
    };
    // A failed update changes the service or the file under the test before it.
    if (options.fails) this.disturbances += 1;
    const update = stack.up(changes, { ...options, onTest, onPlan });
    this.#printed = update.lines;
    const done = this.track(
      update.outcome.then((outcome) => {
        this.#update = null;
        if (outcome === null || outcome === 'unknown' || options.onlyProgram) return;
        const { exitCode, reports, summary: text, verdict } = outcome;
        this.say(`up ends with ${exitCode}: ${text}`);
        assert.equal(identity, this.#test?.identity, 'wrong outcome: a preview shows the verdict of an earlier test');
        if (!options.preview)
          assert.equal(update.failures.length === 0, exitCode === 0, 'false pass: the update ignores its exit code');
        const run = /(run-.*)\.json/.exec(reports[0] ?? '')?.[1];
        const isUndisturbed = this.#test!.disturbances === this.disturbances;
        this.#test!.request.outcomes.push({
          kind: run === undefined ? verdict : 'result',
          exitCode,
          run,
          text,
          isUndisturbed,
        });
      }),
    );
    const cancel = (): void => {
      this.say('up is cancelled');
      update.cancel();
      this.#waiting.delete(done);
      this.#update = null;
    };
    this.#update = { cancel };
  }

  /** Uploads a plan as `gcloud storage cp` does. */
  copy(changes: Partial<Checkout> = {}): Request {
    const { checkout, storage } = this.stack;
    const request = this.#request('copy', { site: 'staging' });
    request.versions.push(
      `${planUrl}#${storage.put(buckets.config, 'plan.yaml', planText({ ...checkout, ...changes }))}`,
    );
    this.say(`${request.name} is ${request.versions[0]!}`);
    return request;
  }

  async upload(changes: Partial<Checkout>, { isViewer = false, waits = true } = {}): Promise<Request> {
    const { stack } = this;
    const isExplicit = this.#random.chance(0.25);
    const request = this.#request('upload', { site: isExplicit ? 'production' : 'staging' });
    const { context, lines } = stack.command((version) => request.versions.push(version), isViewer);
    this.#printed = lines;
    const deployed = await stack.load({ ...stack.checkout, ...changes }, {});
    const uploaded = await settled(
      stack.sim,
      uploadAndWake(context, stack.outputs(), deployed, isExplicit ? ['site'] : []),
      900_000,
    );
    this.say(`${request.name} is ${uploaded.submission} ${JSON.stringify(changes)}`);
    if (!waits) return request;
    const following = followUpload(context, { ...uploaded, timeoutMs: 600_000 });
    void this.track(
      following.then((outcome) => {
        const run = outcome.kind === 'result' ? outcome.report.run.id : undefined;
        request.outcomes.push({ ...outcome, run, text: outcome.kind === 'result' ? outcome.name : outcome.message });
      }),
    );
    return request;
  }

  /** Submits a plan as soon as the cluster is free, and waits for it. */
  async submit(): Promise<void> {
    const request = this.#request('submit', { site: '127' });
    const key = request.name.replace(' ', '-');
    request.versions.push(`key:${key}`);
    const client = simulatedClient(this.stack.sim, { patienceMs: 300_000 });
    const headers = { 'content-type': 'application/yaml', 'idempotency-key': key };
    for (let attempt = 0; attempt < 100; attempt++) {
      try {
        const { run_id: id } = await client.post<{ run_id: string }>('/config', headers, simplePlan(5, 3));
        const report = await followRun(client, id);
        return void request.outcomes.push({
          kind: 'result',
          exitCode: exitCodeOf(report),
          run: report.run.id,
          text: id,
        });
      } catch (thrown) {
        const { code, message } = TuttiError.from(thrown);
        if (code !== 'RUN_IN_PROGRESS') return void request.outcomes.push({ kind: code, exitCode: 1, text: message });
        await sleep(client.clock, 150);
      }
    }
    request.outcomes.push({ kind: 'refused', exitCode: 1, text: 'a run is in progress' });
  }

  #request(kind: string, wanted: Omit<Request, 'name' | 'versions' | 'outcomes'>): Request {
    this.requests.push({ ...wanted, name: `${kind} ${this.requests.length}`, versions: [], outcomes: [] });
    return this.requests.at(-1)!;
  }

  track(command: Promise<unknown>): Promise<unknown> {
    const done: Promise<unknown> = command
      .catch((error: unknown) => this.stack.sim.bugs.push(error))
      .finally(() => this.#waiting.delete(done));
    this.#waiting.add(done);
    return done;
  }

  say(text: string): void {
    this.#lines.push([this.stack.sim.world.nowMs, text]);
  }
}
