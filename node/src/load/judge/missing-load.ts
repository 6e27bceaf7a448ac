import { sumBy } from '../../lib/sum.ts';
import { clip } from '../../lib/text/clip.ts';
import { clockSpan, clockTime, formatCount, formatCounted, formatMs } from '../../lib/text/format-number.ts';
import { rulesOf } from '../result/compat/counting-rules.ts';
import type { Finding, RunReport } from '../result/schema/report.ts';
import { neverBeganReasons } from './chained-loads.ts';
import { unansweredText } from './findings/outages.ts';
import { lostTimeText } from '../figures/run.ts';
import { found } from './measurement-codes.ts';
import { isOftenSaturated } from './processor-limit.ts';
import {
  inOutages,
  inSeconds,
  maxMissingShare,
  mayBeMissing,
  ofAll,
  ofEachLoad,
  were,
  type JudgedLoad,
  type VerdictInput,
} from './verdict-input.ts';

/** Finds the parts of the load and of the measurements that are missing. */
export function missingLoad(judged: VerdictInput, loads: readonly JudgedLoad[]): readonly Finding[] {
  if (judged.neverBegan) return [found('run_aborted', abortReason(judged.run))];
  return [
    ...missingNodeReasons(judged),
    ...missingRegionReasons(judged),
    ...ofEachLoad(loads, missingIterationReasons),
    ...ofEachLoad(loads, neverBeganReasons),
  ];
}

function abortReason({ ended }: RunReport['run']): string {
  return ended === 'stopped' ? 'it was stopped' : (ended ?? 'no reason given');
}

/**
 * Returns whether overloaded machines are the reason that load did not start in time. That is the case without a
 * cluster, or if the cluster always had a majority and every node that missed load was overloaded.
 */
export function isHeldByOverload({ isStandalone = false, nodes, withoutMajority }: VerdictInput): boolean {
  const held = nodes.filter(({ books }) => books.notFired + books.heldUserMs > 0);
  const areOverloaded =
    held.length > 0 && held.every(({ usage }) => usage !== undefined && isOftenSaturated(usage.total));
  return isStandalone || (withoutMajority.length === 0 && areOverloaded);
}

/** Describes the load that could not start in time. */
export function heldReasons(judged: VerdictInput): readonly Finding[] {
  const { counts, withoutMajority, isStandalone = false } = judged;
  const why = isHeldByOverload(judged)
    ? `because ${isStandalone ? 'this machine was paused or' : 'these nodes were'} overloaded`
    : `because ${withoutMajority.length > 0 ? 'there was no majority, or because ' : ''}a node was out of contact or joined late`;
  const code = isHeldByOverload(judged) ? 'load_held_back' : 'load_not_started';
  const where = (count: 'notFired' | 'heldUserMs', written: (amount: number) => string): string =>
    isStandalone ? '' : byNode(judged, count, written);
  const reasons: Finding[] = [];
  if (counts.notFired > mayBeMissing(judged))
    reasons.push(
      found(
        code,
        `${formatCounted(counts.notFired, 'planned iteration')} did not start${where('notFired', formatCount)}, ${why}`,
        { iterations: counts.notFired },
      ),
    );
  if (counts.plannedUserMs !== null && counts.heldUserMs > counts.plannedUserMs * maxMissingShare) {
    const held = (ms: number): string => (ms < 100 ? formatMs(ms) : inSeconds(ms));
    reasons.push(
      found(
        code,
        `users were held back for ${held(counts.heldUserMs)} of their combined ${inSeconds(counts.plannedUserMs)}` +
          `${where('heldUserMs', held)}, ${why}`,
        { heldUserMs: counts.heldUserMs },
      ),
    );
  }
  return reasons;
}

function missingNodeReasons(judged: VerdictInput): readonly Finding[] {
  const { run, nodesFiring, outOfContact = [], nodes, withoutMajority } = judged;
  const reasons: Finding[] = [];
  if (run.incomplete) reasons.push(found('run_incomplete', `the end of the run is missing: ${abortReason(run)}`));
  else if (run.state === 'aborted') reasons.push(found('run_aborted', `the run was aborted: ${abortReason(run)}`));
  if (nodesFiring === 0)
    reasons.push(
      found('no_node_sending', 'no node is sending load: all nodes with a share of the load are disconnected'),
    );
  for (const { node, sinceMs } of nodesFiring === 0 ? [] : outOfContact)
    reasons.push(
      found(
        'node_out_of_contact',
        `contact with node ${node} was lost: its measurements end at ${clockTime(sinceMs)}`,
        { sinceMs },
        { subject: `node:${node}` },
      ),
    );
  reasons.push(...majorityReasons(run, withoutMajority));
  for (const { node, state, lost, inFlight } of nodes) {
    if (lost === null) continue;
    const { fromMs, toMs, arrivals } = lost;
    const figures = { inFlight, ...(arrivals !== null && { iterations: arrivals }) };
    const where = { subject: `node:${node}`, fromMs, toMs };
    if (toMs > fromMs || (arrivals ?? 0) > 0) {
      const planned = arrivals === null ? '' : ` (${formatCounted(arrivals, 'planned iteration')})`;
      const event = state === 'aborted' ? `node ${node}` : `node ${node} was lost`;
      reasons.push(found('node_lost', `${event}: ${lostTimeText(lost)}${planned}`, figures, where));
    } else if (inFlight > 0 && !run.incomplete) {
      reasons.push(
        found(
          'node_lost',
          `node ${node} was lost with ${formatCounted(inFlight, 'iteration')} in flight`,
          figures,
          where,
        ),
      );
    }
  }
  return reasons;
}

