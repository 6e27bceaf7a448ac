/** A plan as JSON, in the form that the log stores and `tutti validate --json` prints. */

export { fromLiteralFields, hasTemplatesInLenientFields, toLiteralFields } from './plan/compat/literal-fields.ts';
export { fromStoredPlan, toStoredPlan } from './plan/compat/stored-plan.ts';
export { loadCurve } from './plan/shape/load-shape.ts';
export { planShape, type StoredPlan, type StoredStep } from './plan/shape/plan-shape.ts';
