import { exitCodes, type ExitCode } from '../../lib/exit-codes.ts';
import type { Histogram } from '../measure/histogram/histogram.ts';
import { changesOutcome, changesPercentiles, type Delays, type JudgedThreshold } from './late-effect.ts';
import type { StepMeasurements } from '../measure/measurements.ts';
import type { NodeUsage, UsageSoFar } from '../measure/node-usage.ts';
import { phases } from '../measure/phases.ts';
import { isOftenSaturated, processorReasons } from './processor-limit.ts';
import { formatCount, formatCounted, formatMs } from '../../lib/text/format-number.ts';
import type { IterationReport, NodeReport, RunReport, Verdict } from '../result/schema/report.ts';
import { isTotalFailure } from './total-failure.ts';

/**
 * A request is late if it was sent this long after its planned start. On an idle machine, timers are about 1 ms late
 * (p99), so only an overloaded generator is this late.
 */
export const lateAboveMs = 100;
/**
 * Most people read no percentile above the 99th, and that still describes the target if fewer requests than this are
 * late.
 */
const maxLateShare = 0.01;
/** One pause of the machine exceeds `maxLateShare` in a short run. Up to this share, what counts is the effect. */
const maxHarmlessLateShare = 0.05;
/**
 * Applies to planned arrivals, to the users' time, and to responses. With a lower limit, a single pause of the machine
 * would make a good run degraded.
 */
const maxMissingShare = 0.001;

const inFlightCause =
  'because the maximum number was already in flight (the target responds too slowly for this rate, or workers is too low)';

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

/**
 * Judges whether the measurements describe the load that the plan asks for. Missing data takes precedence over late
 * data, but the verdict lists all reasons.
 */
export function verdictOf(judged: VerdictInput): Verdict {
  if (judged.neverBegan) return { kind: 'aborted', reasons: [abortReason(judged.run)] };
  const missing = missingReasons(judged);
  const delays = judgeDelays(judged);
  const own = limitedReasons(judged, delays);
  const limited = [...own, ...delays.stallReasons];
  const notes = delays.notes.length > 0 && { notes: delays.notes };
  if (missing.length > 0) return { kind: 'degraded', reasons: [...missing, ...limited], ...notes };
  if (limited.length === 0) return { kind: judged.run.ended === null ? 'running' : 'valid', reasons: [], ...notes };
  const isInFlight = judged.run.rules !== undefined && own.every((reason) => reason.endsWith(inFlightCause));
  const limitedBy = own.length === 0 ? 'stall' : isInFlight ? 'inFlight' : null;
  return { kind: 'generator-limited', reasons: limited, ...(limitedBy && { limitedBy }), ...notes };
}

function abortReason({ ended }: RunReport['run']): string {
  return ended === 'stopped' ? 'it was stopped' : (ended ?? 'no reason given');
}

/** A node also reports its last run after an upgrade, so runs by earlier rules are judged as they were then. */
const weighsDelays = ({ run }: VerdictInput): boolean => (run.rules ?? 1) >= 3;

/** Returns the usage of each node, with how a sentence refers to the node. */
function usagesOf(judged: VerdictInput): readonly { readonly name: string; readonly usage: NodeUsage }[] {
  return judged.nodes.flatMap(({ node, usage }) =>
    usage === undefined ? [] : [{ name: judged.isStandalone ? 'this machine' : `node ${node}`, usage: usage.total }],
  );
}

const sumOf = (judged: VerdictInput, field: keyof NodeUsage): number =>
  usagesOf(judged).reduce((sum, { usage }) => sum + (usage[field] ?? 0), 0);

const afterStall = (judged: VerdictInput, field: 'lateAfterStall' | 'shedAfterStall'): number =>
  weighsDelays(judged) ? sumOf(judged, field) : 0;

const longestLoopDelayMs = (judged: VerdictInput): number =>
  Math.max(0, ...usagesOf(judged).map(({ usage }) => usage.maxLoopDelayUs / 1_000));

