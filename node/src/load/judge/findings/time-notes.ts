import { sumBy } from '../../../lib/sum.ts';
import type { RunReport, StepReport } from '../../result/schema/report.ts';
import { findingsOf } from '../../result/findings.ts';
import { hasCode } from '../blame.ts';
import { countsByKind } from '../../figures/steps.ts';
import { formatCounted } from '../../../lib/text/format-number.ts';
import { rulesOf } from '../../result/compat/counting-rules.ts';
import { inflatedRateNotes } from '../../result/compat/notes.ts';
import { isLowerBound, formatBound, splitNotBuilt } from '../../figures/times.ts';

/** Returns the notes to show next to the percentiles: which times are lower bounds, and which requests are left out. */
export function timeNotes(report: RunReport): readonly string[] {
  const unanswered = countsByKind(
    report,
    ({ response }) => response.unanswered ?? 0,
    (words) => words.unanswered,
  );
  const missing = missingTimes(report);
  const delayed = ownDelayNote(report);
  return [
    ...(delayed === null ? [] : [delayed]),
    ...(unanswered.length > 0 ? [`≥ is a lower bound: ${unanswered.join(', ')}.`] : []),
    ...(missing.length > 0 ? [`Not included in these times: ${missing.join(', ')}.`] : []),
    ...mixedTimeNotes(report),
    ...inflatedRateNotes(report),
  ];
}

/** Says that our delays raised p99 by more than a fifth and 10 ms, which can happen in a valid run. Otherwise null. */
export function ownDelayNote(report: RunReport): string | null {
  const { response, service, lateness } = report.totals;
  const matters = (addedMs: number, toMs: number): boolean => addedMs > Math.max(10, toMs / 5);
  const addedByLateSending = Math.min(response.p99 - service.p99, lateness.max);
  const isCertain = matters(addedByLateSending, service.p99);
  // A pause also delays the reading of responses, so it can raise the service time just as much.
  const addedByPauses = Math.min(lateness.p99, response.p99 - service.p50);
  if (!isCertain && !matters(addedByPauses, response.p99 - lateness.p99)) return null;
  // That finding has told the delays, and that the target caused them.
  if (findingsOf(report, 'measurement').some(hasCode('delayed_by_target'))) return null;
  const [from, to, late] = [service, response, lateness].map((times) =>
    formatBound(times.p99, isLowerBound(times, 'p99')),
  );
  return isCertain
    ? `Delays in tutti raised p99 from a service time of ${from!} to ${to!}.`
    : `Delays in tutti may have raised p99 by about ${late!}, in the service time too.`;
}

/** Messages that have already arrived take no time, so they can make a slow target look instant. */
function mixedTimeNotes({ totals }: RunReport): readonly string[] {
  const alone = totals.only?.requests?.response;
  if (alone === undefined || alone.count === 0 || alone.count === totals.response.count) return [];
  const times = (['p50', 'p99'] as const).map(
    (name) => `${name} ${formatBound(alone[name], isLowerBound(alone, name))}`,
  );
  return [`Totals include all steps. Requests alone: ${times.join(', ')}.`];
}

/** Counts the failures of a step that have no time. Successes without a time, such as sending a message, do not count. */
function untimedFailures(step: StepReport, { run }: RunReport): number {
  const { requests, failed, notBuilt = 0, response, outcomes, errors } = step;
  const untimedRequests = requests - response.count;
  const failuresWithoutTime = failed - notBuilt - (outcomes?.failed.count ?? 0);
  // The earliest rules counted a step that could not be built among the requests.
  const unbuiltRequests = rulesOf(run).timesUnanswered ? 0 : (errors.template_error ?? 0);
  return Math.min(untimedRequests, failuresWithoutTime) - unbuiltRequests;
}

function missingTimes(report: RunReport): readonly string[] {
  const { run, totals, books, nodes } = report;
  const notBuilt = totals.notBuilt === undefined ? (totals.errors.template_error ?? 0) : splitNotBuilt(report).notBuilt;
  // These iterations do not count against the target: their responses may have arrived after the node was lost.
  const lostNodes = nodes.filter(({ state }) => state === 'lost');
  const whenLost = sumBy(lostNodes, ({ books: { fired, answered, failed } }) => fired - answered - failed);
  // While the run is in progress, unanswered iterations are simply in flight.
  const lacksUnanswered = !rulesOf(run).timesUnanswered && run.ended !== null;
  const atEnd = lacksUnanswered ? books.unanswered - whenLost : 0;
  const parts = [
    [notBuilt, 'step', 'with a missing or invalid value'],
    [splitNotBuilt(report).calls, 'failed call', 'of code, counted in the row of a neighbouring step'],
    [atEnd, 'iteration', 'unanswered at the end'],
    [whenLost, 'iteration', 'in flight on a node that was lost'],
  ] as const;
  return [
    ...countsByKind(
      report,
      (step) => untimedFailures(step, report),
      ({ untimed }) => `that ${untimed}`,
    ),
    ...parts.filter(([count]) => count > 0).map(([count, noun, rest]) => `${formatCounted(count, noun)} ${rest}`),
  ];
}
