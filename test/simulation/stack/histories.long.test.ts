import { expect, it } from 'vitest';
import { run } from '../../e2e/support/tutti.ts';
import { byDepth } from '../../support/depth.ts';
import { editedSources } from '../../support/edited-sources.ts';
import { runHistory } from './history.ts';
import { runRevisions } from './revisions.ts';
import { undoneFixes } from './undone-fixes.ts';

it('generated histories send no load unasked, answer each request once, and pass only on their own traffic', async () => {
  const outcomes = new Set<string>();
  for (let seed = 1; seed <= byDepth({ all: 3, soak: 80 }); seed++)
    for (const outcome of await runHistory(seed)) outcomes.add(outcome);
  expect([...outcomes]).toEqual(
    expect.arrayContaining(['test result 0', 'test result 99', 'upload result 0', 'submit result 0']),
  );
});

it('what a rollback has undone stays undone, although its run lacked a region and the revision is tested again', async () => {
  expect(await runRevisions(18)).toEqual(expect.arrayContaining(['rollback 0', 'lacks a region']));
});

it("under the README's settings, no slower revision passes unaccepted, and no sound one is stuck", async () => {
  const events = new Set<string>();
  for (let seed = 1; seed <= byDepth({ all: 2, soak: 60 }); seed++)
    for (const event of await runRevisions(seed)) events.add(event);
  const expected = [
    'compared 0',
    'compared 99',
    'not comparable 99',
    'rollback 0',
    'median of 5',
    'failed rollout',
    'lacks a region',
    'other checkout',
    'result gone',
    'lost a node: degraded 0',
  ];
  expect([...events]).toEqual(expect.arrayContaining(expected));
});

it('the edits that undo the fixes still fit the source', () => {
  for (const { edits } of Object.values(undoneFixes)) expect(editedSources(edits).size).toBeGreaterThan(0);
});

it.for(Object.entries(undoneFixes))(
  'the histories find the fault %s',
  { tags: 'soak' },
  async ([name, { foundAs }]) => {
    const { stdout } = await run('scripts/with-node', [
      'test/simulation/stack/simulate.ts',
      '--seeds',
      '80',
      '--undo',
      name,
    ]);
    expect(stdout.split('\n')[0]).toMatch(foundAs);
  },
);
