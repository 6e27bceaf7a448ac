/** A plan as JSON, in the form that the log stores and `tutti validate --json` prints. */

// A plan converts to its stored form and back. Its keys decide which log format a node needs to read it.
export { formatOfKeys, fromStoredPlan, toStoredPlan } from './compat/stored-plan.ts';

// The shapes check what a node reads from the log.
export { loadCurve } from './shape/load-shape.ts';
export { planShape, type StoredPlan } from './shape/plan-shape.ts';

// Version 0.1.0 takes some fields literally that are templates today.
export { fromLiteralFields, hasTemplatesInLenientFields, toLiteralFields } from './compat/literal-fields.ts';

// Versions up to 0.5 cannot write a variable such as `True` into JSON.
export { withJsonSpelling } from './compat/spelled-variables.ts';

// Versions up to 0.6 store only the texts of warnings.
export { withoutWarningCodes } from './compat/stored-warnings.ts';
