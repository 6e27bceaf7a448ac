import { buildPlan, withScenarioIteration } from './build/build.ts';
import { otherFormatProblem } from './other-tools/files.ts';
import { readDocument } from './yaml/document.ts';
import { withoutLookAlikes } from '../syntax/look-alikes.ts';
import { type Violation, toProblems, atKey } from './problems.ts';
import { violationsOf, withoutConsequences } from './schema/issues.ts';
import { filesNamedBy } from './files/named-files.ts';
import { noFiles, type PlanFiles, withoutNamesakes } from './plan-files.ts';
import { readPlanData } from './files/read-plan-data.ts';
import type { Plan, PlanParseResult, PlanProblem } from './plan.ts';
import { ResolvedDocument } from './resolve/resolve.ts';
import { ruleViolations } from './rules/rules.ts';
import { planSchema } from './schema/schema.ts';
import { followVariables } from './rules/plan-variables.ts';
import { withUsedColumns, withUsedRows } from './files/read-tables.ts';
import { selectScenarios } from './select/select-scenarios.ts';
import { runningScenarios, withoutTurnedOff } from './select/turned-off.ts';
import { readTimestamps } from './files/read-timestamps.ts';
import { type FindMistakes, type Mistake } from './mistake.ts';
import { lostSpellings } from './build/lost-spellings.ts';
import { headersAsData } from './files/header-row.ts';
import { missingFields } from './files/missing-fields.ts';
import { topOf, withTopRows } from './files/top-rows.ts';
import { durationsWithoutUnit } from './rules/duration-rules.ts';
import { idleKeys } from './select/idle-keys.ts';
import { placeMistakes } from './draft/place-mistakes.ts';

/**
 * Parses the text of a plan. Files, object stores, HTTP, the command line and the reducer of the replicated state all
 * use this function. Its result depends only on the text and the files that came with it, and it never throws. It
 * reports all problems of a plan at once (up to `planLimits.problems`), in the order of the text. If the text is not
 * valid YAML, the fields are not checked.
 *
 * An invalid plan may have been copied from a web page or a word processor, so it is parsed again with plain quotes and
 * spaces in place of typographic ones.
 *
 * With `findMistakes`, it also refuses a plan that could run but would not do what it says: for what that function
 * finds in the built plan, and for what only the text shows.
 */
export function parsePlan(text: string, files: PlanFiles = noFiles, findMistakes?: FindMistakes): PlanParseResult {
  const { result, built, parsedText } = parseWhole(text, files);
  const running = result.ok
    ? withoutTurnedOff(parsedText, result.plan, (rest) => parseWhole(rest, files).result)
    : result;
  if (findMistakes === undefined || built === undefined || (result.ok && !running.ok)) return running;
  const problems = built.problemsWith(findMistakes(withTopRows(running.ok ? running.plan : built.plan, files)));
  return problems.length === 0 ? running : { ok: false, problems };
}

/** Returns the text of a valid plan without its disabled scenarios, so that its lists match those of the parsed plan. */
export function runningText(text: string, files: PlanFiles = noFiles): string {
  const { result, parsedText } = parseWhole(text, files);
  return result.ok ? selectScenarios(parsedText, result.plan, runningScenarios(result.plan), true) : text;
}

interface Parsed {
  readonly result: PlanParseResult;
  /** Present also if the violations allow a build, so that one check lists the plan's mistakes too. */
  readonly built?: { readonly plan: Plan; problemsWith(mistakes: readonly Mistake[]): readonly PlanProblem[] };
}

function parseWhole(text: string, files: PlanFiles): Parsed & { readonly parsedText: string } {
  const { hasPastedFiles, ...parsed } = parseAsWritten(text, files, false);
  if (parsed.result.ok) return { ...parsed, parsedText: text };
  const typed = withoutLookAlikes(text);
  const isSame = typed === text && !hasPastedFiles;
  return { ...(isSame ? parsed : parseAsWritten(typed, files, true)), parsedText: typed };
}

function parseAsWritten(
  text: string,
  files: PlanFiles,
  isPasted: boolean,
): Parsed & { readonly hasPastedFiles: boolean } {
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
  const {
    plan,
    wrong,
    mistaken = () => [],
  }: Checked = document?.inclusionViolations.length === 0
    ? check(document, files, violations)
    : { wrong: [...violations, ...(document?.inclusionViolations ?? [])] };
  const problemsOf = (all: readonly Violation[]): readonly PlanProblem[] =>
    toProblems(text, lines, all, written?.offsetOf ?? (() => 0));
  return {
    result: plan && wrong.length === 0 ? { ok: true, plan } : { ok: false, problems: problemsOf(wrong) },
    ...(plan && { built: { plan, problemsWith: (mistakes) => problemsOf([...wrong, ...mistaken(mistakes)]) } }),
    hasPastedFiles: document?.files.hasLookAlikes === true,
  };
}

interface Checked {
  readonly plan?: Plan;
  readonly wrong: readonly Violation[];
  /** Places the mistakes of the built plan, and adds those that only the document shows. */
  readonly mistaken?: (mistakes: readonly Mistake[]) => readonly Violation[];
}

/** Builds the plan if that is possible, and lists what is wrong with it, including the violations `ofYaml`. */
function check(document: ResolvedDocument, files: PlanFiles, ofYaml: readonly Violation[]): Checked {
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
  const wrong = [...ofYaml, ...document.place(violations)];
  if (!parsed.success || !wrong.every(({ allowsBuild }) => allowsBuild)) return { wrong };
  const used = withUsedRows(withUsedColumns(data.tables, variables.usedColumns), variables.usedRows);
  const complete = { ...data, counts: timestamps.counts, tables: used };
  const built = buildPlan(parsed.data, document, complete, variables.setsOfScenario);
  if (runningScenarios(built).length === 0) {
    const message =
      'every scenario has a weight, a rate or a number of users of 0, so nothing would run; raise one of them';
    return { wrong: document.place([atKey([parsed.data.load === undefined ? 'scenarios' : 'load'], message)]) };
  }
  const plan = withScenarioIteration(built);
  const { warnings } = timestamps;
  const mistaken = (mistakes: readonly Mistake[]): readonly Violation[] => {
    const own = [
      ...idleKeys(plan),
      ...timestamps.mistakes,
      ...lostSpellings(plan, document, used.contents),
      ...headersAsData(withTopRows(plan, files), document.draft, data.tables),
      ...(plan.tables ?? []).flatMap((table, at) =>
        missingFields(plan, at, (used.contents[at] ?? topOf(table, plan, files))?.gaps),
      ),
    ];
    return document.placeMistakes([
      ...durationsWithoutUnit(document),
      ...placeMistakes([...own, ...mistakes], document),
    ]);
  };
  return { plan: document.finish(warnings.length === 0 ? plan : { ...plan, warnings }), wrong, mistaken };
}
