import { loadOf, Plain, runningScenarios, type DataSet, type Load, type Plan, type Scenario } from '../plan.ts';
import type { Dice } from './dice.ts';

/** Two seconds before midnight, so that the date changes within the data. */
const firstUnixSecond = Date.parse('2026-03-31T23:59:58Z') / 1_000;
const isoOf = (seconds: number): string => new Date((firstUnixSecond + seconds) * 1_000).toISOString();
const spellings: readonly ((seconds: number) => string | Plain)[] = [
  (seconds) => new Plain(String(seconds)),
  (seconds) => String(seconds + 40),
  (seconds) => new Plain(String(firstUnixSecond + seconds)),
  isoOf,
  (seconds) => isoOf(seconds + 7_200).replace('Z', '+02:00'),
  (seconds) => isoOf(seconds).slice(11, -1),
];

/** Lets some loads follow the times in a data set, and says how some rates space their arrivals. */
export function addArrivals(dice: Dice, plan: Plan): void {
  for (const [load, scenarios] of Map.groupBy(runningScenarios(plan), (each) => loadOf(plan, each))) {
    if (typeof load.iterations === 'number' && dice.uses('timestamps', 0.8)) followTimes(dice, plan, load, scenarios);
    if (load.model !== 'concurrent' && dice.uses('arrivals')) load.arrivals = dice.chance(0.85) ? 'random' : 'even';
  }
}

function followTimes(dice: Dice, plan: Plan, load: Load, scenarios: readonly Scenario[]): void {
  // The name becomes part of a header, which the target reads in lower case.
  const name = `trace_${scenarios[0]!.name.toLowerCase()}`;
  plan.data = { ...plan.data, [name]: timedRows(dice, load.iterations as number) };
  delete load.iterations;
  delete load.users;
  delete load.target;
  Object.assign(load, { model: 'timestamps', times: `${name}.time` });
  if (dice.chance(0.6)) load.speed = dice.pick([0.5, 1, 1.5, 3]);
  for (const { steps } of scenarios.filter(() => dice.chance(0.8))) {
    const request = steps.find(({ cache }) => !cache)!.request!;
    request.queryParams = { ...request.queryParams, line: `\${${name}.id}` };
  }
}

function timedRows(dice: Dice, length: number): DataSet {
  const spell = dice.pick(spellings);
  const gaps = dice.pick([
    [0, 0, 0, 0, 1, 2],
    [0, 0, 0.125, 0.25, 1.5],
  ]);
  let seconds = 0;
  const times = Array.from({ length }, () => (seconds += dice.pick(gaps)));
  // Several threads that write one log swap rows. tutti follows that within a second, if both rows have a fraction.
  const late = times.findIndex((each, at) => each % 1 > 0 && times[at + 1]! > each && times[at + 1]! < Math.ceil(each));
  if (late >= 0 && dice.chance(0.5)) times.splice(late, 2, times[late + 1]!, times[late]!);
  return {
    source: dice.pick(['rows', 'csv', 'content', 'headless', 'json'] as const),
    ...(dice.chance(0.3) && { strategy: dice.pick(['sequential', 'cycle', 'unique'] as const) }),
    rows: times.map((each, at) => ({ id: `r${at}`, time: spell(each) })),
  };
}
