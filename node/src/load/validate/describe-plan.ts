import { formatCount, formatCounted, formatShare } from '../../lib/text/format-number.ts';
import { queryOf } from '../plan/monitoring.ts';
import { formatDurationMs } from '../../lib/text/units.ts';
import { describeLoad } from '../plan/describe-load.ts';
import { hasNoTimeLimit, meanPacingMs, regionShares, requestsOf, weightedMean, withFlow } from '../plan/estimates.ts';
import { iterationFlowOf, nodesOf, sequencesOf } from '../plan/flow.ts';
import { kindOf, loadsResources, needsReflection } from '../plan/steps.ts';
import type { Plan, Scenario } from '../plan/plan.ts';
import { hasChains, planOf, type Schedule, schedulesOf } from '../plan/schedules.ts';
import { describeThreshold } from '../plan/thresholds.ts';
import { arrivalsBefore } from '../schedule/arrivals.ts';
import { totalAt } from '../schedule/curve.ts';
import { maskQuery } from '../secrets/mask-query.ts';
import { PlanValueMask } from '../secrets/plan-value-mask.ts';
import { meanThinkMs } from './warnings/load-warnings.ts';

/** Describes the load of a plan and its length in a few words. */
export function describeLoadAndLength(plan: Plan): string {
  const schedules = schedulesOf(plan);
  const isOpenEnded = schedules.some(hasNoTimeLimit);
  if (hasChains(plan) && !isOpenEnded) {
    const isFixed = schedules.every(({ load }) => load.iterations === undefined);
    const seconds = Math.max(...schedules.map(({ endMs }) => endMs)) / 1000;
    return `${schedules.length} loads for ${isFixed ? `about ${seconds} s` : 'as long as their iterations take'}`;
  }
  if (schedules.length > 1)
    return `${schedules.length} loads for ${isOpenEnded ? 'as long as their iterations take' : `${plan.durationMs / 1000} s`}`;
  const { load, startMs, endMs } = schedules[0]!;
  const limits = [
    load.countedTable === undefined
      ? load.iterations !== undefined && formatCounted(load.iterations, 'iteration')
      : 'as many iterations as the setup finds rows',
    !isOpenEnded && `${(endMs - startMs) / 1000} s`,
  ];
  return `${describeLoad(plan)} for ${limits.filter(Boolean).join(' or ')}`;
}

/** Says how much load a run of the plan will send, and what cannot work. */
export function describePlan(plan: Plan): readonly Line[] {
  return [
    ...schedulesOf(plan).flatMap((each) => describeSchedule(plan, each)),
    ...describeExtras(plan),
    ...(plan.warnings ?? []).map(({ text }): Line => ['warning', text]),
  ];
}

function describeSchedule(plan: Plan, schedule: Schedule): readonly Line[] {
  const regions = [...regionShares(schedule)].map(([name, share]) => `${name} ${formatShare(share, 1)}`);
  const lines: Line[] = [['requests', expectedRequests(planOf(plan, schedule), schedule)]];
  if (regions.length > 0) lines.push(['regions', regions.join(', ')]);
  if (schedulesOf(plan).length === 1) return lines;
  return [
    ['load', `${schedule.name}: ${describeLoad(schedule)}`],
    ...lines.map(([label, text]): Line => ['', `  ${label}: ${text}`]),
  ];
}

/** `plan` has only the scenarios of this load. */
function expectedRequests(plan: Plan, schedule: Schedule): string {
  const { scenarios } = plan;
  const { isClosed, load, workers, startMs, endMs } = schedule;
  const least = weightedMean(plan, (each) => requestsOf(each).least);
  const most = weightedMean(plan, (each) => requestsOf(each).most);
  const isExact = new Set(scenarios.map((each) => JSON.stringify(requestsOf(each)))).size === 1;
  const isCached = scenarios.some(({ steps }) => steps.some(({ cacheMs }) => cacheMs !== undefined));
  if (load.countedTable !== undefined) return `${formatRange(least, most)} for each row that the setup finds`;
  const iterations = isClosed ? load.iterations : arrivalsBefore(load, endMs);
  if (iterations !== undefined) {
    const mayEndSooner = isClosed && !hasNoTimeLimit(schedule);
    const count =
      isCached || mayEndSooner
        ? `at most ${formatCount(iterations * most)}`
        : (isExact ? '' : 'about ') + formatRange(iterations * least, iterations * most);
    return `${count} in ${formatCounted(iterations, 'iteration')}, if all succeed`;
  }
  const [thinkMs, pacingMs] = [meanThinkMs(plan), meanPacingMs(schedule)];
  const everyMs = Math.max(thinkMs, pacingMs);
  if (everyMs === 0) {
    return hasComputedPauses(plan)
      ? 'known only during the run, because expressions compute the pauses'
      : 'as many as the target answers, because each user sends the next one at once';
  }
  // The last iteration of each user may have just begun.
  const begun =
    load.curve === undefined
      ? workers! * Math.ceil((endMs - startMs) / everyMs)
      : (totalAt(load.curve, endMs) * 1000) / everyMs + workers!;
  return `at most about ${formatCount(begun * most)}, because of the ${pacingMs > thinkMs ? 'pacing' : 'think time'}`;
}

