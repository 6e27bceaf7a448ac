// Runs the scripts of the sample workflows through generated histories. TUTTI_TEST_SEED repeats those of a soak.
import { expect, it } from 'vitest';
import { byDepth } from '../../support/depth.ts';
import { GitHub, githubText } from './github.ts';
import { GitLab } from './gitlab.ts';
import { type Judged, type Kind, playHistory } from './history.ts';
import { StandIn } from './stand-in.ts';

const firstSeed = Number(process.env.TUTTI_TEST_SEED ?? byDepth({ all: 1, soak: Date.now() % 1_000_000 }));

function failuresOf(all: readonly Judged[], kind: Kind): { readonly share: number; readonly text: string } {
  const jobs = all.filter((each) => each.kind === kind);
  const failed = jobs.filter(({ hasFailed }) => hasFailed).length;
  return { share: failed / jobs.length, text: `${kind}: ${failed} of ${jobs.length} failed` };
}

it(
  'at most 2 of 100 sound revisions fail, and 95 of 100 that are slower by half do, on every further push too',
  { timeout: 3_600_000 },
  async ({ annotate }) => {
    const [tutti, all] = [await StandIn.start(), [] as Judged[]];
    for (let seed = firstSeed; seed < firstSeed + byDepth({ all: 2, soak: 24 }); seed++)
      all.push(...(await playHistory(seed, 50, seed % 2 === 0 ? new GitLab() : new GitHub(), tutti)));
    const kinds = [...new Set(all.map(({ kind }) => kind))].sort();
    const told = `from seed ${firstSeed}: ${kinds.map((kind) => failuresOf(all, kind).text).join(', ')}`;
    await annotate(told);
    expect(all.flatMap(({ faults }) => faults)).toEqual([]);
    expect(kinds).toHaveLength(7);
    expect(failuresOf(all, 'sound').share, told).toBeLessThanOrEqual(0.02);
    expect(failuresOf(all, 'slow').share, told).toBeGreaterThanOrEqual(0.95);
    expect(failuresOf(all, 'slowAgain').share, told).toBeGreaterThanOrEqual(0.95);
  },
);

it(
  'a workflow that makes each run the baseline, as that of 0.9.0 did, misses these figures',
  { tags: 'soak' },
  async ({ annotate }) => {
    const old = githubText
      .replace('--baseline tutti-results', '--baseline "$(ls tutti-results/latest.json || echo tutti-results)"')
      .replace("github.event_name == 'push' &&", "!cancelled() && hashFiles('result.json') != '' &&")
      .replace(`! grep -q '"joins": true' ../result.json`, 'false')
      .replace('steps.keep.outcome', '!cancelled() && steps.keep.outcome');
    const all = await playHistory(firstSeed, 60, new GitHub(old), await StandIn.start());
    const { share, text } = failuresOf(all, 'slowAgain');
    await annotate(text);
    expect(share).toBeLessThan(0.95);
  },
);