/** If two causes of drops exceed the limit together, at least one of them exceeds half of it. */
function isCauseOfDrops(judged: VerdictInput, dropped: number): boolean {
  return judged.books.dropped > mayBeMissing(judged) && dropped > mayBeMissing(judged) / 2;
}

interface JudgedDelays {
  /** Whether requests were sent late, or responses read late, through the fault of the generators and to an effect. */
  readonly isLate: boolean;
  readonly isReadLate: boolean;
  readonly reasons: readonly string[];
  readonly stallReasons: readonly string[];
  readonly notes: readonly string[];
}

/** Sorts late requests and responses into those that a stall of the target caused, harmless ones, and the others. */
function judgeDelays(judged: VerdictInput): JudgedDelays {
  const { late, books, allSteps, thresholds } = judged;
  const [stallLate, stallShed] = [afterStall(judged, 'lateAfterStall'), afterStall(judged, 'shedAfterStall')];
  const [sent, read] = [Math.max(0, late.requests - stallLate), sumOf(judged, 'readLate')];
  const [isLate, isReadLate] = [sent > late.of * maxLateShare, read > late.of * maxLateShare];
  const latestMs = allSteps.latenessUs.max / 1_000;
  const own = { sent, read, longestMs: latestMs + (read > 0 ? longestLoopDelayMs(judged) + lateAboveMs : 0) };
  const decides = (delays: Delays): boolean => thresholds.some((each) => changesOutcome(delays, each));
  const texts = [
    isLate && `${ofAll(sent, late.of)} requests were sent more than ${lateAboveMs} ms after their planned start`,
    isReadLate &&
      `${ofAll(read, late.of)} responses may have waited more than ${lateAboveMs} ms for a busy generator to ` +
        'read them, so the target may be faster than the times say',
  ].filter((text) => text !== false);
  const isHarmless =
    weighsDelays(judged) &&
    texts.length > 0 &&
    Math.max(sent, read) <= Math.max(1, late.of * maxHarmlessLateShare) &&
    !changesPercentiles(own, judged.responseUs) &&
    !decides(own);
  const stallTexts = stallLate + stallShed > 0 ? [stallText(judged, stallLate, stallShed)] : [];
  const stallMatters =
    (stallShed > 0 && isCauseOfDrops(judged, Math.min(sumOf(judged, 'shed'), books.dropped))) ||
    (stallLate > late.of * maxLateShare && decides({ sent: stallLate, read: 0, longestMs: latestMs }));
  return {
    isLate: isLate && !isHarmless,
    isReadLate: isReadLate && !isHarmless,
    reasons: isHarmless ? [] : texts,
    stallReasons: stallMatters ? stallTexts : [],
    notes: [
      ...(isHarmless ? texts : []).map(
        (text) => `${text}; this changes no threshold's outcome, and p50 and p95 by at most 5 % or 1 ms`,
      ),
      ...(stallMatters ? [] : stallTexts),
    ],
  };
}

function stallText({ late, books, allSteps }: VerdictInput, lateRequests: number, shed: number): string {
  const effects = [
    lateRequests > 0 &&
      `${ofAll(lateRequests, late.of)} requests were sent up to ${formatMs(allSteps.latenessUs.max / 1_000)} late`,
    shed > 0 && `${ofAll(shed, plannedOf(books))} planned iterations were dropped`,
  ];
  return (
    'the target stalled first, so that each request needed a new connection, and these could not be opened as fast: ' +
    effects.filter((effect) => effect !== false).join(', and ')
  );
}

