import { formatCount } from '../../lib/text/format-number.ts';
import type { Histogram } from '../measure/histogram/histogram.ts';
import type { StepMeasurements } from '../measure/measurements.ts';
import type { NodeUsage, UsageSoFar } from '../measure/node-usage.ts';
import type { IterationReport, NodeReport, RunReport } from '../result/schema/report.ts';
import type { JudgedThreshold } from './late-effect.ts';

/**
 * Most people read no percentile above the 99th, and that still describes the target if fewer requests than this are
 * late.
 */
export const maxLateShare = 0.01;
/**
 * Applies to planned arrivals, to the users' time, and to responses. With a lower limit, a single pause of the machine
 * would make a good run degraded.
 */
export const maxMissingShare = 0.001;

/** A node that has had a share of the load of a run in progress, and whose measurements have stopped arriving. */
export interface OutOfContact {
  readonly node: string;
  readonly sinceMs: number;
}

export interface VerdictInput {
  readonly run: RunReport['run'];
  readonly isStandalone?: boolean;
  readonly hasThinkTime: boolean;
  readonly settled: boolean;
  readonly neverBegan: boolean;
  readonly nodesFiring: number | null;
  readonly outOfContact?: readonly OutOfContact[];
  readonly books: IterationReport;
  readonly late: { readonly requests: number; readonly of: number };
  /** The measurements of all steps together. */
  readonly allSteps: StepMeasurements;
  /** Their response times, with the waits of the requests that got no answer. */
  readonly responseUs: Histogram;
  readonly thresholds: readonly JudgedThreshold[];
  /** Requests that failed because the generating machine lacked a resource. */
  readonly localErrors: { readonly requests: number; readonly of: number };
  /** Iterations whose first request could not be built. The target cannot have caused that. */
  readonly unsent?: number;
  readonly nodes: readonly (Pick<NodeReport, 'node' | 'state' | 'lost' | 'books'> & {
    readonly inFlight: number;
    readonly usage?: UsageSoFar;
  })[];
  readonly withoutMajority: RunReport['withoutMajority'];
}

/** A node also reports its last run after an upgrade, so runs by earlier rules are judged as they were then. */
export const weighsDelays = ({ run }: VerdictInput): boolean => (run.rules ?? 1) >= 3;

/** Returns the usage of each node, with how a sentence refers to the node. */
export function usagesOf(judged: VerdictInput): readonly { readonly name: string; readonly usage: NodeUsage }[] {
  return judged.nodes.flatMap(({ node, usage }) =>
    usage === undefined ? [] : [{ name: judged.isStandalone ? 'this machine' : `node ${node}`, usage: usage.total }],
  );
}

export const sumOf = (judged: VerdictInput, field: keyof NodeUsage): number =>
  usagesOf(judged).reduce((sum, { usage }) => sum + (usage[field] ?? 0), 0);

export const afterStall = (judged: VerdictInput, field: 'lateAfterStall' | 'shedAfterStall'): number =>
  weighsDelays(judged) ? sumOf(judged, field) : 0;

export const longestLoopDelayMs = (judged: VerdictInput): number =>
  Math.max(0, ...usagesOf(judged).map(({ usage }) => usage.maxLoopDelayUs / 1_000));

/** If two causes of drops exceed the limit together, at least one of them exceeds half of it. */
export function isCauseOfDrops(judged: VerdictInput, dropped: number): boolean {
  return judged.books.dropped > mayBeMissing(judged) && dropped > mayBeMissing(judged) / 2;
}

export const ofAll = (part: number, whole: number): string => `${formatCount(part)} of ${formatCount(whole)}`;

/**
 * Returns the number of planned iterations. A closed model plans none, so this is the number of iterations that it
 * accounted for.
 */
export function plannedOf(books: IterationReport): number {
  return books.planned ?? books.fired + books.dropped + books.notFired + books.lost;
}

/** Returns how many planned iterations need not start in a valid run. A plan with a fixed number means all of them. */
export function mayBeMissing({ run, books }: VerdictInput): number {
  return run.plannedIterations === undefined ? plannedOf(books) * maxMissingShare : 0;
}
