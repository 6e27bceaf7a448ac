import { describe, expect, it } from 'vitest';
import { comparisonLines, testHeadline } from '../../../../../infra/src/gate/describe.ts';
import { withLimitsOf } from '../baseline/a-baseline.ts';
import { summarize } from '../../../../../node/src/load/history/kept-run.ts';
import { compareRuns } from '../../../../../node/src/load/judge/compare/compare.ts';
import { exitCodeOf } from '../../../../../node/src/load/judge/exit-code.ts';
import { mapSteps } from '../../../../../node/src/load/aggregate/report-input.ts';
import { courseTexts, headlineOf } from '../../../../../node/src/load/judge/findings/headline.ts';
import type { RunReport } from '../../../../../node/src/load/result/schema/report.ts';
import { headlineOfComparison } from '../../../../../node/src/report/compare/words.ts';
import { type Answer, type Answers, apology, get, page, planText, reportOf, runText } from './a-site.ts';

const minute = { config: { baseUrl: 'https://127.0.0.1', duration: '60s' } };
const codesOf = ({ findings = [] }: RunReport) => findings.map(({ code }) => code);
const slow = { ...page, ms: 600 };
/** As quick as the right page is when all is well, so that only its size gives it away. */
const disguised = { ...apology, ms: 25 };

describe('a time with other responses', () => {
  it('is no recovery', () => {
    const textsWith = (later: Answer) =>
      courseTexts(reportOf(({ atMs }) => (atMs < 20_000 ? page : atMs < 35_000 ? slow : later), [get('/')], minute));
    expect(textsWith(page)).toEqual([expect.stringContaining('recovered')]);
    expect(textsWith(disguised)).toEqual([
      expect.stringMatching(/p50 was 6\d\d ms instead of [34][\d.]+ ms$/),
      expect.stringContaining('smaller'),
    ]);
  });

  it('puts off a recovery until it is over', () => {
    const site: Answers = ({ atMs }) => [page, slow, disguised, page][Math.min(3, Math.floor(atMs / 15_000))]!;
    expect(courseTexts(reportOf(site, [get('/')], minute))[0]).toContain('recovered by 0:45');
  });

  it('does not make the healthy time before it a slow start', () => {
    expect(codesOf(reportOf(({ atMs }) => (atMs < 6_000 ? page : apology)))).toEqual(['response_size_changed']);
  });

  it('does not make a real slow start sound harmless', () => {
    const codesWith = (third: Answer) =>
      codesOf(reportOf(({ atMs, number }) => (atMs < 10_000 ? slow : number % 3 ? page : third), [get('/')], minute));
    expect(codesWith(page)).toEqual(['target_slow_start']);
    expect(codesWith(apology)).toEqual(['target_slow', 'response_size_changed']);
  });

  it('does not show that only another step suffered', () => {
    const textWith = (other: Answer) => {
      const site: Answers = ({ atMs, path }) => (atMs < 20_000 || atMs > 40_000 ? page : path === '/a' ? slow : other);
      return courseTexts(reportOf(site, [get('/a'), get('/b')], minute)).find((text) => text.includes('p50'));
    };
    expect(textWith(page)).toContain('only in step "/a"');
    expect(textWith(disguised)).toMatch(/\d, in step "\/a"/);
  });

  it('holds no rate', () => {
    const ramp = { load: { model: 'rps', start: 5, stages: [{ target: 40, duration: '60s' }] }, ...minute };
    // The site builds 16 pages a second, and apologizes to the rest.
    const built: number[] = [];
    const site: Answers = ({ atMs }) => {
      if (built.filter((ms) => ms > atMs - 1_000).length >= 16) return apology;
      built.push(atMs);
      return page;
    };
    const report = reportOf(site, [get('/item/${iteration}')], ramp);
    expect(report.held!.ratePerSecond).toBeGreaterThan(13);
    expect(report.held!.ratePerSecond).toBeLessThan(17);
    expect(headlineOf(report).notes.at(-1)).toMatch(
      /sustained rate was 1.*; beyond that, step .* may have got the wrong page$/,
    );
  });

  it('fails a run whose thresholds pass, which is in no trend', () => {
    const thresholds = [{ metric: 'responseTime', expect: 'p95 < 1s' }];
    const report = reportOf(({ atMs }) => (atMs < 6_000 ? page : apology), [get('/')], { thresholds });
    expect([exitCodeOf(report), report.thresholds![0]!.passed]).toEqual([99, true]);
    expect(summarize(report, 'key', new Date(0).toISOString())).toMatchObject({
      series: null,
      headline: {
        outcome: 'Failed',
        tone: 'bad',
        reason: expect.stringContaining('step "/" may have got the wrong page') as string,
      },
    });
  });
});

it('one small file that only the second run has asked for raises no doubt', () => {
  const site: Answers = ({ path }) => (path === '/file/hot' ? { bytes: 300, ms: 1 } : page);
  const asking = (file: string) => reportOf(site, [{ name: 'file', request: { path: `/file/\${${file}}` } }]);
  const comparison = compareRuns(asking('iteration'), asking('iteration % 2 == 0 ? "hot" : string(iteration)'));
  expect(comparison.doubts).toBeUndefined();
});

