import { isStackOverflow } from '../lib/work-limit.ts';

/** A recording can have thousands of images. */
const maxListed = 10;

export const tooLarge = 'more than a plan can hold';

/** Collects what the user has to know about an import. */
export class Omissions {
  /** The requests of the file that have no step, by reason. */
  readonly leftOut = new Map<string, string[]>();
  /** What is missing from the steps, by kind. */
  readonly untranslated = new Map<string, string[]>();
  /** The values that look like ids but are the same in every iteration, each with its place. */
  readonly fixed = new Set<string>();

  /** Whether messages of a WebSocket are missing or may hold recorded ids, which no replay can see. */
  hasInexactMessages = false;

  readonly #noted = new Set<string>();

  leaveOut(reason: string, source: string): void {
    add(this.leftOut, reason, source);
  }

  note(kind: string, what: string): void {
    const key = `${kind}\n${what}`;
    if (!this.#noted.has(key)) add(this.untranslated, kind, what);
    this.#noted.add(key);
  }

  /** Returns lines that say what was left out, and why. */
  describeLeftOut(): readonly string[] {
    return [...this.leftOut].flatMap(([reason, sources]) => [
      `  ${sources.length} ${reason}`,
      ...shortList(sources).map((source) => `      ${source}`),
    ]);
  }

  describeUntranslated(): readonly string[] {
    return [...this.untranslated].flatMap(([kind, items]) =>
      items.every((item) => !item.includes(' '))
        ? [`  ${kind}: ${items.join(', ')}`]
        : [`  ${kind}`, ...shortList(items).map((item) => `      ${item}`)],
    );
  }

  /** Reads one entry of a file. If that fails, the entry is left out, and the result is null. */
  attempt<Result>(source: string, read: () => Result): Result | null {
    try {
      return read();
    } catch (error) {
      this.leaveOut(
        'cannot be read',
        `${source}: ${isStackOverflow(error) ? 'it is nested too deeply' : (error as Error).message}`,
      );
      return null;
    }
  }
}

function shortList(items: readonly string[]): readonly string[] {
  const distinct = [...new Set(items)];
  return distinct.length <= maxListed
    ? distinct
    : [...distinct.slice(0, maxListed), `and ${distinct.length - maxListed} more`];
}

function add(lists: Map<string, string[]>, key: string, item: string): void {
  if (lists.get(key)?.push(item) === undefined) lists.set(key, [item]);
}
