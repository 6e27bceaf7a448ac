import { expect, it } from 'vitest';
import { compareRuns } from '../../../../../node/src/load/judge/compare/compare.ts';
import { whatChanged } from '../../../../../node/src/report/compare/changes.ts';
import { renderComparisonHtml } from '../../../../../node/src/report/compare/render-html.ts';
import { renderComparisonMarkdown } from '../../../../../node/src/report/compare/render-markdown.ts';
import { renderComparisonText } from '../../../../../node/src/report/compare/render-text.ts';
import { headlineOfComparison } from '../../../../../node/src/report/compare/words.ts';
import { comparisonPicture } from '../../../../../node/src/report/picture/comparison-picture.ts';
import { Random } from '../../../../simulation/world/random.ts';
import { byDepth } from '../../../../support/depth.ts';
import { simulate, type SimulatedRun } from './simulate.ts';

type Steps = NonNullable<SimulatedRun['steps']>;

const uneven = { factorAt: (second: number) => (second < 30 ? 10 : 50) };

it.for([
  ['of its own', 10, 0],
  ['among twenty', 1, 19],
  ['with twelve requests', 0.2, 0],
  ['with six requests among twenty steps', 0.1, 19],
] as const)('a step %s that goes from slow to very slow is worse', ([, rate, others]) => {
  const rest = Object.fromEntries(Array.from({ length: others }, (_, at) => [`page ${at}`, {}]));
  const before = simulate(1, { rate, steps: { save: {}, ...rest } });
  const after = simulate(2, { rate, steps: { save: uneven, ...rest } });
  const { outcome, steps } = compareRuns(before, after);
  const { judgement, change, interval } = steps[0]!.p50;
  expect([outcome, judgement]).toEqual(['worse', 'worse']);
  expect([0, interval![0], change!, interval![1]]).toEqual([0, ...interval!, change!].sort((a, b) => a - b));
  expect(compareRuns(after, before).steps[0]!.p50.judgement).toBe('better');
});

it('every medium has the figures of a large change that stays unclear', () => {
  const run = (seed: number, save: Steps[string]) => simulate(seed, { rate: 2, steps: { home: {}, save } });
  const runs = { before: run(1, {}), after: run(2, { factorAt: (second) => (second < 28 ? 1 : second) }) };
  const comparison = compareRuns(runs.before, runs.after);
  expect(comparison.steps[1]!.p50.judgement).toBe('unclear');
  const row = /save\W+p50\W+\d\d\.\d\sms\W+[\d.]+\sm?s\W.*no clear change/;
  const html = renderComparisonHtml(comparison, runs).split('<h2>What changed')[1]!.split('</table>')[0]!;
  expect(html.replaceAll(/<[^>]*>|\n/g, ' ')).toMatch(row);
  expect(renderComparisonMarkdown(comparison).split('<details>')[0]!.replaceAll('\u00a0', ' ')).toMatch(row);
  const text = renderComparisonText(comparison, { color: false, width: 100, verbose: false });
  expect(text).toMatch(row);
  expect(text).toContain('1 step had no clear change: home.');
});

it('a tail that has too few requests to be judged, but is many times slower, is listed and is not better', () => {
  const run = (seed: number, home: Steps[string], save: Steps[string]) =>
    simulate(seed, { steps: { home, save: { rate: 1, ...save } } });
  const comparison = compareRuns(
    run(1, {}, {}),
    run(2, { factor: 0.5 }, { factorAt: (second) => (second % 5 ? 1 : 30) }),
  );
  expect(comparison).toMatchObject({ outcome: 'unclear', steps: [{ p50: { judgement: 'better' } }, {}, {}] });
  expect(whatChanged(comparison, 5).table.rows.map(({ cells }) => cells[0])).toContain('save');
  expect(headlineOfComparison(comparison).reason).toContain('the p95 of step save rose by a factor');
});

it('draws the times of a low rate as lines', () => {
  const [before, after] = [simulate(1, { rate: 0.5 }), simulate(2, { rate: 0.5 })];
  const { traces } = comparisonPicture({ before, after })!.panels.at(-1)!;
  expect(traces.map(({ isSparse }) => isSparse)).toEqual([false, false, false, false]);
  expect(traces.flatMap(({ points }) => points.filter(({ value }) => value === null))).toEqual([]);
});

it('mentions each step that became three times slower throughout', { timeout: 600_000 }, () => {
  for (let seed = 0; seed < byDepth({ quick: 25, all: 300, soak: 3_000 }); seed++) {
    const random = new Random(seed, 'pairs');
    const scaled = (min: number, max: number): number => min * (max / min) ** random.next();
    const [seconds, drift] = [random.pick([5, 10, 30, 60]), random.between(0, 0.1)];
    const steps = Array.from({ length: random.pick([1, 2, 5, 12, 25]) }, (_, at) => {
      const usual = { medianMs: scaled(2, 2_000), spread: random.between(0, 0.6), rate: scaled(15, 300) / seconds };
      const factors = Array.from({ length: 4 }, () => (random.chance(0.5) ? 3 : scaled(3, 100)));
      const factorAt = (second: number): number => factors[Math.floor((second * factors.length) / seconds)]!;
      return { name: `step ${at}`, usual, slower: at === 0 || random.chance(0.1) ? { ...usual, factorAt } : null };
    });
    const run = (own: number, stepOf: (step: (typeof steps)[number]) => Steps[string]) =>
      simulate(own, { seconds, drift, steps: Object.fromEntries(steps.map((step) => [step.name, stepOf(step)])) });
    const comparison = compareRuns(
      run(2 * seed, ({ usual }) => usual),
      run(2 * seed + 1, ({ usual, slower }) => slower ?? usual),
    );
    const rises = whatChanged(comparison, 30).table.rows.filter(({ cells }) => /^[+×]/.test(cells[4]!));
    expect(
      rises.map(({ cells }) => cells[0]),
      `seed ${seed}`,
    ).toEqual(expect.arrayContaining(steps.flatMap(({ name, slower }) => (slower ? name : []))));
    expect(headlineOfComparison(comparison).tone, `seed ${seed}`).not.toBe('good');
  }
});
