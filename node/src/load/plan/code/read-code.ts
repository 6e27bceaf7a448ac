import { pack } from '../../../lib/packed.ts';
import { normalized, type PlanFiles } from '../files/plan-files.ts';
import type { Plan } from '../plan.ts';
import type { Finding } from '../problems.ts';
import { allRawSteps } from '../raw-steps.ts';
import { at } from '../raw-values.ts';
import { ModuleGraph, moduleExtension } from './module-graph.ts';

/** Returns why a text cannot be the value of `code`, or null. */
export const codePathProblem = (path: string): string | null =>
  moduleExtension.test(path.trim()) && !path.trim().includes('\n')
    ? null
    : 'expected the path of a file that ends in .ts, .mts, .js or .mjs';

/** Reads the modules of a plan. Returns null if it has no valid key `code`. */
export function moduleGraphOf(root: unknown, files: PlanFiles): ModuleGraph | null {
  const path = at(root, 'code');
  return typeof path === 'string' && codePathProblem(path) === null ? new ModuleGraph(normalized(path), files) : null;
}

/** Turns the code of a plan into the form in which it travels, and checks that each called function exists. */
export function readCode(
  root: unknown,
  files: PlanFiles,
): Pick<Plan, 'code'> & { readonly findings: readonly Finding[] } {
  const calls = allRawSteps(root).flatMap(({ step, path }) => {
    const name = at(step, 'call');
    return typeof name === 'string' ? [{ name, path: [...path, 'call'] }] : [];
  });
  if (at(root, 'code') === undefined) {
    const message = 'needs the file that exports this function; add a line such as "code: helpers.ts" to the plan';
    return { findings: calls.slice(0, 1).map(({ path }) => ({ path, message })) };
  }
  const graph = moduleGraphOf(root, files);
  if (graph === null || graph.findings.length > 0) return { findings: graph?.findings ?? [] };
  const paths = [...graph.modules.keys()];
  const modules = [...graph.modules.values()].map(({ path, source, resolved }) => ({
    path,
    source: pack(Buffer.from(source)),
    imports: [...resolved].map(([specifier, file]) => ({ specifier, module: paths.indexOf(file) })),
  }));
  const findings = calls.flatMap(({ name, path }) => {
    const message = graph.exportProblem(paths[0]!, name);
    return message === null ? [] : [{ path, message }];
  });
  return { code: { modules, functions: [...new Set(calls.map(({ name }) => name))] }, findings };
}
