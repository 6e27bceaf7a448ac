import { describe, expect, it } from 'vitest';
import { decodeSnapshot, encodeSnapshot } from '../../../../../node/src/cluster/state/snapshot.ts';
import { problemOfSource } from '../../../../../node/src/cluster/state/reducer/submissions.ts';
import { planText, Script } from './script.ts';

const kind = 'noteSource';

describe('a problem with a plan source', () => {
  it('stays until the source works again, survives a snapshot, and does not affect the current run', () => {
    const script = Script.running();
    const { run } = script;
    expect(script.do({ kind, source: 'consul-kv', reason: 'no key', isWaiting: false }).ok).toBe(true);
    expect(problemOfSource(script.state, 'consul-kv')).toBe('no key');
    expect(problemOfSource(script.state, 'gcs')).toBe(null);
    expect(script.run).toBe(run);
    expect(decodeSnapshot(encodeSnapshot(script.state))).toEqual(script.state);
    script.do({ kind, source: 'consul-kv', reason: null, isWaiting: false });
    expect(script.state.sourceProblem).toBe(null);
  });

  it('ends with the next plan from that source, but not with a plan from elsewhere', () => {
    const script = new Script();
    script.do({ kind, source: 'consul-kv', reason: 'no key', isWaiting: false });
    script.submit('key:1');
    script.abort();
    script.submit('file:1', 'run-2', planText, 'file of a');
    script.do({ kind: 'abortRun', runId: 'run-2', reason: 'enough' });
    expect(problemOfSource(script.state, 'consul-kv')).toBe('no key');
    script.submit('k@1', 'run-3', planText, 'consul-kv');
    expect(problemOfSource(script.state, 'consul-kv')).toBe(null);
  });

  it('includes the refusal of its plan during another run', () => {
    const script = Script.running();
    script.do({ kind, source: 'consul-kv', reason: 'it waits', isWaiting: true });
    expect(script.submit('k@1', 'run-2', `${planText}#\n`, 'consul-kv').ok).toBe(false);
    expect(problemOfSource(script.state, 'consul-kv')).toMatch(/^run run-1 was in progress/);
  });

  it('is not recorded by a leader from another term', () => {
    const script = new Script();
    const late = { kind, source: 'consul-kv', reason: 'no key', isWaiting: false, term: 1 } as const;
    expect(script.commit(late, 2)).toMatchObject({ ok: false, code: 'STALE_COMMAND' });
    expect(script.state.sourceProblem).toBe(null);
  });
});
