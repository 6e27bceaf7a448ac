import { buildPlan, withScenarioIteration } from './build/build.ts';
import { withNumberWarnings } from './build/number-warnings.ts';
import { otherFormatProblem } from './other-tools/files.ts';
import { withLiteralText } from './template/literal-text.ts';
import { readDocument } from './yaml/document.ts';
import { withoutLookAlikes } from '../syntax/look-alikes.ts';
import { type Violation, toProblems, atKey } from './problems.ts';
import { violationsOf, withoutConsequences } from './schema/issues.ts';
import { filesNamedBy } from './files/named-files.ts';
import { noFiles, type PlanFiles, withoutNamesakes } from './plan-files.ts';
import { readPlanData } from './files/read-plan-data.ts';
import type { Plan, PlanParseResult } from './plan.ts';
import { ResolvedDocument } from './resolve/resolve.ts';
import { ruleViolations } from './rules/rules.ts';
import { planSchema } from './schema/schema.ts';
import { followVariables } from './rules/plan-variables.ts';
import { withUsedColumns, withUsedRows } from './files/read-tables.ts';
import { selectScenarios } from './select/select-scenarios.ts';
import { runningScenarios, withoutTurnedOff } from './select/turned-off.ts';
import { withHeaderWarnings } from './files/header-row.ts';
import { readTimestamps } from './files/read-timestamps.ts';
import { missingFieldWarnings } from './files/missing-fields.ts';
import { rowSpellingWarnings, spellingWarnings } from './build/spelling-warnings.ts';

/**
 * Parses the text of a plan. Files, object stores, HTTP, the command line and the reducer of the replicated state all
 * use this function. Its result depends only on the text and the files that came with it, and it never throws. It
 * reports all problems of a plan at once (up to `planLimits.problems`), in the order of the text. If the text is not
 * valid YAML, the fields are not checked.
 *
 * An invalid plan may have been copied from a web page or a word processor, so it is parsed again with plain quotes and
 * spaces in place of typographic ones.
 */
export function parsePlan(text: string, files: PlanFiles = noFiles): PlanParseResult {
  const { result, parsedText } = parseWhole(text, files);
  return result.ok ? withoutTurnedOff(parsedText, result.plan, (rest) => parseWhole(rest, files).result) : result;
}

/** Returns the text of a valid plan without its disabled scenarios, so that its lists match those of the parsed plan. */
export function runningText(text: string, files: PlanFiles = noFiles): string {
  const { result, parsedText } = parseWhole(text, files);
  return result.ok ? selectScenarios(parsedText, result.plan, runningScenarios(result.plan), true) : text;
}

function parseWhole(text: string, files: PlanFiles): { readonly result: PlanParseResult; readonly parsedText: string } {
  const { result, hasPastedFiles } = parseAsWritten(text, files, false);
  if (result.ok) return { result, parsedText: text };
  const typed = withoutLookAlikes(text);
  const isSame = typed === text && !hasPastedFiles;
  return { result: isSame ? result : parseAsWritten(typed, files, true).result, parsedText: typed };
}

function parseAsWritten(
  text: string,
  files: PlanFiles,
  isPasted: boolean,
): { readonly result: PlanParseResult; readonly hasPastedFiles: boolean } {
  const { lines, document: written, violations } = readDocument(text);
  const message = otherFormatProblem(text, written?.value);
  if (message !== null)
    return { result: { ok: false, problems: [{ line: 1, column: 1, field: '', message }] }, hasPastedFiles: false };
  const document = written && new ResolvedDocument(written, files, isPasted);
  const named = document === null || files === noFiles ? [] : filesNamedBy(document);
  const unambiguous = withoutNamesakes(
    files,
    named.map(({ path }) => path),
  );
  if (unambiguous !== files) return parseAsWritten(text, unambiguous, isPasted);
  // Without the steps of an included file, the rules would only report what follows from that.
  const checked =
    document?.inclusionViolations.length === 0
      ? check(document, files, violations)
      : [...violations, ...(document?.inclusionViolations ?? [])];
  const result: PlanParseResult =
    'scenarios' in checked
      ? { ok: true, plan: checked }
      : { ok: false, problems: toProblems(text, lines, checked, written?.offsetOf ?? (() => 0)) };
  return { result, hasPastedFiles: document?.files.hasLookAlikes === true };
}

/** Builds the plan, or returns what is wrong with it, including the violations `ofYaml`. */
function check(
  document: ResolvedDocument,
  files: PlanFiles,
  ofYaml: readonly Violation[],
): Plan | readonly Violation[] {
  const data = readPlanData(document, files);
  const { tables, ofScenario } = data.tables;
  document.fillFigures(ofScenario.flatMap((table) => (typeof table === 'number' ? tables[table]!.columns : [])));
  const timestamps = readTimestamps(document.draft, data.tables, files);
  // With a duration, such a load is like any other to the rules for chains, thresholds and the length of the run.
  document.fillIn(timestamps.durations);
  // For a single document, generating a faster parser takes longer than it saves.
  const parsed = planSchema.safeParse(document.value, { reportInput: true, jitless: true });
  const issues = (parsed.error?.issues ?? []).flatMap((issue) => violationsOf(issue, document.value));
  const variables = followVariables(document.draft, data.tables);
  const rules = ruleViolations(document, data.tables, variables);
  const violations = withoutConsequences([...issues, ...data.violations, ...timestamps.violations, ...rules]);
  const all = [...ofYaml, ...document.place(violations)];
  if (!parsed.success || all.length > 0) return all;
  const used = withUsedRows(withUsedColumns(data.tables, variables.usedColumns), variables.usedRows);
  const complete = { ...data, counts: timestamps.counts, tables: used };
  const built = buildPlan(parsed.data, document, complete, variables.setsOfScenario);
  if (runningScenarios(built).length === 0) {
    const message =
      'every scenario has a weight, a rate or a number of users of 0, so nothing would run; raise one of them';
    return document.place([atKey([parsed.data.load === undefined ? 'scenarios' : 'load'], message)]);
  }
  const plan = withScenarioIteration(withLiteralText(built));
  const warned = withNumberWarnings(plan, document);
  const warnings = (warned.warnings ?? []).concat(
    timestamps.warnings,
    spellingWarnings(plan, document),
    rowSpellingWarnings(plan, used.contents),
    used.contents.flatMap((content, table) =>
      content?.gaps?.size ? missingFieldWarnings(plan, table, () => content.gaps) : [],
    ),
  );
  return document.finish(
    withHeaderWarnings(warnings.length === 0 ? warned : { ...warned, warnings }, document.draft, data.tables),
  );
}
