/** Parsing, checking and editing the text of a plan. This loads the whole parser, so no generator may import it. */

export { draftOf } from './draft/read-draft.ts';
export { standIn } from './files/header-row.ts';
export { filesNamedIn, mayNameFiles } from './files/named-files.ts';
export { formatOfPath } from './files/read-tables.ts';
export { importsOf, isWellKnown, pathsOfImport } from './grpc/imports.ts';
export { environmentAdvice, ourExpressionFor } from './other-tools/words.ts';
export { parsePlan, runningText } from './parse.ts';
export { describePlanProblems, fieldOf, type Path, toProblems } from './problems.ts';
export { movedAddresses, valueAtOldOrigin } from './resolve/moved-addresses.ts';
export { ResolvedDocument } from './resolve/resolve.ts';
export { assignmentOf, type PlanWithVariables, textsOf, withStackVariables } from './resolve/set-variables.ts';
export { loadsIn, type PlacedLoad } from './rules/load-rules.ts';
export { loadSchema } from './schema/load.ts';
export { selectScenarios } from './select/select-scenarios.ts';
export { type Edit, editable, editAt, edited, editToPrepend, withProfile } from './yaml/edit.ts';
export { LineIndex } from './yaml/line-index.ts';
