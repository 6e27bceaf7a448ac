import { stripVTControlCharacters } from 'node:util';
import { describe, expect, it } from 'vitest';
import { histograms, timeCharts } from '../../../../node/src/cli/terminal/charts.ts';
import type { Row } from '../../../../node/src/cli/terminal/rows.ts';
import { renderView, type ViewInput } from '../../../../node/src/cli/terminal/view.ts';
import { mapTexts } from '../../../../node/src/lib/escape/terminal.ts';
import { clip, widthOf } from '../../../../node/src/report/text/width.ts';
import { asNodeUsage, usageReport } from '../../../../node/src/load/measure/node-usage.ts';
import { noUsage } from '../../../../node/src/load/measure/usage.ts';
import { liveRun, noAnswers, period, progress, recent, withSilentStep } from './sample.ts';

const view = (input: Partial<ViewInput>, width = 79, height = 21): string =>
  renderView({ progress: progress(), live: null, ageMs: 0, ...input }, { width, height }, false).join('\n');

/** The target has failed for a second, and then stopped answering. */
function outage(): ViewInput {
  const errors = { server_error: 40 };
  const now = progress({
    failedRequests: 40,
    recent: recent({ requests: 200, failed: 40, errors, inFlight: 300, waiting: 300, silentMs: 3_000 }),
  });
  const timeline = Array.from({ length: 10 }, (_, second) =>
    period(second, second > 6 ? noAnswers : second === 6 ? { failed: 40, errors } : {}),
  );
  const { report } = liveRun(now);
  const live = liveRun(now, {
    timeline,
    totals: { ...report.totals, errors },
    events: [{ atMs: 4_000, kind: 'leaderElected', text: 'a new leader was elected' }],
    thresholds: [{ text: 'failedRequests share < 1%', unit: 'share', limit: 0.01, actual: 0.04, passed: false }],
  });
  return { progress: now, live, ageMs: 0 };
}

