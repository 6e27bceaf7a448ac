import { describe, expect, it } from 'vitest';
import { loadText } from '../../../node/src/load/figures/run.ts';
import type { LiveRun, LiveView } from '../../../node/src/load/result/progress.ts';
import { alertOf, type Connection, isOutOfDate } from '../../../node/src/web/status.ts';

/** A run whose steps had these numbers of responses in the last five seconds. 159 requests of each are waiting. */
function runWith(responses: Record<string, number>, { silentMs = 0, ended = null as string | null } = {}): LiveRun {
  const steps = Object.keys(responses).map((name) => ({ name, kind: 'request', response: { count: 0 } }));
  const periods = Object.values(responses).map((count) => ({
    fromMs: 0,
    toMs: 5_000,
    waiting: 159,
    errors: {},
    response: count > 0 ? { count } : { count: 159, unanswered: 159, max: 5_000 },
  }));
  return {
    progress: { recent: { silentMs, waiting: 159 * steps.length } },
    report: { run: { ended }, scenarios: [{ name: 'visit', steps }] },
    recentSteps: [periods],
  } as unknown as LiveRun;
}

const watching = (run: LiveRun, change: Partial<LiveView> = {}): Connection => ({
  view: {
    nodeId: 'a',
    isStandalone: false,
    leaderId: 'a',
    members: [],
    problems: [],
    run,
    ...change,
  },
  lost: null,
});

describe('the banner', () => {
  it('names a step that gets no response while the others do', () => {
    expect(alertOf(watching(runWith({ list: 90, detail: 90 })))).toBeNull();
    expect(alertOf(watching(runWith({ list: 90, detail: 0 })))).toEqual({
      title: 'A step gets no response',
      detail: 'detail: no response in the last 5 s, 159 requests waiting.',
    });
    expect(alertOf(watching(runWith({ list: 90, detail: 0, pay: 0 })))?.title).toBe('2 steps get no response');
  });

  it('blames the target if no step gets a response, unless the figures are out of date', () => {
    const run = runWith({ list: 0, detail: 0 }, { silentMs: 5_000 });
    expect(alertOf(watching(run))?.title).toBe('The target is not responding');
    expect(alertOf(watching(run, { leaderId: null }))?.title).toBe('The cluster has no leader');
  });
});

describe('the figures', () => {
  const run = runWith({ list: 90 });
  const lost = { forMs: 2_000, why: 'it cannot be reached', hasTriedOthers: false };

  it('are out of date without a leader, and without a node', () => {
    expect(isOutOfDate(watching(run))).toBe(false);
    expect(isOutOfDate(watching(run, { leaderId: null }))).toBe(true);
    expect(isOutOfDate({ ...watching(run), lost })).toBe(true);
  });

  it('need no leader on one machine, and are final after the run', () => {
    expect(isOutOfDate(watching(run, { leaderId: null, isStandalone: true }))).toBe(false);
    expect(isOutOfDate({ ...watching(runWith({}, { ended: 'completed' })), lost })).toBe(false);
  });
});

describe('the load in the heading, after a change', () => {
  it.each([
    ['20 iterations/s', { ratePerSecond: 20, isAsPlanned: true }, '20 iterations/s'],
    ['20 iterations/s', { ratePerSecond: 2 }, 'changed to 2 iterations/s'],
    ['5 concurrent users', { users: 8 }, 'changed to 8 users'],
  ])('of a plan with %s, now %o, is "%s"', (planned, now, text) => {
    const load = { ratePerSecond: null, users: null, hasCurve: false, ...now };
    expect(loadText({ load, report: { run: { load: planned }, loadChanges: [{}] } } as unknown as LiveRun)).toBe(text);
  });
});
