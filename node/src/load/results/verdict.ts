import { exitCodes, type ExitCode } from '../../lib/exit-codes.ts';
import type { UsageSoFar } from './node-usage.ts';
import { isOftenSaturated, processorReasons } from './processor-limit.ts';
import { formatCount, formatCounted } from './text/format.ts';
import type { IterationReport, NodeReport, RunReport, Verdict } from './report.ts';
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
  const limited = limitedReasons(judged);
  if (missing.length > 0) return { kind: 'degraded', reasons: [...missing, ...limited] };
  const isInFlight = judged.run.rules !== undefined && limited.every((reason) => reason.endsWith(inFlightCause));
  if (limited.length > 0)
    return { kind: 'generator-limited', reasons: limited, ...(isInFlight && { limitedBy: 'inFlight' }) };
  return { kind: judged.run.ended === null ? 'running' : 'valid', reasons: [] };
}

function abortReason({ ended }: RunReport['run']): string {
  return ended === 'stopped' ? 'it was stopped' : (ended ?? 'no reason given');
}

function limitedReasons(judged: VerdictInput): readonly string[] {
  const { books, late, localErrors, isStandalone = false, hasThinkTime } = judged;
  const nodes = judged.nodes.flatMap(({ node, usage }) =>
    usage === undefined ? [] : [{ name: isStandalone ? 'this machine' : `node ${node}`, usage: usage.total }],
  );
  const sumOf = (field: 'readLate' | 'shed' | 'waitedForSocket' | 'usersNotStarted'): number =>
    nodes.reduce((sum, { usage }) => sum + usage[field], 0);
  const [readLate, waited] = [sumOf('readLate'), sumOf('waitedForSocket')];
  const shed = Math.min(sumOf('shed'), books.dropped);
  const due = plannedOf(books);
  const isLate = late.requests > late.of * maxLateShare;
  const isReadLate = readLate > late.of * maxLateShare;
  const hasDropped = books.dropped > mayBeMissing(judged);
  // If the two causes exceed the limit together, at least one of them exceeds half of it.
  const isCause = (dropped: number): boolean => hasDropped && dropped > mayBeMissing(judged) / 2;
  const held = isHeldByOverload(judged) ? heldReasons(judged) : [];
  const notStarted = sumOf('usersNotStarted');
  const lacksUsers = notStarted * judged.run.durationMs > (books.plannedUserMs ?? Infinity) * maxLateShare;
  const fellBehind = (isLate && waited === 0) || isReadLate || isCause(shed) || held.length > 0 || lacksUsers;
  return [
    isLate &&
      `${ofAll(late.requests, late.of)} requests were sent more than ${lateAboveMs} ms after their planned start`,
    isReadLate &&
      `${ofAll(readLate, late.of)} responses may have waited more than ${lateAboveMs} ms for a busy generator to ` +
        'read them, so the target may be faster than the times say',
    localErrors.requests > localErrors.of * maxMissingShare &&
      `${ofAll(localErrors.requests, localErrors.of)} requests failed because a generating machine ran out of ` +
        'sockets, ports or memory (raise ulimit -n, or use more machines)',
    isCause(shed) && `${ofAll(shed, due)} planned iterations were dropped because the generators could not keep up`,
    isCause(books.dropped - shed) &&
      `${ofAll(books.dropped - shed, due)} planned iterations were dropped ${inFlightCause}`,
    lacksUsers && `${formatCounted(notStarted, 'user')} never started because the generators could not keep up`,
    ...held,
    (isLate || hasDropped) &&
      waited > 0 &&
      `${formatCounted(waited, 'request')} waited for a connection because a generating machine ran out of open ` +
        'files or ports (raise ulimit -n, set SOURCE_ADDRESSES, or use more generators or machines)',
    ...processorReasons({ nodes, fellBehind, isUnpaced: books.plannedUserMs !== null && !hasThinkTime }),
  ].filter((reason) => reason !== false);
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
