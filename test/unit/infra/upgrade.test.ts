import { describe, expect, it } from 'vitest';
import type { Machine } from '../../../infra/src/google/compute.ts';
import type { StackConfig } from '../../../infra/src/config/schema.ts';
import type { TestOutcome } from '../../../infra/src/describe-stack.ts';
import type { UpContext } from '../../../infra/src/plain-up/context.ts';
import { updateHooks } from '../../../infra/src/plain-up/hooks.ts';
import { loadStackPlan } from '../../../infra/src/plan-file.ts';
import { planCluster } from '../../../infra/src/plan/cluster-plan.ts';
import { poolNameOf } from '../../../infra/src/plan/pool-network.ts';
import { identityMetadata } from '../../../infra/src/plan/test-request.ts';
import { identityOf } from '../../../infra/src/plain-up/start-test.ts';
import { allOf, cloudRunConfig, config, machine } from '../../support/cloud/fake-context.ts';
import { ScriptedLeader } from '../../support/cloud/scripted-leader.ts';

const bucket = 'my-project-tutti-dev-config';

interface Update {
  readonly outcome: Partial<TestOutcome> | null;
  readonly printed: string;
  readonly failures: readonly string[];
  /** What it has done to machines. */
  readonly done: readonly string[];
}

/** A stack of 0.9.0 whose nodes answer each upload at once. */
class OldStack {
  readonly leader = new ScriptedLeader();
  readonly storage = this.leader.storage;
  machines: readonly Machine[];
  /** The rules by which the nodes run a plan. */
  rules = 5;
  runs = 0;
  readonly #config: StackConfig;
  #answered = '';
  #request = '';

