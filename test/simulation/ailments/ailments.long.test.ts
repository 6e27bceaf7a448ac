import { expect, it } from 'vitest';
import { byDepth } from '../../support/depth.ts';
import { mistakesIn } from './score.ts';

/** Tune the method only with lower seeds. */
const firstSeed = 300_000;
const count = byDepth({ all: 50, soak: 1_000 });
const timeout = count * 3_000;

it('tells nine of ten ailments', { timeout }, () => {
  const missed = mistakesIn(firstSeed, count, true);
  expect(missed.length, missed.join('\n')).toBeLessThanOrEqual(count / 10);
});

it('makes a claim about at most one sound run in a hundred', { timeout }, () => {
  const claimed = mistakesIn(firstSeed, count, false);
  expect(claimed.length, claimed.join('\n')).toBeLessThanOrEqual(Math.ceil(count / 100));
});

it.for([
  ['an overload that outlasts a region', 2],
  ['an overload across the loss of a node', 291],
  ['an overload with a full queue', 901],
  ['the start of a rate limit on a ramp', 54],
  ['a rate limit across the loss of a node', 784],
  ['a cold start that begins in silence', 166],
  ['a cold start with stray failures', 446],
  ['a slow spell with stray failures', 157],
  ['a slow spell on a ramp', 67],
  ['a slow spell under the most users', 577],
  ['failures in one step of one region', 659],
  ['a late knee', 483],
] as const)('tells %s', ([, seed]) => expect(mistakesIn(seed, 1, true)).toEqual([]));
