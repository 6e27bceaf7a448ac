import { TuttiError } from '../../lib/errors.ts';
import { clip } from '../../lib/text/clip.ts';
import { formatCounted } from '../../lib/text/format-number.ts';
import type { Capacity } from '../judge/index.ts';
import { describeIntensity } from '../plan/describe-load.ts';
import type { Plan } from '../plan/plan.ts';
import { at } from '../plan/raw-values.ts';
import { followsTimestamps, predecessorsOf, type Schedule, scheduleOf, schedulesOf } from '../plan/schedules.ts';
import { readDocument } from '../plan/document.ts';
import { applyOverrides } from './apply-overrides.ts';
import { type LoadedPlan, withText, textToEdit } from './loaded-plan.ts';
import { selectScenarios } from '../plan/text.ts';
import type { PlanOverrides } from './load-overrides.ts';

/** A plan with the load whose rate the search chooses. Its other loads are the background. */
export interface SearchedPlan extends LoadedPlan {
  readonly raised: Schedule;
  /** The names of the loads that were removed, because the plan never runs them together with the raised load. */
  readonly leftOut: readonly string[];
  /** How the arrivals of all rates are spaced, instead of what the plan says. */
  readonly arrivals?: PlanOverrides['arrivals'];
}

/**
 * Chooses the load of this scenario, or else the only or the shared load. Rejects with SETTINGS_INVALID if there is no
 * such load, or if a load of the search follows timestamps.
 */
export async function withRaisedLoad(given: LoadedPlan, scenario?: string): Promise<SearchedPlan> {
  // Without overrides, this only repairs a text that was copied from a web page.
  const loaded = { ...given, text: applyOverrides(textToEdit(given), {}).text };
  const { plan } = loaded;
  const raised = chooseLoad(loaded, scenario);
  const apart = schedulesOf(plan).filter((each) => endsBefore(plan, each, raised) || endsBefore(plan, raised, each));
  const fixed = schedulesOf(plan).find((each) => followsTimestamps(each) && !apart.includes(each));
  if (fixed !== undefined) {
    const remedy =
      fixed === raised ? 'run it at several speeds, or give it "model: rps"' : 'choose the others with --scenario';
    throw new TuttiError(
      'SETTINGS_INVALID',
      `a search needs steady rates, but "${clip(fixed.name)}" follows the timestamps of a data set; ${remedy}`,
    );
  }
  if (apart.length === 0) return { ...loaded, raised, leftOut: [] };
  const kept = plan.scenarios.filter((_, position) => !apart.includes(scheduleOf(plan, position)));
  const names = kept.map(({ name }) => name);
  const narrowed = await withText(loaded, selectScenarios(loaded.text, plan, names, false));
  const position = kept.indexOf(plan.scenarios[raised.scenarios[0]!]!);
  return { ...narrowed, raised: scheduleOf(narrowed.plan, position), leftOut: apart.map(({ name }) => name) };
}

/** The end of a load with `afterScenario` is not known, so only the loads that wait for it are sure to come later. */
const endsBefore = (plan: Plan, first: Schedule, second: Schedule): boolean =>
  predecessorsOf(plan, second).includes(first) || (first.load.follows === undefined && first.endMs <= second.startMs);

function chooseLoad({ plan, text }: LoadedPlan, scenario: string | undefined): Schedule {
  const schedules = schedulesOf(plan);
  const hasDefault = schedules.length === 1 || at(readDocument(text).document?.value, 'load') !== undefined;
  if (scenario === undefined && hasDefault) return schedules[0]!;
  const position = plan.scenarios.findIndex(({ name }) => name === scenario);
  if (position >= 0) return scheduleOf(plan, position);
  const problem =
    scenario === undefined
      ? 'each scenario has a load of its own, and the search raises only one'
      : `there is no scenario "${clip(scenario)}"`;
  const names = plan.scenarios.map(({ name }) => `"${clip(name)}"`).join(', ');
  throw new TuttiError('SETTINGS_INVALID', `${problem}; give --load one of ${names}`);
}

/** Says how the search spaces the arrivals of a load that it runs at a rate. */
export const arrivalsInSearch = ({ arrivals }: SearchedPlan, { load }: Schedule): 'even' | 'random' =>
  arrivals ?? ('random' in load ? 'random' : 'even');

/** Names the raised load and describes the background, unless the plan has only one load. */
export function describeLoads(searched: SearchedPlan): Pick<Capacity, 'loads'> {
  const { plan, raised, leftOut } = searched;
  const background = schedulesOf(plan)
    .filter((each) => each !== raised)
    .map((each) => {
      const { curve: _, ...load } = each.load;
      const limit =
        load.iterations === undefined ? '' : `, at most ${formatCounted(load.iterations, 'iteration')} in a run`;
      return {
        name: each.name,
        load: describeIntensity({ ...each, load }, arrivalsInSearch(searched, each) === 'random') + limit,
      };
    });
  return background.length + leftOut.length === 0 ? {} : { loads: { raised: raised.name, background, leftOut } };
}