describe('a revision that serves empty pages', () => {
  const steps = [get('/a'), get('/b')];
  const emptyAt = (wrongPath: string) =>
    reportOf(({ path }) => (path === wrongPath ? { bytes: 0, ms: 4 } : { ...page, ms: 20 }), steps);
  const [sound, quicker, empty] = [reportOf(() => page, steps), emptyAt(''), emptyAt('/a')];
  const ofEarlierRelease = (report: RunReport): RunReport => ({
    ...report,
    scenarios: mapSteps(report.scenarios, ({ responses: _responses, ...step }) => step),
  });

  const withOldBins = (report: RunReport): RunReport => ({
    ...report,
    scenarios: mapSteps(report.scenarios, (step) => ({
      ...step,
      responses: { bins: step.responses!.bins.map(({ method: _method, status: _status, ...bin }) => bin) },
    })),
  });

  it('is not better, in any step', () => {
    expect(compareRuns(sound, quicker)).toMatchObject({ outcome: 'better' });
    const comparison = compareRuns(sound, empty);
    expect(comparison.outcome).toBe('unclear');
    expect(JSON.stringify(comparison)).not.toContain('"better"');
    expect(headlineOfComparison(comparison)).toMatchObject({
      outcome: 'In doubt',
      tone: 'warning',
      notes: [
        expect.stringMatching(
          /step "\/a" were far smaller and quicker than in the first run: 0 B .* > 0' }; if that of 0 B is, /,
        ),
        'both results are of the same run',
      ],
    });
  });

  it('is still worse if another step is slower', () => {
    const mixed = reportOf(({ path }) => (path === '/a' ? { bytes: 0, ms: 4 } : slow), steps);
    expect(compareRuns(sound, mixed)).toMatchObject({ outcome: 'worse', doubts: [expect.any(String)] });
  });

  it('is not better if it only begins to in mid-run, even beside a result of an earlier release', () => {
    const halfway = reportOf(({ atMs }) => (atMs < 4_000 ? page : apology), steps);
    expect(compareRuns(ofEarlierRelease(sound), halfway)).toMatchObject({
      outcome: 'unclear',
      doubts: [expect.any(String)],
    });
    expect(compareRuns(halfway, sound).notes).toContainEqual(expect.stringContaining('its times may be too good'));
  });

  it('is in doubt if its errors are slow, unless 0.9.0 has recorded them', () => {
    const late = reportOf(() => ({ ...apology, ms: 600 }), steps);
    expect(compareRuns(sound, late).doubts).toEqual([expect.stringContaining('far smaller and slower')]);
    expect(compareRuns(withOldBins(sound), late).doubts).toHaveLength(1);
    expect(compareRuns(withOldBins(sound), withOldBins(late)).doubts).toBeUndefined();
    expect(compareRuns(withOldBins(sound), withOldBins(empty)).doubts).toHaveLength(1);
  });

  it('is in doubt although its paths have another prefix', () => {
    const at = (prefix: string, answer: Answer) =>
      reportOf(() => answer, [{ name: 'item', request: { path: `/${prefix}/\${iteration}` } }]);
    expect(compareRuns(at('blue', page), at('green', apology)).doubts).toHaveLength(1);
  });

  it('compares as before between results of earlier releases', () => {
    expect(compareRuns(ofEarlierRelease(sound), ofEarlierRelease(empty)).outcome).toBe('better');
    expect(compareRuns(ofEarlierRelease(sound), empty).outcome).toBe('better');
  });

  const text = planText(steps, { thresholds: [{ metric: 'responseTime', expect: 'p95 < baseline + 20%' }] });
  async function against(baseline: RunReport, site: Answers) {
    const { plan, said } = await withLimitsOf(baseline, text);
    return { ...runText(site, plan), said };
  }

  it('is told against its baseline, by the result and by a stack', async () => {
    const { report } = await against(sound, () => ({ bytes: 0, ms: 4 }));
    expect(exitCodeOf(report)).toBe(99);
    expect(courseTexts(report)).toEqual([
      expect.stringMatching(
        /^from the start, all responses of steps .* than in the baseline: 0 B in 4.* instead of 12.0 KB/,
      ),
    ]);
    const version = { test: { baseline: 'recent' } } as never;
    expect(testHeadline(report, { exitCode: 99 })).toMatch(/^Failed: steps .* wrong page/);
    expect(comparisonLines(report, version, { exitCode: 0 })).toContainEqual(
      expect.stringMatching(/^WARNING: steps .* wrong page/),
    );

    const rollback = await against(report, () => page);
    expect(rollback.said).toContainEqual(
      expect.stringMatching(/^warning: the baseline may be too quick, because steps/),
    );
  });

  it('is told against a baseline to which no threshold refers', async () => {
    const { plan } = await withLimitsOf(sound, planText(steps));
    expect(runText(() => apology, plan).report.responseChanges).toHaveLength(2);
  });

  it('gets no doubt from a sound revision, or from a baseline of an earlier release', async () => {
    expect((await against(sound, () => ({ bytes: 9_000, ms: 4 }))).report.responseChanges).toBeUndefined();
    expect((await against(ofEarlierRelease(sound), () => apology)).report.responseChanges).toBeUndefined();
  });
});
