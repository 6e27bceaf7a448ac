import { describe, expect, it } from 'vitest';
import { compareRuns } from '../../../../../node/src/load/judge/compare/compare.ts';
import type { Comparison } from '../../../../../node/src/load/judge/compare/comparison.ts';
import type { RunReport } from '../../../../../node/src/load/result/schema/report.ts';
import { renderComparisonHtml } from '../../../../../node/src/report/compare/render-html.ts';
import { renderComparisonMarkdown } from '../../../../../node/src/report/compare/render-markdown.ts';
import { renderComparisonText } from '../../../../../node/src/report/compare/render-text.ts';
import { headlineOfComparison } from '../../../../../node/src/report/compare/words.ts';
import { byDepth } from '../../../../support/depth.ts';
import { type SimulatedSplit, simulateSplit } from './simulate-splits.ts';
import { plainSpaces } from '../../../../support/plain-spaces.ts';

type Values = SimulatedSplit['values'];
type Options = Partial<SimulatedSplit>;

const equal: Values = { a: {}, b: {}, c: {} };
const slow = { factor: 6.5, standsOut: 'slow' } as const;
const failing = { failedShare: 0.3, standsOut: 'failing' } as const;

const compare = (before: Values, after: Values, options: Options = {}, later: Options = {}): Comparison =>
  compareRuns(
    simulateSplit(1, { spread: 0.1, ...options, values: before }),
    simulateSplit(2, { spread: 0.1, ...options, ...later, values: after }),
  );
const named = ({ worseValues = [] }: Comparison): readonly string[] =>
  worseValues.map(({ value, figure }) => `${value} ${figure}`).sort();
const withoutSplits = ({ splits: _splits, ...report }: RunReport): RunReport => report;

