import { isStackOverflow } from '../lib/work-limit.ts';
import { getOrAdd, shortList } from '../lib/collections.ts';

/** A recording can have thousands of images. */
const maxListed = 10;

export const tooLarge = 'more than a plan can hold';

/** Collects what the user has to know about an import. */
export class Omissions {
  /** The requests of the file that have no step, by reason. */
  readonly leftOut = new Map<string, string[]>();
  /** The details that the steps lack, such as headers or scripts, by kind. */
  readonly untranslated = new Map<string, string[]>();
  /** The values that look like ids but are the same in every iteration, each with its place. */
  readonly fixed = new Set<string>();
  /** The sockets, streams, messages and changing requests without which the plan does less than the file. */
  readonly missingWork = new Set<string>();
  readonly #noted = new Set<string>();

  /** `isWork` says that the request changes something, or opens a socket or a stream. */
  leaveOut(reason: string, source: string, isWork = false): void {
    if (isWork) this.missingWork.add(source);
    getOrAdd(this.leftOut, reason, () => []).push(source);
  }

  note(kind: string, what: string): void {
    const key = `${kind}\n${what}`;
    if (!this.#noted.has(key)) getOrAdd(this.untranslated, kind, () => []).push(what);
    this.#noted.add(key);
  }

  /** Returns lines that say what was left out, and why. */
  describeLeftOut(): readonly string[] {
    return [...this.leftOut].flatMap(([reason, sources]) => [
      `${sources.length} ${reason}`,
      ...shortList(sources, maxListed).map((source) => `    ${source}`),
    ]);
  }

  /** Returns lines that say what the steps lack. */
  describeUntranslated(): readonly string[] {
    return [...this.untranslated].flatMap(([kind, items]) =>
      items.every((item) => !item.includes(' '))
        ? [`${kind}: ${items.join(', ')}`]
        : [kind, ...shortList(items, maxListed).map((item) => `    ${item}`)],
    );
  }

  /** Reads one entry of a file. If that fails, the entry is left out, and the result is null. */
  attempt<Result>(source: string, read: () => Result): Result | null {
    try {
      return read();
    } catch (error) {
      const why = isStackOverflow(error) ? 'it is nested too deeply' : (error as Error).message;
      this.leaveOut('cannot be read', `${source}: ${why}`);
      return null;
    }
  }
}
