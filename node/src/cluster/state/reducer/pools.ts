import { sumBy } from '../../../lib/sum.ts';
import { type Schedule, schedulesOf } from '../../../load/plan/schedules.ts';
import { countOf, joinBlocks, takeBlocks } from '../../../load/schedule/blocks.ts';
import { recordedEnd } from '../../../load/schedule/chains.ts';
import { endOfLoad, iterationsPerUser, poolsOf } from '../../../load/schedule/pools.ts';
import { tablesOf } from '../../../load/schedule/schedule-tables.ts';
import { rankIn } from '../../../load/schedule/stripes.ts';
import type { LoadPart } from '../../../load/schedule/types.ts';
import { agentOfKey, assignedNow, byAgent, everAssigned, isReady, store } from '../by-agent.ts';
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
  const schedule = schedulesOf(plan)[pool];
  const stop = phase.name === 'draining' ? phase.stop : undefined;
  const end = schedule && recordedEnd(run.tables, schedule);
  const isClosed = schedule !== undefined && (end ?? stop) !== undefined;
  // If the load has ended without waiting for this agent, no agent can run the iterations that it returns, so they
  // count as lost by this agent.
  const completedAtMs = end?.atMs ?? (stop?.reason === 'completed' ? stop.atMs : Infinity);
  const isTooLate = isClosed && completedAtMs < schedule.endMs;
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
  return withPool(run, pool, { undealt: rest, holders: [...holders.filter((each) => each !== before), holder] });
}

const withPool = (run: Run, pool: number, next: Pool): Run =>
  pool === 0 ? { ...run, iterations: next } : { ...run, pools: { ...run.pools, [pool]: next } };

/** Makes the loss of a load's last, stranded iterations final, so that a node that joins their region cannot undo it. */
export function writeOffStranded(run: Run, schedule: Schedule): Run {
  const stranded = strandedIterations(run, schedule);
  if (stranded.size === 0 || iterationsToDeal(run, schedule) > 0) return run;
  const holders = new Map(byAgent(poolOf(run, schedule.index).holders));
  for (const [key, count] of stranded) {
    const idle = { agent: agentOfKey(run, key), number: 0, dealt: [], held: 0, isIdle: true, lastEndMs: 0 };
    const before = holders.get(key) ?? idle;
    holders.set(key, { ...before, held: before.held + count });
  }
  return withPool(run, schedule.index, { undealt: [], holders: [...holders.values()] });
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
  return Math.min(endOfIterations(run, schedule, isLost), recordedEnd(run.tables, schedule)?.atMs ?? Infinity);
}

function endOfIterations(run: Run, schedule: Schedule, isLost: (key: string) => boolean): number {
  if (schedule.load.iterations === undefined || iterationsToDeal(run, schedule) > 0) return schedule.endMs;
  const { holders } = poolOf(run, schedule.index);
  const busy = schedule.isClosed
    ? busyHolders(run, schedule)
    : [...everAssigned(run)].filter((key) => byAgent(holders).get(key)?.isIdle !== true);
  if (!busy.every(isLost)) return schedule.endMs;
  const lostEndsMs = busy.map((key) => ((byAgent(run.agents).get(key)?.lastInterval ?? -1) + 1) * 1_000);
  return endOfLoad(schedule, Math.max(0, ...holders.map(({ lastEndMs }) => lastEndMs), ...lostEndsMs));
}