  private constructor(changes: Partial<StackConfig>) {
    this.#config = { ...config, ...changes, plan: 'examples/minimal.yaml', wait: true };
    this.machines = planCluster(this.#config).nodes.map((node) => ({
      ...machine(this.#config.runtime.kind === 'gce' ? node.name : poolNameOf(node), 'zone-a'),
      isOutdated: true,
    }));
  }

  /** `hasRecords` is false for a stack of 0.5.0. */
  static async deployed(changes: Partial<StackConfig> = {}, hasRecords = true): Promise<OldStack> {
    const stack = new OldStack(changes);
    const { text } = (await loadStackPlan(stack.#config))!;
    stack.storage.put(bucket, 'plan.yaml', text, { cacheControl: 'no-store' });
    if (hasRecords) stack.storage.put(bucket, 'plan.yaml.deployed/', '');
    stack.#answer(hasRecords);
    return stack;
  }

  /** Uploads a plan that the nodes leave unanswered. */
  upload(): void {
    this.#answered = this.storage.put(bucket, 'plan.yaml', 'another plan');
  }

  change(changes: Partial<Machine>): void {
    this.machines = this.machines.map((one) => ({ ...one, ...changes }));
  }

  roll(): void {
    this.leader.advance(60_000);
    this.change({ startedAt: this.storage.now });
    this.rules = 6;
  }

  async up(changes: Partial<StackConfig> = {}, { isPlain = true, isPreview = false } = {}): Promise<Update> {
    this.leader.advance(60_000);
    const given = { ...this.#config, ...changes };
    const deployed = (await loadStackPlan(given))!;
    const pause = (ms: number): Promise<void> => Promise.resolve((this.leader.advance(ms), this.#answer()));
    const { context, done, progress } = this.leader.context(
      {},
      {
        pause,
        compute: { machines: () => allOf(this.machines) },
        pools: { list: () => Promise.resolve(this.machines) },
      },
    );
    const failures: string[] = [];
    const up: UpContext = {
      ...context,
      isPreview,
      progress: context.printer.progress,
      warn: () => Promise.resolve(),
      status: () => undefined,
      fail: (message) => void failures.push(message),
      abort: (message) => Promise.reject(new Error(message)),
    };
    const hooks = updateHooks(up, given, deployed, isPlain);
    const place = await hooks.beforeChanges();
    if (!isPreview) this.machines = this.machines.map(({ isOutdated: _label, ...labelled }) => labelled);
    const request = {
      metadata: identityMetadata(identityOf(deployed, given)),
      cacheControl: place.cacheControl ?? null,
    };
    if (place.object !== 'plan.yaml' && this.#request !== JSON.stringify(request))
      this.storage.put(bucket, place.object, deployed.text, request);
    this.#request = JSON.stringify(request);
    const outcome = (await hooks.afterChanges('my-results', place.object)) as TestOutcome | null;
    return { outcome, printed: progress.join('\n'), failures, done };
  }

  #answer(hasRecords = true): void {
    const { generation } = this.storage.objects.get(`${bucket}/plan.yaml`)!;
    if (generation === this.#answered) return;
    this.#answered = generation;
    const [run, plan] = [`run-${++this.runs}`, `gs://${bucket}/plan.yaml#${generation}`];
    const nodes = planCluster(this.#config).nodes.map(({ region }) => region);
    const reports = [this.leader.result(run, plan, { rules: this.rules }, nodes)];
    if (hasRecords) this.leader.record('ended', { run, plan, exitCode: 0, reports });
  }
}

const changed = { triggers: ['v2'] };
const answeredBy = (run: string): object => ({ exitCode: 0, summary: expect.stringContaining(run) as unknown });
const advice = /^warning: 3 of 3 machines still run a release before 0\.10\.0.*tutti cloud roll --no-up$/m;

describe('pulumi up on a stack of an old release', () => {
  it('answers an unchanged test with the last result, and names roll until the machines have restarted', async () => {
    const stack = await OldStack.deployed();
    const { size } = stack.storage.objects;
    expect((await stack.up({}, { isPreview: true })).printed).toMatch(/^warning: .*tutti cloud roll/m);
    expect(stack.storage.objects.size).toBe(size);
    for (const isRolled of [false, false, true]) {
      if (isRolled) stack.roll();
      const { outcome, printed, failures, done } = await stack.up();
      expect(outcome).toMatchObject(answeredBy('run-1'));
      expect([advice.test(printed), failures, done, stack.runs]).toEqual([!isRolled, [], [], 1]);
    }
  });

  it.each([true, false])('with wait: %s, starts a changed test only after the restart', async (wait) => {
    const stack = await OldStack.deployed();
    const plan = await stack.storage.stat(bucket, 'plan.yaml');
    const { outcome, failures } = await stack.up({ ...changed, wait });
    expect(failures).toEqual([expect.stringMatching(/^cannot start the test: .*tutti cloud roll/)]);
    expect([outcome?.exitCode, await stack.storage.stat(bucket, 'plan.yaml')]).toEqual([wait ? 122 : undefined, plan]);
    stack.roll();
    expect((await stack.up(changed)).outcome).toMatchObject(answeredBy('run-2'));
  });

  it('lets tutti cloud roll go on after the update, and leaves a changed test to the next one', async () => {
    const stack = await OldStack.deployed();
    const plan = await stack.storage.stat(bucket, 'plan.yaml');
    const { failures } = await stack.up(changed, { isPlain: false });
    expect([failures, await stack.storage.stat(bucket, 'plan.yaml')]).toEqual([[], plan]);
  });

  it('does not wait for an earlier test that the old nodes have not answered', async () => {
    const stack = await OldStack.deployed();
    await stack.storage.removeAll('my-results', '');
    const { outcome, failures } = await stack.up();
    expect([outcome?.exitCode, stack.leader.nowMs]).toEqual([122, 60_000]);
    expect(failures).toEqual([expect.stringContaining('tutti cloud roll')]);
  });

  it('starts sleeping machines for a changed test, because they boot the new release', async () => {
    const stack = await OldStack.deployed();
    stack.change({ status: 'TERMINATED' });
    const { printed, failures, done } = await stack.up({ ...changed, wait: false });
    expect([printed.includes('cloud roll'), failures, done.length]).toEqual([false, [], 3]);
  });

  it.each([config, cloudRunConfig])('never passes a test that an old image has run on $runtime.kind', async (given) => {
    const stack = await OldStack.deployed(given);
    await stack.up();
    stack.roll();
    stack.rules = 5;
    for (const { outcome } of [await stack.up(changed), await stack.up(changed)])
      expect(outcome).toMatchObject({ exitCode: 122, summary: expect.stringContaining('does not count') as unknown });
  });

  it.each([
    ['0.5.0', config, true],
    ['0.5.0', cloudRunConfig, true],
    ['0.9.0 with nodes of 0.5.0', config, true],
    ['0.9.0', config, false],
    ['0.9.0', cloudRunConfig, false],
  ])('of %s cancels an undecided plan only if the nodes record no refusals (%#)', async (release, given, cancels) => {
    const stack = await OldStack.deployed(given, release === '0.9.0');
    if (release !== '0.5.0') stack.storage.put(bucket, 'plan.yaml.deployed/', '');
    stack.upload();
    expect((await stack.up()).outcome).toMatchObject(answeredBy('run-1'));
    expect(stack.storage.objects.get(`${bucket}/plan.yaml.stop`)?.text).toBe(cancels ? 'stop all\n' : undefined);
  });
});
