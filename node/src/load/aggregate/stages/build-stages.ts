import { sum, sumBy } from '../../../lib/sum.ts';
import { countOf, mergeHistograms, percentilesOf } from '../../measure/histogram/log-histogram.ts';
import type { Span } from '../../measure/timeline/timeline.ts';
import { rulesOf } from '../../result/compat/counting-rules.ts';
import type { RunReport, StageReport } from '../../result/schema/report.ts';
import type { ReportInput } from '../report-input.ts';
import { backlogsIn, type Course, secondsIn, type Subject, within } from '../../judge/course/index.ts';
import { seriesOfLoad, slowShareOfFailures } from '../course-subjects.ts';
import { type PlannedStage, plannedStages } from './planned-stages.ts';
import { longWaitUs, portion, type SentSpan, sentSpans } from './sent-spans.ts';

/** A timeline has at most this many periods, so more stages would only repeat their figures. */
const maxStages = 600;
/** This share of other stages' requests is enough to decide a stage's p99. */
const maxForeignShare = 0.01;
/** A start is known to about half a period, which is over a tenth of a stage with fewer periods than this. */
const minPeriods = 5;
/**
 * The start of a backlog is known only to this much, so one that begins with a stage is not left by the stage before.
 */
const onsetMs = 1_000;
/** Iterations go on during a stage that plans no load, so such a stage needs a weight too. */
const leastAmount = 1e-6;

/**
 * Returns the figures for each stage of each load that is not constant, up to the second `until`. Runs that did not time
 * their unanswered requests have no stages, because a hang would look good.
 */
export function stagesOf(input: ReportInput, until: number, course: Course): Pick<RunReport, 'stages'> {
  const { loads = [], termsOfLoads = [], run, settled } = input;
  if (!rulesOf(run).timesUnanswered || until === 0) return {};
  const stages = termsOfLoads.flatMap((history, load) => {
    const { fromMs = 0, toMs = run.durationMs, schedule } = loads[load] ?? {};
    const time = { fromMs, toMs: settled ? toMs : Math.min(toMs, until * 1_000) };
    const planned = plannedStages(history, time, Math.ceil(maxStages / termsOfLoads.length));
    if (planned.length === 0) return [];
    const isOwn = ({ loads: [first, ...others] }: Subject): boolean => first === load && others.length === 0;
    const backlogs = backlogsIn(course).filter(({ subject, mayBeChance }) => isOwn(subject) && !mayBeChance);
    const leaves = planned.map((stage) =>
      backlogs.some(
        (each) =>
          (each.isCertain && each.fromMs + onsetMs < stage.toMs && stage.toMs <= each.drainedMs) ||
          (each.isLarge && each.toMs === stage.toMs),
      ),
    );
    const points = course.subjects.find(isOwn)?.points ?? [];
    return withFigures(planned, input, load, until).map((stage, at, all): StageReport => ({
      ...(loads.length > 1 && { load: schedule!.name }),
      ...stage,
      // A backlog holds back the later steps of journeys. They were offered all the same, as in the sentence on an
      // overload.
      ...(leaves[at] &&
        !stage.isBlended && {
          offeredPerSecond: Math.max(stage.offeredPerSecond, offeredIn(points, stage)),
        }),
      ...([all[at - 1], all[at + 1]].some(spillsOver) && { isBlended: true }),
      ...(leaves[at - 1] && { inheritsBacklog: true }),
      ...(leaves[at] && { leavesBacklog: true }),
    }));
  });
  return stages.length === 0 ? {} : { stages };
}

/** The points begin with the first request, which may come well after the start of the stage. */
function offeredIn(points: Subject['points'], stage: PlannedStage): number {
  const own = within(points, stage);
  const idleSeconds = Math.max(0, (points[0]?.fromMs ?? 0) - stage.fromMs) / 1_000;
  return Number((sumBy(own, ({ offered }) => offered) / (idleSeconds + secondsIn(own))).toFixed(3)) || 0;
}

/** The slow requests of a short stage can land a whole period away, where they decide the p99 of a neighbour. */
const spillsOver = (stage: StageReport | undefined): boolean =>
  stage?.isBlended === true && stage.periodMs > 1_000 && stage.response.p99 * 1_000 > longWaitUs;

