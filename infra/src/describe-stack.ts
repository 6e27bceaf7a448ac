import type { Output, Unwrap } from '@pulumi/pulumi';
import { statusFolder, stopNameOf } from '../../node/src/for-infra/nodes.ts';
import type { StackConfig } from './config/schema.ts';
import type { CloudRunOutputs, NodeOutputs, StackOutputs } from './outputs.ts';
import type { ClusterPlan } from './plan/cluster-plan.ts';
import { costOf } from './plan/cost.ts';
import type { Egress } from './plan/egress.ts';
import { sleepsWhenIdle } from './plan/runtime.ts';
import { fullSecretName, tokenSecretOf } from './plan/secrets.ts';
import { provisionsOf } from './plan-file.ts';

export interface NodeOutput extends Omit<NodeOutputs, 'zone' | 'internalIp' | 'externalIp'> {
  readonly zone: Output<string> | string;
  readonly internalIp: Output<string> | null;
  readonly externalIp: Output<string> | null;
}

/** What became of the stack's plan. These outputs exist only with tutti:wait. */
export interface TestOutcome {
  /** The verdict of the result, or why there is no result. */
  readonly verdict: string;
  readonly exitCode: number;
  readonly reports: string[];
  /** The report in a browser, or empty if there is none. */
  readonly link: string;
  /** One line with the outcome, the label and the run. */
  readonly summary: string;
}

/** The outputs that are known only once the resources exist. */
interface LateOutputs extends Omit<CreatedResources, 'egress' | 'outcome'> {
  readonly status: Output<string>;
  readonly stop: Output<string>;
  readonly verdict: Output<string | null>;
  readonly exitCode: Output<number | null>;
  readonly reports: Output<string[] | null>;
  /** Pulumi prints outputs in the order of their names, so these two end the screen. */
  readonly verdictLink: Output<string | null>;
  readonly verdictSummary: Output<string | null>;
}

/** Exported because the declarations of the package name it. */
export interface StackDescription extends Omit<StackOutputs, keyof LateOutputs>, LateOutputs {}

/**
 * The outputs of a stack (`pulumi stack output --json`). This does not compile unless they match the schema that `tutti
 * cloud` reads.
 */
export type Outputs = Unwrap<StackDescription> extends StackOutputs ? StackDescription : never;

export interface CreatedResources {
  readonly clusterNodes: Output<string> | string;
  readonly network: StackOutputs['network'];
  readonly plan: Output<string>;
  readonly results: Output<string>;
  readonly nodes: NodeOutput[];
  readonly cloudRun: Output<CloudRunOutputs> | null;
  readonly egress: Egress | null;
  readonly outcome: Output<TestOutcome | null>;
}

/** Builds the outputs of a stack from its plan and its resources. */
export function describeStack(
  config: StackConfig,
  cluster: ClusterPlan,
  { egress, outcome, ...made }: CreatedResources,
): Outputs {
  const { keepResults, keys, project, stack } = config;
  const { timings } = cluster;
  return {
    ...made,
    status: made.results.apply((bucket) => `${bucket}/${statusFolder}*`),
    stop: made.plan.apply(stopNameOf),
    profile: config.profile ?? null,
    uploadProfile: config.uploadProfile ?? null,
    project,
    stack,
    keepResults,
    keys,
    timings: { ...timings, central: [...timings.central] },
    cost: costOf(config, egress),
    ...provisionsOf(config),
    serviceAccount: config.serviceAccount ?? null,
    ...(sleepsWhenIdle(config.runtime) && { idleMinutes: config.runtime.idleMinutes }),
    strictBaseline: true,
    apiToken: keys === 'none' ? null : fullSecretName(project, tokenSecretOf(cluster)),
    next: nextCommand(config),
    verdict: outcome.apply((known) => known?.verdict ?? null),
    exitCode: outcome.apply((known) => known?.exitCode ?? null),
    reports: outcome.apply((known) => known?.reports ?? null),
    verdictLink: outcome.apply((known) => known?.link ?? null),
    verdictSummary: outcome.apply((known) => known?.summary ?? null),
  };
}

/**
 * Returns the command to run after `pulumi up`. With external keys it is `tutti cloud keys`, because no node starts
 * without its keys.
 */
function nextCommand({ keys, plan, stack }: StackConfig): string {
  const withKeys = plan === undefined ? 'upload PLAN --wait' : 'result --wait --test';
  return `tutti cloud ${keys === 'external' ? 'keys' : withKeys} --stack ${stack}`;
}
