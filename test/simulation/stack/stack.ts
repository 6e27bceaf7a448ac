import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { CloudContext } from '../../../infra/src/cloud/command.ts';
import type { StackConfig } from '../../../infra/src/config/schema.ts';
import type { TestOutcome } from '../../../infra/src/describe-stack.ts';
import type { StackOutputs } from '../../../infra/src/outputs.ts';
import type { UpContext } from '../../../infra/src/plain-up/context.ts';
import type { WaitStatus } from '../../../infra/src/plain-up/display.ts';
import { updateHooks } from '../../../infra/src/plain-up/hooks.ts';
import { checkCloudPlan, type DeployedPlan, overridesOf, provisionsOf } from '../../../infra/src/plan-file.ts';
import { planCluster } from '../../../infra/src/plan/cluster-plan.ts';
import { identityMetadata, requestObject, type RequestPlace } from '../../../infra/src/plan/test-request.ts';
import { settingsOf } from '../../../infra/src/program.ts';
import { identityOf } from '../../../infra/src/plain-up/start-test.ts';
import { sleep } from '../../../node/src/lib/clock.ts';
import { applyOverrides, type PlanOverrides } from '../../../node/src/load/editing.ts';
import { checkPlanHere } from '../../../node/src/load/validate/check-plan.ts';
import { config as defaults, fakeContext } from '../../support/cloud/fake-context.ts';
import { stackOutputs } from '../../support/cloud/outputs.ts';
import { MachineClock } from '../cluster-run/world.ts';
import { buckets, planUrl } from './buckets.ts';
import { allRegions, StackNodes } from './nodes.ts';

export interface PlanChoice {
  readonly rate: number;
  readonly seconds: number;
  readonly path: string;
  /** The only row of pages.csv. */
  readonly page: string;
  /** Splits the threshold on the baseline. */
  readonly each?: 'region' | 'step' | undefined;
  readonly thinkTime?: string;
  readonly allowLost?: string | undefined;
  /** Replaces the threshold on the baseline. */
  readonly threshold?: string | undefined;
  /** Replaces the whole plan, and has no file. */
  readonly text?: string;
}

/** A response time above this fails every plan. */
export const limitMs = 800;

export const planText = ({
  rate,
  seconds,
  path,
  each,
  allowLost,
  thinkTime,
  isBroken,
  threshold = 'metric: responseTime, expect: p50 < baseline + 50%',
}: PlanChoice & Pick<Checkout, 'isBroken'>): string => `variables: { site: 'https://production.example' }
config: { baseUrl: '\${site}', duration: ${seconds}s${allowLost ? `, allowLost: ${allowLost}` : ''} }
load: { model: rps, target: ${rate} }
scenarios:
  - { name: visit, dataFile: { path: pages.csv }, steps: [{ name: page, request: { path: '/${path}/\${name}' }${thinkTime ? `, thinkTime: ${thinkTime}` : ''} }] }
thresholds:
  - { metric: responseTime, expect: p50 < ${limitMs}ms }
  - { ${threshold}${each ? `, each: ${each}` : ''} }
${isBroken ? '  - { metric: failedRequests, step: page, expect: share <= 100% }\n' : ''}`;

export const rowsOf = (page: string): string => `name\n${page}\n`;

/** What is in the user's repository. */
export interface Checkout extends PlanChoice {
  readonly revision: number;
  readonly responseMs: number;
  /** Whether at least half of its responses are errors. */
  readonly isBroken?: boolean;
  readonly regions: number;
  /** Whether it has tutti:revision instead of a trigger and a label. Default: if its baseline is `recent`. */
  readonly namesRevision?: boolean;
  readonly keys: Partial<StackConfig>;
}

