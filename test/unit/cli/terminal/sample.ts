import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import type { LiveRun, RecentFigures, RunProgress } from '../../../../node/src/load/result/progress.ts';
import type { RunPeriod } from '../../../../node/src/load/result/schema/report.ts';
import { input, node } from '../../load/result/sample.ts';

const response = { count: 100, min: 2, mean: 6, p50: 4, p90: 9, p95: 12, p99: 22, max: 30 };
const noResponse = { count: 0, min: 0, mean: 0, p50: 0, p90: 0, p95: 0, p99: 0, max: 0 };

/** A second in which 100 requests succeeded. */
export function period(second: number, change: Partial<RunPeriod> = {}): RunPeriod {
  return {
    fromMs: second * 1_000,
    toMs: (second + 1) * 1_000,
    requests: 100,
    failed: 0,
    errors: {},
    response,
    waiting: 1,
    started: 100,
    dropped: 0,
    inFlight: 2,
    histogram: { first: 44, counts: [10, 60, 0, 30] },
    ...change,
  };
}

export const noAnswers = { requests: 0, response: noResponse, histogram: { first: 0, counts: [] } };

/** The response times of a period in which requests hang. */
export const hanging = { ...noResponse, count: 1, unanswered: 1, max: 5_000 };

export function recent(change: Partial<RecentFigures> = {}): RecentFigures {
  return { ...period(5, { toMs: 10_000, requests: 500, started: 500 }), silentMs: 0, ...change };
}

/** Half-way through a run on two nodes, without the figures of the last seconds. */
export function progress(change: Partial<RunProgress> = {}): RunProgress {
  return {
    runId: 'r-1',
    state: 'running',
    reason: null,
    planHash: 'h',
    planName: 'checkout',
    tenant: null,
    elapsedMs: 10_200,
    durationMs: 20_000,
    percent: 51,
    requests: 1_000,
    failedRequests: 0,
    iterations: { fired: 1_000, answered: 998, failed: 0, dropped: 0, inFlight: 2 },
    iterationsPerSecond: 100,
    nodesFiring: 2,
    responseMsP50: 4,
    responseMsP99: 22,
    nodes: ['a', 'b'].map((node) => ({ node, region: 'eu', acknowledged: true, lastInterval: 9, inStripes: true })),
    ...change,
  };
}

export function liveRun(given: RunProgress, change: Partial<LiveRun['report']> = {}): LiveRun {
  const run = { ...input().run, state: 'running', ended: null, durationMs: 10_000 };
  const nodes = ['a', 'b'].map((name) => node(name, { fired: 500, answered: 499 }, { state: 'running', inFlight: 1 }));
  const report = buildReport(input({ run, nodes, settled: false }));
  return {
    progress: given,
    report: {
      ...report,
      verdict: { kind: 'running', reasons: [] },
      timeline: Array.from({ length: 10 }, (_, second) => period(second)),
      ...change,
    },
    recentSteps: report.scenarios.map(({ steps }) => steps.map(() => period(9))),
    recentRegions: [],
    load: { ratePerSecond: 100, users: null, durationMs: 20_000, hasCurve: false, isAsPlanned: true },
  };
}

/** The step "log in" gets no response. */
export function withSilentStep(live: LiveRun): LiveRun {
  return {
    ...live,
    recentSteps: [live.recentSteps[0]!, [period(5, { ...noAnswers, response: hanging, toMs: 10_000, waiting: 80 })]],
  };
}
