import type { Mistake } from '../mistake.ts';
import type { Path, Violation } from '../problems.ts';
import { at, textsIn, valueAt } from '../raw-values.ts';
import type { DraftedDocument } from './draft.ts';
import { reportedNames, scenarioSteps, stepsAt } from './steps.ts';

/** Finds the mistakes of a built plan in its document. */
export const placeMistakes = (mistakes: readonly Mistake[], document: DraftedDocument): readonly Violation[] =>
  mistakes
    .filter(({ unlessWritten }) => unlessWritten === undefined || valueAt(document.value, unlessWritten) == null)
    .map((mistake) => {
      const { message, fragment } = mistake;
      const path = pathOf(mistake, document);
      if (fragment === undefined) return { path, at: 'key', message };
      const all = textsIn(valueAt(document.value, path), path, true).filter(({ text }) => text.includes(fragment));
      // A name often repeats the path of its step.
      const found = all.find((each) => each.path.at(-1) !== 'name') ?? all[0];
      return found ? { path: found.path, at: found.at ?? 'value', fragment, message } : { path, at: 'key', message };
    });

function pathOf({ sequence, step, keys = [] }: Mistake, { draft, value }: DraftedDocument): Path {
  if (sequence === undefined) return writtenPart(keys, value);
  const index = draft.scenarios?.findIndex(({ name }) => name === sequence.name) ?? -1;
  const hook = sequence.name === 'setup' ? 'setup' : 'teardown';
  const owner = index === -1 ? [hook] : ['scenarios', index];
  if (step) {
    const steps = index === -1 ? stepsAt(draft, hook, []) : scenarioSteps(draft.scenarios![index]!, owner);
    const { path = owner } = reportedNames(steps).find(({ name }) => name === step.name) ?? {};
    return writtenPart([...path, ...keys], value);
  }
  const has = (mapping: unknown): boolean => at(mapping, String(keys[0])) != null;
  return writtenPart(!has(valueAt(value, owner)) && has(value) ? keys : [...owner, ...keys], value);
}

/** Shortens a path to the keys that the document has. */
const writtenPart = (path: Path, root: unknown): Path =>
  path.length === 0 || valueAt(root, path) !== undefined ? path : writtenPart(path.slice(0, -1), root);
