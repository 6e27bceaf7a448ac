import { describe, expect, it, vi } from 'vitest';
import { decodeCommand } from '../../../node/src/cluster/state/codec.ts';
import { checkFinished } from './checks.ts';
import { others, planText, runningAt, SimulatedCluster } from './simulated-cluster.ts';

/** Holds the leader's next command of this kind, as a hanging disk does, until the same node leads in a later term. */
async function reelectDuring<Answer>(sim: SimulatedCluster, kind: string, ask: () => Promise<Answer>): Promise<Answer> {
  const leader = sim.leader()!;
  const propose = leader.consensus.propose.bind(leader.consensus);
  const released = Promise.withResolvers<undefined>();
  let isHeld = false;
  vi.spyOn(leader.consensus, 'propose').mockImplementation((data) => {
    if (isHeld || decodeCommand(data, 0).kind !== kind) return propose(data);
    isHeld = true;
    return released.promise.then(() => propose(data));
  });
  const answer = ask();
  let isAnswered = false;
  void Promise.allSettled([answer]).then(() => (isAnswered = true));
  expect(await sim.until(() => isHeld)).toBe(true);
  sim.cluster.reelect();
  expect(await sim.until(() => leader.consensus.status().leading)).toBe(true);
  released.resolve(undefined);
  expect(await sim.until(() => isAnswered)).toBe(true);
  return answer;
}

describe.each(['the leader', 'a follower'])('a request to %s, during which the leader is elected again', (asked) => {
  function runsOf(sim: SimulatedCluster) {
    const { id } = sim.leader()!;
    return sim.nodes.get(asked === 'the leader' ? id : others(sim, id)[0]!)!.runtime.runs;
  }

  it('starts the run', async () => {
    const sim = new SimulatedCluster(1, 3);
    await sim.untilFormed();
    const submission = { planText: planText(50, 3), submissionId: 'one' };
    const answer = await reelectDuring(sim, 'submitRun', () => runsOf(sim).submit(submission));
    expect(await sim.untilOver()).toBe(true);
    expect(answer).toMatchObject({ created: true, runId: checkFinished(sim).run.id });
  });

  it('changes the load', async () => {
    const sim = await runningAt(3_000);
    const request = { runId: sim.lastRunId, change: { ratePerSecond: 100 } };
    await reelectDuring(sim, 'changeLoad', () => runsOf(sim).changeLoad(request));
    expect(await sim.untilOver()).toBe(true);
    expect(checkFinished(sim).report.loadChanges).toMatchObject([{ ratePerSecond: 100 }]);
  });

  it('stops a run that is being prepared', async () => {
    const sim = new SimulatedCluster(1, 3);
    sim.slowStartMs.set('n0', 1_500);
    await sim.untilFormed();
    const runId = await sim.submit(planText(50, 3));
    await reelectDuring(sim, 'abortRun', () => runsOf(sim).stop({ tenant: null, runId }));
    expect(await sim.untilOver()).toBe(true);
    expect(sim.witness.firedBy.size).toBe(0);
  });
});
