import { sumBy } from '../../../lib/sum.ts';
import { type Schedule, schedulesOf } from '../../../load/plans.ts';
import {
  countOf,
  endOfLoad,
  iterationsPerUser,
  joinBlocks,
  type LoadPart,
  poolsOf,
  rankIn,
  tablesOf,
  takeBlocks,
} from '../../../load/accounting.ts';
import { assignedNow, byAgent, everAssigned, isReady, store } from '../by-agent.ts';
import { agentKey, type Pool, type PoolHolder, type Run } from '../state.ts';
import { wrongPhase, type CommandOf, type RunOrRefusal } from './apply-result.ts';

const firstPools = new WeakMap<object, ReadonlyMap<number, Pool>>();
const noPool: Pool = { undealt: [], holders: [] };

/** Returns how a pool of the run (load/schedule/pools.ts) is distributed among the agents. */
export function poolOf({ plan, iterations, pools }: Run, pool: number): Pool {
  const first =
    firstPools.get(plan) ??
    store(firstPools, plan, new Map([...poolsOf(plan)].map(([at, undealt]) => [at, { undealt, holders: [] }])));
  return (pool === 0 ? iterations : pools?.[pool]) ?? first.get(pool) ?? noPool;
}

/**
 * Takes back the iterations or rows that an agent returns, and deals it what it asks for, if enough is left. An agent
 * numbers its requests and repeats each until it sees the answer, so each takes effect once (ADR 131).
 */
export function dealBlocks(run: Run, { agent, number, pool = 0, request }: CommandOf<'dealIterations'>): RunOrRefusal {
  const { phase, plan } = run;
  const key = agentKey(agent);
  if (!('start' in phase)) return wrongPhase(run, 'it deals no iterations');
  if (!isReady(run, key)) return `${key} has not acknowledged the run`;
  const { undealt, holders } = poolOf(run, pool);
  const before = byAgent(holders).get(key);
  if (number !== (before?.number ?? 0) + 1) return run;
  // Iterations that have begun still need their rows.
  const isClosed = phase.name === 'draining' && pool < schedulesOf(plan).length;
  // If the run has ended without waiting for this agent, no agent can run the iterations that it returns, so they count
  // as lost by this agent.
  const isTooLate = isClosed && phase.stop.reason === 'completed' && phase.stop.atMs < schedulesOf(plan)[pool]!.endMs;
  const returned = isTooLate ? [] : request.returned;
  const { head: dealt, rest } = takeBlocks(joinBlocks(undealt, returned), isClosed ? { wanted: 0 } : request);
  const holder: PoolHolder = {
    agent,
    number,
    dealt,
    held: (before?.held ?? 0) + countOf(dealt) - countOf(returned),
    isIdle: request.isIdle && dealt.length === 0,
    lastEndMs: request.lastEndMs,
    ...(request.isShort && { isShort: true }),
  };
  const next = { undealt: rest, holders: [...holders.filter((each) => each !== before), holder] };
  return pool === 0 ? { ...run, iterations: next } : { ...run, pools: { ...run.pools, [pool]: next } };
}

/**
 * Counts the undealt iterations of a load that nobody can run, because the regions of their users have no node. The key
 * is an agent that the region had last.
 */
export function strandedIterations(run: Run, schedule: Schedule): ReadonlyMap<string, number> {
  const { undealt } = poolOf(run, schedule.index);
  const table =
    schedule.load.regions && undealt.length > 0 ? tablesOf(run.plan, schedule, run.tables).at(-1) : undefined;
  const parts = table?.parts?.filter(({ slots }) => slots.length > 0) ?? [];
  const vacant = parts.filter(({ slots }) => !assignedNow(run).has(slots[0]!));
  const perUser = iterationsPerUser(schedule);
  if (perUser === null)
    return new Map(
      vacant.length > 0 && vacant.length === parts.length ? [[vacant[0]!.slots[0]!, countOf(undealt)]] : [],
    );
  const below = (part: LoadPart, iteration: number): number => {
    const user = Math.floor(iteration / perUser);
    return rankIn(part, user) * perUser + (rankIn(part, user + 1) - rankIn(part, user)) * (iteration % perUser);
  };
  return new Map(
    vacant.map((part) => [part.slots[0]!, sumBy(undealt, ([first, end]) => below(part, end) - below(part, first))]),
  );
}

/** Counts the iterations of a load that no agent holds, and that some agent could still run. */
export const iterationsToDeal = (run: Run, schedule: Schedule): number =>
  [...strandedIterations(run, schedule).values()].reduce(
    (left, count) => left - count,
    countOf(poolOf(run, schedule.index).undealt),
  );

/** Returns the agents that still hold iterations of a load, which they must either run or give back. */
export const busyHolders = (run: Run, { index }: Schedule): readonly string[] =>
  poolOf(run, index).holders.flatMap(({ agent, isIdle }) => (isIdle ? [] : [agentKey(agent)]));

/**
 * Returns when a load ends, as far as that is known. A fixed number of iterations ends when the last one has, apart
 * from those of lost agents: by default, the agents without a stripe.
 */
export function loadEndMs(
  run: Run,
  schedule: Schedule,
  isLost = (key: string): boolean => !assignedNow(run).has(key),
): number {
  if (schedule.load.iterations === undefined || iterationsToDeal(run, schedule) > 0) return schedule.endMs;
  const { holders } = poolOf(run, schedule.index);
  const busy = schedule.isClosed
    ? busyHolders(run, schedule)
    : [...everAssigned(run)].filter((key) => byAgent(holders).get(key)?.isIdle !== true);
  if (!busy.every(isLost)) return schedule.endMs;
  const lostEndsMs = busy.map((key) => ((byAgent(run.agents).get(key)?.lastInterval ?? -1) + 1) * 1_000);
  return endOfLoad(schedule, Math.max(0, ...holders.map(({ lastEndMs }) => lastEndMs), ...lostEndsMs));
}
