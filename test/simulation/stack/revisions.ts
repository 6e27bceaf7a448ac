import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import type { TestOutcome } from '../../../infra/src/describe-stack.ts';
import { settled } from '../cluster-run/simulated-client.ts';
import { Random } from '../world/random.ts';
import { buckets } from './buckets.ts';
import { type Checkout, limitMs, SimulatedStack, type UpOptions } from './stack.ts';

const { config } = parse(readFileSync(new URL('../../../infra/sample-stack.yaml', import.meta.url), 'utf8')) as {
  readonly config: { readonly 'tutti:baseline': string; readonly 'tutti:strictBaseline': boolean };
};
/** The settings of the README's stack. */
const keys = { baseline: config['tutti:baseline'], strictBaseline: config['tutti:strictBaseline'] };
/** That of `planText`. */
const margin = 1.5;
/** Each is within the margin of its neighbours, and well outside the margin of all others. */
const responseTimes = [100, 135, 180, 245, 330, 445, 600, 830];
const revisionsInHistory = 14;

type Told = TestOutcome & { readonly printed: string; readonly sent: number };

/** Draws and checks a history of revisions. Returns the kinds of its events, or rejects with the problem and the story. */
export async function runRevisions(seed: number): Promise<readonly string[]> {
  const pipeline = new Pipeline(seed);
  try {
    for (let revision = 1; revision <= revisionsInHistory; revision++) await pipeline.release(revision);
    assert.deepEqual(pipeline.stack.sim.bugs, []);
    return pipeline.events;
  } catch (cause) {
    throw new Error(`seed ${seed}: ${(cause as Error).message}\n${pipeline.story.join('\n')}`, { cause });
  } finally {
    pipeline.stack.close();
  }
}

/** Deploys revisions whose true speed it knows, and works out from that alone what each update must say. */
class Pipeline {
  readonly stack: SimulatedStack;
  readonly events: string[] = [];
  readonly story: string[] = [];
  readonly #random: Random;
  #baseline: (Checkout & { readonly run: string; readonly isGone?: true }) | null = null;
  /** The last accepted revision, or the first that passed. */
  #origin: Checkout | null = null;

  constructor(seed: number) {
    this.stack = new SimulatedStack(seed);
    this.#random = new Random(seed, 'revisions');
  }

