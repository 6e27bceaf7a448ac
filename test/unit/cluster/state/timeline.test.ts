import { describe, expect, it } from 'vitest';
import { decodeSnapshot, encodeSnapshot } from '../../../../node/src/cluster/state/snapshot.ts';
import { liveRun, reportInput, runProgress } from '../../../../node/src/cluster/state/views.ts';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { eventName, eventTone } from '../../../../node/src/report/event-names.ts';
import { a, agents, b, c, interval, Script } from './reducer/script.ts';

const reportOf = (script: Script) => buildReport(reportInput(script.run));
const requestsOf = (periods: readonly { fromMs: number; requests: number }[] = []) =>
  periods.map(({ fromMs, requests }) => [fromMs, requests]);

/** All nodes have reported two seconds, and all but b a third one. */
function withLateNode(): Script {
  const script = Script.running();
  for (const number of [0, 1]) script.count(...agents.map((agent) => interval(agent, number, { fired: 10 }, false, 2)));
  script.count(interval(a, 2, { fired: 10 }), interval(c, 2, { fired: 10 }));
  return script;
}

describe('the timeline of a replicated run', () => {
  it('ends with the last second that all connected nodes have reported, so that a late node is no drop of the load', () => {
    const { run } = withLateNode();
    const live = liveRun(run, 3_200, () => true);
    expect(requestsOf(live.report.timeline)).toEqual([
      [0, 30],
      [1_000, 30],
    ]);
    expect(live.progress.recent).toMatchObject({ toMs: 2_000, started: 60, inFlight: 6 });
    expect(live.recentRegions.map((period) => period?.requests)).toEqual([40, 20]);
    expect(live.recentSteps).toMatchObject([[{ requests: 60 }]]);
    expect(live.load).toEqual({
      ratePerSecond: 50,
      users: null,
      durationMs: 6_000,
      hasCurve: false,
      isAsPlanned: true,
    });
    expect(runProgress(run, 3_200, (key) => key !== 'b/s1').recent).toMatchObject({ toMs: 3_000, started: 80 });
  });

  it('is part of the result, for each region too, and of a snapshot', () => {
    const script = withLateNode();
    script.drain();
    script.finish();
    const { regions, timeline } = reportOf(script);
    expect(requestsOf(timeline)).toEqual([
      [0, 30],
      [1_000, 30],
      [2_000, 20],
    ]);
    expect(requestsOf(regions[0]!.timeline)).toEqual([
      [0, 20],
      [1_000, 20],
      [2_000, 10],
    ]);
    expect(regions.map(({ totals }) => totals?.requests)).toEqual([50, 30]);
    expect(buildReport(reportInput(decodeSnapshot(encodeSnapshot(script.state)).run!))).toEqual(reportOf(script));
  });

  it('loses no request of a leader of the first release, which merges several seconds', () => {
    const script = Script.running();
    script.count(...[0, 1].flatMap((number) => agents.map((agent) => interval(agent, number, { fired: 10 }))));
    expect(reportOf(script).timeline).toMatchObject([{ fromMs: 1_000, requests: 60, started: 60 }]);
  });
});

it('the verdict so far is degraded from the moment when a node is lost, not only at the end', () => {
  const { run } = withLateNode();
  expect(liveRun(run, 3_200, () => true).report.verdict.kind).toBe('running');
  expect(liveRun(run, 3_200, (key) => key !== 'b/s1').report.verdict).toEqual({
    kind: 'degraded',
    reasons: [expect.stringMatching(/^contact with node b was lost: its measurements end at 0:02/)],
  });
});

describe('the events of a replicated run', () => {
  it('tell of elections, nodes, changes of the load, a lost majority and the stop, in the order of time', () => {
    const script = Script.running();
    script.extend(2_000, 500);
    script.term = 3;
    script.extend(3_000, 2_400);
    script.do({ kind: 'assignStripes', runId: 'run-1', slots: ['b/s1', 'c/s1'], reason: 'a is gone' });
    script.extend(4_000, 2_900);
    const terms = { ratePerSecond: 80, workers: null, durationMs: 6_000 };
    script.do({ kind: 'changeLoad', runId: 'run-1', submissionId: 'x', source: null, planHash: 'y', terms });
    script.extend(5_000, 3_900);
    script.do({ kind: 'assignStripes', runId: 'run-1', slots: ['a/s2', 'b/s1', 'c/s1'], reason: 'a joined' });
    script.drain('stopped', 5_500);
    expect(reportOf(script).events!.map(({ atMs, kind, text }) => `${atMs} ${kind}: ${text}`)).toEqual([
      '2000 noMajority: no load was sent for 0.4 s, because no leader had a majority',
      '2400 leaderElected: a new leader was elected (term 3)',
      '3000 nodeLost: a is gone; the others take over at 0:03',
      '4000 loadChanged: the load changed: 50/s to 80/s',
      '5000 nodeJoined: a joined; the load was redistributed',
      '5500 stopped: the run was stopped',
    ]);
  });

  it.each([
    ['a is shutting down; b is shutting down', 'Node left', 'muted'],
    ['a is gone; b is shutting down', 'Node lost', 'bad'],
  ])('mark "%s" in the charts as "%s"', (reason, name, tone) => {
    const script = Script.running();
    script.do({ kind: 'assignStripes', runId: 'run-1', slots: ['c/s1'], reason });
    const event = reportOf(script).events![0]!;
    expect([event.kind, eventName(event), eventTone(event)]).toEqual(['nodeLost', name, tone]);
  });

  it('put the loss of a leader where its measurements end, before the election of the next', () => {
    const script = withLateNode();
    script.extend(3_500, 1_400);
    script.term = 2;
    script.do({ kind: 'assignStripes', runId: 'run-1', slots: ['a/s1', 'c/s1'], reason: 'b is gone' });
    expect(reportOf(script).events).toMatchObject([{ atMs: 2_000, kind: 'nodeLost' }, { kind: 'leaderElected' }]);
  });

  it('put a loss where its measurements end, even if an earlier change has yet to take effect', () => {
    const script = withLateNode();
    script.extend(3_500, 1_400);
    script.do({ kind: 'assignStripes', runId: 'run-1', slots: ['a/s1', 'b/s1', 'c/s1', 'd/s1'], reason: 'd joined' });
    script.extend(4_000, 2_400);
    script.do({ kind: 'assignStripes', runId: 'run-1', slots: ['a/s1', 'c/s1', 'd/s1'], reason: 'b is gone' });
    expect(reportOf(script).events).toMatchObject([{ atMs: 2_000, kind: 'nodeLost' }, { kind: 'nodeJoined' }]);
  });

  it('say what a draining run waits for', () => {
    const script = Script.running();
    script.drain();
    script.count(interval(b, 0, {}, true));
    expect(runProgress(script.run, 7_000).draining).toEqual({ remainingMs: 4_000, nodes: ['a', 'c'] });
  });
});
