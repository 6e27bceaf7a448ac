import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import type { TestOutcome } from '../../../infra/src/describe-stack.ts';
import { rolloutProblem } from '../../../infra/src/pulumi/rollout.ts';
import { settled } from '../cluster-run/simulated-client.ts';
import { Random } from '../world/random.ts';
import { buckets } from './buckets.ts';
import { type Expectation, ExpectedGate } from './expected-gate.ts';
import type { Hit } from './nodes.ts';
import { type Checkout, limitMs, SimulatedStack, type UpOptions } from './stack.ts';

const { config } = parse(readFileSync(new URL('../../../infra/sample-stack.yaml', import.meta.url), 'utf8')) as {
  readonly config: { readonly 'tutti:baseline'?: string };
};
/** The settings of the README's stack, and those for a baseline of one run. */
const [readmeKeys, olderKeys] = [{ baseline: config['tutti:baseline'] }, { baseline: 'lastPassed' }];
/** That of `planText`. */
const margin = 1.5;
/** Each is within the margin of its neighbours, and well outside the margin of all others. */
const responseTimes = [100, 135, 180, 245, 330, 445, 600, 900];
const noise = 0.1;
const releasesInHistory = 18;

type Told = TestOutcome & { readonly printed: string; readonly hits: readonly Hit[] };

