import { pack } from '../../../lib/packed.ts';
import type { BodyFile } from '../plan.ts';
import type { Finding, Path } from '../problems.ts';
import { allRawSteps, kindsIn, automaticMessages } from '../raw-steps.ts';
import { at, listAt } from '../raw-values.ts';
import { type GivenFiles, missingFileAt, normalized } from './plan-files.ts';

/** The files that the requests of a plan send. */
export interface PlanBodies {
  /** Each file occurs once, even if several steps send it. */
  readonly files: readonly BodyFile[];
  /** The position in `files`, by the path in the plan. */
  readonly positions: ReadonlyMap<string, number>;
  readonly findings: readonly Finding[];
}

export function readBodies(root: unknown, given: GivenFiles): PlanBodies {
  const files: BodyFile[] = [];
  const positions = new Map<string, number>();
  const findings: Finding[] = [];
  for (const { file, path } of namedFiles(root)) {
    if (positions.has(file)) continue;
    const content = given.at(file);
    if (content === null) {
      findings.push(missingFileAt(path));
      continue;
    }
    positions.set(file, files.length);
    const name = normalized(file).split('/').at(-1)!;
    files.push(
      Buffer.isBuffer(content) ? { name, content: pack(content) } : { name, content: '', large: content.position },
    );
  }
  return { files, positions, findings };
}

/** Lists the paths of the files that requests send, and where the plan names them. */
export function namedFiles(root: unknown): readonly { readonly file: string; readonly path: Path }[] {
  return allRawSteps(root).flatMap(({ step, path }) => {
    const request = at(step, 'request');
    const places = [
      { file: at(request, 'bodyFile'), path: [...path, 'request', 'bodyFile'] },
      { file: at(at(step, 'send'), 'file'), path: [...path, 'send', 'file'] },
      ...kindsIn(step)
        .flatMap((kind) => automaticMessages(at(step, kind), [...path, kind]))
        .map(({ value, path: place }) => ({ file: at(value, 'file'), path: [...place, 'file'] })),
      ...listAt(request, 'multipart').map((part, place) => ({
        file: at(part, 'file'),
        path: [...path, 'request', 'multipart', place, 'file'],
      })),
    ];
    return places.flatMap(({ file, path: place }) =>
      typeof file === 'string' && file.trim() !== '' ? [{ file, path: place }] : [],
    );
  });
}
