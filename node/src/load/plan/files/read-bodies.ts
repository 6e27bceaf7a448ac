import { pack } from '../../../lib/packed.ts';
import { planLimits } from '../limits.ts';
import type { BodyFile } from '../plan.ts';
import type { Violation, Path } from '../problems.ts';
import { allSteps, automaticMessages } from '../draft/steps.ts';
import { type GivenFiles, missingFileAt, normalized } from '../plan-files.ts';
import { type PlanDraft, placedItems, textsAt } from '../draft/draft.ts';

/** The files that the requests of a plan send. */
export interface PlanBodies {
  /** Each file occurs once, even if several steps send it. */
  readonly files: readonly BodyFile[];
  /** The position in `files`, by the path in the plan. */
  readonly positions: ReadonlyMap<string, number>;
  readonly violations: readonly Violation[];
}

export function readBodies(plan: PlanDraft, given: GivenFiles): PlanBodies {
  const files: BodyFile[] = [];
  const positions = new Map<string, number>();
  const violations: Violation[] = [];
  const named = namedFiles(plan);
  for (const { file, path } of named) {
    if (positions.has(file)) continue;
    const content = given.at(file);
    if (content === null) {
      violations.push(missingFileAt(path));
      continue;
    }
    positions.set(file, files.length);
    const name = normalized(file).split('/').at(-1)!;
    files.push(
      Buffer.isBuffer(content) ? { name, content: pack(content) } : { name, content: '', large: content.position },
    );
  }
  for (const { file, path, isMessage } of named) {
    const isLarge = files[positions.get(file) ?? -1]?.large !== undefined;
    if (isMessage && isLarge) violations.push({ path, message: tooLargeForMessage });
  }
  return { files, positions, violations };
}

const tooLargeForMessage =
  'is too large for a message, whose file must travel with the plan; ' +
  `such files can have ${planLimits.filesBytes / 1024 ** 2} MiB in total, so use smaller ones`;

interface SentFile {
  readonly file: string;
  readonly path: Path;
  /** A message is sent from memory, whereas a request can stream its file from the disk. */
  readonly isMessage: boolean;
}

/** Lists the paths of the files that requests send, and where the plan names them. */
export function namedFiles(plan: PlanDraft): readonly SentFile[] {
  return allSteps(plan).flatMap(({ step, path }) => {
    const parts = placedItems(step.request?.multipart, [...path, 'request', 'multipart']);
    const named = [
      ...textsAt(step.request, [...path, 'request'], ['bodyFile']),
      ...textsAt(step.send, [...path, 'send'], ['file']),
      ...[...automaticMessages({ step, path }), ...parts].flatMap((each) => textsAt(each.value, each.path, ['file'])),
    ];
    return named
      .filter(({ text }) => text.trim() !== '')
      .map((each) => ({ file: each.text, path: each.path, isMessage: each.path[path.length] !== 'request' }));
  });
}
