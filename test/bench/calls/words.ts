// The small parts of drawn inputs.
import type { Random } from '../../simulation/world/random.ts';

export const kinds = ['products', 'orders', 'invoices', 'tickets', 'articles', 'projects'];
const words = (
  'amber basket candle desk early fabric garden harbour island jacket kettle lamp marble narrow orange paper quiet ' +
  'river silver table under velvet window yellow zinc with and for the of'
).split(' ');

export const several = <Each>(count: number, make: (at: number) => Each): Each[] =>
  Array.from({ length: count }, (_, at) => make(at));

/** Returns a whole number from 0 that is less than `end`. */
export const upTo = (random: Random, end: number): number => Math.floor(random.between(0, end));

export const hex = (random: Random, length: number): string =>
  several(length, () => upTo(random, 16).toString(16)).join('');

export const phrase = (random: Random, length: number): string => several(length, () => random.pick(words)).join(' ');