function withFigures(
  stages: readonly PlannedStage[],
  input: ReportInput,
  load: number,
  until: number,
): readonly StageReport[] {
  const { timeline, nodes } = input;
  const isShown = ({ from }: Seconds): boolean => from < until;
  const lostSeconds = nodes.flatMap(({ lost, lastInterval }) => (lost ? [lastInterval + 1] : []));
  const gaps = [...nodes.flatMap((node) => (node.loads?.[load] ?? node).lost ?? []), ...input.withoutMajority];
  const spans = sentSpans(
    seriesOfLoad(input, load).filter(isShown),
    slowShareOfFailures(input, load) > 1 / 2,
    lostSeconds,
  );
  const iterations = (
    timeline.loads?.[load] ?? timeline.run.map(({ from, to, iterations: counts }) => ({ from, to, ...counts }))
  )
    .filter(isShown)
    .map((span) => ({ started: 0, dropped: 0, answered: 0, failed: 0, ...span }));
  const requestsPerIteration = Math.max(
    1,
    sumBy(spans, ({ sent }) => sent) /
      Math.max(
        1,
        sumBy(iterations, ({ started }) => started),
      ),
  );
  const [ofRequests, ofIterations] = [divide(spans, stages), divide(iterations, stages)];
  return stages.map((stage, at) => {
    const { fromMs, toMs } = stage;
    const parts = ofRequests[at]!;
    const during = parts.filter(({ span }) => span.from * 1_000 < toMs);
    const perSecond = (count: number, untilMs = toMs): number => Math.round((count * 1e6) / (untilMs - fromMs)) / 1_000;
    // A target goes on serving its backlog in the rest of the period in which the load ends.
    const isCut = at === stages.length - 1 && during.length > 1 && during.at(-1)!.span.to * 1_000 > toMs;
    const [served, servedUntilMs] = isCut ? [during.slice(0, -1), during.at(-1)!.span.from * 1_000] : [during, toMs];
    const times = (name: 'responseUs' | 'unansweredUs'): SentSpan[typeof name] =>
      mergeHistograms(parts.map(({ span, fromShare, toShare }) => portion(span[name], fromShare, toShare)));
    const [failed, dropped, unansweredUs] = [
      total(parts, 'failed'),
      total(ofIterations[at]!, 'dropped'),
      times('unansweredUs'),
    ];
    const failedIterations = total(ofIterations[at]!, 'failed');
    const ended = failedIterations + total(ofIterations[at]!, 'answered');
    const periodMs = 1_000 * Math.max(1, ...during.map(({ span }) => span.to - span.from));
    return {
      ...stage,
      offeredPerSecond: perSecond(total(during, 'sent') + dropped * requestsPerIteration),
      servedPerSecond: perSecond(total(served, 'succeeded'), servedUntilMs),
      requests: Math.max(failed, total(parts, 'sent')),
      failed,
      ...(ended > 0 && { iterations: ended, failedIterations }),
      dropped,
      response: percentilesOf(mergeHistograms([times('responseUs'), unansweredUs]), countOf(unansweredUs)),
      periodMs,
      ...(isBlended(stage, during, periodMs) && { isBlended: true }),
      ...(gaps.some((gap) => gap.fromMs < toMs && fromMs < gap.toMs) && { lacksMeasurements: true }),
    };
  });
}

type Seconds = Pick<Span, 'from' | 'to'>;

/** The part of a span that belongs to a stage. The whole span reaches from the share 0 to 1. */
interface Part<Each> {
  readonly span: Each;
  readonly fromShare: number;
  readonly toShare: number;
}

/** Stages share a span in proportion to the load that they plan in it. The last stage gets the spans after the load. */
function divide<Each extends Seconds>(
  spans: readonly Each[],
  stages: readonly PlannedStage[],
): readonly Part<Each>[][] {
  const parts = stages.map((): Part<Each>[] => []);
  let [first, last] = [0, 0];
  for (const span of spans) {
    while (first + 1 < stages.length && stages[first]!.toMs <= span.from * 1_000) first++;
    while (last + 1 < stages.length && stages[last]!.toMs < span.to * 1_000) last++;
    const weights = first === last ? [1] : stages.slice(first, last + 1).map((stage) => plannedIn(stage, span));
    const whole = sum(weights);
    let before = 0;
    for (const [at, weight] of weights.entries())
      parts[first + at]!.push({ span, fromShare: before / whole, toShare: (before += weight) / whole });
  }
  return parts;
}

function plannedIn({ fromMs, toMs, planned }: PlannedStage, span: Seconds): number {
  const [startMs, endMs] = [Math.max(fromMs, span.from * 1_000), Math.min(toMs, span.to * 1_000)];
  const { from = 1, to = 1 } = planned ?? {};
  const amount = from + ((to - from) * ((startMs + endMs) / 2 - fromMs)) / (toMs - fromMs);
  return Math.max(leastAmount, amount) * (endMs - startMs);
}

const total = <Name extends string>(
  parts: readonly Part<Readonly<Record<NoInfer<Name>, number>>>[],
  name: Name,
): number =>
  sumBy(parts, ({ span, fromShare, toShare }) => Math.round(span[name] * toShare) - Math.round(span[name] * fromShare));

function isBlended({ fromMs, toMs }: PlannedStage, parts: readonly Part<SentSpan>[], periodMs: number): boolean {
  const foreign = sumBy(
    parts,
    ({ span, fromShare, toShare }) => span.sent * (toShare - fromShare) * (1 - (toShare - fromShare)),
  );
  const isShort = toMs - fromMs < minPeriods * periodMs;
  return foreign > maxForeignShare * total(parts, 'sent') || (isShort && (periodMs > 1_000 || foreign > 0));
}
