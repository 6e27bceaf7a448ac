import { expect, it } from 'vitest';
import { byDepth } from '../../support/depth.ts';
import { accusationsOf, drawTarget, faults, runTarget } from './targets.ts';

/** The limits were tuned with seeds below this one. */
const firstSeed = 700_000;
const seedsOf = (count: number): number[] => Array.from({ length: count }, (_, at) => firstSeed + at);
const timeout = 900_000;

it('at most 1 of 100 targets with equal instances gets a sentence', { timeout }, () => {
  const seeds = seedsOf(byDepth({ quick: 27, all: 200, soak: 2_000 }));
  const alarms = seeds.flatMap((seed) => {
    const [first] = accusationsOf(runTarget(drawTarget(seed)));
    return first ? `${seed}: ${first.text}` : [];
  });
  process.stdout.write(`${alarms.length} false alarms in ${seeds.length} runs\n${alarms.join('\n')}\n`);
  expect(alarms.length, alarms.join('\n')).toBeLessThanOrEqual(Math.ceil(seeds.length / 100));
});

// A shared outage, a cache or an overload can leave too little of a fault to see.
it.for(faults)('the fault %s is named in 9 of 10 targets', { timeout }, (fault) => {
  const seeds = seedsOf(byDepth({ quick: 3, all: 15, soak: 200 }));
  const code = fault === 'failing' ? 'split_value_failing' : 'split_value_slow';
  const subject = fault === 'term' ? 'split:term/t0' : 'split:x-served-by/i0';
  const misses = seeds.filter(
    (seed) =>
      !accusationsOf(runTarget(drawTarget(seed, fault))).some((each) => each.code === code && each.subject === subject),
  );
  process.stdout.write(`${fault}: ${misses.length} misses in ${seeds.length} runs\n`);
  expect(misses.length, misses.join()).toBeLessThanOrEqual(Math.ceil(seeds.length / 10));
});