describe('the view', () => {
  it('names the current load in its title after a change', () => {
    const planned = liveRun(progress(), { loadChanges: [{ fromMs: 4_000, ratePerSecond: 2 }] as never });
    const live = { ...planned, load: { ...planned.load, ratePerSecond: 2, isAsPlanned: false } };
    expect(view({ live }).split('\n')[0]).toBe('checkout · r-1 · changed to 2 iterations/s');
  });

  it('shows the usage of each node, or of the busiest where there is little room', () => {
    const used = { ...noUsage, elapsedMs: 1_000, loopDelayUs: 3_000, loopSamples: 2, mostConnections: 70 };
    const nodes = liveRun(progress()).report.nodes.map((node, at) => ({
      ...node,
      recentUsage: usageReport(asNodeUsage({ ...used, cpuMs: 400 * (at + 1) })),
    }));
    const live = liveRun(progress(), { nodes });
    expect(view({ live }, 59, 14)).toContain('usage   processor 80 %, loop delay 1.50ms (busiest: b)');
    expect(view({ live }, 159, 47)).toMatch(/b +80 % +1\.50 ms .* 70\n +a +40 %/);
  });

  it.each([
    [60, 20],
    [160, 50],
  ])('of an outage on a terminal of %d by %d', async (columns, rows) => {
    await expect(view(outage(), columns - 1, rows - 3)).toMatchFileSnapshot(`golden/outage-${columns}x${rows}.txt`);
  });

  it('fits any terminal, and keeps hostile and wide names as text', () => {
    const name = `結\u001b[2J\n${'結'.repeat(70)}`;
    const names = ['checkout', 'r-1', 'a', 'eu', 'log in', 'a new leader was elected'];
    const input = mapTexts(outage(), (text) => (names.includes(text) ? name : text));
    for (const width of [1, 20, 59, 60, 78, 79, 99, 100, 159, 400]) {
      for (const height of [1, 5, 12, 13, 17, 20, 21, 33, 47]) {
        const rows = renderView(input, { width, height }, true).map(stripVTControlCharacters);
        expect(rows.length).toBeLessThanOrEqual(height);
        expect(rows.filter((row) => row.replaceAll('結', 'xx').length > width || /\p{Cc}/u.test(row))).toEqual([]);
      }
    }
    expect(view(input)).toContain('結\\u001b[2J\\n結');
  });

  it('shows errors, nodes and the verdict at every height from 20 rows on', () => {
    for (let height = 17; height < 60; height++)
      expect(view(outage(), 59, height)).toMatch(/^errors[^]*server_error[^]*^nodes[^]*^FAILING/m);
  });

  it('keeps the verdict and its whole reason on a small terminal, whatever else it has to say', () => {
    const reason =
      '120 of 1,000 planned iterations were dropped because the maximum number was already in flight ' +
      '(the target responds too slowly for this rate, or workers is too low)';
    const { progress: running, live } = outage();
    const draining = { ...running, state: 'draining' };
    const limited = {
      ...live!,
      report: { ...live!.report, verdict: { kind: 'generator-limited' as const, reasons: [reason] } },
    };
    for (let height = 17; height < 60; height++) {
      expect(view({ progress: draining, live }, 59, height)).toMatch(/NO RESPONSE[^]*per second[^]*^FAILING/m);
      for (const now of [running, draining]) {
        const words = view({ progress: now, live: limited }, 59, height).replaceAll(/\s+/g, ' ');
        for (const part of ['GENERATOR-LIMITED', '1 of 1 threshold failed', reason]) expect(words).toContain(part);
      }
    }
  });

  it('names the failing step and the failing threshold at 80 by 24, below its charts', () => {
    const input = outage();
    const { report, recentSteps } = input.live!;
    const [browse, buy] = report.scenarios;
    const scenarios = [browse!, { ...buy!, steps: [{ ...buy!.steps[0]!, failed: 40 }] }];
    const live = {
      ...input.live!,
      report: { ...report, scenarios },
      recentSteps: [recentSteps[0]!, [period(9, { failed: 20 })]],
    };
    expect(view({ ...input, live })).toMatch(
      /┤[^]*^failed +buy \/ log in: 20\.0 % now$[^]*FAILED +4 % +failedRequests share/m,
    );
  });

  it('wraps a long headline if rows are free', () => {
    expect(view(outage(), 59, 50)).toMatch(/^FAILING: .*\n.* < 1%, measured 4 %$/m);
    expect(view(outage(), 59, 16)).toMatch(/^FAILING: .*…$/m);
  });

  it('lists the errors of resources, although the totals leave them out', () => {
    const { progress: now, live } = outage();
    const scenario = live!.report.scenarios[0]!;
    const page = { ...scenario.steps[0]!, errors: { server_error: 40 } };
    const failures = { errors: { client_error: 7, server_error: 2 }, errorReasons: { client_error: 'GET /logo.png' } };
    const steps = [page, { ...page, kind: 'resources' as const, ...failures }];
    const report = { ...live!.report, scenarios: [{ ...scenario, steps }] };
    const recentSteps = [[period(9, { errors: page.errors }), period(9, { errors: { client_error: 3 } })]];
    const input = { progress: now, live: { ...live!, report, recentSteps } };
    expect(view(input, 160, 50)).toMatch(/server_error +40 +42 .*\n.*client_error +3 +7 +GET \/logo.png/);
  });

  it('shows all of 18 steps at 110 by 40, and in a lower terminal those that fail', () => {
    const now = progress({ failedRequests: 8, recent: recent({ failed: 8, errors: { client_error: 8 } }) });
    const { report } = liveRun(now);
    const [scenario] = report.scenarios;
    const steps = Array.from({ length: 18 }, (_, at) => ({
      ...scenario!.steps[0]!,
      name: `GET /tester/demo/issues/:id/content-history/overview (${at + 1})`,
      failed: at === 16 ? 8 : 0,
    }));
    const nodes = report.nodes.map((node) => ({ ...node, recentUsage: usageReport(asNodeUsage(noUsage)) }));
    const live = liveRun(now, { scenarios: [{ ...scenario!, steps }], nodes });
    const rowsAt = (height: number): string => view({ progress: now, live }, 109, height);
    expect(new Set(rowsAt(37).match(/^ {2}GET .*\(\d+\)/gm)).size).toBe(18);
    expect(rowsAt(37)).toMatch(/┤[^]*^errors[^]*^nodes[^]*^usage[^]*^IN PROGRESS/m);
    expect(rowsAt(30)).toMatch(/^ {2}GET .*\(17\) .*\n {2}and 7 more steps$/m);
    expect(rowsAt(30).split('\n')).toHaveLength(30);
  });

  it('marks lower bounds in the figures and in the chart', () => {
    const response = { ...recent().response, p99: 2_000, max: 2_000, unanswered: 5, atLeast: ['p99', 'max'] as const };
    const now = progress({ recent: recent({ response }), responseAtLeast: ['p99'] });
    const live = liveRun(now, { timeline: [period(0), period(1, { response })] });
    expect(view({ progress: now, live })).toMatch(/^now .* 12\.0ms ≥2\.00s ≥2\.00s$[^]*^≥2\.00s┤/m);
    expect(view({ progress: now })).toMatch(/^whole run .* ≥22\.0ms/m);
  });

  it('warns of a step that gets no response while others do', () => {
    const now = progress({ recent: recent() });
    const shown = view({ progress: now, live: withSilentStep(liveRun(now)) }, 59, 17);
    expect(shown).toMatch(/^NO RESPONSE TO STEP buy: log in, 80 waiting$[^]*^IN PROGRESS/m);
    expect(view({ progress: now, live: liveRun(now) })).not.toContain('NO RESPONSE');
  });

  it('names the node of a standalone run that drains', () => {
    const nodes = [{ ...progress().nodes[0]!, inStripes: false }];
    expect(view({ progress: progress({ state: 'draining', nodes }) })).toMatch(/^nodes +a$/m);
  });

  it('has colours only if it is asked to', () => {
    const colored = renderView(outage(), { width: 79, height: 21 }, true).join('\n');
    expect(colored).toContain('\u001b[31mNO RESPONSE FOR 3 s');
    expect(stripVTControlCharacters(colored).replaceAll(/ +$/gm, '')).toBe(view(outage()));
  });

  it('shows the figures of the whole run before a second is counted', () => {
    expect(view({})).toMatch(/^now +100\/s( +-){7}\nwhole run +1,000 +1,000 +0 % 4.00ms +- +- 22.0ms +-$/m);
    expect(view({})).toContain('2 sending load: a, b');
  });

  it('says what a draining run waits for', () => {
    const draining = progress({ state: 'draining', draining: { remainingMs: 27_400, nodes: ['b'] } });
    expect(view({ progress: draining })).toContain('waiting for 2 iterations in flight, at most 28 s more');
    const iterations = { ...draining.iterations, inFlight: 0 };
    expect(view({ progress: { ...draining, iterations } })).toContain('waiting for the last measurements of b');
  });

  it('names a node that has dropped out, unless it has come back', () => {
    const [a, b] = progress().nodes;
    const gone = progress({ nodesFiring: 1, nodes: [a!, { ...b!, inStripes: false }] });
    expect(view({ progress: gone })).toContain('b NOT SENDING; 1 sending load: a');
    expect(view({ progress: gone, live: liveRun(gone) }, 159, 47)).toMatch(/^ {2}a .* running\n {2}b .* NOT SENDING$/m);
    expect(view({ progress: progress({ nodes: [...gone.nodes, b!] }) })).toContain('nodes   2 sending load: a, b');
  });

  it('says when its figures are out of date', () => {
    expect(view({ ageMs: 4_300 })).toContain('NO NEW DATA FOR 4 s');
    expect(view({ ageMs: 1_000 })).not.toContain('NO NEW DATA');
  });
});

