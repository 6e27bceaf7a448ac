import { describe, expect, it } from 'vitest';
import type { IntervalMessage } from '../../../../../node/src/cluster/state/agent-messages.ts';
import { agentKey, type AgentProgress, type Run } from '../../../../../node/src/cluster/state/state.ts';
import { IntervalCollector } from '../../../../../node/src/cluster/coordinator/controllers/interval-collector.ts';
import { maxCollectedBytes, maxCollectedPerAgent } from '../../../../../node/src/cluster/coordinator/timings.ts';
import { zeroCounts } from '../../../../../node/src/load/measure/measurements.ts';

const a = { node: 'a', session: 's1', region: 'north' };
const b = { node: 'b', session: 's2', region: 'south' };

function message(agent: typeof a, numbers: readonly number[], generators = 1): IntervalMessage {
  const intervals = numbers.map((number) => ({
    number,
    final: false,
    books: zeroCounts(),
    inFlight: 0,
    measurements: { scenarios: [] },
  }));
  return { runId: 'run', agent, start: null, generators, isEnding: false, cuts: intervals };
}

/** Returns a run with only the fields that the collector reads. */
function runWith(lastIntervals: readonly (readonly [typeof a, number, boolean?])[]): Run {
  const agents = lastIntervals.map(([agent, lastInterval, final]) => ({ agent, lastInterval, final: final ?? false }));
  return { id: 'run', agents: agents as unknown as readonly AgentProgress[] } as Run;
}
const numbers = (collector: IntervalCollector, run: Run, limit = Infinity): readonly string[] =>
  collector.next(run, limit).map(({ agent, interval }) => `${agent.node}${interval.number}`);

describe('IntervalCollector', () => {
  it('continues without gaps after the last counted interval, whatever the order of arrival', () => {
    const collector = new IntervalCollector();
    collector.take(message(a, [6, 8]), 1, 0);
    collector.take(message(a, [5]), 1, 0);
    expect(numbers(collector, runWith([[a, 4]]))).toEqual(['a5', 'a6']);
    expect(numbers(collector, runWith([[a, 5]]))).toEqual(['a6']);
    expect(numbers(collector, runWith([[a, 6]]))).toEqual([]);
    expect(numbers(collector, runWith([[a, 7]]))).toEqual(['a8']);
  });

  it('begins with the first interval of a message if the state does not know the agent yet', () => {
    const collector = new IntervalCollector();
    collector.take(message(b, [7, 8]), 1, 0);
    expect(numbers(collector, runWith([]))).toEqual(['b7', 'b8']);
  });

  it('returns no more intervals than the limit, and as many of one agent as of another', () => {
    const collector = new IntervalCollector();
    collector.take(message(a, [0, 1]), 1, 0);
    collector.take(message(b, [0, 1]), 1, 0);
    expect(numbers(collector, runWith([]), 3)).toEqual(['a0', 'b0', 'a1']);
  });

  it('returns nothing after an agent’s last interval', () => {
    const collector = new IntervalCollector();
    collector.take(message(a, [3, 4]), 1, 0);
    expect(numbers(collector, runWith([[a, 3, true]]))).toEqual([]);
  });

  it('keeps a limited number of intervals for each agent and refuses the rest', () => {
    const collector = new IntervalCollector();
    const many = Array.from({ length: maxCollectedPerAgent }, (_, number) => number);
    expect(collector.take(message(a, many), 1, 0)).toBe(true);
    expect(collector.take(message(a, [many.length]), 1, 0)).toBe(false);
    expect(collector.take(message(a, [0]), 1, 0)).toBe(true);
    expect(collector.take(message(b, [0]), 1, 0)).toBe(true);
  });

  it('refuses more when the messages that are being read and the intervals that wait fill its memory', async () => {
    const collector = new IntervalCollector();
    const third = Math.floor(maxCollectedBytes / 3);
    const sent = message(a, [0]);
    const read = (): Promise<IntervalMessage> => collector.read(third, () => Promise.resolve(sent));
    collector.take(await read(), third, 0);
    const reading = [read(), read()];
    await expect(read()).rejects.toMatchObject({ code: 'BUSY' });
    await Promise.all(reading);
    await expect(read()).resolves.toBe(sent);
    collector.take(message(b, [0]), 2 * third, 0);
    await expect(read()).rejects.toMatchObject({ code: 'BUSY' });
    collector.next(runWith([[b, 0]]), 1);
    await expect(read()).resolves.toBe(sent);
  });

  it('knows when an agent last reported, and whether it can still send load', () => {
    const collector = new IntervalCollector();
    collector.take(message(a, [0], 0), 1, 70);
    expect(collector.lastHeardMs(agentKey(a))).toBe(70);
    expect(collector.whyNotFiring(agentKey(a))).toBe('noGenerator');
    expect(collector.lastHeardMs(agentKey(b))).toBeNull();
    expect(collector.whyNotFiring(agentKey(b))).toBeNull();
    collector.take({ ...message(b, []), isEnding: true }, 1, 90);
    expect(collector.whyNotFiring(agentKey(b))).toBe('shuttingDown');
  });

  it('forgets the intervals of a run when another one begins', () => {
    const collector = new IntervalCollector();
    collector.take(message(a, [0]), 1, 0);
    expect(collector.next({ ...runWith([]), id: 'another' }, 1)).toEqual([]);
    expect(numbers(collector, runWith([]))).toEqual([]);
  });
});
