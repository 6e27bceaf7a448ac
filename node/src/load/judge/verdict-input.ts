import { sumBy } from '../../lib/sum.ts';
import { formatCount } from '../../lib/text/format-number.ts';
import type { ConnectWaits } from '../measure/connect-waits.ts';
import type { Histogram } from '../measure/histogram/histogram.ts';
import type { StepMeasurements } from '../measure/measurements.ts';
import type { NodeUsage, UsageSoFar } from '../measure/node-usage.ts';
import type { Extent } from '../plan/estimates.ts';
import type { Schedule } from '../plan/schedules.ts';
import type { Finding, IterationReport, NodeReport, Outage, RunReport } from '../result/schema/report.ts';
import type { JudgedThreshold } from './thresholds/judge.ts';
import { rulesOf } from '../result/compat/counting-rules.ts';
import { loadWords } from '../figures/names.ts';

/** If a smaller share of the requests is late, p99 still describes the target. Few people look beyond p99. */
export const maxLateShare = 0.01;
/**
 * The share of the planned arrivals, the users' time or the responses that may be missing. With a lower limit, a single
 * pause of the machine would make a good run degraded.
 */
export const maxMissingShare = 0.001;

/** A node that has sent load in the current run, and whose measurements have stopped arriving. */
interface OutOfContact {
  readonly node: string;
  readonly sinceMs: number;
}

/** The state of a run, as far as the verdict needs it. */
export interface RunState {
  readonly run: RunReport['run'];
  /** Whether the run has no cluster. */
  readonly isStandalone?: boolean;
  /** Whether all measurements have arrived. The counts must then add up. */
  readonly settled: boolean;
  /** Whether the run was aborted before its start. All planned iterations then count as not fired. */
  readonly neverBegan: boolean;
  /** The number of connected nodes that send load. Null if no run is in progress, or if the number is unknown. */
  readonly nodesFiring: number | null;
  /**
   * The nodes whose measurements have stopped arriving. What they lost is known only at the end of the run, but until
   * then the verdict must not be "valid".
   */
  readonly outOfContact?: readonly OutOfContact[];
  readonly withoutMajority: RunReport['withoutMajority'];
  /** The nodes that could not be reached when their users moved, so that these users may have run twice for a while. */
  readonly possibleOverlaps?: NonNullable<RunReport['possibleOverlaps']>;
  readonly lateStops?: NonNullable<RunReport['lateStops']>;
  readonly connectWaits?: ConnectWaits | undefined;
  readonly outages?: readonly Outage[];
}

/** The processor time of a part of a step that reads its responses. `name` fits into a sentence. */
export interface ReaderCost {
  readonly name: string;
  readonly ms: number;
  readonly responses: number;
}

export interface VerdictInput extends RunState, Pick<RunReport, 'code'> {
  readonly readers?: readonly ReaderCost[];
  /** Whether any virtual users have neither think time nor pacing. */
  readonly isUnpaced: boolean;
  /** How long an average iteration pauses. */
  readonly pausesMs?: Extent;
  /** The longest that an iteration could take without filling the limit in flight, when most were dropped. */
  readonly allowedMs?: number;
  readonly counts: IterationReport;
  readonly late: { readonly requests: number; readonly of: number };
  /** The measurements of all steps together. */
  readonly allSteps: StepMeasurements & { readonly resources?: StepMeasurements };
  /** The response times of all steps, including the wait times of requests that got no response. */
  readonly responseUs: Histogram;
  readonly thresholds: readonly JudgedThreshold[];
  /** Iterations whose first request could not be built. The target cannot have caused that. */
  readonly unsent?: number;
  /** How often an iteration found no unused row. */
  readonly withoutRow?: number;
  /** The regions that should have sent load, and sent none. */
  readonly missingRegions?: readonly string[];
  readonly nodes: readonly (Pick<NodeReport, 'node' | 'region' | 'state' | 'lost' | 'books'> & {
    readonly inFlight: number;
    readonly usage?: UsageSoFar;
  })[];
}

