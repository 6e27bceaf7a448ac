// Holds the README's plan and stack against runs that vary, as those of a real service do.
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { blocksOf } from '../../e2e/support/reader.ts';
import { byDepth } from '../../support/depth.ts';
import { Random } from '../world/random.ts';
import { Stack } from './test-stack.ts';

const readme = readFileSync('README.md', 'utf8');
const text = blocksOf(readme.slice(readme.indexOf('## Write a plan')))[0]!.text.replace(
  'http://127.0.0.1:18080',
  'https://staging.example',
);
const keys = { variables: {} };
const roundTripMs: Readonly<Record<string, number>> = { n0: 5, n1: 100, n2: 150 };

/** Each step takes `responseMs` percent of a log-normal time with this median and spread, plus the region's round trip. */
function stackWith(random: Random, steps: readonly (readonly [medianMs: number, spread: number])[]): Stack {
  const stack = new Stack({ keys, text, namesRevision: true });
  const { target } = stack.sim;
  const { respond } = target;
  target.laterStepMs = ({ slot }, step) => {
    const [medianMs, spread] = steps[step]!;
    return (
      (stack.service.responseMs / 100) * medianMs * Math.exp(spread * normal(random)) + roundTripMs[slot.slice(0, 2)]!
    );
  };
  target.respond = (job) => (respond!(job), target.laterStepMs!(job, 0));
  return stack;
}

const normal = (random: Random): number =>
  Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next());

it(
  'at most 2 of 100 sound revisions fail, and 95 of 100 that are slower by half do',
  { timeout: 3_600_000 },
  async ({ annotate }) => {
    const failed = { sound: [] as boolean[], slow: [] as boolean[] };
    for (let seed = 1; seed <= byDepth({ all: 1, soak: 15 }); seed++) {
      const random = new Random(seed, 'noise');
      // A quick step with a long tail, and a slow one: p50 8 and 59 ms, p95 46 and 107 ms.
      const stack = stackWith(random, [
        [8, 1.06],
        [59, 0.36],
      ]);
      for (let revision = 0; revision <= byDepth({ all: 10, soak: 40 }); revision++) {
        const isSlow = revision % 5 === 2 || revision % 5 === 4;
        const responseMs = (isSlow ? 150 : 100) * Math.exp(0.05 * normal(random));
        const { exitCode, printed } = await stack.deploy({ revision, responseMs });
        expect([0, 99], printed).toContain(exitCode);
        expect(printed).not.toContain('too short');
        if (revision > 0) failed[isSlow ? 'slow' : 'sound'].push(exitCode !== 0);
      }
    }
    const shareOf = (all: readonly boolean[]): number => all.filter(Boolean).length / all.length;
    const told = Object.entries(failed)
      .map(([kind, all]) => `${all.filter(Boolean).length} of ${all.length} ${kind} revisions failed`)
      .join(', ');
    await annotate(told);
    expect(shareOf(failed.sound), told).toBeLessThanOrEqual(0.02);
    expect(shareOf(failed.slow), told).toBeGreaterThanOrEqual(0.95);
  },
);

it('distance does not hide that a service went from 20 to 50 ms', async () => {
  const stack = stackWith(new Random(1, 'noise'), [
    [20, 0.05],
    [20, 0.05],
  ]);
  await stack.deploy({ responseMs: 100 });
  const slow = await stack.deploy({ revision: 2, responseMs: 250 });
  expect([slow.exitCode, slow.printed]).toEqual([99, expect.stringMatching(/FAILED .*\(region us-east1\)/)]);
});
