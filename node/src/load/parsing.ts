/**
 * From YAML to a checked plan, with its problems and warnings. The parsers take long to load, so commands import
 * this only when they have a plan to read.
 */

// Checking a plan and its files
export { skippedBaselines } from './judge/thresholds/baseline.ts';
export { filesNamedIn } from './plan/files/named-files.ts';
export { parsePlan } from './plan/parse.ts';
export { type CheckPlan, checkPlanHere, InvalidPlanError } from './validate/check-plan.ts';
export { collectPlanFiles, type FileReader } from './validate/collect-files.ts';
export { describeLoadAndLength, describePlan } from './validate/describe-plan.ts';
export { PlanChecker } from './validate/plan-checker.ts';
export { summarizeFile } from './validate/summarize-file.ts';
export { withWarnings } from './validate/warnings/plan-warnings.ts';

// Reading a page as the extractions of a plan do
export { HtmlDocument, type HtmlElement } from './generator/scenario/response/html-document.ts';
