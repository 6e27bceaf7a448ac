import type { RulesVersion } from '../../result/compat/counting-rules.ts';
import { scenarioCounters, type ScenarioCounts, stepCounters, type StepCounts } from '../counters.ts';
import { declaredExtras } from '../extras.ts';
import type { EncodedMeasurements, EncodedScenario, EncodedStep } from '../measurements.ts';
import { stepDetails } from '../step-details.ts';
import { list, record } from './unchecked.ts';

// Older versions ignore the fields that they do not know, so their replicas would lose them. Each field therefore has
// the log format that added it, or 0 if every version reads it.

type FirstOfStep = 'n' | 'failed' | 'waiting' | 'statuses' | 'errors' | 'assertions' | 'bytes';
type FirstFields = FirstOfStep | 'response' | 'service' | 'lateness' | 'ok' | 'duration' | 'steps';
type Undeclared = Exclude<keyof (EncodedStep & EncodedScenario), FirstFields | keyof (StepCounts & ScenarioCounts)>;

/** The fields that came after the first release and have an encoding of their own. */
const ownFormats = Object.entries({
  failedAssertions: 13,
  errorReasons: 13,
  notBuilt: 18,
  answers: 18,
  stragglers: 18,
  extras: 20,
  duringLoad: 23,
} satisfies Record<Undeclared, number>);

type Formats = ReadonlyMap<string, number>;

/** The log format of each field, by its stored name. */
export const fieldFormats = {
  scenario: new Map([...ownFormats, ...scenarioCounters.map(({ name, format }) => [name, format] as const)]),
  step: new Map([
    ...ownFormats,
    ...stepCounters.map(({ name, format }) => [name, format] as const),
    ...stepDetails.map(({ storedAs, format }) => [storedAs, format] as const),
  ]),
  extras: new Map(Object.entries(declaredExtras).map(([name, { format }]) => [name, format])),
};

/** Returns the oldest log format that has all fields of the measurements, or 0 if every version has them. */
export function formatOfMeasurements(scenarios: EncodedMeasurements): number {
  const steps = scenarios.flatMap((scenario) => scenario.steps);
  const extras = [...scenarios, ...steps].flatMap((each) => each.extras ?? []);
  const newestIn = (all: readonly object[], formats: Formats): number =>
    Math.max(...[...formats].map(([field, format]) => (all.some((each) => field in each) ? format : 0)));
  return Math.max(
    newestIn(scenarios, fieldFormats.scenario),
    newestIn(steps, fieldFormats.step),
    newestIn(extras, fieldFormats.extras),
  );
}

/**
 * Returns the measurements that an agent may send. A plan of an older format can produce the extras of format 23 too,
 * but an older node, which may lead now or later, refuses a whole interval if it has an unknown extra.
 */
export function sendableUnder(rules: RulesVersion, scenarios: EncodedMeasurements): EncodedMeasurements {
  if ((rules ?? 1) >= 3) return scenarios;
  return mapSteps(scenarios, ({ extras = {}, ...step }) => {
    const kept = Object.entries(extras).filter(([name]) => fieldFormats.extras.get(name)! < 23);
    return { ...step, ...(kept.length > 0 && { extras: Object.fromEntries(kept) }) };
  });
}

/**
 * Returns the measurements that the leader counts. Newer nodes send all fields, but older nodes neither measure nor
 * store those that later rules added. Throws if the measurements are malformed.
 */
export function countedUnder(rules: RulesVersion, encoded: unknown): unknown {
  if ((rules ?? 1) >= 3) return encoded;
  const scenarios = list(encoded, 'measurements').map((each, index) => {
    const scenario = record(each, `scenario ${index}`);
    return { ...scenario, steps: list(scenario['steps'], `scenario ${index}`) };
  });
  const laterFormats = rules === 2 ? [23] : [18, 23];
  // The decoder checks the remaining fields.
  return withoutFormats(scenarios as unknown as EncodedMeasurements, (format) => laterFormats.includes(format));
}

/** Leaves out the fields of scenarios and steps that came after a log format. */
export const withoutNewerFields = (scenarios: EncodedMeasurements, readableFormat: number): EncodedMeasurements =>
  withoutFormats(scenarios, (format) => format > readableFormat);

function withoutFormats(scenarios: EncodedMeasurements, isDropped: (format: number) => boolean): EncodedMeasurements {
  const kept = <Part extends object>(part: Part, formats: Formats): Part =>
    Object.fromEntries(Object.entries(part).filter(([field]) => !isDropped(formats.get(field) ?? 0))) as Part;
  return mapSteps(scenarios, (step) => kept(step, fieldFormats.step)).map((each) => kept(each, fieldFormats.scenario));
}

/** Converts each step, and the stragglers within it. */
function mapSteps(scenarios: EncodedMeasurements, convert: (step: EncodedStep) => EncodedStep): EncodedMeasurements {
  const convertAll = (given: EncodedStep): EncodedStep => {
    const { stragglers, ...step } = convert(given);
    if (stragglers === undefined) return step;
    const bySecond = Object.entries(stragglers).map(([second, each]) => [second, convertAll(each)] as const);
    return { ...step, stragglers: Object.fromEntries(bySecond) };
  };
  return scenarios.map((scenario) => ({ ...scenario, steps: scenario.steps.map(convertAll) }));
}
