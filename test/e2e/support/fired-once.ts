import { expect } from 'vitest';
import type { TestCluster } from './cluster.ts';
import type { Recorder } from './recorder.ts';

/**
 * Expects that everything that the last run fired has reached the target exactly once. Returns how many requests the
 * target had received before. A run may fire less than planned if the machine pauses for long.
 */
export async function expectFiredOnce(cluster: TestCluster, recorder: Recorder, planned: number): Promise<number> {
  const { books } = await cluster.report();
  expect(books).toMatchObject({ planned, lost: 0, balanced: true });
  expect(books.fired + books.notFired + books.dropped).toBe(planned);
  expect(books.fired).toBeGreaterThan(0);
  const { numbers } = await recorder.hits();
  expect(new Set(numbers.slice(-books.fired)).size).toBe(books.fired);
  return numbers.length - books.fired;
}

/** Expects a stopped run to have planned its rate up to the brakes of its nodes. Returns the planned iterations. */
export async function expectPlannedUntilStop(cluster: TestCluster, ratePerSecond: number): Promise<number> {
  const { books, events, run } = await cluster.report();
  const firstBrakeMs = events!.find(({ kind }) => kind === 'stopped')!.atMs;
  expect(books.balanced).toBe(true);
  expect(books.planned).toBeGreaterThanOrEqual(Math.floor((ratePerSecond * firstBrakeMs) / 1_000));
  // A node that has gone, or a generator that reads its brake late, adds its share up to the horizon.
  expect(books.planned).toBeLessThanOrEqual(ratePerSecond * (run.durationMs / 1_000 + 2));
  return books.planned!;
}