export interface UpOptions {
  readonly preview?: boolean;
  /** Runs the program without changing a resource, as `refresh --run-program` and `destroy --run-program` do. */
  readonly onlyProgram?: boolean;
  readonly refresh?: boolean;
  readonly replace?: boolean;
  /** Also asks whether pools of Cloud Run should start. */
  readonly hasPools?: boolean;
  /** The update fails at a machine. */
  readonly fails?: boolean;
  /** The service goes on serving what it did, as after a failed rollout. */
  readonly keepsService?: boolean;
  /** Pulumi's provider uploads the plan, as in 0.6.0. */
  readonly asReleased?: boolean;
  /** How long a new machine takes to boot. */
  readonly bootMs?: number;
  /** Called when the update has reached its test, and then with each version of the plan that it writes. */
  readonly onTest?: () => void;
  readonly onPlan?: (version: string) => void;
}

export interface Update {
  readonly lines: string[];
  readonly statuses: WaitStatus[];
  readonly failures: string[];
  /** Never settles after `cancel`. */
  readonly outcome: Promise<TestOutcome | 'unknown' | null>;
  readonly cancel: () => void;
}

interface Command {
  readonly context: CloudContext & { readonly progress: (line: string) => void };
  readonly lines: string[];
  readonly cancel: () => void;
}

/** A stack whose updates run the real hooks of the program, around a model of what Pulumi does to objects and machines. */
export class SimulatedStack extends StackNodes {
  checkout: Checkout = {
    rate: 5,
    seconds: 20,
    path: 'shop',
    page: 'page-0',
    revision: 1,
    responseMs: 100,
    regions: 3,
    keys: {},
  };
  /** Pulumi's state: what it has last written for each resource. */
  readonly #state = new Map<
    string,
    { readonly object: string; readonly inputs: string; readonly generation: string }
  >();
  readonly #folder = mkdtempSync(join(tmpdir(), 'tutti-stack-'));

