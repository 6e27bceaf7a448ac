import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { CommandBody, CountedInterval } from '../../../../../node/src/cluster/state/commands.ts';
import { apply, decodeCommand, initialState } from '../../../../../node/src/cluster/state/reducer/reducer.ts';
import { decodeSnapshot, encodeSnapshot } from '../../../../../node/src/cluster/state/snapshot.ts';
import {
  agentKey,
  type AgentRef,
  type ClusterState,
  type RunPhase,
} from '../../../../../node/src/cluster/state/state.ts';
import { isOver } from '../../../../../node/src/cluster/state/reducer/transitions.ts';
import { reportInput } from '../../../../../node/src/cluster/state/views.ts';
import { byDepth } from '../../../../support/depth.ts';
import { countStripe } from '../../../../support/stripes.ts';
import { buildReport } from '../../../../../node/src/load/aggregate/build-report.ts';
import { a, agents, durationMs, interval, Script } from './script.ts';

const seconds = durationMs / 1_000;
const joiner: AgentRef = { node: 'b', session: 's2', region: 'eu' };
const everyone = [...agents, joiner];

/**
 * The next action of one of the leaders. Numbers choose among the possible ones; `stale` means that it has an outdated
 * view.
 */
const action = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.record({ kind: fc.constant('measure' as const), agent: fc.nat(3), drop: fc.nat(3), skip: fc.nat(3) }),
  },
  {
    weight: 5,
    arbitrary: fc.record({
      kind: fc.constant('count' as const),
      agents: fc.subarray([0, 1, 2, 3], { minLength: 1 }),
      most: fc.integer({ min: 1, max: 3 }),
      stale: fc.nat(2),
    }),
  },
  {
    weight: 3,
    arbitrary: fc.record({ kind: fc.constant('extend' as const), byMs: fc.integer({ min: -500, max: 1_500 }) }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant('assign' as const),
      slots: fc.subarray(everyone.map(agentKey), { minLength: 1 }),
    }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('kill' as const), agent: fc.nat(3) }) },
  { weight: 1, arbitrary: fc.constant({ kind: 'join' as const }) },
  { weight: 1, arbitrary: fc.constant({ kind: 'newLeader' as const }) },
  // Repeats an earlier command, in its old term or in the new one, as a client, a retry or a deposed leader may.
  {
    weight: 3,
    arbitrary: fc.record({ kind: fc.constant('again' as const), which: fc.nat(200), oldTerm: fc.boolean() }),
  },
);
const scenario = fc.record({
  actions: fc.array(action, { minLength: 20, maxLength: 120 }),
  stopMs: fc.option(fc.integer({ min: 1, max: durationMs })),
});
type Action = Parameters<RunSimulation['act']>[0];

/**
 * Simulates the agents of a run: they start the arrivals of their stripes and keep each second's interval until it is
 * counted.
 */
class RunSimulation {
  readonly script = Script.running();
  readonly proposed: CommandBody[] = [];
  readonly intervals = new Map<string, CountedInterval[]>(everyone.map((agent) => [agentKey(agent), []]));
  readonly dead = new Set<string>([agentKey(joiner)]);

  act(next: typeof action extends fc.Arbitrary<infer Each> ? Each : never): void {
    switch (next.kind) {
      case 'measure':
        return this.measure(everyone[next.agent]!, next.drop, next.skip);
      case 'count':
        return this.count(
          next.agents.map((agent) => everyone[agent]!),
          next.most,
          next.stale,
        );
      case 'extend':
        return this.propose({
          kind: 'extendHorizon',
          runId: 'run-1',
          horizonMs: Math.max(0, this.script.run.horizonMs + next.byMs),
          runMs: this.script.run.horizonMs,
        });
      case 'assign':
        return this.propose({ kind: 'assignStripes', runId: 'run-1', slots: next.slots, reason: 'a test' });
      case 'kill':
        this.dead.add(agentKey(everyone[next.agent]!));
        return;
      case 'join':
        this.script.acknowledge(joiner);
        this.dead.delete(agentKey(joiner));
        return;
      case 'newLeader':
        this.script.term += 1;
        return;
      case 'again': {
        const body = this.proposed[next.which % Math.max(1, this.proposed.length)];
        if (body !== undefined)
          this.script.commit({ ...body, term: next.oldTerm ? 1 : this.script.term }, this.script.term);
      }
    }
  }

