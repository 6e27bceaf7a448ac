import { clip } from '../../../lib/text/clip.ts';
import { fieldOf, type Violation, type IncludedPlace, type Path } from '../problems.ts';
import type { PlanDocument } from '../yaml/document.ts';
import type { LineIndex } from '../yaml/line-index.ts';
import { isContainer } from './fields.ts';

/** The plan itself, or one use of a file that it includes. */
export interface Source {
  readonly document: PlanDocument;
  /** `name` is the path from the folder of the plan, and `by` is the key that names the file. */
  readonly file?: { readonly name: string; readonly lines: LineIndex; readonly by: Origin };
}

/** The place where a value was written. */
export interface Origin {
  readonly source: Source;
  readonly path: Path;
}

export const below = ({ source, path }: Origin, ...keys: Path): Origin => ({ source, path: [...path, ...keys] });

/** Remembers where the values of a resolved plan were written, for their spelling and for the places of problems. */
export class Origins {
  readonly #plan: Source;
  readonly #moved = new WeakMap<object, Map<string | number, Origin>>();

  constructor(plan: Source) {
    this.#plan = plan;
  }

  /** Notes the origin of a value that was not written under this key of its parent. */
  note(parent: object, key: string | number, origin: Origin): void {
    this.#moved.set(parent, (this.#moved.get(parent) ?? new Map<string | number, Origin>()).set(key, origin));
  }

  of(root: unknown, path: Path): Origin {
    let origin: Origin = { source: this.#plan, path: [] };
    let value = root;
    for (const key of path) {
      const parent = isContainer(value) ? value : {};
      origin = this.#moved.get(parent)?.get(key) ?? below(origin, key);
      value = parent[key];
    }
    return origin;
  }
}

/** Names a field for a message about `from`, and adds the field's file if that is another one. */
export function fieldSeenFrom(from: Source, { source, path }: Origin): string {
  if (source === from) return fieldOf(path);
  if (source.file === undefined) return `${fieldOf(path)} in the plan`;
  const other = source.file.name === from.file?.name ? 'another include of ' : '';
  return `${fieldOf(path)} in ${other}${clip(source.file.name, 300)}`;
}

/** Gives a violation its position. In the text of the plan, that of another file is at the key that leads to the file. */
export function placedAt({ source, path }: Origin, violation: Omit<Violation, 'path'>): Violation {
  const offset = violation.offset ?? source.document.offsetOf({ ...violation, path });
  if (source.file === undefined) return { ...violation, path, offset };
  const included: IncludedPlace = { file: source.file.name, ...source.file.lines.positionOf(offset) };
  return { ...violation, path, included, offset: placedAt(source.file.by, { message: '' }).offset! };
}
