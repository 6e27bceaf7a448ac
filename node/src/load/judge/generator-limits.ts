import { sumBy } from '../../lib/sum.ts';
import { formatCounted, formatMs } from '../../lib/text/format-number.ts';
import { connectWaitMs } from '../measure/connect-waits.ts';
import { phases } from '../measure/phases.ts';
import { shortageNames, shortages } from '../measure/shortages.ts';
import { lateAboveMs } from '../measure/usage.ts';
import { rulesOf } from '../result/compat/counting-rules.ts';
import type { Finding } from '../result/schema/report.ts';
import { judgeCode } from './code-limit.ts';
import { judgeDelays } from './delays.ts';
import { dropReasons } from './drops.ts';
import { found } from './measurement-codes.ts';
import { heldReasons, isHeldByOverload } from './missing-load.ts';
import { isOftenSaturated, processorReasons, throttlingNotes, wasOnlyPaused } from './processor-limit.ts';
import { readingReasons } from './reading-limit.ts';
import {
  afterStall,
  longestLoopDelayMs,
  maxLateShare,
  maxMissingShare,
  mayBeMissing,
  ofAll,
  ofEachLoad,
  sumOf,
  usagesOf,
  type JudgedLoad,
  type VerdictInput,
} from './verdict-input.ts';

/** Finds why the generators did not send the load as planned, and the delays that do not count against the run. */
export function generatorLimits(judged: VerdictInput, loads: readonly JudgedLoad[]): readonly Finding[] {
  const { isLate, isReadLate, reasons, stallReasons, notes } = judgeDelays(judged, loads);
  const ofCode = judgeCode(judged, isLate);
  const isCodeSlow = ofCode.some(({ effect }) => effect === 'limited');
  const { counts, allSteps, isUnpaced } = judged;
  const rows = [allSteps, allSteps.resources ?? []].flat();
  const localErrors = sumBy(rows, ({ errors }) => errors.get('local_error') ?? 0);
  const requests = sumBy(rows, (each) => each.requests);
  const nodes = usagesOf(judged).map(({ usage, ...node }) => {
    const excusedMs = rulesOf(judged.run).weighsDelays ? (usage.saturatedAfterStallMs ?? 0) : 0;
    return { ...node, usage: { ...usage, saturatedMs: usage.saturatedMs - excusedMs } };
  });
  const waited = sumOf(judged, 'waitedForSocket');
  const shed = ofEachLoad(loads, (load) => [dropReasons(judged, load).shed]);
  const overLimit = ofEachLoad(loads, (load) => {
    const { byOutage, byTarget } = dropReasons(judged, load);
    return [byOutage, byTarget];
  });
  const held = ofEachLoad(loads, (load) => (isHeldByOverload(load) ? heldReasons(load) : []));
  const notStarted = sumOf(judged, 'usersNotStarted');
  const lacksUsers = notStarted * judged.run.durationMs > (counts.plannedUserMs ?? Infinity) * maxLateShare;
  const lacksSockets = (isLate || loads.some((load) => load.counts.dropped > mayBeMissing(load))) && waited > 0;
  const wasSlow = (isLate && waited === 0 && !isCodeSlow) || isReadLate || shed.length > 0 || lacksUsers;
  const fellBehind = wasSlow || held.length > 0;
  const unpaused = nodes.filter(({ usage }) => !fellBehind || !wasOnlyPaused(usage, held.length > 0));
  const processor = processorReasons({ nodes: unpaused, fellBehind, isUnpaced });
  // Generators that got little of the processor while they were behind make all else slow, so that comes first.
  const isStarved = nodes.some(({ usage }) => isOftenSaturated(usage) && usage.cpuMs < usage.saturatedMs / 2);
  const reading = wasSlow || processor.length > 0 ? readingReasons(judged, processor.length > 0) : [];
  return [
    ...notes,
    ...(isStarved ? processor : []),
    ...ofCode,
    ...reading,
    ...reasons,
    localErrors > requests * maxMissingShare &&
      found('local_errors', `${ofAll(localErrors, requests)} requests failed ${localCause(judged)}`, {
        failed: localErrors,
        requests,
      }),
    ...shed,
    ...overLimit,
    ...ofEachLoad(loads, (load) => [overrunReason(load)]),
    lacksUsers &&
      found(
        'users_not_started',
        `${formatCounted(notStarted, 'user')} never started because the generators could not keep up`,
        { users: notStarted },
      ),
    ...held,
    lacksSockets &&
      found(
        'sockets_exhausted',
        `${formatCounted(waited, 'request')} waited for a connection because ${shortageText(judged) ?? unknownShortage}`,
        { waited },
      ),
    ...(isStarved ? [] : processor),
    ...(wasSlow && processor.length + reading.length === 0 && !lacksSockets && rulesOf(judged.run).weighsDelays
      ? briefCauses(judged, unpaused.length < nodes.length)
      : []),
    ...stallReasons,
    ...connectNotes(judged),
    ...(processor.length === 0 ? throttlingNotes(nodes) : []),
  ].filter((each) => each !== false);
}