function limitedReasons(judged: VerdictInput, { isLate, isReadLate, reasons }: JudgedDelays): readonly string[] {
  const { books, localErrors, hasThinkTime } = judged;
  const nodes = usagesOf(judged).map(({ name, usage }) => {
    const excusedMs = weighsDelays(judged) ? (usage.saturatedAfterStallMs ?? 0) : 0;
    return { name, usage: { ...usage, saturatedMs: usage.saturatedMs - excusedMs } };
  });
  const waited = sumOf(judged, 'waitedForSocket');
  const allShed = Math.min(sumOf(judged, 'shed'), books.dropped);
  const shed = allShed - afterStall(judged, 'shedAfterStall');
  const due = plannedOf(books);
  const hasShed = isCauseOfDrops(judged, shed);
  const held = isHeldByOverload(judged) ? heldReasons(judged) : [];
  const notStarted = sumOf(judged, 'usersNotStarted');
  const lacksUsers = notStarted * judged.run.durationMs > (books.plannedUserMs ?? Infinity) * maxLateShare;
  const lacksSockets = (isLate || books.dropped > mayBeMissing(judged)) && waited > 0;
  const wasSlow = (isLate && waited === 0) || isReadLate || hasShed || lacksUsers;
  const processor = processorReasons({
    nodes,
    fellBehind: wasSlow || held.length > 0,
    isUnpaced: books.plannedUserMs !== null && !hasThinkTime,
  });
  return [
    ...reasons,
    localErrors.requests > localErrors.of * maxMissingShare &&
      `${ofAll(localErrors.requests, localErrors.of)} requests failed because a generating machine ran out of ` +
        'sockets, ports or memory (raise ulimit -n, or use more machines)',
    hasShed && `${ofAll(shed, due)} planned iterations were dropped because the generators could not keep up`,
    isCauseOfDrops(judged, books.dropped - allShed) &&
      `${ofAll(books.dropped - allShed, due)} planned iterations were dropped ${inFlightCause}`,
    lacksUsers && `${formatCounted(notStarted, 'user')} never started because the generators could not keep up`,
    ...held,
    lacksSockets &&
      `${formatCounted(waited, 'request')} waited for a connection because a generating machine ran out of open ` +
        'files or ports (raise ulimit -n, set SOURCE_ADDRESSES, or use more generators or machines)',
    ...processor,
    ...(wasSlow && processor.length === 0 && !lacksSockets && weighsDelays(judged) ? briefCauses(judged) : []),
  ].filter((reason) => reason !== false);
}

/** Says why generators fell behind that were never saturated for a whole second. The result is never empty. */
function briefCauses(judged: VerdictInput): readonly string[] {
  const { phasesUs, failedPhasesUs } = judged.allSteps;
  const blocked = [phasesUs, failedPhasesUs].reduce(
    (sum, us) => sum + (us[phases.indexOf('blocked')]?.toHistogram().countAbove(lateAboveMs * 1_000) ?? 0),
    0,
  );
  const pauseMs = longestLoopDelayMs(judged);
  const paused = usagesOf(judged).find(({ usage }) => usage.maxLoopDelayUs / 1_000 === pauseMs);
  const causes = [
    blocked > afterStall(judged, 'lateAfterStall') &&
      'requests needed new connections faster than a generator could open them (begin with a ramp, or add cores)',
    pauseMs > lateAboveMs / 2 &&
      `a generator on ${paused!.name} stood still for up to ${formatMs(pauseMs)}, because the machine was paused ` +
        'or busy with other programs, or because a request or a response took that long to process',
  ].filter((cause) => cause !== false);
  return causes.length > 0
    ? causes
    : ['for moments, the generators had more work than processor time (add cores, or spread the load more evenly)'];
}

const ofAll = (part: number, whole: number): string => `${formatCount(part)} of ${formatCount(whole)}`;

/**
 * Returns whether the machines themselves kept load from starting in time: there is no cluster, or it had a majority
 * throughout and each node that missed some was overloaded.
 */
function isHeldByOverload({ isStandalone = false, nodes, withoutMajority }: VerdictInput): boolean {
  const held = nodes.filter(({ books }) => books.notFired + books.heldUserMs > 0);
  const areOverloaded =
    held.length > 0 && held.every(({ usage }) => usage !== undefined && isOftenSaturated(usage.total));
  return isStandalone || (withoutMajority.length === 0 && areOverloaded);
}

