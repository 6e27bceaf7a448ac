/**
 * Derives one plan from another. Each operation edits the YAML, so that nodes, hashes and reports see an ordinary plan.
 * Like parsing.ts, this takes long to load.
 */

export { type LoadedPlan, textToEdit, withBaselineData } from './edit/loaded-plan.ts';

// Write the options of a command into a plan, such as --rate, --var and --scenario.
export { applyOverrides, otherProfilesIn } from './edit/apply-overrides.ts';
export type { PlanOverrides } from './edit/load-overrides.ts';
export { selectScenarios, withStackVariables } from './plan/text.ts';

// Choose the load that a search for the capacity raises, and write the plan for each run of the search.
export { arrivalsInSearch, describeLoads, type SearchedPlan, withRaisedLoad } from './edit/raised-load.ts';
export { notesOn, planFor, skippedMonitoringOf, thinkTimeMs, warmUpMs } from './edit/search-plan.ts';
