import { sumBy } from '../../lib/sum.ts';

/** The iterations or rows with the numbers from `first` up to, but not including, `end`. */
export type Block = readonly [first: number, end: number];

/** A request for iterations or rows, from a generator to its node or from a node to the leader (ADR 131). */
export interface BlockRequest {
  /** How many more the sender asks for. */
  readonly wanted: number;
  /** Present if the sender wants only these, because they belong to its users. */
  readonly claimed?: readonly Block[];
  /** Present while the sender needs rows and none is left to deal. The other holders then give back what they can. */
  readonly isShort?: true;
  /** What the sender gives back unused. */
  readonly returned: readonly Block[];
  /** Whether the sender has nothing in flight, and nothing left to start. */
  readonly isIdle: boolean;
  /** The run time at which the sender's last iteration ended, or 0. */
  readonly lastEndMs: number;
}

export const countOf = (blocks: readonly Block[]): number => sumBy(blocks, ([first, end]) => end - first);

/** Returns the numbers of both lists in ascending order, in as few blocks as possible. */
export function joinBlocks(some: readonly Block[], others: readonly Block[]): readonly Block[] {
  const joined: Block[] = [];
  for (const block of [...some, ...others].sort(([a], [b]) => a - b)) {
    const last = joined.at(-1);
    if (last?.[1] === block[0]) joined[joined.length - 1] = [last[0], block[1]];
    else joined.push(block);
  }
  return joined;
}

/** Splits the blocks into the first `count` numbers, or all if there are fewer, and the rest. */
export function splitBlocks(
  blocks: readonly Block[],
  count: number,
): { readonly head: readonly Block[]; readonly rest: readonly Block[] } {
  const head: Block[] = [];
  const rest: Block[] = [];
  let missing = count;
  for (const [first, end] of blocks) {
    const cut = Math.min(end, first + missing);
    if (cut > first) head.push([first, cut]);
    if (cut < end) rest.push([cut, end]);
    missing -= cut - first;
  }
  return { head, rest };
}

/** Splits the blocks into what a request gets, and the rest. All lists are in ascending order. */
export function takeBlocks(
  blocks: readonly Block[],
  { wanted, claimed }: Pick<BlockRequest, 'wanted' | 'claimed'>,
): ReturnType<typeof splitBlocks> {
  if (claimed === undefined) return splitBlocks(blocks, wanted);
  const head: Block[] = [];
  const rest: Block[] = [];
  let at = 0;
  for (const [first, end] of blocks) {
    for (let from = first; from < end;) {
      while ((claimed[at]?.[1] ?? Infinity) <= from) at++;
      const [claimFirst, claimEnd] = claimed[at] ?? [end, end];
      const to = Math.min(end, from < claimFirst ? claimFirst : claimEnd);
      (from < claimFirst ? rest : head).push([from, to]);
      from = to;
    }
  }
  return { head, rest };
}