function connectNotes(judged: VerdictInput): readonly Finding[] {
  const { waited: all = 0, idle = 0 } = judged.connectWaits ?? {};
  const silent = sumOf(judged, 'silentFirst');
  const waited = sumOf(judged, 'slowOnAccepted') > 0 ? all - silent : all;
  if (waited <= 0) return [];
  const what = silent > 0 ? 'to connect, or for the first byte on a new connection,' : 'to connect';
  const text =
    `${formatCounted(waited, 'request')} waited over ${formatMs(connectWaitMs)} ${what} while tutti held up to ` +
    `${formatCounted(idle, 'idle connection')}, so the target may limit its connections ` +
    '(to test it without idle ones, set config.connections to perRequest)';
  return [found('waited_to_connect', text, { waited, idle })];
}

/** Says which machines ran out of what, with the remedy for each resource. Null if no node has reported a shortage. */
function shortageText(judged: VerdictInput): string | null {
  const texts = shortageNames.flatMap((name) => {
    const [first, ...others] = usagesOf(judged).filter(({ usage }) => usage[name] !== undefined);
    if (first === undefined) return [];
    const more = others.length === 0 ? '' : ` and ${formatCounted(others.length, 'other node')}`;
    return `${first.name}${more} ran out of ${shortages[name].resource} (${shortages[name].remedy})`;
  });
  return texts.length === 0 ? null : texts.join(', and ');
}

/** The cause to give if no node reported what it ran out of. */
const unknownShortage =
  'a generating machine ran out of open files or ports (for files, raise ulimit -n; for ports, set SOURCE_ADDRESSES)';

/** Not every `local_error` is a shortage: a file may also have changed while it was being sent. */
function localCause(judged: VerdictInput): string {
  const shortage = shortageText(judged);
  const reason = judged.allSteps.errorReasons.get('local_error');
  if (shortage === null && reason !== undefined) return `on a generating machine: ${reason}`;
  return `because ${shortage ?? unknownShortage}`;
}

/** Says why generators fell behind although the processor was not their limit. A pause needs no further cause. */
function briefCauses(judged: VerdictInput, wasPaused: boolean): readonly Finding[] {
  const { phasesUs, failedPhasesUs } = judged.allSteps;
  const blocked = sumBy(
    [phasesUs, failedPhasesUs],
    (us) => us[phases.indexOf('blocked')]?.toHistogram().countAbove(lateAboveMs * 1_000) ?? 0,
  );
  const pauseMs = longestLoopDelayMs(judged);
  const paused = usagesOf(judged).find(({ usage }) => usage.maxLoopDelayUs / 1_000 === pauseMs);
  const causes = [
    !wasPaused &&
      blocked > afterStall(judged, 'lateAfterStall') &&
      found(
        'connecting_slow',
        'requests needed new connections faster than a generator could open them (begin with a ramp, or add cores)',
        { waited: blocked },
      ),
    pauseMs > lateAboveMs / 2 &&
      found(
        'generator_blocked',
        `a generator on ${paused!.name} was blocked for up to ${formatMs(pauseMs)}, because the machine was paused ` +
          'or busy with other programs, or because a request or a response took that long to process',
        { longestMs: pauseMs },
        { subject: paused!.subject },
      ),
  ].filter((cause) => cause !== false);
  return causes.length > 0 || wasPaused
    ? causes
    : [
        found(
          'cpu_short',
          'at times, the generators had more work than CPU time (add cores, or spread the load more evenly)',
        ),
      ];
}

/** Users that overrun their pacing start fewer iterations than the plan asks for. */
function overrunReason(load: JudgedLoad): Finding | false {
  const { run, counts, overruns = 0, minPacingMs = 0, pausesMs } = load;
  if (!rulesOf(run).failsByDefault || overruns <= counts.fired * maxLateShare) return false;
  const text = `${ofAll(overruns, counts.fired)} iterations took longer than the pacing`;
  const figures = { overruns, started: counts.fired };
  if (pausesMs === undefined || minPacingMs === 0 || pausesMs.most < minPacingMs)
    return found('pacing_overrun', `${text}, so the users fell behind their planned pace`, figures);
  const remedy = `the plan's own pauses take up to ${formatMs(pausesMs.most)}, so raise load.pacing above that`;
  return found('pacing_too_short', `${text}; ${remedy}`, figures);
}
