// Only types are imported, so that generators and the live page do not load zod.
import type { FlowNode } from './flow-node.ts';
import type { RequestSpec } from './kinds/kind.ts';
import type { Step } from './kinds/kinds.ts';
import type { StoredPlan } from './shape/plan-shape.ts';
import type { Warning } from './warning.ts';

export type { FlowNode, Step };
export type { Mask } from './mask.ts';

/**
 * A parsed and validated test configuration, with defaults filled in and durations in milliseconds. It is plain data,
 * because it crosses process boundaries by structured clone. Templates such as `${name}` are still text. Its keys are
 * declared in plan-shape.ts. This type differs from the stored form in its steps, and adds what is never stored.
 */
export interface Plan extends Omit<StoredPlan, 'scenarios' | 'setup' | 'teardown' | 'warnings' | 'warningCodes'> {
  readonly scenarios: readonly Scenario[];
  readonly setup?: Scenario;
  readonly teardown?: Scenario;
  readonly load: Load;
  readonly largeFiles?: readonly LargeFile[];
  readonly warnings?: readonly Warning[];
}

export type Baseline = NonNullable<Plan['baseline']>;
export type Fingerprint = NonNullable<Plan['fingerprint']>;

export interface Scenario extends Omit<StoredPlan['scenarios'][number], 'steps' | 'load' | FlowKey> {
  readonly steps: readonly Step[];
  readonly load?: Load;
  readonly flow?: readonly FlowNode[];
  readonly onStart?: readonly FlowNode[];
  readonly finally?: readonly FlowNode[];
  readonly onStop?: readonly FlowNode[];
}

export type FlowKey = 'onStart' | 'flow' | 'finally' | 'onStop';

type StoredLargeFile = NonNullable<StoredPlan['largeFiles']>[number];
export interface LargeFile extends StoredLargeFile {
  /** Its path on this machine. Only plans that are handed to generators have it. */
  readonly location?: string;
}

type WrittenLoad = StoredPlan['load'];
export type Load =
  | Exclude<WrittenLoad, { model: 'rps' }>
  | (Extract<WrittenLoad, { model: 'rps' }> & {
      /** All changes of the rate during the run, oldest first. */
      readonly changes?: readonly RateChange[];
    });

export interface RateChange {
  /** The run time from which the new rate applies. */
  readonly fromMs: number;
  readonly ratePerSecond: number;
  /** Applies to the run time, not to the time since the change. */
  readonly curve?: LoadCurve;
  /** The number of the first arrival at or after `fromMs`. */
  readonly firstIndex: number;
  /**
   * The number of arrivals that the earlier rates produce by `fromMs`, including a fraction of the next one. At most
   * the place of arrival `firstIndex` (schedule/arrivals.ts).
   */
  readonly base: number;
}

export type Auth = NonNullable<Plan['auth']>;

/** Lists the further fields of the request for a token. */
export const formOf = (auth: Auth | undefined): readonly Field[] => (auth?.type === 'oauth2' ? (auth.form ?? []) : []);
export type Group = NonNullable<Scenario['groups']>[number];
export type BodyFile = NonNullable<Plan['files']>[number];
export type DataTable = NonNullable<Plan['tables']>[number];
export type DataSet = NonNullable<Plan['sets']>[number];
export type DataFormat = Omit<NonNullable<DataTable['large']>, 'file'>;
export type LoadCurve = NonNullable<WrittenLoad['curve']>;
export type TimestampCurve = Extract<LoadCurve, { model: 'timestamps' }>;
export type LineCurve = Exclude<LoadCurve, TimestampCurve>;
export type CurvePoint = LineCurve['points'][number];
export type DataStrategy = NonNullable<Scenario['data']>['strategy'];
export type NameValue = RequestSpec['headers'][number];
export type Field = RequestSpec['queryParams'][number];
export type RequestContent = NonNullable<RequestSpec['content']>;
export type Part = Extract<RequestContent, { type: 'multipart' }>['parts'][number];
export type Extraction = Step['extract'][number];
export type Assertion = Step['assertions'][number];

/** A problem in a plan: its position, its cause and the remedy. Lines and columns start at 1. */
export interface PlanProblem {
  readonly line: number;
  readonly column: number;
  /** The path of the field, as in `scenarios[0].steps[1].request.method`. Empty for the document itself. */
  readonly field: string;
  readonly message: string;
  /** The place in an included file or a template. `line` and `column` are then those of the key that leads to it. */
  readonly included?: { readonly file: string; readonly line: number; readonly column: number };
  /** Marks the problems for which a client may have a remedy of its own. */
  readonly code?: 'missingFile';
}

export type PlanParseResult =
  | { readonly ok: true; readonly plan: Plan }
  | { readonly ok: false; readonly problems: readonly PlanProblem[] };
