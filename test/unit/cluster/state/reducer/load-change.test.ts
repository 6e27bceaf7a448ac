import { describe, expect, it } from 'vitest';
import type { CommandResult } from '../../../../../node/src/cluster/state/commands.ts';
import { currentTerms, differInLoadAlone } from '../../../../../node/src/cluster/state/reducer/load-change.ts';
import { plannedArrivals } from '../../../../../node/src/cluster/state/reducer/settle.ts';
import { decodeSnapshot, encodeSnapshot } from '../../../../../node/src/cluster/state/snapshot.ts';
import type { Run } from '../../../../../node/src/cluster/state/state.ts';
import { liveRun, reportInput } from '../../../../../node/src/cluster/state/views.ts';
import { schedulesOf } from '../../../../../node/src/load/plan/schedules.ts';
import { termsOf } from '../../../../../node/src/load/schedule/load-changes.ts';
import type { LoadTerms } from '../../../../../node/src/load/schedule/types.ts';
import { closedPlanText, planOf, planText, Script } from './script.ts';

const terms = (changed: Partial<LoadTerms> = {}): LoadTerms => ({
  ratePerSecond: 50,
  workers: null,
  durationMs: 6_000,
  ...changed,
});

function change(script: Script, to: LoadTerms, id = 'k@2', source: string | null = 'consul-kv'): CommandResult {
  return script.do({
    kind: 'changeLoad',
    runId: 'run-1',
    submissionId: id,
    source,
    planHash: `hash of ${id}`,
    terms: to,
  });
}

describe('a change of the load during a run', () => {
  it('takes effect at the horizon, records its reason, and assigns the submission to the run', () => {
    const script = Script.running();
    expect(change(script, terms({ ratePerSecond: 200, durationMs: 8_000 }))).toEqual({ ok: true, runId: 'run-1' });
    const { run } = script;
    expect(run.tables.at(-1)).toEqual({
      fromMs: 1_500,
      slots: ['a/s1', 'b/s1', 'c/s1'],
      terms: { ratePerSecond: 200, workers: null, durationMs: 8_000 },
    });
    expect(run.changes).toEqual([{ fromMs: 1_500, reason: 'the load changed: 50/s to 200/s, duration 6 s to 8 s' }]);
    expect([run.plan.durationMs, planned(run)]).toEqual([8_000, 75 + 6.5 * 200]);
    expect(script.state.sources).toMatchObject([{ source: 'consul-kv', submissionId: 'k@2', runId: 'run-1' }]);
    expect(decodeSnapshot(encodeSnapshot(script.state))).toEqual(script.state);
  });

  it('is not applied twice, but can be reverted by another change', () => {
    const script = Script.running();
    change(script, terms({ ratePerSecond: 200 }));
    const { state } = script;
    expect(change(script, terms({ ratePerSecond: 200 }))).toEqual({ ok: true, runId: 'run-1' });
    expect(script.state).toBe(state);
    script.extend(2_500);
    change(script, terms(), 'k@3');
    expect(script.run.tables.map(({ fromMs, terms: of }) => [fromMs, of?.ratePerSecond])).toEqual([
      [0, undefined],
      [1_500, 200],
      [2_500, 50],
    ]);
    expect(planned(script.run)).toBe(75 + 200 + 175);
  });

  it('to the same load changes nothing, but assigns the submission to the run', () => {
    const script = Script.running();
    const { run } = script;
    expect(change(script, terms())).toEqual({ ok: true, runId: 'run-1' });
    expect(script.run).toBe(run);
    expect(script.state.sources).toMatchObject([{ runId: 'run-1', refusal: null }]);
  });

  it('never ends the run before its horizon', () => {
    const script = Script.running();
    change(script, terms({ durationMs: 100 }));
    expect(script.run.plan.durationMs).toBe(1_500);
    expect(script.drain('completed', 1_500)).toMatchObject({ ok: true });
  });

  it('that shortens the run keeps the horizon within it', () => {
    const script = Script.running();
    change(script, terms({ durationMs: 3_000 }));
    script.extend(4_000);
    expect(script.run.horizonMs).toBe(3_000);
    expect(change(script, terms({ durationMs: 9_000 }), 'k@3')).toMatchObject({ code: 'STALE_COMMAND' });
  });

  it('stays in force when the stripes change later', () => {
    const script = Script.running();
    change(script, terms({ ratePerSecond: 200 }));
    script.do({ kind: 'assignStripes', runId: 'run-1', slots: ['a/s1', 'b/s1'], reason: 'c is gone' });
    expect(currentTerms(script.run)[0]).toEqual(terms({ ratePerSecond: 200 }));
    expect(planned(script.run)).toBe(75 + 4.5 * 200);
  });

  it('is refused for now before the run has started, and for good if it can never work', { tags: 'long' }, () => {
    const early = new Script();
    early.submit();
    expect(change(early, terms({ ratePerSecond: 1 }))).toMatchObject({ code: 'STALE_COMMAND' });
    expect(early.state.sources).toEqual([]);
    const late = Script.running();
    late.extend(6_000);
    expect(change(late, terms({ ratePerSecond: 1 }))).toMatchObject({ code: 'STALE_COMMAND' });
    const script = Script.running();
    const { run } = script;
    expect(change(script, terms({ workers: 2 }))).toMatchObject({ code: 'RUN_IN_PROGRESS' });
    expect(script.run).toBe(run);
    expect(script.state.sources[0]?.refusal).toMatch(/cannot share 2 workers/);
    for (let n = 0; n < 500; n++) expect(change(script, terms({ ratePerSecond: 51 + n }), `n@${n}`).ok).toBe(true);
    expect(change(script, terms(), 'n@500')).toMatchObject({ code: 'RUN_IN_PROGRESS' });
  });

  it('from a client clears the refusal of the same plan from a source', () => {
    const script = Script.running();
    expect(script.submit('k@2', 'run-2', `${planText}#\n`, 'consul-kv').ok).toBe(false);
    const planHash = `hash of ${planText}#\n`;
    const asked = { runId: 'run-1', submissionId: 'k@2+1', source: null, planHash, terms: terms({ ratePerSecond: 9 }) };
    expect(script.do({ kind: 'changeLoad', ...asked }).ok).toBe(true);
    expect(script.state.sources).toMatchObject([{ submissionId: 'k@2', runId: 'run-1', refusal: null }]);
  });

  it('changes the number of users of a closed load model, and the report uses their average', () => {
    const script = Script.running(closedPlanText);
    change(script, terms({ ratePerSecond: null, workers: 40 }));
    expect(script.run.changes[0]?.reason).toBe('the load changed: users 10 to 40');
    script.extend(6_000);
    script.drain();
    script.finish();
    expect(reportInput(script.run).users).toBeCloseTo((10 * 1_500 + 40 * 4_500) / 6_000);
  });
});