  async release(revision: number): Promise<void> {
    const random = this.#random;
    const level = responseTimes.indexOf(this.#baseline?.responseMs ?? 100) + random.pick([-2, 0, 0, 1, 1, 2, 3, 7]);
    const losesNode = revision > 1 && random.chance(0.2);
    const changes: Partial<Checkout> = {
      revision,
      keys,
      responseMs: responseTimes[Math.min(Math.max(0, level), responseTimes.length - 1)]!,
      rate: random.chance(0.15) ? random.pick([5, 7, 9]) : (this.#baseline?.rate ?? 5),
      seconds: losesNode ? 60 : random.pick([8, 8, 9, 12]),
      isBroken: this.#baseline !== null && random.chance(0.1),
      allowLost: random.chance(0.6) ? '60%' : undefined,
    };
    let told = await this.#up(changes, {}, losesNode);
    if (losesNode && changes.allowLost === undefined) {
      await this.#refuse(told, 'a lost node');
      told = await this.#repeat(told);
    } else if (losesNode) this.events.push(`lost a node: ${told.verdict} ${told.exitCode}`);
    told = await this.#judge(told);
    if (this.#baseline === null) return;
    if (random.chance(0.2)) await this.#cleanUp(told);
    if (random.chance(0.25)) await this.#updateFromOtherCheckout();
  }

  /** Checks the outcome of a new run, and sometimes accepts it. */
  async #judge(told: Told): Promise<Told> {
    const [{ checkout }, baseline] = [this.stack, this.#baseline];
    assert.ok(told.sent > 0 && told.printed.includes('starts a run, because'), 'no run: or it was not announced');
    if (checkout.responseMs >= limitMs) return this.#refuse(told, 'the fixed limit');
    const isComparable = baseline !== null && !baseline.isGone && baseline.rate === checkout.rate;
    const isSound = baseline === null || (isComparable && checkout.responseMs < baseline.responseMs * margin);
    assert.equal(told.exitCode, isSound ? 0 : 99, isSound ? 'needless failure' : 'false pass');
    assert.equal(told.printed.includes('NOT COMPARED'), baseline === null, 'wrong word on the first test');
    if (isComparable) this.#checkDrift(told);
    this.events.push(`${isComparable ? 'compared' : 'not compared'} ${told.exitCode}`);
    const record = /^to accept this run: .* gs:\/\/[^/]+\/(\S+)$/m.exec(told.printed)?.[1];
    assert.equal(record === undefined, isSound, 'stuck: no command to accept the run');
    const accepts = !isSound && !checkout.isBroken && this.#random.chance(isComparable ? 0.4 : 0.8);
    if (accepts) this.#accept(record!);
    // The next revision must see an acceptance even if no update has.
    if (this.#random.chance(0.6)) await this.#expectOld(accepts ? 0 : told.exitCode);
    if (accepts || baseline === null) this.#origin = checkout;
    if (accepts || (isSound && !checkout.isBroken)) this.#baseline = { ...checkout, run: runOf(told) };
    return accepts ? { ...told, exitCode: 0 } : told;
  }

  #checkDrift({ printed }: Told): void {
    const [, percent, label] = /^p95 is .*: (\S+) % against .*, (revision-\d+) /m.exec(printed) ?? [];
    const ratio = this.stack.checkout.responseMs / this.#origin!.responseMs;
    assert.equal(label, `revision-${this.#origin!.revision}`, 'wrong drift: against another run');
    assert.ok(Math.abs(1 + Number(percent) / 100 - ratio) < 0.02, `wrong drift: the ratio is ${ratio}`);
  }

  /** Somebody accepts a run that has failed for another reason than its baseline. */
  async #refuse(told: Told, reason: string): Promise<Told> {
    assert.ok(told.exitCode !== 0 && !told.printed.includes('to accept'), `false pass: in spite of ${reason}`);
    this.#accept(`plan.yaml.accepted/${runOf(told)}`);
    assert.match((await this.#expectOld(told.exitCode)).printed, /this run cannot be accepted/);
    this.events.push(`refused for ${reason} ${told.exitCode}`);
    return told;
  }

  #accept(record: string): void {
    this.story.push(`somebody writes ${record}`);
    this.stack.storage.put(buckets.config, record, 'somebody');
  }

  async #expectOld(exitCode: number): Promise<Told> {
    const { start } = this.stack.machines.asked;
    const told = await this.#up();
    assert.equal(told.exitCode, exitCode, told.exitCode === 0 ? 'false pass: of an old run' : 'stuck: with an old run');
    assert.deepEqual([told.sent, this.stack.machines.asked.start], [0, start], 'unasked load, or a needless start');
    assert.match(told.printed, /starts no new run[^]*OLD RESULT from 1970-01-01 \d\d:\d\d UTC/);
    assert.doesNotMatch(told.printed, /^(started:|waiting up to)/m);
    return told;
  }

  #repeat({ printed }: Told): Promise<Told> {
    assert.ok(
      printed.includes("pulumi up --replace '**tutti-dev-config-plan'"),
      'stuck: no command to repeat the test',
    );
    return this.#up({}, { replace: true });
  }

  async #cleanUp(last: Told): Promise<void> {
    const { machines, storage } = this.stack;
    const part = this.#random.pick(['/', '/status/', '.json', this.#baseline!.run]);
    this.story.push(`a clean-up deletes *${part}*`);
    if (this.#random.chance(0.5)) for (const machine of machines.all) machines.powerOff(machine);
    await this.stack.pass(120_000);
    for (const name of storage.objects.keys())
      if (name.startsWith(`${buckets.results}/`) && name.includes(part)) storage.objects.delete(name);
    const isKept = this.#hasResult(runOf(last));
    const told = await this.#expectOld(isKept ? last.exitCode : 122);
    if (isKept) return;
    this.events.push('result gone');
    await this.#judge(await this.#repeat(told));
  }

  #hasResult(run: string): boolean {
    return [...this.stack.storage.objects.keys()].some((name) => name.endsWith(`${run}.json`));
  }

  /** A colleague's stack file lacks the trigger and some keys. Then the pipeline's job is repeated. */
  async #updateFromOtherCheckout(): Promise<void> {
    const baseline = this.#random.pick([undefined, 'lastPassed']);
    await this.#up({ keys: { triggers: undefined, label: undefined, baseline } });
    this.events.push('other checkout');
    await this.#judge(await this.#up({ keys }));
  }

  async #up(changes: Partial<Checkout> = {}, options: UpOptions = {}, losesNode = false): Promise<Told> {
    const { stack } = this;
    const { length } = stack.hits;
    if (this.#baseline !== null && !this.#hasResult(this.#baseline.run))
      this.#baseline = { ...this.#baseline, isGone: true };
    const update = stack.up(changes, options);
    if (losesNode) {
      await stack.sim.until(() => stack.hits.length > length + 40 * stack.checkout.rate, 3_600_000);
      const id = this.#random.pick(stack.sim.cluster.listed);
      stack.kill(id);
      await stack.pass(8_000);
      stack.boot(id);
    }
    const outcome = (await settled(stack.sim, update.outcome, 7_200_000)) as TestOutcome;
    this.story.push(`up ${JSON.stringify({ ...changes, ...options, losesNode })}\n  ${outcome.summary}`);
    assert.equal(update.failures.length === 0, outcome.exitCode === 0, 'false pass: the update and its output differ');
    return { ...outcome, printed: [...update.lines, ...update.failures].join('\n'), sent: stack.hits.length - length };
  }
}

const runOf = ({ summary }: Told): string => /(run-[^ ]+)\)$/.exec(summary)![1]!;
