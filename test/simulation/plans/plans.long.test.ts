import { expect, it, type TestContext } from 'vitest';
import { run } from '../../e2e/support/tutti.ts';
import { editedSources } from '../../support/edited-sources.ts';
import { previousRelease, releaseOrSkip } from '../../support/releases.ts';
import { undoneFixes } from './undone-fixes.ts';

/**
 * The simulation replaces the clocks of its process, so it needs a process of its own. Little of its code runs often
 * enough to repay the last stage of V8's optimization.
 */
const simulate = (...args: string[]) =>
  run('scripts/with-node', ['--max-opt=2', 'test/simulation/plans/simulate.ts', ...args]);
const sampleSize = 40;

async function expectNoDifference(context: TestContext, from: number, seeds: number): Promise<void> {
  await releaseOrSkip(context, previousRelease);
  const { code, stdout, stderr } = await simulate('--from', String(from), '--seeds', String(seeds));
  expect(code, stdout + stderr).toBe(0);
  const notes = ['cluster: ran with timestamps', 'cluster: has the same random arrivals', 'warnings: true'];
  notes.push('one: was rightly refused', 'split: has values, and sends the same');
  notes.push('reading: warns the same', 'reading: refuses the same', 'reading: masks the same');
  for (const note of [...notes, 'release: sends the same']) expect(stdout).toContain(note);
}

it('a fixed sample of plans sends what the manual says', (context) => expectNoDifference(context, 1, sampleSize));

it('new plans send what the manual says', { tags: 'soak' }, (context) =>
  expectNoDifference(context, Math.floor(Math.random() * 1e9), 600),
);

it('the edits that undo the fixes still fit the source', () => {
  for (const { edits } of Object.values(undoneFixes)) expect(editedSources(edits).size).toBeGreaterThan(0);
});

it.for(Object.entries(undoneFixes))(
  'the model finds the fault %s, and shrinks its plan',
  { tags: 'soak' },
  async ([name]) => {
    const { stdout } = await simulate('--seeds', '1000', '--trials', 'one', '--undo', name);
    expect(stdout).toMatch(/^seed \d+, trial one: (?!nothing throws).*# plan\.yaml/s);
  },
);
