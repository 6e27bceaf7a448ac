import type { RunReport } from '../../result/schema/report.ts';
import { isKeyedByScenario, stepsByKey } from '../../figures/step-keys.ts';
import { differenceSince } from './suspects.ts';
import { doubtTexts, type StepDifference } from './sentences.ts';

/**
 * Says how the responses of a run became something else, within that run or since the `earlier` ones, which `reference`
 * names. Returns sentences without a full stop. The results of 0.8.0 and before give no reason for doubt.
 */
export function doubtsSince(earlier: readonly RunReport[], report: RunReport, reference: string): readonly string[] {
  const isByScenario = isKeyedByScenario(report, ...earlier);
  const before = earlier.map(({ scenarios }) => stepsByKey(scenarios, isByScenario));
  const roundTripsMs = report.regions.flatMap(({ roundTripMs }) => roundTripMs ?? []);
  const roundTripMs = roundTripsMs.length === 0 ? 0 : Math.min(...roundTripsMs);
  const since = [...stepsByKey(report.scenarios, isByScenario)].flatMap(([key, step]): StepDifference[] => {
    const bins = before.flatMap((steps) => steps.get(key)?.responses?.bins ?? []);
    const found = step.responses && differenceSince(bins, { ...step.responses, roundTripMs });
    if (!found) return [];
    return [{ ...found, scenario: report.scenarios.find(({ steps }) => steps.includes(step))!.name, step: step.name }];
  });
  const own = (report.responseChanges ?? []).filter(
    ({ scenario, step }) => !since.some((each) => each.scenario === scenario && each.step === step),
  );
  return [...doubtTexts(since, report, reference), ...doubtTexts(own, report)];
}
