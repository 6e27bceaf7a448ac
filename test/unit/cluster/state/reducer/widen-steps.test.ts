import { beforeEach, describe, expect, it } from 'vitest';
import type { CommandResult } from '../../../../../node/src/cluster/state/commands.ts';
import { decodeSnapshot, encodeSnapshot } from '../../../../../node/src/cluster/state/snapshot.ts';
import { reportInput, runProgress } from '../../../../../node/src/cluster/state/views.ts';
import { a, b, c, interval, refusalOf, Script } from './script.ts';

const fired = [3, 4, 5, 6, 7];

describe('the time series of a run', () => {
  let script: Script;
  const widen = (secondsPerStep: number): CommandResult =>
    script.do({ kind: 'widenSteps', runId: 'run-1', secondsPerStep });

  beforeEach(() => {
    script = Script.running();
    for (const [number, count] of fired.entries()) {
      for (const agent of [a, b, c]) {
        const own = agent === a ? count : 0;
        script.count(interval(agent, number, { fired: own, answered: own }));
      }
    }
  });

  it('are merged in pairs, and continue with wider steps', () => {
    expect(widen(2).ok).toBe(true);
    expect(script.run).toMatchObject({ secondsPerStep: 2, firedPerSecond: [7, 11, 7], endedPerSecond: [7, 11, 7] });
    script.count(interval(a, 5, { fired: 10 }));
    expect(script.run.firedPerSecond).toEqual([7, 11, 17]);
    expect(widen(4).ok).toBe(true);
    expect(script.run.firedPerSecond).toEqual([18, 17]);
  });

  it('are widened once, even if the command is repeated, and never by more than a factor of two', () => {
    widen(2);
    expect(widen(2).ok).toBe(true);
    expect(script.run.firedPerSecond).toEqual([7, 11, 7]);
    expect(refusalOf(widen(8))).toBe('STALE_COMMAND');
  });

  it('still have an element for each second in the report, with the same sum', () => {
    widen(2);
    const { firedPerSecond, run } = reportInput(script.run);
    expect(firedPerSecond).toEqual([3, 4, 5, 6, 7]);
    expect(run.durationMs).toBe(5_000);
    widen(4);
    expect(reportInput(script.run).firedPerSecond).toEqual([4, 5, 4, 5, 7]);
  });

  it('give the rate of the last step that all agents have reported', () => {
    expect(runProgress(script.run, 5_000).iterationsPerSecond).toBe(7);
    widen(2);
    expect(runProgress(script.run, 5_000).iterationsPerSecond).toBe(5.5);
  });

  it('are in snapshots with the width of their steps, which is omitted while they last a second', () => {
    const text = (): string => Buffer.from(encodeSnapshot(script.state)).toString();
    expect(text()).not.toContain('secondsPerStep');
    expect(decodeSnapshot(encodeSnapshot(script.state))).toEqual(script.state);
    widen(2);
    expect(JSON.parse(text())).toMatchObject({ run: { secondsPerStep: 2 } });
    expect(decodeSnapshot(encodeSnapshot(script.state))).toEqual(script.state);
  });
});
