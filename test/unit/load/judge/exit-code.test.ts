import { describe, expect, it } from 'vitest';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { exitCodeOf } from '../../../../node/src/load/judge/exit-code.ts';
import { regionsWithoutLoad } from '../../../../node/src/load/figures/missing-regions.ts';
import { input, node } from '../result/sample.ts';

const sound = buildReport(input());

describe('the exit code', () => {
  const failing = (failedIterations: number, requests = 1_000) => ({
    totals: { ...sound.totals, iterations: 1_000, failedIterations, requests },
  });
  const verdict = (kind: string, share?: number) => ({
    verdict: { kind, reasons: [], ...(share !== undefined && { lost: { share, allowedShare: 0.01 } }) },
  });

  it.each([
    [0, 'one iteration in a hundred succeeds', failing(990)],
    [99, 'fewer succeed', failing(991)],
    [1, 'the teardown fails', { teardown: { state: 'failed' } }],
    [0, 'the allowed share is lost', verdict('degraded', 0.01)],
    [121, 'more is lost', verdict('degraded', 0.0101)],
    [99, 'the allowed share is lost, and everything fails', { ...verdict('degraded', 0.01), ...failing(1_000) }],
    [121, 'a node is lost, and everything fails', { ...verdict('degraded'), ...failing(1_000) }],
    [99, 'no request can be built', { ...verdict('degraded'), ...failing(1_000, 0) }],
    [120, 'the generators are late', verdict('generator-limited')],
    [123, 'no load was sent', verdict('aborted')],
    [1, 'the run is still in progress', verdict('running')],
  ])('is %d if %s', (exitCode, _, change) => {
    expect(exitCodeOf({ ...sound, ...change } as never)).toBe(exitCode);
  });

  it('is 121 if a node was lost with users, with one arrival, or with one iteration in flight', () => {
    const exitCodeWith = (toMs: number, arrivals: number | null, inFlight = 0): number => {
      const lost = node('c', { fired: inFlight }, { state: 'lost', inFlight, lost: { fromMs: 5, toMs, arrivals } });
      const planned = 2_000 + inFlight + (arrivals ?? 0);
      return exitCodeOf(buildReport(input({ nodes: [...input().nodes, lost], planned })));
    };
    expect([exitCodeWith(6, null), exitCodeWith(5, 1), exitCodeWith(5, 0, 1)]).toEqual([121, 121, 121]);
    expect(exitCodeWith(5, 0)).toBe(0);
  });
});

describe('a region counts as silent', () => {
  const inUs = (countedMs: number, books = {}, lost: object | null = null) => ({
    ...node('u', books, { region: 'us' }),
    countedMs,
    lost,
  });
  const silent = (nodes: object[], loads?: object[]): string[] =>
    regionsWithoutLoad({ nodes: [...sound.nodes, ...nodes], loads } as never, ['us', 'eu', 'us']);

  it.each([
    [true, 'it has no node', []],
    [false, 'one of its nodes has sent an iteration', [inUs(1), inUs(1, { fired: 1 })]],
    [false, 'it was there for half of the run, and got no share', [inUs(5_000), inUs(5_000)]],
    [true, 'it was there for less', [inUs(9_999)]],
    [true, 'its share was dropped', [inUs(20_000), inUs(20_000, { dropped: 1 })]],
    [true, 'its share did not start', [inUs(20_000, { notFired: 1 })]],
    [true, 'its generator failed', [inUs(20_000, { lost: 1 })]],
    [true, 'its node was lost with arrivals', [inUs(20_000, {}, { fromMs: 5, toMs: 5, arrivals: 1 })]],
    [true, 'its node was lost with users', [inUs(20_000, {}, { fromMs: 5, toMs: 6, arrivals: null })]],
    [false, 'its node was lost with nothing', [inUs(20_000, {}, { fromMs: 5, toMs: 5, arrivals: null })]],
  ])('(%s) if %s', (isSilent, _, nodes) => {
    expect(silent(nodes)).toEqual(isSilent ? ['us'] : []);
  });

  it('unless the plan confines every load to other regions', () => {
    const from = (...names: string[]) => ({ regions: names.map((name) => ({ name })) });
    expect(silent([], [from('eu'), from('eu')])).toEqual([]);
    expect(silent([], [from('eu'), from('eu', 'us')])).toEqual(['us']);
    expect(silent([], [from('eu'), {}])).toEqual(['us']);
  });
});
