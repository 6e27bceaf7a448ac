import type { Finding } from '../result/schema/report.ts';

const row = <Figure extends string = never>(
  effect: Finding['effect'],
  meaning: string,
  ...figures: Figure[]
): Row<NoInfer<Figure>> => ({ effect, meaning, figures });

interface Row<Figure> {
  readonly effect: Finding['effect'];
  readonly meaning: string;
  readonly figures: readonly Figure[];
}

/** The findings from which the verdict follows. docs/reference/findings.md is generated from this table. */
export const measurementCodes = {
  run_aborted: row('missing', 'The run was aborted, or stopped before its start.'),
  run_incomplete: row('missing', 'Nothing recorded the end of the run.'),
  no_node_sending: row('missing', 'All nodes with a share of the load are disconnected.'),
  node_out_of_contact: row('missing', 'The measurements of a node have stopped arriving.', 'sinceMs'),
  node_lost: row(
    'missing',
    'A node was lost, with planned iterations or with some in flight.',
    'iterations',
    'inFlight',
  ),
  region_missing: row('missing', 'A region that should have sent load sent none.'),
  no_majority: row('missing', 'No iterations could start, because there was no leader.', 'iterations', 'times'),
  generator_failed: row('missing', 'A generator failed, and its load was lost.', 'iterations', 'users'),
  load_not_started: row(
    'missing',
    'Load did not start, because a node was out of contact or late.',
    'iterations',
    'heldUserMs',
  ),
  load_never_began: row('missing', 'The run had no time left for a load with `afterScenario`.'),
  rows_used_up: row('missing', 'Iterations found no unused row of `unique` data.', 'iterations', 'started'),
  iterations_unsent: row(
    'missing',
    'Iterations sent nothing, because their first request had a missing or invalid value.',
    'iterations',
    'started',
  ),
  iterations_unanswered: row('missing', 'The run stopped waiting for iterations.', 'iterations', 'started'),
  counts_unbalanced: row('missing', 'The counts do not add up, which is a bug in tutti.'),

  dropped_by_target: row('limited', 'Slow responses filled the limit of iterations in flight.', 'dropped', 'planned'),
  dropped_by_pauses: row('limited', "The plan's own pauses filled that limit.", 'dropped', 'planned'),
  dropped_by_outage: row(
    'limited',
    'A region that got no responses filled its part of that limit.',
    'dropped',
    'planned',
  ),
  dropped_at_limit: row('limited', 'That limit was reached, and may simply be too low.', 'dropped', 'planned'),
  delayed_by_target: row(
    'limited',
    'Overdue responses held the connections, so requests waited for new ones. May be a note.',
    'late',
    'dropped',
  ),
  pacing_too_short: row('limited', "The plan's own pauses can be longer than its pacing.", 'overruns', 'started'),
  pacing_overrun: row('limited', 'Iterations took longer than their pacing.', 'overruns', 'started'),
  dropped_by_generators: row('limited', 'Generators that were behind dropped iterations.', 'dropped', 'planned'),
  sent_late: row('limited', 'Requests were sent late. A note if that changes no result.', 'late', 'requests'),
  read_late: row('limited', 'Responses may have been read late. A note if that changes no result.', 'late', 'requests'),
  load_held_back: row(
    'limited',
    'Load did not start, because its machine was paused or overloaded.',
    'iterations',
    'heldUserMs',
  ),
  users_not_started: row('limited', 'Busy generators never started some users.', 'users'),
  local_errors: row('limited', 'Requests failed on a generating machine.', 'failed', 'requests'),
  sockets_exhausted: row('limited', 'Requests waited, because a machine ran out of files or ports.', 'waited'),
  connecting_slow: row('limited', 'Generators could not open connections fast enough.', 'waited'),
  generator_blocked: row('limited', 'A generator stood still.', 'longestMs'),
  cpu_short: row('limited', 'Generators ran short of CPU.', 'saturatedShare', 'moreNodes'),
  cpu_throttled: row(
    'limited',
    "A container's CPU limit throttled a node. A note if it kept up.",
    'throttledShare',
    'limitCores',
    'moreNodes',
  ),
  reading_slow: row('limited', 'Assertions or extractions took much of the CPU time.', 'totalMs', 'costliestMs'),
  code_slow: row('limited', "The plan's code blocked the generators. A note if they kept up.", 'blockedMs', 'calls'),

  code_errors_uncaught: row('note', "The plan's code left errors uncaught outside a step.", 'errors'),
  waited_to_connect: row(
    'note',
    'Requests waited to connect while other connections of tutti were idle.',
    'waited',
    'idle',
  ),
  users_may_overlap: row('note', 'Users moved away from a node that could not be reached.', 'atMs'),
  stop_late: row('note', 'A stop did not reach some nodes in time.', 'nodes', 'untilMs'),
  load_shortened: row('note', 'The run ended before a load with `afterScenario` did.', 'lengthMs', 'plannedMs'),
};

export type MeasurementCode = keyof typeof measurementCodes;

/** Makes a finding about the whole run, with the usual effect of its code. The types allow only documented figures. */
export function found<Code extends MeasurementCode>(
  code: Code,
  text: string,
  figures: Partial<Record<(typeof measurementCodes)[Code]['figures'][number], number>> = {},
  more: Partial<Pick<Finding, 'subject' | 'effect' | 'fromMs' | 'toMs'>> = {},
): Finding {
  return {
    code,
    subject: 'run',
    effect: measurementCodes[code].effect,
    text,
    figures: figures as Finding['figures'],
    ...more,
  };
}
