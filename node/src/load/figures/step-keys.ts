import { isMeasured } from '../plan/metrics.ts';
import type { ScenarioReport } from '../result/schema/report.ts';

/**
 * Returns the measured steps of a plan or a result by a key that finds them in another. Steps of the same name are told
 * apart by their order.
 */
export function stepsByKey<Scenario extends KeyedScenario>(
  scenarios: readonly Scenario[],
  isByScenario: boolean,
): ReadonlyMap<string, Scenario['steps'][number]> {
  const seen = new Map<string, number>();
  return new Map(
    scenarios.filter(isMeasured).flatMap((scenario) =>
      scenario.steps.map((step) => {
        const name = JSON.stringify([isByScenario && scenario.name, step.name]);
        seen.set(name, (seen.get(name) ?? 0) + 1);
        return [name + String(seen.get(name)), step] as const;
      }),
    ),
  );
}

interface KeyedScenario extends Pick<ScenarioReport, 'name' | 'measured'> {
  readonly steps: readonly { readonly name: string }[];
}

/** If both have only one scenario, its name is ignored, so that renaming it keeps them comparable. */
export const isKeyedByScenario = (...both: readonly { readonly scenarios: readonly KeyedScenario[] }[]): boolean =>
  both.some(({ scenarios }) => scenarios.filter(isMeasured).length > 1);
