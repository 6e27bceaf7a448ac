import { arrivalsBefore } from '../../../load/schedule/arrivals.ts';
import { countOf, dealsIterations } from '../../../load/schedule/fixed-iterations.ts';
import { byAgent, everAssigned } from '../by-agent.ts';
import { agentKey, type AgentRef, type LostSpan, type Run } from '../state.ts';
import { heldStripes, type HeldStripes } from './held-stripes.ts';
import { iterationsOf } from './iterations.ts';
import { isOver } from './transitions.ts';

/**
 * Returns how many arrivals were planned up to the end of the run, or up to the end of the plan if the run never began.
 * Returns null for virtual users without a fixed number of iterations.
 */
export function plannedArrivals(run: Run): number | null {
  const { load, durationMs } = run.plan;
  if (load.model === 'concurrent') {
    if (load.iterations === undefined) return null;
    return load.iterations - (isOver(run.phase) && !neverBegan(run) ? countOf(iterationsOf(run).undealt) : 0);
  }
  return arrivalsBefore(load, neverBegan(run) ? durationMs : plannedEndMs(run));
}

/** Returns whether the run was aborted before its start was scheduled, so that no agent can have sent load. */
export function neverBegan({ phase }: Run): boolean {
  return phase.name === 'aborted' && phase.endMs === 0;
}

/** Returns the run time after which no arrival is planned, or 0 if the run was aborted before it began. */
export function plannedEndMs(run: Run): number {
  const { phase, plan } = run;
  if (phase.name === 'aborted') return phase.endMs;
  const stopped = phase.name === 'draining' || phase.name === 'finished' ? phase.stop.atMs : Infinity;
  return Math.min(plan.durationMs, stopped);
}

/**
 * Returns what is missing for every agent whose last interval never arrived. No interval is accepted after the end of
 * the run, so each arrival is accounted for exactly once, by its agent or here. A leader that did not know that an
 * agent had ended may have given it another stripe; that stripe is missing too.
 */
export function lostSpans(run: Run, endMs = plannedEndMs(run)): readonly LostSpan[] {
  const reported = byAgent(run.agents);
  const unreported = [...everAssigned(run)].filter((key) => !reported.has(key)).map((key) => agentOfKey(run, key));
  const open = run.agents.filter((progress) => !progress.final).map((progress) => progress.agent);
  const ended = run.agents.filter((progress) => progress.final).map((progress) => progress.agent);
  const held = heldStripes(run, endMs);
  const spanOf = (agent: AgentRef): LostSpan => lostSpan(run, agent, held.get(agentKey(agent)), endMs);
  return [...[...open, ...unreported].map(spanOf), ...ended.map(spanOf).filter(isLoss)];
}

/** For a closed load model, which plans no arrivals, the loss is the time in which the agent had users. */
function isLoss({ arrivals, fromMs, toMs }: LostSpan): boolean {
  return arrivals === null ? toMs > fromMs : arrivals > 0;
}

function lostSpan(run: Run, agent: AgentRef, held: HeldStripes | undefined, endMs: number): LostSpan {
  const progress = byAgent(run.agents).get(agentKey(agent));
  const watermarkMs = progress === undefined ? 0 : (progress.lastInterval + 1) * 1_000;
  const fromMs = Math.min(endMs, Math.max(watermarkMs, held?.fromMs ?? 0));
  const toMs = Math.max(fromMs, held?.untilMs ?? 0);
  const isDealt = dealsIterations(run.plan.load);
  if (run.plan.load.model === 'concurrent' && !isDealt) return { agent, fromMs, toMs, arrivals: null };
  const counts = progress?.books ?? { fired: 0, dropped: 0, notFired: 0, lost: 0 };
  const accounted = counts.fired + counts.dropped + counts.notFired + counts.lost;
  const owned = isDealt ? byAgent(iterationsOf(run).holders).get(agentKey(agent))?.held : held?.arrivals;
  // If an agent accounts for more arrivals than it had, that is a bug, and the accounting of the report will not
  // balance.
  const arrivals = Math.max(0, (owned ?? 0) - accounted);
  return { agent, fromMs, toMs, arrivals };
}

function agentOfKey(run: Run, key: string): AgentRef {
  const found = byAgent(run.acknowledgements).get(key)?.agent ?? run.expected.find((agent) => agentKey(agent) === key);
  if (found !== undefined) return found;
  const slash = key.lastIndexOf('/');
  return { node: key.slice(0, Math.max(0, slash)), session: key.slice(slash + 1), region: '' };
}