  close(): void {
    rmSync(this.#folder, { recursive: true });
  }

  outputs(): StackOutputs {
    const nodes = this.machines.all.map(({ id, name: instance }, at) => {
      const role = at < 3 ? ('voter' as const) : ('learner' as const);
      return { ...stackOutputs.nodes[0]!, id, instance, role, region: allRegions[at]! };
    });
    const idleMinutes = this.machines.hasWaker ? 1 : null;
    return { ...stackOutputs, plan: planUrl, results: `gs://${buckets.results}`, nodes, idleMinutes };
  }

  /** Gives Pulumi's state the request that an earlier release has left in the bucket. */
  async adoptRequest(): Promise<void> {
    const { cacheControl, generation, metadata } = (await this.storage.versions(buckets.config, requestObject)).at(-1)!;
    const text = await this.storage.read(buckets.config, requestObject);
    const inputs = JSON.stringify([requestObject, text, metadata, cacheControl]);
    this.#state.set('plan', { object: requestObject, inputs, generation });
  }

  /** Starts a command on a user's machine. */
  command(onPlan: (version: string) => void = () => undefined, isViewer = false): Command {
    const clock = new MachineClock(this.sim.world, 0, 0);
    const { context, progress: lines } = fakeContext({
      compute: this.machines.forCommand(clock, isViewer),
      unixMs: () => clock.nowMs(),
      nowMs: () => clock.nowMs(),
      pause: (ms) => sleep(clock, ms),
    });
    const storage = this.storage.forCommand(clock, onPlan);
    return {
      context: { ...context, storage, progress: context.printer.progress },
      lines,
      cancel: () => void (clock.gate = () => undefined),
    };
  }

  async load(choice: PlanChoice, overrides: PlanOverrides): Promise<DeployedPlan> {
    const folder = join(this.#folder, choice.page);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'pages.csv'), rowsOf(choice.page));
    const { text } = choice.text === undefined ? applyOverrides(planText(choice), overrides) : { text: choice.text };
    const files = choice.text === undefined ? { 'pages.csv': btoa(rowsOf(choice.page)) } : {};
    const loaded = {
      displayName: 'plan.yaml',
      text,
      files,
      folder,
      credentials: {},
      plan: await checkPlanHere(text, 'plan.yaml', files),
    };
    return checkCloudPlan(loaded, provisionsOf(defaults), allRegions, null);
  }

  up(changes: Partial<Checkout> = {}, options: UpOptions = {}): Update {
    const checkout = (this.checkout = { ...this.checkout, ...changes });
    const config: StackConfig = {
      ...defaults,
      plan: join(this.#folder, 'unread.yaml'),
      regions: allRegions.slice(0, checkout.regions),
      votingRegions: 3,
      variables: { site: 'https://staging.example' },
      uploadVariables: true,
      ...((checkout.namesRevision ?? checkout.keys.baseline === 'recent')
        ? { revision: `revision-${checkout.revision}` }
        : { triggers: [`trigger-${checkout.revision}`], label: `revision-${checkout.revision}` }),
      wait: true,
      ...checkout.keys,
    };
    const { context, lines, cancel } = this.command(options.onPlan);
    const update = { lines, cancel, statuses: [] as WaitStatus[], failures: [] as string[] };
    const up: UpContext = {
      ...context,
      isPreview: options.preview === true,
      status: (status) => void update.statuses.push(...(status ? [status] : [])),
      fail: (message) => void update.failures.push(message),
      warn: (message) => Promise.resolve(up.progress(message, 'warning')),
      abort: (message) => Promise.reject(new Error(message)),
    };
    return { ...update, outcome: this.#update(up, config, checkout, options) };
  }

  async #update(context: UpContext, config: StackConfig, checkout: Checkout, options: UpOptions): Update['outcome'] {
    const deployed = await this.load(checkout, overridesOf(config));
    const hooks = updateHooks(context, config, deployed, true);
    const place = options.asReleased ? plainly('plan.yaml') : await hooks.beforeChanges();
    if (options.hasPools) await hooks.beforePools();
    hooks.afterRequest?.(options.replace === true);
    if (options.preview || options.onlyProgram) return hooks.afterChanges(buckets.results, place.object);

    if (!options.keepsService) this.service = { revision: checkout.revision, responseMs: checkout.responseMs };
    this.sim.target.failedShare = checkout.isBroken ? 0.5 : 0;
    this.#apply('settings', plainly('plan.yaml.profiles/'), JSON.stringify(settingsOf(config, buckets.live)), options);
    for (const { location } of deployed.files)
      this.#apply('file', plainly('pages.csv'), readFileSync(location, 'utf8'), options);
    await context.pause(1_000);
    if (options.fails) return null;
    this.machines.hasWaker = 'idleMinutes' in config.runtime;
    const { nodes } = planCluster(config);
    for (let at = this.machines.all.length; at < checkout.regions; at++)
      this.machines.create(`n${at}`, nodes.find(({ region }) => region === allRegions[at])!.name, options.bootMs ?? 0);
    options.onTest?.();
    if (options.replace) this.#delete('plan');
    this.#apply('plan', place, deployed.text, options, identityMetadata(identityOf(deployed, config)));
    return hooks.afterChanges(buckets.results, place.object, (name) =>
      Promise.resolve(this.#apply('wake', plainly(name), '', options)),
    );
  }

  /** Writes an object if its inputs have changed, or if a refresh finds it overwritten or deleted. */
  #apply(
    resource: string,
    { object, ignoreChanges, cacheControl }: RequestPlace,
    text: string,
    options: UpOptions,
    metadata = {},
  ): void {
    const inputs = JSON.stringify([object, text, metadata, cacheControl ?? 'no-store']);
    const known = this.#state.get(resource);
    const live = this.storage.objects.get(`${buckets.config}/${object}`);
    const hasDrifted =
      live === undefined || (live.generation !== known?.generation && !ignoreChanges.includes('detectMd5hash'));
    if (known?.inputs === inputs && !(options.refresh && hasDrifted)) return;
    this.#delete(resource);
    const generation = this.storage.put(buckets.config, object, text, {
      metadata,
      cacheControl: cacheControl ?? 'no-store',
    });
    this.#state.set(resource, { object, inputs, generation });
    if (object === 'plan.yaml') options.onPlan?.(`${planUrl}#${generation}`);
  }

  #delete(resource: string): void {
    this.storage.objects.delete(`${buckets.config}/${this.#state.get(resource)?.object ?? ''}`);
    this.#state.delete(resource);
  }
}

const plainly = (object: string): RequestPlace => ({ object, ignoreChanges: [] });
