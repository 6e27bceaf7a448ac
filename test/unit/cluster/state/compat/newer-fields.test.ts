import { expect, it } from 'vitest';
import { countedUnder } from '../../../../../node/src/cluster/state/compat/newer-fields.ts';

const duringLoad = { 0: { begun: 1 } };
const always = { n: 2, redirects: 1, extras: { retries: 1 } };
const step = { ...always, notBuilt: 1, duringLoad, stragglers: { 3: { n: 1, duringLoad } } };
const measured = [{ ok: 1, cutShort: 1, duringLoad, steps: [step] }];

it.each([
  [undefined, [{ ok: 1, steps: [always] }]],
  [2, [{ ok: 1, steps: [{ ...always, notBuilt: 1, stragglers: { 3: { n: 1 } } }] }]],
  [3, measured],
] as const)('under the rules %s, the leader counts only what every member measures', (rules, counted) => {
  expect(countedUnder(rules, measured)).toStrictEqual(counted);
});