  propose(body: CommandBody): void {
    this.proposed.push(body);
    this.script.do(body);
  }

  /**
   * Creates an agent's interval for the next second once that is behind the horizon, so that nothing about it can
   * change.
   */
  measure(agent: AgentRef, drop: number, skip: number, final = false): void {
    const { run } = this.script;
    const made = this.intervals.get(agentKey(agent))!;
    if (this.dead.has(agentKey(agent)) || made.at(-1)?.final === true) return;
    const number = (made.at(-1)?.number ?? -1) + 1;
    if (!final && (number + 1) * 1_000 > run.horizonMs) return;
    const endMs = Math.min(durationMs, run.phase.name === 'draining' ? run.phase.stop.atMs : Infinity);
    const toMs = final ? endMs : Math.min(endMs, (number + 1) * 1_000);
    const owned = countStripe(run.plan.load, run.tables, agentKey(agent), Math.min(toMs, number * 1_000), toMs);
    const dropped = Math.min(owned, drop);
    const notFired = Math.min(owned - dropped, skip);
    const fired = owned - dropped - notFired;
    made.push(interval(agent, number, { fired, dropped, notFired, answered: fired }, final));
  }

  /** Proposes a batch of waiting intervals. A stale leader starts from an older interval than the state shows. */
  count(from: readonly AgentRef[], most: number, stale: number): void {
    const batch = from.flatMap((agent) => {
      const taken = this.script.run.agents.find((each) => agentKey(each.agent) === agentKey(agent))?.lastInterval ?? -1;
      const first = Math.max(0, taken + 1 - stale);
      return this.intervals
        .get(agentKey(agent))!
        .filter(({ number }) => number >= first)
        .slice(0, most);
    });
    if (batch.length > 0) {
      this.script.count(...batch);
      const { data } = this.script.log.at(-1)!;
      this.proposed.push(decodeCommand(data, 0));
    }
  }

  end(stopMs: number | null): void {
    // A stop is never before the horizon, so no agent has sent load beyond it.
    const atMs = stopMs === null ? durationMs : Math.min(durationMs, Math.max(stopMs, this.script.run.horizonMs));
    this.script.drain(stopMs === null ? 'completed' : 'stopped', atMs);
    this.script.extend(atMs);
    for (const agent of everyone) {
      for (let second = 0; second < seconds - 1; second++) this.measure(agent, 0, 0);
      this.measure(agent, 0, 0, true);
      for (let second = 0; second < seconds; second++) this.count([agent], 3, 0);
    }
    this.script.finish();
  }
}

const simulate = (given: { readonly actions: readonly Action[]; readonly stopMs: number | null }): RunSimulation => {
  const simulation = new RunSimulation();
  for (const each of given.actions) simulation.act(each);
  simulation.end(given.stopMs);
  return simulation;
};

/**
 * Freezes the input of `apply`, so that changing it throws. Histograms have private fields, so the snapshots are
 * compared too.
 */
function deepFreeze(value: unknown): void {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value) || value instanceof Map) return;
  if (Object.getPrototypeOf(value) !== Object.prototype && !Array.isArray(value)) return;
  Object.freeze(value);
  Object.values(value).forEach(deepFreeze);
}

const order = ['preparing', 'ready', 'scheduled', 'running', 'draining', 'finished'] as const;
function isAllowed(from: RunPhase, to: RunPhase): boolean {
  if (from.name === to.name) return true;
  if (to.name === 'aborted') return !isOver(from);
  return from.name !== 'aborted' && order.indexOf(to.name) === order.indexOf(from.name) + 1;
}

