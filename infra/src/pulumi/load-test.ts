import type { Provider } from '@pulumi/gcp/provider.js';
import {
  all,
  ComponentResource,
  type ComponentResourceOptions,
  Config,
  mergeOptions,
  type Output,
  output,
  rootStackResource,
  RunError,
  unknown,
} from '@pulumi/pulumi';
import { CommandFailure } from '../../../node/src/for-infra/commands.ts';
import { StackConfigError } from '../config/parse.ts';
import { existingAccountNotes } from '../existing-account.ts';
import type { StackOutputs } from '../outputs.ts';
import { isPlainUp, upContext } from '../plain-up/context.ts';
import { updateHooks } from '../plain-up/hooks.ts';
import { errorHandling } from '../plain-up/on-error.ts';
import { assumedResponseBytes, describeNodeCost } from '../plan/cost.ts';
import { describeEgress } from '../plan/egress.ts';
import type { Runtime } from '../plan/runtime.ts';
import { deploy, type Deployment } from '../program.ts';
import type { LoadTestArgs } from '../args.ts';
import { readContent } from './content.ts';
import { configOf, defaultName, inTermsOfArguments, type ResolvedInputs, resolveInputs } from '../inputs.ts';
import { needsWait, onlyIfPassed } from './only-if-passed.ts';

/**
 * A cluster of tutti on Google Cloud, and the plan that it runs (docs/guides/pulumi-component.md). Wrong arguments fail
 * the update before the component changes any resource.
 */
export class LoadTest extends ComponentResource {
  /** With `wait`, the verdict of the result, or why there is no result. A `valid` run can still fail a threshold. */
  readonly verdict: Output<string | null>;
  /** With `wait`, the exit code of the test. Only 0 is a pass. */
  readonly exitCode: Output<number | null>;
  /** With `wait`, the gs:// URL of the HTML report or, if there is none, of the JSON result. */
  readonly report: Output<string | null>;
  /** With `wait`, the https:// link to that report, for users who may read its bucket. Empty without a result. */
  readonly verdictLink: Output<string | null>;
  /** With `wait`, one line with the outcome, the label and the run. */
  readonly verdictSummary: Output<string | null>;
  /** The addresses of the nodes' service accounts. For roles that the plan needs, use `grants`. */
  readonly accounts: Output<string[]>;
  /** The external addresses from which the load comes; empty if the nodes have none. */
  readonly addresses: Output<string[]>;
  /** The addresses of the machines in their network; empty on Cloud Run. */
  readonly internalAddresses: Output<string[]>;
  /** All outputs of a stack. If the program exports them as `tutti`, `tutti cloud` can operate the cluster. */
  readonly outputs: Output<StackOutputs>;
  /** Null in a preview that cannot tell which resources there are. @internal */
  readonly deployment: Promise<Deployment | null>;
  readonly #name: string;
  #passed: Output<true> | undefined;

