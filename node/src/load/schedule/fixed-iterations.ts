import type { Load } from '../plan/plan.ts';
import { arrivalTimeMs } from './arrivals.ts';

/** The iterations with the numbers from `first` up to, but not including, `end`. */
export type Block = readonly [first: number, end: number];

/** A request for iterations, from a generator to its node or from a node to the leader (ADR 131). */
export interface IterationRequest {
  /** How many more iterations the sender asks for. */
  readonly wanted: number;
  /** The iterations that the sender gives back unstarted. */
  readonly returned: readonly Block[];
  /** Whether the sender has nothing in flight, and nothing left to start. */
  readonly isIdle: boolean;
  /** The run time at which the sender's last iteration ended, or 0. */
  readonly lastEndMs: number;
}

/** Returns the iterations that are dealt to virtual users. An open model needs none: its schedule assigns them. */
export function blocksToDeal({ model, iterations }: Load): readonly Block[] {
  return model === 'concurrent' && iterations !== undefined ? [[0, iterations]] : [];
}

export const dealsIterations = (load: Load): boolean => blocksToDeal(load).length > 0;

export const countOf = (blocks: readonly Block[]): number => blocks.reduce((sum, [first, end]) => sum + end - first, 0);

/** Returns the iterations of both lists in ascending order, in as few blocks as possible. */
export function joinBlocks(some: readonly Block[], others: readonly Block[]): readonly Block[] {
  const joined: Block[] = [];
  for (const block of [...some, ...others].sort(([a], [b]) => a - b)) {
    const last = joined.at(-1);
    if (last?.[1] === block[0]) joined[joined.length - 1] = [last[0], block[1]];
    else joined.push(block);
  }
  return joined;
}

/** Splits the blocks into the first `count` iterations, or all if there are fewer, and the rest. */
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

/** Returns when the last of a fixed number of iterations arrives, or Infinity if the rate falls to 0 first. */
export function lastArrivalMs(load: Load): number {
  return load.model === 'rps' ? arrivalTimeMs(load, load.iterations! - 1) : 0;
}

/** Returns the end of a run whose last iteration ended at `lastEndMs`. The end lies after the last arrival. */
export function endOfIterations(load: Load, lastEndMs: number): number {
  return Math.max(Math.ceil(lastEndMs), Math.floor(lastArrivalMs(load)) + 1);
}