function hasComputedPauses({ load, scenarios }: Plan): boolean {
  const pauses = scenarios.flatMap((each) => [
    ...each.steps.map(({ thinkTime }) => thinkTime),
    ...nodesOf(iterationFlowOf(each)).filter((node) => node.type === 'pause'),
  ]);
  return [...pauses, 'pacing' in load ? load.pacing : null].some((pause) => pause?.expression !== undefined);
}

const formatRange = (least: number, most: number): string =>
  least === most ? formatCount(most) : `${formatCount(least)} to ${formatCount(most)}`;

function describeRequests(scenario: Scenario): string {
  const { least, most } = requestsOf(scenario);
  return least === most ? formatCounted(most, 'request') : `${formatRange(least, most)} requests`;
}

function describeSet({ sets, tables }: Plan, set: number): string {
  const { name, table, strategy, per = 'iteration', hasFurtherRows } = sets![set]!;
  const { from, rowCount } = tables![table]!;
  const rows = from === undefined ? formatCounted(rowCount, 'row') : `the rows in \${${from}} of the setup`;
  const taken = hasFurtherRows ? 'a new one at each nextRow' : `one for each ${per}`;
  return `${name}: ${rows}, ${strategy}, ${taken}`;
}

type Line = readonly [label: string, text: string];

function describeMonitoring({ monitoring, thresholds = [], baselineThresholds = [] }: Plan): readonly Line[] {
  if (monitoring === undefined) return [];
  const { prometheus, googleProject, delayMs, queries } = monitoring;
  const source = prometheus
    ? `${new PlanValueMask().url(prometheus)}, for up to`
    : `Cloud Monitoring of ${googleProject!}, after`;
  return [
    ['monitor', `when the load has ended, asks ${source} ${formatDurationMs(delayMs)}`],
    ...queries.map(({ name, query }): Line => ['query', `${name}: ${maskQuery(query).replace(/\s*\n\s*/g, ' ')}`]),
    ...[...thresholds, ...baselineThresholds]
      .filter(({ writtenUnit }) => writtenUnit !== undefined)
      .map((each): Line => ['limit', describeThreshold(each)]),
  ];
}

/** Describes what the plan does besides sending its steps once over HTTP/1.1. */
function describeExtras(plan: Plan): readonly Line[] {
  const { auth, httpVersion, profile, proxy, scenarios, sets = [], setup, splits, teardown } = plan;
  const steps = sequencesOf(plan).flatMap((each) => each.steps);
  const protocols = [
    httpVersion && (httpVersion === '2' ? 'HTTP/2' : 'HTTP/2 where the server offers it'),
    ...new Set(steps.map((step) => kindOf(step).protocolOf(step))),
  ].filter((each) => typeof each === 'string');
  const recorded = (plan.metrics ?? []).filter(({ name }) => queryOf(plan, name) === undefined);
  const lines: readonly (Line | false | undefined)[] = [
    profile !== undefined && ['profile', profile],
    ...(plan.turnedOff ?? []).map((name): Line => ['off', `"${name}", because its weight or its load is 0`]),
    ...sets.map((_, set): Line => ['data', describeSet(plan, set)]),
    recorded.length > 0 && ['metrics', recorded.map(({ name, type }) => `${name} (${type})`).join(', ')],
    splits && [
      'splits',
      splits.map(({ name, header, value }) => `${name} by ${value ?? `the header ${header!}`}`).join(', '),
    ],
    ...describeMonitoring(plan),
    steps.some(loadsResources) && ['resources', 'the images, scripts and styles of pages add to these numbers'],
    setup && ['setup', `${describeRequests(setup)} before the load, not counted in the results`],
    ...scenarios.flatMap((each): readonly (Line | undefined)[] => [
      each.flow && ['flow', `${describeRequests(each)} in an iteration of "${each.name}"`],
      ...(['onStart', 'onStop'] as const).map(
        (key): Line | undefined =>
          each[key] && [key, `${describeRequests(withFlow(each, each[key]))} for each user of "${each.name}"`],
      ),
      each.measured === false ? ['totals', `leave out "${each.name}"`] : undefined,
      each.retry && [
        'retries',
        `up to ${each.retry.count} for each request of "${each.name}", which add to these numbers`,
      ],
      each.auth && ['auth', `${each.auth.type} in "${each.name}"`],
    ]),
    teardown && ['teardown', `${describeRequests(teardown)} after the load, not counted in the results`],
    plan.code && ['code', `${plan.code.modules.map(({ path }) => path).join(', ')}; runs only with --allow-code`],
    auth && ['auth', auth.type],
    protocols.length > 0 && ['uses', protocols.join(', ')],
    needsReflection(plan) && ['gRPC', 'by reflection; tutti try checks the methods and messages against the server'],
    proxy !== undefined && ['proxy', proxy.replace(/^(.*:\/\/)?.*@/s, '$1***@')],
  ];
  return lines.filter((line) => typeof line === 'object');
}