/** Other regions may have taken over its load, but the mix of distances sets the percentiles. */
function missingRegionReasons({ run, missingRegions = [] }: VerdictInput): readonly Finding[] {
  if (!rulesOf(run).failsByDefault) return [];
  const verb = run.ended === null ? 'has come' : 'came';
  return missingRegions.map((region) =>
    found('region_missing', `no load ${verb} from region ${clip(region)}`, {}, { subject: `region:${region}` }),
  );
}

function missingIterationReasons(judged: VerdictInput): readonly Finding[] {
  const { run, settled, counts, nodes, unsent = 0, withoutRow = 0 } = judged;
  const reasons: Finding[] = [];
  const byNodes = sumBy(nodes, ({ lost }) => lost?.arrivals ?? 0);
  const byGenerators = counts.lost - byNodes;
  if (byGenerators > 0) {
    const what = counts.planned === null ? 'user' : 'planned iteration';
    reasons.push(
      found(
        'generator_failed',
        `${formatCounted(byGenerators, what)} ${were(byGenerators)} lost when a generator failed`,
        counts.planned === null ? { users: byGenerators } : { iterations: byGenerators },
      ),
    );
  }
  if (!isHeldByOverload(judged)) reasons.push(...heldReasons(judged));
  // A virtual user waits for seconds before it gives up, so one failure stands for many iterations that it did not start.
  if (withoutRow > (counts.planned === null ? 0 : counts.fired * maxMissingShare)) {
    const text = `${ofAll(withoutRow, counts.fired)} iterations found no unused row of unique data; the errors of the step say which rows to add`;
    reasons.push(found('rows_used_up', text, { iterations: withoutRow, started: counts.fired }));
  } else if (unsent > counts.fired * maxMissingShare) {
    reasons.push(
      found(
        'iterations_unsent',
        `${ofAll(unsent, counts.fired)} iterations sent nothing, because their first request had a missing or invalid value ` +
          '(template_error); the errors of the step say which',
        { iterations: unsent, started: counts.fired },
      ),
    );
  }
  const inFlight = sumBy(nodes, (node) => (node.lost === null ? node.inFlight : 0));
  const givenUp = settled && !run.incomplete ? inFlight - (counts.cutShort ?? 0) : 0;
  if (givenUp > counts.fired * maxMissingShare) {
    const effect = !rulesOf(run).timesUnanswered
      ? 'their times are missing, so the percentiles look better than they should'
      : 'their open requests count with the time that they had waited';
    const { regions, count } = inOutages(judged, (node) => (node.lost === null ? node.inFlight : 0));
    const cause =
      count >= givenUp
        ? unansweredText(regions)
        : 'the target hangs, config.gracefulStop is too short, or their node was stopped';
    reasons.push(
      found(
        'iterations_unanswered',
        `${ofAll(givenUp, counts.fired)} iterations ${were(givenUp)} still unanswered when the run stopped waiting for them: ` +
          `${effect} (${cause})`,
        { iterations: givenUp, started: counts.fired },
      ),
    );
  }
  if (settled && !counts.balanced)
    reasons.push(
      found('counts_unbalanced', 'the iteration counts do not add up: this is a bug in tutti, please report it'),
    );
  return reasons;
}

/** The first few spans without a majority are enough to explain the problem. The JSON result lists them all. */
const maxSpansNamed = 3;

function majorityReasons(run: RunReport['run'], spans: RunReport['withoutMajority']): readonly Finding[] {
  const stoodMs = spans.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
  if (stoodMs <= run.durationMs * maxMissingShare) return [];
  const named = spans.slice(0, maxSpansNamed).map(({ agreedMs, fromMs, toMs, arrivals }) => {
    const planned =
      arrivals === null || arrivals === 0 ? '' : `, although ${formatCount(arrivals)} ${were(arrivals)} planned`;
    return found(
      'no_majority',
      `there was no leader with a majority of the nodes from ${clockSpan(agreedMs, toMs)}: ` +
        `no iterations could start from ${clockTime(fromMs)} on${planned}`,
      { times: 1, ...(arrivals !== null && { iterations: arrivals }) },
      { fromMs: Math.max(0, fromMs), toMs: Math.max(0, toMs) },
    );
  });
  const more = spans.length - named.length;
  return more > 0
    ? [...named, found('no_majority', `this happened ${formatCounted(more, 'more time')}`, { times: more })]
    : named;
}

/** Lists each node with this count, in descending order, and omits the nodes whose count is 0. */
function byNode({ nodes }: VerdictInput, count: 'notFired' | 'heldUserMs', format: (amount: number) => string): string {
  const sums = new Map<string, number>();
  for (const { node, books } of nodes) sums.set(node, (sums.get(node) ?? 0) + books[count]);
  const found = [...sums].filter(([, amount]) => amount > 0).sort(([, a], [, b]) => b - a);
  return ` (${found.map(([node, amount]) => `${node}: ${format(amount)}`).join(', ')})`;
}
