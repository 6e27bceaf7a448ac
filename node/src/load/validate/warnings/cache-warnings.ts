import { clip } from '../../../lib/text/clip.ts';
import { columnVariables, nodesOf, rowsIn, sequencesOf, wholeFlowOf } from '../../plan/flow.ts';
import type { Plan, Scenario } from '../../plan/plan.ts';
import { schedulesOf } from '../../plan/schedules.ts';
import { variablesReadBy } from '../../plan/steps.ts';
import { type Warning, warning } from '../../plan/warning.ts';
import { countAdvice, perUserAdvice } from './row-advice.ts';
import { rowSourcesOf } from '../../schedule/row-sources.ts';

/** Warns where a cached step makes a run use other test data than the plan suggests, which no figure would reveal. */
export function cacheWarnings(plan: Plan): readonly Warning[] {
  return plan.scenarios.flatMap((scenario) => {
    const login = scenario.steps.find(({ cacheMs }) => cacheMs !== undefined);
    if (login === undefined || (scenario.data ?? scenario.sets) === undefined) return [];
    const ofLogin = variablesReadBy(plan, cachedPartOf(scenario));
    return [...pinnedColumns(plan, scenario, ofLogin), ...changingRows(plan, scenario, ofLogin)].map((each) => ({
      ...each,
      text: `"${login.name}" of "${scenario.name}" has a cache, so ${each.text}`,
    }));
  });
}

/** Warns of names that cannot make scenarios share a session or keep it apart. */
export function idleSessionNames(plan: Plan): readonly Warning[] {
  return sequencesOf(plan).flatMap((scenario) => {
    const login = scenario.steps.find(({ session }) => session !== undefined);
    if (login === undefined) return [];
    const load = schedulesOf(plan).find(({ scenarios }) => scenarios.includes(plan.scenarios.indexOf(scenario)));
    const problem = `the "session" of "${login.name}" in "${scenario.name}" has no effect, because`;
    if (load?.isClosed !== true || load.scenarios.length === 1)
      return warning(
        'session_name_unused',
        `scenario:${scenario.name}`,
        `${problem} only the scenarios of one "concurrent" load share users; remove it`,
      );
    if (rowsIn(scenario.onStart).length === 0) return [];
    return warning(
      'session_name_unused',
      `scenario:${scenario.name}`,
      `${problem} a scenario with requests in "onStart" always has its own session; remove it`,
    );
  });
}

/** Keeps the cached steps, and the variables that `set` or `call` may have prepared for them. */
function cachedPartOf(scenario: Scenario): Scenario {
  const { name, weight, steps, auth } = scenario;
  const nodes = nodesOf(wholeFlowOf(scenario));
  const last = nodes.findLastIndex((node) => 'step' in node && steps[node.step]!.cacheMs !== undefined);
  const flow = nodes.slice(0, last).filter(({ type }) => type === 'set' || type === 'call');
  return { name, weight, steps: steps.filter(({ cacheMs }) => cacheMs !== undefined), flow, ...(auth && { auth }) };
}

function pinnedColumns(plan: Plan, scenario: Scenario, ofLogin: ReadonlySet<string>): readonly Warning[] {
  if (scenario.data === undefined) return [];
  const { name, columns, rowCount } = plan.tables![scenario.data.table]!;
  // A column that is only compared with responses, such as the name of the account, does not change the load.
  const sent = variablesReadBy(plan, {
    ...scenario,
    steps: scenario.steps.map((step) => ({ ...step, assertions: [] })),
  });
  const pinned = columns.find((column) => sent.has(column) && !ofLogin.has(column));
  if (pinned === undefined || rowCount === 1) return [];
  return [
    warning(
      'cache_keeps_row',
      `file:${name}#${scenario.name}`,
      `each user keeps its row of ${clip(name, 200)} and always sends the same \${${clip(pinned)}}; ` +
        'log in under "onStart", and replace "dataFile" with sets under "data", with "per: user" for the rows that users should keep' +
        countAdvice(rowSourcesOf(plan).files[plan.scenarios.indexOf(scenario)]!),
    ),
  ];
}

function changingRows(
  plan: Plan,
  { name: scenario, sets = [] }: Scenario,
  ofLogin: ReadonlySet<string>,
): readonly Warning[] {
  return sets.flatMap((position) => {
    const { name, per } = plan.sets![position]!;
    if (per === 'user' || ![...columnVariables(plan, [position])].some((column) => ofLogin.has(column))) return [];
    return warning(
      'cache_with_changing_rows',
      `set:${name}#${scenario}`,
      `it suits only data that a user keeps, but the set "${clip(name)}" gives each iteration another row; ${perUserAdvice(plan, position, 'remove "cache"')}`,
    );
  });
}