describe('a value that got worse', () => {
  it('is named with its figures in every format', () => {
    const runs = {
      before: simulateSplit(1, { values: equal, spread: 0.05 }),
      after: simulateSplit(2, { values: { ...equal, b: slow }, spread: 0.05 }),
    };
    const comparison = compareRuns(runs.before, runs.after);
    for (const text of [
      renderComparisonText(comparison, { color: false, width: 200 }),
      renderComparisonMarkdown(comparison),
      plainSpaces(renderComparisonHtml(comparison, runs)),
      JSON.stringify(comparison),
    ])
      expect(text).toMatch(
        /nstance b went from (69|70)\.\d ms to 4[56]\d ms \(p50\), where the others stayed at (69|70)\.\d ms/,
      );
    expect(comparison.worseValues).toMatchObject([{ split: 'instance', value: 'b', figure: 'p50', step: 'home' }]);
  });

  it('is named for its failures', () => {
    expect(compare(equal, { ...equal, b: failing }).notes).toEqual([
      expect.stringMatching(
        /^instance b went from 0 % to [23]\d\.\d % failed requests, where the others stayed at 0 %$/,
      ),
    ]);
  });

  it('is named with the step in which it did', () => {
    const steps = { home: {}, search: { medianMs: 200 } };
    expect(compare(equal, { ...equal, c: { factor: 5, onlyIn: 'search' } }, { steps }).notes).toEqual([
      expect.stringMatching(
        /^instance c went from \d{3} ms to .* \(p50\) in step "search", where the others stayed at (19|20)\d ms$/,
      ),
    ]);
  });

  it('is named beside others that got a little worse, and beside another that got as bad', () => {
    const { notes } = compare(equal, { a: { factor: 2 }, b: { factor: 12 }, c: { factor: 12 } });
    const sentence = /^instance [bc] went .* where the others went from (69|70)\.\d ms to 1[34]\d ms$/;
    expect(notes).toEqual([expect.stringMatching(sentence), expect.stringMatching(sentence)]);
  });

  it('turns a calm comparison into a warning, and leaves its outcome', () => {
    const rare = { a: { weight: 300 }, canary: {} };
    const comparison = compare(rare, { ...rare, canary: { factor: 4 } }, { rate: 400 });
    expect([comparison.outcome, named(comparison)]).toEqual(['unclear', ['canary p50']]);
    expect(headlineOfComparison(comparison).tone).toBe('warning');
  });

  it('is named if it is new and stands out', () => {
    expect(compare(equal, { x: {}, y: slow, z: {} }).notes).toEqual([
      expect.stringMatching(
        /^instance y had 4\d\d ms \(p50\), where the others had \d\d\.\d ms and the first run \d\d\.\d ms$/,
      ),
    ]);
    expect(named(compare(equal, { x: {}, y: failing, z: {} }))).toEqual(['y failed']);
    expect(named(compare({ ...equal, '***': {} }, { ...equal, '***': slow }))).toEqual(['*** #1 p50']);
  });

  it('stays text', () => {
    const value = '<img src=x>\u001b[2J[a](b)';
    const runs = {
      before: simulateSplit(1, { values: { a: {}, [value]: {} } }),
      after: simulateSplit(2, { values: { a: {}, [value]: slow } }),
    };
    const comparison = compareRuns(runs.before, runs.after);
    expect(renderComparisonText(comparison, { color: false, width: 200 })).toContain('<img src=x>\\u001b[2J');
    expect(renderComparisonHtml(comparison, runs)).toContain('&lt;img src=x&gt;\\u001b[2J');
    expect(renderComparisonMarkdown(comparison)).toMatch(/^`Instance "<img[^`]*`$/m);
  });
});

describe('nobody is named', () => {
  const steps = { home: {}, report: { medianMs: 900 } };
  const sticky: Values = { a: {}, b: { weight: { home: 1, report: 30 } }, c: { weight: { home: 30, report: 1 } } };
  it.for<[string, Values, Values, Options?, Options?]>([
    ['if all got slower alike', equal, { a: { factor: 1.8 }, b: { factor: 2.2 }, c: { factor: 2.4 } }],
    ['if all fail alike', equal, equal, {}, { steps: { home: { failedShare: 0.3 } } }],
    ['if the others got better', equal, { a: { factor: 0.2 }, b: { factor: 1.2 }, c: { factor: 0.2 } }],
    ['if a value was as slow before', { ...equal, b: slow }, { ...equal, b: slow }],
    ['if the slow one only has a new name', { ...equal, b: slow }, { x: {}, y: slow, z: {} }],
    ['if a new value does not stand out, as one that was added at the peak', equal, { ...equal, d: { factor: 4 } }],
    ['if a masked value is another one', { a: {}, '***': {} }, { a: {}, '***': { factor: 5 } }],
    ['if a value got more of a slow step', equal, sticky, { steps }],
    [
      'if the step that a value does most has begun to fail',
      sticky,
      sticky,
      { steps },
      { steps: { ...steps, report: { medianMs: 900, failedShare: 0.5 } } },
    ],
    ['if its quick errors have ended', { ...equal, b: { factor: 0.1, failedShare: 1 } }, equal],
    ['if it lost a millisecond', equal, { ...equal, b: { factor: 3 } }, { steps: { home: { medianMs: 0.5 } } }],
    ['if the load differs', equal, { ...equal, b: slow }, {}, { rate: 80 }],
  ])('%s', ([, ...given]) => expect(named(compare(...given))).toEqual([]));

  it('if a result has no splits, and the comparison is then as it was', () => {
    const [before, after] = [simulateSplit(1, { values: equal }), simulateSplit(2, { values: { a: {}, b: slow } })];
    const plain = compareRuns(withoutSplits(before), withoutSplits(after));
    expect(compareRuns(withoutSplits(before), after)).toEqual(plain);
    expect(compareRuns(before, withoutSplits(after))).toEqual(plain);
  });
});

describe('a cache', () => {
  const name = 'x-cache';
  it('gets a note for fewer hits, and none for slower misses', () => {
    const before = { HIT: { weight: 9, factor: 0.1 }, MISS: {} };
    expect(compare(before, { ...before, MISS: { factor: 5 } }, { name }).notes).toEqual([]);
    expect(compare(before, { ...before, MISS: { weight: 9 } }, { name }).notes).toEqual([
      expect.stringMatching(/^the cache's hits \(x-cache\) fell from [89]\d\.\d % to [45]\d\.\d %$/),
    ]);
  });

  it('gets no note if only the mix of steps has changed', () => {
    const values = { HIT: { weight: { home: 9, cart: 0 } }, MISS: {} };
    const steps = (home: number): Options => ({ name, steps: { home: { rate: home }, cart: { rate: 80 - home } } });
    expect(compare(values, values, steps(70), steps(10)).notes).toEqual([]);
  });
});

describe('generated pairs', () => {
  const many = (count: number): Values => Object.fromEntries(Array.from({ length: count }, (_, at) => [`v${at}`, {}]));
  const twelve = Object.fromEntries(Array.from({ length: 12 }, (_, at) => [`step ${at}`, { failedShare: 0.03 }]));
  const count = byDepth({ quick: 8, all: 100 });
  /** Simulating costs more than comparing, so each run is in five pairs. */
  const pairsOf = (before: SimulatedSplit, after: SimulatedSplit): readonly (readonly [RunReport, RunReport])[] => {
    const later = Array.from({ length: count }, (_, seed) => simulateSplit(1_000 + seed, after));
    return later.flatMap((_, seed) => {
      const earlier = simulateSplit(seed, before);
      return [0, 1, 2, 3, 4].map((partner) => [earlier, later[(seed + partner) % count]!] as const);
    });
  };

  it.for<[string, SimulatedSplit]>([
    ['instances that drift apart', { values: many(5), ownDrift: 0.1 }],
    ['many thin rows', { values: many(20), steps: twelve, rate: 10, spread: 0.8 }],
    ['medians between quick and slow requests', { values: many(10), steps: { home: { slowShare: 0.5 } }, rate: 15 }],
    ['the same with more requests', { values: many(3), steps: { home: { slowShare: 0.5 } }, rate: 200 }],
    ['frequent failures', { values: many(20), steps: { home: { failedShare: 0.2 } }, rate: 20 }],
    ['a cache with few answers', { name: 'x-cache', values: { HIT: {}, MISS: {} }, rate: 2 }],
  ])('of equal runs raise no more alarms, with %s', { timeout: 300_000 }, ([, options]) => {
    const pairs = pairsOf(options, options);
    const changed = pairs.filter(([before, after]) => {
      const [comparison, plain] = [
        compareRuns(before, after),
        compareRuns(withoutSplits(before), withoutSplits(after)),
      ];
      expect(comparison.outcome).toBe(plain.outcome);
      return comparison.notes.length > plain.notes.length;
    });
    expect(changed.length / pairs.length).toBeLessThanOrEqual(0.002);
  });

  it.for<[string, Values[string]]>([
    ['p50', { factor: 3 }],
    ['failed', { failedShare: 0.2 }],
  ])('name the one value of five whose %s got worse', { timeout: 300_000 }, ([figure, v3]) => {
    const usual = { values: many(5), ownDrift: 0.05 };
    const pairs = pairsOf(usual, { ...usual, values: { ...usual.values, v3 } });
    const right = pairs.filter((pair) => named(compareRuns(...pair)).join() === `v3 ${figure}`);
    expect(right.length / pairs.length).toBeGreaterThanOrEqual(0.95);
  });
});