/** Draws and checks a history of revisions. Returns the kinds of its events, or rejects with the problem and the story. */
export async function runRevisions(seed: number): Promise<readonly string[]> {
  const pipeline = new Pipeline(seed);
  try {
    for (let number = 1; number <= releasesInHistory; number++) await pipeline.release(number);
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
  readonly #keys: Checkout['keys'];
  readonly #gate: ExpectedGate;
  /** The typical response time of each revision. */
  readonly #typicalMs = new Map<number, number>();
  #expected: Expectation;

  constructor(seed: number) {
    this.stack = new SimulatedStack(seed);
    this.#random = new Random(seed, 'revisions');
    this.#keys = seed % 4 === 0 ? olderKeys : readmeKeys;
    this.#gate = new ExpectedGate(this.#keys === readmeKeys, (run) => this.#hasResult(run));
    this.#expected = this.#gate.expect(this.stack.checkout);
  }

  async release(number: number): Promise<void> {
    const random = this.#random;
    const [newest] = this.#gate.line;
    if (newest !== undefined && random.chance(0.1)) return this.#failRollout(number);
    const revision = this.#drawRevision(number);
    const losesNode = number > 1 && random.chance(0.15);
    const rate = random.chance(0.1) ? random.pick([5, 7, 9]) : (newest?.checkout.rate ?? 5);
    const changes: Partial<Checkout> = {
      revision,
      keys: this.#keys,
      namesRevision: true,
      responseMs: this.#drawResponseMs(revision),
      rate,
      seconds: losesNode ? 60 : random.pick([8, 8, 9, 12]),
      isBroken: newest !== undefined && random.chance(0.1),
      allowLost: random.chance(0.6) ? '60%' : undefined,
    };
    let told = await this.#test(changes, {}, losesNode);
    if (losesNode && changes.allowLost === undefined) {
      await this.#refuse(told, 'a lost node');
      told = await this.#repeat(told);
    } else if (losesNode) this.events.push(`lost a node: ${told.verdict} ${told.exitCode}`);
    told = await this.#judge(told);
    if (this.#gate.line.length === 0) return;
    if (random.chance(0.12)) await this.#cleanUp(told);
    if (random.chance(0.15)) await this.#updateFromOtherCheckout();
  }

  /** Returns a new revision, or for a rollback one that has passed. */
  #drawRevision(number: number): number {
    const random = this.#random;
    const passed = this.#gate.passes.map(({ checkout }) => checkout.revision);
    const others = passed.filter((revision) => revision !== this.stack.checkout.revision);
    if (others.length > 0 && random.chance(0.25)) return random.pick(others);
    const level = responseTimes.indexOf(this.#typicalMs.get(this.#gate.line[0]?.checkout.revision ?? 0) ?? 100);
    const next = level + random.pick([-2, -1, 0, 0, 0, 0, 1, 1, 2, 3, 7]);
    this.#typicalMs.set(number, responseTimes[Math.min(Math.max(0, next), responseTimes.length - 1)]!);
    return number;
  }

  /** A run varies, and now and then something besides the revision slows it down. */
  #drawResponseMs(revision: number): number {
    const factor = this.#random.chance(0.08) ? 1.8 : this.#random.between(1 - noise, 1 + noise);
    return Math.round(this.#typicalMs.get(revision)! * factor);
  }

  /**
   * The new revision never becomes ready, so the first update fails (test/cloud/provider/gcp-run.ts). "Re-run job" then
   * finds nothing to change, and the example's program decides whether to go on.
   */
  async #failRollout(revision: number): Promise<void> {
    const image = `revision-${revision}`;
    const service = {
      name: 'shop',
      templates: [{ containers: [{ image }] }],
      latestCreatedRevision: `shop-${revision}`,
      latestReadyRevision: `shop-${this.stack.service.revision}`,
    };
    this.story.push(`the rollout of ${image} fails`);
    this.events.push('failed rollout');
    if (rolloutProblem(service, image) === null) await this.#test({ revision }, { keepsService: true });
  }

  /** Checks the outcome of a new run, and sometimes accepts it. */
  async #judge(told: Told): Promise<Told> {
    const [{ checkout }, expected] = [this.stack, this.#expected];
    const { kind, medianMs, runs } = expected;
    assert.ok(
      told.hits.length > 0 && told.printed.includes('starts a run, because'),
      'no run: or it was not announced',
    );
    // A histogram and a limit both round, so either outcome is right at the very limit.
    const isBelow = (ms: number, didPass: boolean): boolean =>
      Math.abs(checkout.responseMs / ms - 1) < 0.01 ? didPass : checkout.responseMs < ms;
    if (!isBelow(limitMs, told.exitCode === 0 || told.printed.includes('to accept')))
      return this.#refuse(told, 'the fixed limit');
    const isSound = kind === 'first' || (runs.length > 0 && isBelow(medianMs * margin, told.exitCode === 0));
    assert.equal(told.exitCode, isSound ? 0 : 99, isSound ? 'needless failure' : 'false pass');
    assert.equal(told.printed.includes('NOT COMPARED'), kind === 'first', 'wrong word on the first test');
    assert.equal(/^PASSED/m.test(told.printed), isSound, 'two outcomes');
    if (runs.length > 0) this.#checkBaseline(told, expected);
    this.events.push(`${kind} ${told.exitCode}`, `median of ${runs.length}`);
    const record = /^to accept this run: .* gs:\/\/[^/]+\/(\S+)$/m.exec(told.printed)?.[1];
    assert.equal(record === undefined, isSound, 'stuck: no command to accept the run');
    assert.doesNotMatch(told.printed, /--replace/, 'two next steps');
    const accepts = !isSound && !checkout.isBroken && this.#random.chance(runs.length > 0 ? 0.3 : 0.8);
    if (accepts) this.#accept(record!);
    // The next revision must see an acceptance even if no update has.
    if (this.#random.chance(0.6)) await this.#expectOld(accepts ? 0 : told.exitCode);
    const lacksRegion = isSound && !checkout.isBroken && this.#lacksRegion(told);
    if (accepts || (isSound && !checkout.isBroken))
      this.#gate.notePass({ checkout, run: runOf(told), lacksRegion }, expected, accepts);
    return accepts ? { ...told, exitCode: 0 } : told;
  }

  #checkBaseline({ printed }: Told, { runs }: Expectation): void {
    const named = /the baseline is .*/.exec(printed)?.[0].match(/run-[^ )]+/g);
    assert.deepEqual(
      named,
      runs.map(({ run }) => run),
      'wrong baseline',
    );
    const [, percent, label] = /^p95 is .*: (\S+) % against .*, (revision-\d+) /m.exec(printed) ?? [];
    const { origin } = runs[0]!;
    const ratio = this.stack.checkout.responseMs / origin.responseMs;
    assert.equal(label, `revision-${origin.revision}`, 'wrong drift: against another run');
    assert.ok(Math.abs((1 + Number(percent) / 100) / ratio - 1) < 0.04, `wrong drift: the ratio is ${ratio}`);
  }

  /** Checks what the update says of an absent region against the target's log, which shows it only to within some seconds. */
  #lacksRegion({ hits, printed }: Told): boolean {
    const [firstMs, lastMs] = [hits[0]!.atMs, hits.at(-1)!.atMs];
    const gapsMs = Object.values(Object.groupBy(hits, ({ region }) => region)).flatMap((own) =>
      [...own!.map(({ atMs }) => atMs), lastMs].map((atMs, at) => atMs - (own![at - 1]?.atMs ?? firstMs)),
    );
    const share = Math.max(...gapsMs) / (lastMs - firstMs);
    const isTold = printed.includes('does not become the baseline, because');
    const isLong = this.stack.checkout.seconds >= 60;
    assert.ok(
      isTold ? share > 0.1 : !isLong || share < 0.2,
      `wrong baseline: a region was silent for ${share} of the run`,
    );
    if (isTold) this.events.push('lacks a region');
    return isTold;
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
    assert.deepEqual(
      [told.hits.length, this.stack.machines.asked.start],
      [0, start],
      'unasked load, or a needless start',
    );
    assert.match(told.printed, /starts no new run[^]*OLD RESULT from 1970-01-01 \d\d:\d\d UTC/);
    assert.doesNotMatch(told.printed, /^(started:|waiting up to)/m);
    return told;
  }

  #repeat({ printed }: Told): Promise<Told> {
    assert.ok(
      printed.includes("repeat this update with --replace '**tutti-dev-config-plan'"),
      'stuck: no command to repeat the test',
    );
    return this.#test({}, { replace: true });
  }

  async #cleanUp(last: Told): Promise<void> {
    const { machines, storage } = this.stack;
    const part = this.#random.pick(['/', '/status/', '.json', this.#gate.line[0]!.run]);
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

  /** A colleague's checkout lacks the revision and the threshold on the baseline. Then the pipeline's job is repeated. */
  async #updateFromOtherCheckout(): Promise<void> {
    const baseline = this.#random.pick([undefined, 'lastPassed']);
    const threshold = 'metric: responseTime, expect: p99 < 9s';
    await this.#up({ keys: { revision: undefined, baseline }, threshold });
    this.#gate.noteTest(null);
    this.events.push('other checkout');
    await this.#judge(await this.#test({ keys: this.#keys, threshold: undefined }));
  }

  /** Runs an update that must start a test. A pass promotes its image. */
  async #test(changes: Partial<Checkout>, options: UpOptions = {}, losesNode = false): Promise<Told> {
    const checkout = { ...this.stack.checkout, ...changes };
    this.#expected = this.#gate.expect(checkout);
    this.#gate.noteTest(checkout.revision);
    const told = await this.#up(changes, options, losesNode);
    const isReached = told.hits.every(({ revision }) => revision === checkout.revision);
    assert.ok(isReached || told.exitCode !== 0, 'false pass: production gets an image that the test has not reached');
    return told;
  }

  async #up(changes: Partial<Checkout> = {}, options: UpOptions = {}, losesNode = false): Promise<Told> {
    const { stack } = this;
    const { length } = stack.hits;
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
    return { ...outcome, printed: [...update.lines, ...update.failures].join('\n'), hits: stack.hits.slice(length) };
  }
}

const runOf = ({ summary }: Told): string => /(run-[^ ]+)\)$/.exec(summary)![1]!;
