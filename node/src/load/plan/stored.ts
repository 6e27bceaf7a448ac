/** A plan as JSON, in the form that the log stores and `tutti validate --json` prints. */

// A plan converts to its stored form and back.
export { fromStoredPlan, toStoredPlan } from './shape/stored-plan.ts';

// The shapes check what a node reads from the log.
export { baselineShape, comparisonShape, fingerprintShape } from './shape/baseline-shape.ts';
export { loadCurve } from './shape/load-shape.ts';
export { planShape, type StoredPlan } from './shape/plan-shape.ts';

// Version 0.1.0 stored some fields as plain text that are templates today.
export { fromLiteralFields } from './compat/literal-fields.ts';

// Up to 0.9.0, a plan had its baseline in its tags.
export { fromBaselineTags } from './compat/baseline-tags.ts';
