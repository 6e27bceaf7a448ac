import type { PlanOverrides } from '../../load/editing.ts';
import type { OutputFlags } from '../output.ts';
import type { BaselineOptions } from '../results/baseline-option.ts';

/** The parsed options of `tutti kube run`. */
export interface KubeOptions extends PlanOverrides, BaselineOptions, OutputFlags {
  readonly nodes: number;
  readonly context?: string;
  readonly namespace?: string;
  /** In cores. */
  readonly cpu: number;
  readonly cpuLimit?: number;
  /** In MiB. */
  readonly memory?: number;
  readonly image?: string;
  readonly imagePullSecret?: string;
  readonly serviceAccount?: string;
  readonly label?: readonly string[];
  readonly annotation?: readonly string[];
  readonly toleration?: readonly string[];
  readonly nodeSelector?: readonly string[];
  readonly secret?: readonly string[];
  readonly env?: readonly string[];
  readonly setting?: readonly string[];
  readonly allowCode?: true;
  readonly name?: string;
  /** In milliseconds, like `ttl`. */
  readonly startTimeout: number;
  readonly ttl: number;
  readonly dryRun?: true;
  readonly open?: true;
  readonly history?: boolean;
}
