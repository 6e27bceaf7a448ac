import { visibleText } from '../../lib/escape/terminal.ts';
import { requestsOf, weightedMean } from '../../load/plan/extent.ts';
import { arrivalsBefore } from '../../load/schedule/arrivals.ts';
import { totalAt } from '../../load/schedule/curve.ts';
import { describeLoad } from '../../load/plan/describe-load.ts';
import { sequencesOf } from '../../load/plan/flow.ts';
import { planLimits } from '../../load/plan/limits.ts';
import type { LoadCurve, Plan, Scenario } from '../../load/plan/plan.ts';
import { formatCount, formatCounted, formatRunTime } from '../../lib/text/format-number.ts';
import { sparkline } from '../../report/text/layout.ts';
import { printJson, printLine } from '../output.ts';
import { loadPlanSilently } from './plan-file.ts';
import type { PlanOverrides } from './plan-overrides.ts';
import { meanThinkMs, planWarnings } from '../../load/plan/check/warnings/plan-warnings.ts';
import { toStoredPlan } from '../../load/plan/stored-plan.ts';
import { kindOf } from '../../load/plan/kinds/kinds.ts';

const plotWidth = 60;

/** Runs `tutti validate`. Other programs read its first line and its JSON. */
export async function validate(file: string, options: PlanOverrides & { readonly json?: true }): Promise<void> {
  const { plan } = await loadPlanSilently(file, options);
  if (options.json) return printJson(toStoredPlan(plan), true);
  const steps = plan.scenarios.reduce((count, scenario) => count + scenario.steps.length, 0);
  printLine(
    `${file}: valid. ${describeLoad(plan)} for ${describeLength(plan)}, ${formatCounted(plan.scenarios.length, 'scenario')} with ${formatCounted(steps, 'step')}, against ${plan.baseUrl}`,
  );
  for (const line of describeRun(plan)) printLine(line);
}

function describeLength({ durationMs, load: { iterations } }: Plan): string {
  const time = `${durationMs / 1000} s`;
  if (iterations === undefined) return time;
  return formatCounted(iterations, 'iteration') + (durationMs === planLimits.durationMs ? '' : ` or ${time}`);
}

/** Says how much load a run of the plan will send, and what cannot work. */
export function describeRun(plan: Plan): readonly string[] {
  const { curve } = plan.load;
  const plot = curve === undefined ? [] : plotLoad(curve, plan.durationMs);
  return [
    ...plot,
    `requests  ${expectedRequests(plan)}`,
    ...describeExtras(plan).map(([label, text]) => label.padEnd(10) + visibleText(text)),
    ...planWarnings(plan, Infinity).map((text) => `warning   ${visibleText(text)}`),
  ];
}

function plotLoad(curve: LoadCurve, durationMs: number): readonly string[] {
  const columnMs = durationMs / plotWidth;
  const areas = Array.from({ length: plotWidth + 1 }, (_, column) => totalAt(curve, column * columnMs));
  const means = areas.slice(1).map((area, column) => ((area - areas[column]!) * 1000) / columnMs);
  const end = formatRunTime(durationMs);
  return [`load      ${sparkline(means, plotWidth)}`, `          0 s${end.padStart(plotWidth - 3)}`];
}

function expectedRequests(plan: Plan): string {
  const { durationMs, load, scenarios, workers } = plan;
  const least = weightedMean(plan, (each) => requestsOf(each).least);
  const most = weightedMean(plan, (each) => requestsOf(each).most);
  const isExact = new Set(scenarios.map((each) => JSON.stringify(requestsOf(each)))).size === 1;
  const isCached = scenarios.some(({ steps }) => steps.some(({ cacheMs }) => cacheMs !== undefined));
  const iterations =
    load.model === 'rps' ? Math.min(arrivalsBefore(load, durationMs), load.iterations ?? Infinity) : load.iterations;
  if (iterations !== undefined) {
    const mayEndSooner = load.model === 'concurrent' && durationMs < planLimits.durationMs;
    const count =
      isCached || mayEndSooner
        ? `at most ${formatCount(iterations * most)}`
        : (isExact ? '' : 'about ') + formatRange(iterations * least, iterations * most);
    return `${count} in ${formatCounted(iterations, 'iteration')}, if all succeed`;
  }
  const thinkMs = meanThinkMs(plan);
  if (thinkMs === 0) return 'as many as the target answers, because each user sends the next one at once';
  const userMs = load.curve === undefined ? workers! * durationMs : totalAt(load.curve, durationMs) * 1000;
  // The last iteration of each user may have just begun.
  return `at most about ${formatCount((userMs / thinkMs + workers!) * most)}, because of the think time`;
}

const formatRange = (least: number, most: number): string =>
  least === most ? formatCount(most) : `${formatCount(least)} to ${formatCount(most)}`;

function describeRequests(scenario: Scenario): string {
  const { least, most } = requestsOf(scenario);
  return least === most ? formatCounted(most, 'request') : `${formatRange(least, most)} requests`;
}

type Line = readonly [label: string, text: string];

/** Describes what the plan does besides sending its steps once over HTTP/1.1. */
function describeExtras(plan: Plan): readonly Line[] {
  const { auth, httpVersion, proxy, scenarios, setup, teardown } = plan;
  const steps = sequencesOf(plan).flatMap((each) => each.steps);
  const protocols = [
    httpVersion && (httpVersion === '2' ? 'HTTP/2' : 'HTTP/2 where the server offers it'),
    ...new Set(steps.map((step) => kindOf(step).protocolOf(step))),
  ].filter((each) => typeof each === 'string');
  const lines: readonly (Line | false | undefined)[] = [
    setup && ['setup', `${describeRequests(setup)} before the load, not counted in the results`],
    ...scenarios.flatMap((each): readonly (Line | undefined)[] => [
      each.flow && ['flow', `${describeRequests(each)} in an iteration of "${each.name}"`],
      each.retry && [
        'retries',
        `up to ${each.retry.count} for each request of "${each.name}", which add to these numbers`,
      ],
      each.auth && ['auth', `${each.auth.type} in "${each.name}"`],
    ]),
    teardown && ['teardown', `${describeRequests(teardown)} after the load, not counted in the results`],
    auth && ['auth', auth.type],
    protocols.length > 0 && ['uses', protocols.join(', ')],
    proxy !== undefined && ['proxy', proxy.replace(/^(.*:\/\/)?.*@/s, '$1***@')],
  ];
  return lines.filter((line) => typeof line === 'object');
}
