import { expect, it } from 'vitest';
import { countedBy } from '../../../../node/src/load/result/compat/later-measurements.ts';

const duringLoad = { 0: { begun: 1 } };
const always = { n: 2, redirects: 1, extras: { retries: 1 } };
const step = { ...always, notBuilt: 1, duringLoad, stragglers: { 3: { n: 1, duringLoad } } };
const measured = [{ ok: 1, cutShort: 1, duringLoad, steps: [step] }];

it.each([
  [undefined, [{ ok: 1, steps: [always] }]],
  [2, [{ ok: 1, steps: [{ ...always, notBuilt: 1, stragglers: { 3: { n: 1 } } }] }]],
  [3, measured],
] as const)('under the rules %s, saved intervals count only with the measurements of those rules', (rules, counted) => {
  expect(countedBy({ rules }, measured)).toStrictEqual(counted);
});
