/**
 * From YAML to a checked plan, with its problems and warnings. The parsers take long to load, so commands import
 * this only when they have a plan to read.
 */

// Commands and nodes check a plan within limits of time and memory. `parsePlan` has none, and returns the problems
// instead of throwing them.
export { parsePlan } from './plan/text.ts';
export { type CheckPlan, InvalidPlanError } from './validate/check-plan.ts';
export { type CommandChecker, openCommandChecker } from './validate/command-checker.ts';
export { PlanChecker } from './validate/plan-checker.ts';

// The files that a plan names are collected before the check. A large file stays where it is, and is only summarized.
export { collectPlanFiles, type FileReader } from './validate/collect-files.ts';
export { summarizeFile } from './validate/summarize-file.ts';

// Commands tell the user what a valid plan will do, and what will probably not work.
export { withQueryWarnings, withWarnings } from './validate/warnings/plan-warnings.ts';
export { describeLoad } from './plan/describe-load.ts';
export { describeLoadAndLength, describePlan } from './validate/describe-plan.ts';

// `tutti import` sends a recorded text as it is, even if it looks like a placeholder.
export { withEscapedPlaceholders } from './validate/mistakes/placeholders.ts';

// `tutti import` reads a page as the extractions of a plan do.
export { HtmlDocument, type HtmlElement } from './generator/scenario/response/html/html-document.ts';
