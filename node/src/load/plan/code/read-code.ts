import { pack } from '../../../lib/packed.ts';
import { normalized, type PlanFiles, withoutNamesakes } from '../plan-files.ts';
import type { Plan } from '../plan.ts';
import type { Violation } from '../problems.ts';
import { allSteps } from '../draft/steps.ts';
import { ModuleGraph, codePathProblem } from './module-graph.ts';
import { type PlanDraft, textsAt } from '../draft/draft.ts';

/** Reads the modules of a plan. Returns null if it has no valid key `code`. */
export function moduleGraphOf(plan: PlanDraft, files: PlanFiles): ModuleGraph | null {
  const path = plan.code;
  if (typeof path !== 'string' || codePathProblem(path) !== null) return null;
  const graph = new ModuleGraph(normalized(path), files);
  const unambiguous = withoutNamesakes(files, graph.modules.keys());
  return unambiguous === files ? graph : moduleGraphOf(plan, unambiguous);
}

/** Turns the code of a plan into the form in which it travels, and checks that each called function exists. */
export function readCode(
  plan: PlanDraft,
  files: PlanFiles,
): Pick<Plan, 'code'> & { readonly violations: readonly Violation[] } {
  const calls = allSteps(plan).flatMap(({ step, path }) => textsAt(step, path, ['call']));
  if (plan.code === undefined) {
    const message = 'needs the file that exports this function; add a line such as "code: helpers.ts" to the plan';
    return { violations: calls.slice(0, 1).map(({ path }) => ({ path, message })) };
  }
  const graph = moduleGraphOf(plan, files);
  if (graph === null || graph.violations.length > 0) return { violations: graph?.violations ?? [] };
  const paths = [...graph.modules.keys()];
  const modules = [...graph.modules.values()].map(({ path, source, resolved }) => ({
    path,
    source: pack(Buffer.from(source)),
    imports: [...resolved].map(([specifier, file]) => ({ specifier, module: paths.indexOf(file) })),
  }));
  const violations = calls.flatMap(({ text, path }) => {
    const message = graph.exportProblem(paths[0]!, text);
    return message === null ? [] : [{ path, message }];
  });
  return { code: { modules, functions: [...new Set(calls.map(({ text }) => text))] }, violations };
}