/** Tells of load that could not start in time. */
function heldReasons(judged: VerdictInput): readonly string[] {
  const { books, nodes, withoutMajority, isStandalone = false } = judged;
  const why = isHeldByOverload(judged)
    ? `because ${isStandalone ? 'this machine was paused or' : 'these nodes were'} overloaded`
    : `because ${withoutMajority.length > 0 ? 'there was no majority, or because ' : ''}a node was out of contact or joined late`;
  const where = (count: 'notFired' | 'heldUserMs', written: (amount: number) => string): string =>
    isStandalone ? '' : ` (${byNode(nodes, (node) => node.books[count], written)})`;
  const reasons: string[] = [];
  if (books.notFired > mayBeMissing(judged))
    reasons.push(
      `${formatCount(books.notFired)} planned iterations did not start${where('notFired', formatCount)}, ${why}`,
    );
  if (books.plannedUserMs !== null && books.heldUserMs > books.plannedUserMs * maxMissingShare) {
    reasons.push(
      `users were held back for ${inSeconds(books.heldUserMs)} of their combined ${inSeconds(books.plannedUserMs)}` +
        `${where('heldUserMs', inSeconds)}, ${why}`,
    );
  }
  return reasons;
}

function missingReasons(judged: VerdictInput): readonly string[] {
  const { run, settled, nodesFiring, outOfContact = [], books, nodes, withoutMajority, unsent = 0 } = judged;
  const reasons: string[] = [];
  if (run.state === 'aborted') reasons.push(`the run was aborted: ${abortReason(run)}`);
  if (nodesFiring === 0) reasons.push('no node is sending load: all nodes that should are disconnected');
  for (const { node, sinceMs } of nodesFiring === 0 ? [] : outOfContact)
    reasons.push(`contact with node ${node} was lost: its measurements end at ${inSeconds(sinceMs)}`);
  reasons.push(...majorityReasons(run, withoutMajority));
  for (const { node, state, lost, inFlight } of nodes) {
    if (lost === null) continue;
    const { fromMs, toMs, arrivals } = lost;
    if (toMs > fromMs || (arrivals ?? 0) > 0) {
      const planned = arrivals === null ? '' : ` (${formatCount(arrivals)} planned iterations)`;
      const event = state === 'aborted' ? `node ${node}` : `node ${node} was lost`;
      reasons.push(`${event}: no measurements from ${inSeconds(fromMs)} to ${inSeconds(toMs)}${planned}`);
    } else if (inFlight > 0) {
      reasons.push(`node ${node} was lost with ${formatCounted(inFlight, 'iteration')} in flight`);
    }
  }
  const byNodes = nodes.reduce((sum, { lost }) => sum + (lost?.arrivals ?? 0), 0);
  if (books.lost > byNodes) {
    const what = books.planned === null ? 'users' : 'planned iterations';
    reasons.push(`${formatCount(books.lost - byNodes)} ${what} were lost when a generator failed`);
  }
  if (!isHeldByOverload(judged)) reasons.push(...heldReasons(judged));
  if (unsent > books.fired * maxMissingShare) {
    reasons.push(
      `${ofAll(unsent, books.fired)} iterations sent nothing, because their first request could not be built ` +
        '(template_error); `tutti try` shows why',
    );
  }
  const inFlight = nodes.reduce((sum, node) => sum + (node.lost === null ? node.inFlight : 0), 0);
  const givenUp = settled ? inFlight - (books.cutShort ?? 0) : 0;
  if (givenUp > books.fired * maxMissingShare) {
    const effect =
      run.rules === undefined
        ? 'their times are missing, so the percentiles look better than they should'
        : 'their open requests count with the time that they had waited';
    reasons.push(
      `${ofAll(givenUp, books.fired)} iterations were still unanswered when the time to finish them ran out: ` +
        `${effect} (the target hangs, config.gracefulStop is too short, or their node was stopped)`,
    );
  }
  if (settled && !books.balanced)
    reasons.push('the iteration counts do not add up: this is a bug in tutti, please report it');
  return reasons;
}