  constructor(name: string, args: LoadTestArgs, options: ComponentResourceOptions = {}) {
    const { name: stack = defaultName(name), grants, ...keys } = args;
    const inputs = resolveInputs(keys);
    // The children get plain values, so this is what makes a destroy delete the nodes before their subnet or target.
    const dependsOn = inputs.then(({ sources }) => sources);
    super('tutti:index:LoadTest', name, {}, mergeOptions(options, { dependsOn }));
    this.#name = name;
    this.deployment = this.#declare(inputs, stack, grants).catch((error: unknown) => {
      // A RunError is shown without a stack trace, which would not help the user here.
      const isExpected = error instanceof StackConfigError || error instanceof CommandFailure;
      throw isExpected ? new RunError(this.reword(error.message)) : error;
    });
    // `initialize` reports a failure. Pulumi would repeat it for each rejected output, so these stay unresolved.
    const declared = this.deployment.catch(() => new Promise<never>(() => undefined));
    const later = <Value>(pick: (deployment: Deployment) => Output<Value>): Output<Value> =>
      output(declared.then((known) => (known === null ? unknown : pick(known)))) as unknown as Output<Value>;
    this.verdict = later(({ outputs }) => outputs.verdict);
    this.verdictLink = later(({ outputs }) => outputs.verdictLink);
    this.verdictSummary = later(({ outputs }) => outputs.verdictSummary);
    this.exitCode = later(({ outputs }) => outputs.exitCode);
    this.report = later(({ outputs }) =>
      outputs.reports.apply((urls) => urls?.find((url) => url.endsWith('.html')) ?? urls?.[0] ?? null),
    );
    this.accounts = later(({ sources }) => all(Object.values(sources.accounts)));
    this.addresses = later(({ sources }) => sources.addresses);
    this.internalAddresses = later(({ sources }) => sources.internalAddresses);
    this.outputs = later<StackOutputs>(({ outputs }) =>
      output({ ...outputs, next: 'tutti cloud status --cwd .', component: name }),
    );
  }

  /**
   * Resolves only if the test has passed, or its run was accepted. Otherwise the update fails, and a resource with an input
   * such as `test.passed.apply(() => image)` is neither changed nor deleted. Requires `wait`.
   */
  get passed(): Output<true> {
    return (this.#passed ??= onlyIfPassed(this, (message) => this.reword(message)));
  }

  /** Lets a resource that depends on this component wait for its children, which are declared late. @internal */
  protected override async initialize(): Promise<void> {
    // `super()` calls this before the fields are set.
    await Promise.resolve();
    await this.deployment;
  }

  /** Adapts a message, which names the keys of a stack. @internal */
  protected reword(message: string): string {
    return `LoadTest ${this.#name}: ${inTermsOfArguments(message)}`;
  }

  async #declare(
    inputs: Promise<ResolvedInputs>,
    stack: string,
    grants: LoadTestArgs['grants'],
  ): Promise<Deployment | null> {
    const context = upContext(this, (message) => this.reword(message));
    const { progress } = context;
    const provider = this.getProvider('gcp:storage/bucket:Bucket') as Provider | undefined;
    const project = provider === undefined ? new Config('gcp').get('project') : provider.project;
    const config = configOf(await inputs, (await resolveInputs({ project })).values.project, stack);
    if ('unknownKey' in config) {
      // An update would delete the resources that it does not declare.
      if (!context.isPreview)
        throw new StackConfigError([`${config.unknownKey}: is not known; create its resource first`]);
      progress(
        `${config.unknownKey} is not known yet, so this preview leaves out the resources of the test`,
        'warning',
      );
      return null;
    }
    if (this.#passed !== undefined && !config.wait) throw new StackConfigError([needsWait]);
    const { deployed, ...content } = await readContent(config, progress);
    if (isPlainUp() && deployed?.egress.caveats?.length) progress(describeEgress(deployed.egress));
    for (const note of existingAccountNotes(config, process.env)) progress(note);
    const hooks = updateHooks(context, config, deployed, isPlainUp());
    // `tutti cloud` repeats the whole update instead.
    const transformations = isPlainUp() ? await errorHandling(context, config) : [];
    // Up to 0.5.0, the children were at the top level of their stack.
    const children = { parent: this, aliases: [{ parent: rootStackResource }], transformations };
    const deployment = await deploy(config, { ...content, grants }, hooks, children);
    progress(costNote(deployment.outputs, config.runtime));
    return deployment;
  }
}

function costNote({ nodes, cost }: Deployment['outputs'], runtime: Runtime): string {
  const { egressOfPlan } = cost;
  return (
    `${describeNodeCost(nodes.length, runtime, cost)} ` +
    (egressOfPlan === null
      ? `Traffic to the target is extra: without a plan that sets a rate, expect up to ${cost.egressUsdPerHourAtOneGbitPerNode} USD an hour, for 1 Gbit/s from each node. `
      : `The plan sends ${egressOfPlan.gb === 0 ? 'less than 0.001' : `about ${egressOfPlan.gb}`} GB, which costs another ${egressOfPlan.usd} USD. `) +
    (cost.natUsdPerGb === 0
      ? ''
      : `Cloud NAT charges ${cost.natUsdPerGb} USD for each GB of responses too${egressOfPlan === null ? '' : `; this assumes ${assumedResponseBytes / 1000} kB for each`}. `) +
    'This program has not been tried on Google Cloud yet: see docs/reference/google-cloud.md.'
  );
}