describe('commands from several leaders, in any order and repeated at will', () => {
  it('count each interval exactly once and account for every arrival', () => {
    fc.assert(
      fc.property(scenario, (given) => {
        const simulation = simulate(given);
        const { run } = simulation.script;
        expect(run.phase.name).toBe('finished');
        for (const { agent, lastInterval, intervals } of run.agents)
          expect(intervals).toBe(lastInterval + 1 - firstOf(simulation, agent));
        const counted = run.agents.flatMap(({ agent, lastInterval }) =>
          simulation.intervals.get(agentKey(agent))!.filter(({ number }) => number <= lastInterval),
        );
        const fired = counted.reduce((sum, { books }) => sum + books.fired, 0);
        expect(run.firedPerSecond.reduce((sum, each) => sum + each, 0)).toBe(fired);
        const requests = run.regions.reduce(
          (sum, { measurements }) => sum + measurements.scenarios[0]!.steps[0]!.requests,
          0,
        );
        expect(requests).toBe(fired);
        const report = buildReport(reportInput(run));
        expect(report.totals.response.count).toBe(fired);
        expect(report.books).toMatchObject({ fired, balanced: true });
      }),
      { numRuns: byDepth({ quick: 30, all: 300 }) },
    );
  });

  it('give equal snapshots on every replica, even if one starts from a snapshot in the middle', () => {
    fc.assert(
      fc.property(scenario, fc.nat(), (given, cut) => {
        const { log, state } = simulate(given).script;
        let replica: ClusterState = initialState;
        let late: ClusterState = initialState;
        log.forEach(({ data, term }, position) => {
          const at = { index: position + 1, term };
          replica = apply(replica, decodeCommand(data, at.index), at).state;
          late = apply(late, decodeCommand(data, at.index), at).state;
          if (position === cut % log.length) late = decodeSnapshot(encodeSnapshot(late));
        });
        const expected = Buffer.from(encodeSnapshot(state)).toString();
        expect(Buffer.from(encodeSnapshot(replica)).toString()).toBe(expected);
        expect(Buffer.from(encodeSnapshot(late)).toString()).toBe(expected);
      }),
      { numRuns: byDepth({ quick: 10, all: 50 }) },
    );
  });

  it('leave the given state unchanged and follow only the documented phase transitions', { tags: 'long' }, () => {
    fc.assert(
      fc.property(scenario, (given) => {
        const { log } = simulate(given).script;
        let state: ClusterState = initialState;
        log.forEach(({ data, term }, position) => {
          deepFreeze(state);
          const before = encodeSnapshot(state);
          const applied = apply(state, decodeCommand(data, position + 1), { index: position + 1, term });
          expect(Buffer.compare(encodeSnapshot(state), before)).toBe(0);
          if (!applied.result.ok) expect(applied.state).toBe(state);
          if (state.run !== null) expect(isAllowed(state.run.phase, applied.state.run!.phase)).toBe(true);
          ({ state } = applied);
        });
      }),
      { numRuns: byDepth({ quick: 10, all: 50 }) },
    );
  });
});

function firstOf(simulation: RunSimulation, agent: AgentRef): number {
  return simulation.intervals.get(agentKey(agent))![0]!.number;
}

describe('snapshots', () => {
  it('contain the whole state and do not depend on the order in which it was built', () => {
    const script = Script.running();
    script.count(interval(a, 0, { fired: 3, answered: 1 }, false, 2));
    const back = decodeSnapshot(encodeSnapshot(script.state));
    expect(back.run!.plan).toEqual(script.run.plan);
    expect(encodeSnapshot(back)).toEqual(encodeSnapshot(script.state));
    const shuffled = Object.fromEntries(Object.entries(script.run).reverse()) as unknown as typeof script.run;
    expect(encodeSnapshot({ ...script.state, run: shuffled })).toEqual(encodeSnapshot(script.state));
  });

  it('from before the first release are refused', () => {
    const bytes = new TextEncoder().encode('{"version":5,"submissions":[],"run":null}');
    expect(() => decodeSnapshot(bytes)).toThrow('version 5 is older');
  });
});
