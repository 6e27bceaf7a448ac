import { byAgent, store } from '../by-agent.ts';
import { agentKey, type AgentRef, type AgentVisits, type Run } from '../state.ts';
import type { CommandOf } from './apply-result.ts';
import { noVisits, type Visits, withVisits } from '../../../load/schedule/visits.ts';

const none: readonly AgentVisits[] = [];

export const visitsOfAgent = (run: Run, agent: AgentRef): AgentVisits =>
  byAgent(run.visits ?? none).get(agentKey(agent)) ?? { agent, number: 0, ...noVisits };

/** An agent numbers its reports and repeats each until it sees it here, so each takes effect once. */
export function reportVisits(run: Run, { agent, number, report }: CommandOf<'reportVisits'>): Run {
  const before = visitsOfAgent(run, agent);
  if (number !== before.number + 1) return run;
  return replaced(run, before, { ...before, number, ...withVisits(before, report, run.horizonMovedAtMs) });
}

export function giveUpVisits(run: Run, { agents, asOfMs }: CommandOf<'giveUpVisits'>): Run {
  return agents.reduce((next, agent) => {
    const before = visitsOfAgent(next, agent);
    const users = before.users.filter(([, freeAtMs]) => freeAtMs !== null);
    // An agent that has sent its last interval runs no user any more.
    const hasEnded = byAgent(run.agents).get(agentKey(agent))?.final === true;
    return replaced(next, before, {
      ...before,
      asOfMs: Math.max(asOfMs, before.asOfMs),
      users,
      ...(!hasEnded && { givenUpAtMs: before.givenUpAtMs ?? asOfMs }),
    });
  }, run);
}

const replaced = (run: Run, before: AgentVisits, after: AgentVisits): Run => ({
  ...run,
  visits: [...(run.visits ?? none).filter((each) => each !== before), after],
});

export interface RunVisits {
  /** The visits of all agents, for the generators. */
  readonly all: Visits;
  /** The agents that owe a report, each with the start of the first table that the report must cover. */
  readonly owing: ReadonlyMap<string, number>;
  /** The agents on which the visit of a moved user goes on. */
  readonly busy: readonly string[];
}

const latest = new WeakMap<object, RunVisits & { readonly visits: readonly AgentVisits[] }>();

/** Sums up the visits of a run. It returns the same object as long as the tables and the reports stay the same. */
export function visitsOf({ tables, visits = none }: Run): RunVisits {
  const known = latest.get(tables);
  if (known?.visits === visits) return known;
  const owing = new Map<string, number>();
  for (const [position, { fromMs }] of tables.slice(1).entries()) {
    const { slots, regions = [] } = tables[position]!;
    for (const key of [...slots, ...regions.flatMap((region) => region.slots)])
      if (!owing.has(key) && (byAgent(visits).get(key)?.asOfMs ?? 0) < fromMs) owing.set(key, fromMs);
  }
  const firstOwedMs = Math.min(...owing.values());
  const asOfMs = tables.findLast(({ fromMs }) => fromMs < firstOwedMs)?.fromMs ?? 0;
  const busy = visits.filter(({ users }) => users.some(([, freeAtMs]) => freeAtMs === null));
  const all = { asOfMs, users: visits.flatMap(({ users }) => users) };
  return store(latest, tables, { visits, all, owing, busy: busy.map(({ agent }) => agentKey(agent)) });
}
