import { blocksToDeal, countOf, joinBlocks, splitBlocks } from '../../../load/schedule/fixed-iterations.ts';
import { byAgent, isReady } from '../by-agent.ts';
import { agentKey, type DealtIterations, type IterationHolder, type Run } from '../state.ts';
import { wrongPhase, type CommandOf, type RunOrRefusal } from './apply-result.ts';

const noHolders: readonly IterationHolder[] = [];

/** Returns how a run's fixed number of iterations is distributed among the agents. */
export function iterationsOf(run: Run): DealtIterations {
  return run.iterations ?? { undealt: blocksToDeal(run.plan.load), holders: noHolders };
}

/**
 * Takes back the iterations that an agent returns, and deals it as many new iterations as it asks for, if enough are
 * left. An agent numbers its requests and repeats each until it sees the answer, so each takes effect once (ADR 131).
 */
export function dealIterations(run: Run, { agent, number, request }: CommandOf<'dealIterations'>): RunOrRefusal {
  const { phase, plan } = run;
  const key = agentKey(agent);
  if (!('start' in phase)) return wrongPhase(run, 'it deals no iterations');
  if (!isReady(run, key)) return `${key} has not acknowledged the run`;
  const { undealt, holders } = iterationsOf(run);
  const before = byAgent(holders).get(key);
  if (number !== (before?.number ?? 0) + 1) return run;
  const isDraining = phase.name === 'draining';
  // If the run has ended without waiting for this agent, no agent can run the iterations that it returns, so they count
  // as lost by this agent.
  const isTooLate = isDraining && phase.stop.reason === 'completed' && phase.stop.atMs < plan.durationMs;
  const returned = isTooLate ? [] : request.returned;
  const { head: dealt, rest } = splitBlocks(joinBlocks(undealt, returned), isDraining ? 0 : request.wanted);
  const holder: IterationHolder = {
    agent,
    number,
    dealt,
    held: (before?.held ?? 0) + countOf(dealt) - countOf(returned),
    isIdle: request.isIdle && dealt.length === 0,
    lastEndMs: request.lastEndMs,
  };
  return { ...run, iterations: { undealt: rest, holders: [...holders.filter((each) => each !== before), holder] } };
}