/** The first few are enough to explain the problem. The JSON result lists them all. */
const maxSpansNamed = 3;

function majorityReasons(run: RunReport['run'], spans: RunReport['withoutMajority']): readonly string[] {
  const stoodMs = spans.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
  if (stoodMs <= run.durationMs * maxMissingShare) return [];
  const named = spans.slice(0, maxSpansNamed).map(({ agreedMs, fromMs, toMs, arrivals }) => {
    const planned = arrivals === null ? '' : `, although ${formatCount(arrivals)} were planned`;
    return (
      `there was no leader with a majority of the nodes from ${inSeconds(agreedMs)} to ${inSeconds(toMs)} of the run: ` +
      `no iterations could start from ${inSeconds(fromMs)} on${planned}`
    );
  });
  const more = spans.length - named.length;
  return more > 0 ? [...named, `this happened ${formatCounted(more, 'more time')}`] : named;
}

/** Lists each node with its amount, in descending order, and omits nodes with an amount of 0. */
function byNode(
  nodes: VerdictInput['nodes'],
  of: (node: VerdictInput['nodes'][number]) => number,
  written: (amount: number) => string,
): string {
  const sums = new Map<string, number>();
  for (const node of nodes) sums.set(node.node, (sums.get(node.node) ?? 0) + of(node));
  const found = [...sums].filter(([, amount]) => amount > 0).sort(([, a], [, b]) => b - a);
  return found.map(([node, amount]) => `${node}: ${written(amount)}`).join(', ');
}

/**
 * Returns the number of planned iterations. A closed model plans none, so this is the number of iterations that it
 * accounted for.
 */
function plannedOf(books: IterationReport): number {
  return books.planned ?? books.fired + books.dropped + books.notFired + books.lost;
}

/** Returns how many planned iterations need not start in a valid run. A plan with a fixed number means all of them. */
function mayBeMissing({ run, books }: VerdictInput): number {
  return run.plannedIterations === undefined ? plannedOf(books) * maxMissingShare : 0;
}

function inSeconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}

/**
 * Returns the exit code of `tutti run` and `tutti submit --wait`. Failed requests are a finding, not a failure of the
 * tool, unless a threshold of the plan limits them or nearly nothing succeeded.
 */
export function exitCodeOf(
  report: Pick<RunReport, 'run' | 'verdict' | 'thresholds' | 'totals' | 'teardown'>,
): ExitCode {
  const { run, thresholds = [] } = report;
  // A run that a user stopped is incomplete on purpose, even if it was aborted before its start.
  if (run.ended === 'stopped' && !thresholds.some(({ stoppedRun }) => stoppedRun)) return exitCodes.stopped;
  if (run.state === 'aborted') return exitCodes.aborted;
  if (thresholds.some(({ passed }) => passed === false)) return exitCodes.thresholdsFailed;
  switch (report.verdict.kind) {
    case 'valid':
      if (isTotalFailure(report)) return exitCodes.thresholdsFailed;
      // The figures are valid, but the target may not have been cleaned up.
      return (report.teardown?.state ?? 'succeeded') === 'succeeded' ? exitCodes.ok : exitCodes.unexpected;
    case 'generator-limited':
      return exitCodes.generatorLimited;
    case 'degraded':
      // If no request could be built, the plan is at fault and not the nodes.
      return report.totals.requests === 0 && isTotalFailure(report) ? exitCodes.thresholdsFailed : exitCodes.nodesLost;
    case 'aborted':
      return exitCodes.aborted;
    // Commands do not exit while the run is in progress, so this is unexpected.
    case 'running':
      return exitCodes.unexpected;
  }
}
