// Left to itself, the bundler makes a chunk for each set of modules that some commands share, and `tutti run` opens 120 files before its
// first request. These groups make that about 20.
import { join } from 'node:path';
import { slashed, source } from './paths.mjs';

/** What `tutti run` loads, in that order. Each stage may rely on all earlier ones being loaded. */
const stages = {
  start: ['cli/main'],
  launch: ['lib/logger', 'load/run/generators/generator-launcher'],
  plan: ['load/parsing'],
  run: ['load/running', 'outputs/configured', 'outputs/metrics-port'],
};
/** What one of these shares with a stage gets a chunk of its own, so that they need not load the whole stage. */
const others = { library: ['consensus/index'], commands: ['cli/other-commands'] };

/** @returns {import('rolldown').CodeSplittingGroup[]} */
export function startGroups() {
  /** @type {Map<string[], Set<string>>} */
  const closures = new Map();
  /** @type {(id: string, graph: import('rolldown').ChunkingContext, sets: Record<string, string[]>) => string[]} */
  const needing = (id, graph, sets) =>
    Object.entries(sets).flatMap(([name, roots]) => {
      if (!closures.has(roots)) closures.set(roots, closureOf(roots, graph));
      return closures.get(roots)?.has(slashed(id)) ? [name] : [];
    });
  // A group takes the imports of its modules along, unless an earlier group has them. In this order, an earlier one always does.
  const names = Object.keys(stages).flatMap((stage) =>
    ['-library-commands', '-library', '-commands', ''].map((shared) => stage + shared),
  );
  return names.map((group) => ({
    name(id, graph) {
      const name = [needing(id, graph, stages)[0], ...needing(id, graph, others)].join('-');
      return name === group && !graph.getModuleInfo(id)?.isEntry ? name : null;
    },
  }));
}

/**
 * Returns the modules with all that they import. Throws if one of them is not part of the bundle.
 * @param {string[]} roots
 * @param {import('rolldown').ChunkingContext} graph
 */
function closureOf(roots, graph) {
  const found = new Set(roots.map((root) => join(source, `${root}.ts`)));
  for (const id of found) {
    const module = graph.getModuleInfo(id);
    if (module === null && id.startsWith(source))
      throw new Error(`start-groups.mjs names ${id}, which nothing imports`);
    for (const each of module?.importedIds ?? []) found.add(each);
  }
  return new Set([...found].map(slashed));
}