it.each([
  [{ durationMs: 9_000 }, true],
  [{ ratePerSecond: 80 }, false],
])('the live view says after the change %o whether the load is as planned', (changed, isAsPlanned) => {
  const script = Script.running();
  change(script, terms(changed));
  expect(liveRun(script.run, 2_000, () => true).load).toMatchObject({ ...changed, isAsPlanned });
});

describe('a change of the load to or from one that changes over time', () => {
  const stages = 'stages: [{ target: 100, duration: 4s }, { target: 0, duration: 2s }]';
  const curved = planText.replace('target: 50', stages);

  it('follows the new curve from the horizon on, at the run time that it has reached', () => {
    const script = Script.running();
    expect(change(script, termsOf(planOf(curved)))).toEqual({ ok: true, runId: 'run-1' });
    const reason = 'the load changed: 50/s to stages from 0 to 100/s';
    expect(script.run.changes).toEqual([{ fromMs: 1_500, reason }]);
    // By 1.5 s, the curve would have planned 1.5 * 37.5 / 2 arrivals.
    expect(planned(script.run)).toBe(Math.ceil(75 + 300 - 28.125));
    expect(reportInput(script.run).loadChanges).toEqual([{ fromMs: 1_500, ...terms({ ratePerSecond: 100 }) }]);
    expect(decodeSnapshot(encodeSnapshot(script.state))).toEqual(script.state);
    expect(change(script, termsOf(planOf(curved)), 'k@3').ok).toBe(true);
    expect(script.run.tables.length).toBe(2);
  });

  it('replaces the curve by the new rate', () => {
    const script = Script.running(curved);
    expect(planned(script.run)).toBe(300);
    change(script, terms({ ratePerSecond: 10 }));
    expect(planned(script.run)).toBe(Math.ceil(28.125 + 45));
    expect(script.run.changes[0]?.reason).toBe('the load changed: stages from 0 to 100/s to 10/s');
  });

  it('changes the number of users, whose average the report shows', () => {
    const script = Script.running(closedPlanText);
    const users = closedPlanText.replace(
      'model: concurrent',
      'model: concurrent\n  stages: [{ target: 13, duration: 6s }]',
    );
    change(script, termsOf(planOf(users)));
    expect(script.run.changes[0]?.reason).toBe('the load changed: users 10 to stages from 1 to 13');
    script.extend(6_000);
    script.drain();
    script.finish();
    expect(reportInput(script.run).users).toBeCloseTo((10 * 1_500 + 8.5 * 4_500) / 6_000);
  });
});

describe('two plans', () => {
  const plan = planOf(planText);
  const another = (change: (text: string) => string): boolean => differInLoadAlone(plan, planOf(change(planText)));

  it('differ only in their load if rate, users and duration are all that differs', () => {
    expect(another((text) => text.replace('target: 50', 'target: 3'))).toBe(true);
    expect(another((text) => text.replace('duration: 6s', 'duration: 9m\n  workers: 7'))).toBe(true);
    expect(another((text) => `# a comment\n${text}`)).toBe(true);
  });

  it('differ in more than their load otherwise', () => {
    expect(another((text) => text.replace('path: /items', 'path: /other'))).toBe(false);
    expect(another((text) => text.replace('8080', '8081'))).toBe(false);
    expect(another((text) => text.replace('name: browse', 'name: b\n    weight: 2'))).toBe(false);
    expect(differInLoadAlone(plan, planOf(closedPlanText))).toBe(false);
  });

  it('are compared regardless of the order of their fields', () => {
    const shuffled = Object.fromEntries(Object.entries(plan).reverse()) as unknown as typeof plan;
    expect(differInLoadAlone(plan, shuffled)).toBe(true);
  });
});

function planned(run: Run): number | null {
  return plannedArrivals(run, schedulesOf(run.plan)[0]!);
}
