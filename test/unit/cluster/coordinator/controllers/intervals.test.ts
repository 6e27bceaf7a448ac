import { beforeEach, describe, expect, it } from 'vitest';
import type { LeaderContext } from '../../../../../node/src/cluster/coordinator/context.ts';
import { IntervalCollector } from '../../../../../node/src/cluster/coordinator/controllers/interval-collector.ts';
import { IntervalController } from '../../../../../node/src/cluster/coordinator/controllers/intervals.ts';
import { batchIntervalMs } from '../../../../../node/src/cluster/coordinator/timings.ts';
import type { AgentRef } from '../../../../../node/src/cluster/state/state.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { encodeMeasurements } from '../../../../../node/src/load/measure/encoding/encoding.ts';
import { createMeasurements } from '../../../../../node/src/load/measure/merge.ts';
import { agents, b, c, interval, measuredBy, planText, Script } from '../../state/reducer/script.ts';

const slices = { run: <Result>(work: () => Result) => Promise.resolve(work()) };

describe('the interval controller', () => {
  let context: Partial<LeaderContext>;
  let script: Script;
  let nowMs: number;
  let warnings: object[];
  let collector: IntervalCollector;
  let controller: IntervalController;

  beforeEach(() => {
    script = Script.running();
    nowMs = 0;
    warnings = [];
    collector = new IntervalCollector();
    context = {
      transfers: { isBacklogged: () => false, noticedAtMs: () => 0, logMovedAtMs: () => 0 },
      state: () => script.state,
      propose: (body) => Promise.resolve(script.do(body)),
      clock: { nowMs: () => nowMs, at: () => () => undefined },
      log: { ...silentLog, warn: (fields) => void warnings.push(fields) },
    };
    controller = new IntervalController(context as LeaderContext, collector, slices);
  });

  const send = (agent: AgentRef, number: number, measurements?: unknown): void => {
    const counted = interval(agent, number, { fired: 1, answered: 1 });
    const cut = { ...counted, measurements: measurements ?? measuredBy([counted]) };
    collector.take({ runId: 'run-1', agent, start: null, generators: 1, isEnding: false, cuts: [cut] }, 1, nowMs);
  };
  const lastIntervals = (): readonly string[] =>
    script.run.agents.map(({ agent, lastInterval }) => `${agent.node}${lastInterval}`);

  it('keeps up with the seconds of a run, however many nodes take part', async () => {
    const many = Array.from({ length: 400 }, (_, at) => ({ node: `n${at}`, session: 's1', region: 'eu' }));
    for (const agent of many) script.acknowledge(agent);
    for (let number = 0; number < 3; number += 1) {
      for (const agent of many) send(agent, number);
      for (let batch = 0; batch < 1_000 / batchIntervalMs; batch += 1) {
        await controller.reconcile(script.run);
        nowMs += batchIntervalMs;
      }
      expect(script.run.firedPerSecond[number]).toBe(many.length);
    }
  });

  it('gives each region a command of its own if the plan has many steps, which take long to apply', async () => {
    const steps = Array.from({ length: 99 }, () => '      - request: { method: GET, path: /more }\n').join('');
    const other = '  - name: other\n    steps:\n      - request: { method: GET, path: / }\n'.repeat(2);
    const largePlan = `${planText}${steps}${other.replace('other', 'another')}`;
    for (const [text, commands] of [[planText, 1] as const, [largePlan, 2] as const]) {
      script = Script.running(text);
      collector = new IntervalCollector();
      nowMs += batchIntervalMs;
      controller = new IntervalController(context as LeaderContext, collector, slices);
      const before = script.log.length;
      for (const agent of agents) send(agent, 0, encodeMeasurements(createMeasurements(script.run.plan)));
      await controller.reconcile(script.run);
      expect(script.log.length - before).toBe(commands);
      expect(lastIntervals().toSorted()).toEqual(['a0', 'b0', 'c0']);
    }
  });

  it('leaves out a node whose measurements are invalid, and counts those of the others', async () => {
    for (const agent of agents) send(agent, 0, agent === b ? [{ ok: 'many' }] : undefined);
    send(b, 1);
    send(c, 1, []);
    await controller.reconcile(script.run);
    expect(lastIntervals()).toEqual(['a0', 'c0']);
    expect(warnings).toEqual([
      { run: 'run-1', peer: 'b', interval: 0, why: expect.stringContaining('scenario 0') as string },
      { run: 'run-1', peer: 'c', interval: 1, why: 'the measurements do not match the plan' },
    ]);
    nowMs += batchIntervalMs;
    send(b, 0);
    send(c, 1);
    await controller.reconcile(script.run);
    expect(lastIntervals().toSorted()).toEqual(['a0', 'b1', 'c1']);
  });
});