/** The input for one load: its counts, times and thresholds are its own, while the usage is that of the whole nodes. */
export interface JudgedLoad extends VerdictInput {
  /** Present if the run has other loads. */
  readonly name?: string;
  readonly scenarioNames?: readonly string[];
  /** The iterations that took longer than their pacing. */
  readonly overruns?: number;
  /** Zero if an expression gives the pacing. */
  readonly minPacingMs?: number;
  /** The times that the load got. Present if the run has completed. */
  readonly schedule?: Schedule;
}

/** Collects the findings of each load, and says which load they concern. */
export const ofEachLoad = (
  loads: readonly JudgedLoad[],
  find: (load: JudgedLoad) => readonly (Finding | false)[],
): readonly Finding[] =>
  loads.flatMap((load) =>
    find(load)
      .filter((each) => each !== false)
      .map((each) =>
        load.name === undefined
          ? each
          : {
              ...each,
              subject: `load:${load.name}`,
              text: `${loadWords(load.scenarioNames ?? [load.name])}: ${each.text}`,
            },
      ),
  );

export interface NamedUsage extends Pick<Finding, 'subject'> {
  /** How a sentence refers to the node, such as "node a". */
  readonly name: string;
  readonly usage: NodeUsage;
}

/** Returns the usage of each node that reports it. */
export function usagesOf(judged: VerdictInput): readonly NamedUsage[] {
  return judged.nodes.flatMap(({ node, usage }) =>
    usage === undefined
      ? []
      : [{ name: judged.isStandalone ? 'this machine' : `node ${node}`, subject: `node:${node}`, usage: usage.total }],
  );
}

export const sumOf = (judged: VerdictInput, field: keyof NodeUsage): number =>
  sumBy(usagesOf(judged), ({ usage }) => usage[field] ?? 0);

export const afterStall = (judged: VerdictInput, field: 'lateAfterStall' | 'shedAfterStall'): number =>
  rulesOf(judged.run).weighsDelays ? sumOf(judged, field) : 0;

export const longestLoopDelayMs = (judged: VerdictInput): number =>
  Math.max(0, ...usagesOf(judged).map(({ usage }) => usage.maxLoopDelayUs / 1_000));

/**
 * Returns whether the verdict should name a cause that dropped this many iterations. It names a cause that exceeds half
 * of the limit: drops have two causes, so at least one does if their total exceeds the limit.
 */
export function isCauseOfDrops(judged: VerdictInput, dropped: number): boolean {
  return judged.counts.dropped > mayBeMissing(judged) && dropped > mayBeMissing(judged) / 2;
}

/**
 * Returns how much of a count belongs to the regions that got no responses while others did, and names these regions.
 * The target is to blame only for the `rest`.
 */
export function inOutages(
  { nodes, outages = [] }: VerdictInput,
  countOf: (node: VerdictInput['nodes'][number]) => number,
): { readonly regions: readonly string[]; readonly count: number; readonly rest: number } {
  const cutOff = outages.filter(({ kind }) => kind === 'unanswered').map(({ region }) => region);
  const own = nodes.filter((node) => cutOff.includes(node.region) && countOf(node) > 0);
  const total = (some: typeof nodes): number => sumBy(some, (node) => countOf(node));
  return { regions: [...new Set(own.map(({ region }) => region))], count: total(own), rest: total(nodes) - total(own) };
}

export const ofAll = (part: number, whole: number): string => `${formatCount(part)} of ${formatCount(whole)}`;

export const inSeconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;

/** Returns the verb for a subject with this count. */
export const were = (count: number): string => (count === 1 ? 'was' : 'were');

/** Returns the number of planned iterations. A closed model plans none, so it gets the sum of its counts. */
export function plannedOf(counts: IterationReport): number {
  return counts.planned ?? counts.fired + counts.dropped + counts.notFired + counts.lost;
}

/** Returns how many planned iterations may be missing from a valid run. With a fixed number of iterations, none may. */
export function mayBeMissing({ run, counts }: VerdictInput): number {
  return run.plannedIterations === undefined ? plannedOf(counts) * maxMissingShare : 0;
}