const plain = (rows: readonly Row[]): readonly string[] =>
  rows.map((row) =>
    row
      .map(({ text }) => text)
      .join('')
      .trimEnd(),
  );

describe('the charts', () => {
  it('scroll, divide longer periods by their length, and leave a gap where nothing was measured', () => {
    const timeline = [period(0, { toMs: 96_000, requests: 4_800 }), period(97), period(98, noAnswers), period(99)];
    const rows = plain(timeCharts(timeline, 600_000, { width: 19, height: 1 }));
    expect(rows[1]).toBe('   100┤▄▄▄▄▄▄▄▄ █×█');
    expect(rows.at(-1)).toBe('       1:28    1:40');
  });

  it('show two humps as two, and a single slow response', () => {
    const bins = { first: 40, counts: [500, 500, 0, 0, 250, 250, 1] };
    expect(plain(histograms([{ title: 'now', bins }], { width: 13, height: 5 })).slice(1)).toEqual([
      '< 1.45ms ████',
      '< 2.05ms',
      '< 2.90ms ██',
      '< 4.10ms ▏',
    ]);
  });
});

it.each([
  ['abc', 3],
  ['結果', 4],
  ['한글', 4],
  ['e\u0301', 1],
  ['한글'.normalize('NFD'), 4],
  ['a\u200bb', 2],
  ['🚀', 2],
  ['❤️', 2],
  ['🇩🇪', 2],
])('%s takes %d columns', (text, width) => {
  expect(widthOf(text)).toBe(width);
});

it('a clipped text never ends with half of a character', () => {
  expect([4, 5, 6].map((width) => clip('🚀🚀🚀', width))).toEqual(['🚀…', '🚀🚀…', '🚀🚀🚀']);
});
