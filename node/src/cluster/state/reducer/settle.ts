import { sumOfKnown } from '../../../lib/sum.ts';
import { accountedIn, loadsOf } from '../../../load/measure/merge.ts';
import { countsByLoad, type Schedule, schedulesOf } from '../../../load/plan/schedules.ts';
import { isOpenEnded } from '../../../load/schedule/choose-scenario.ts';
import { plannedIterations } from '../../../load/schedule/pools.ts';
import { agentOfKey, byAgent, everAssigned } from '../by-agent.ts';
import { agentKey, type AgentRef, type LostSpan, type Run } from '../state.ts';
import { heldStripes, type Brakes } from './held-stripes.ts';
import { iterationsToDeal, poolOf, strandedIterations } from './pools.ts';
import { isOver } from './transitions.ts';

/**
 * Returns how many arrivals a load planned up to the end of the run, or up to the end of the plan if the run never began.
 * Returns null for virtual users without a fixed number of iterations.
 */
export function plannedArrivals(run: Run, schedule: Schedule): number | null {
  if (neverBegan(run)) return plannedIterations(schedule, schedule.endMs, 0);
  return plannedIterations(schedule, plannedEndMs(run), isOver(run.phase) ? iterationsToDeal(run, schedule) : 0);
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
export function lostSpans(run: Run, endMs = plannedEndMs(run), brakes?: Brakes): readonly LostSpan[] {
  const reported = byAgent(run.agents);
  const unreported = [...everAssigned(run)].filter((key) => !reported.has(key)).map((key) => agentOfKey(run, key));
  const open = run.agents.filter((progress) => !progress.final).map((progress) => progress.agent);
  const ended = run.agents.filter((progress) => progress.final).map((progress) => progress.agent);
  const ofLoads = schedulesOf(run.plan).map((schedule) => lossesOf(run, schedule, endMs, brakes));
  const spanOf = (agent: AgentRef): LostSpan => {
    const all = ofLoads.map((lossOf) => lossOf(agentKey(agent)));
    if (!countsByLoad(run.plan)) return { agent, ...all[0]! };
    const losses = all.filter(isLoss);
    const fromMs = Math.min(...(losses.length > 0 ? losses : all).map((loss) => loss.fromMs));
    const toMs = Math.max(fromMs, ...losses.map((loss) => loss.toMs));
    const arrivals = sumOfKnown(losses.map((loss) => loss.arrivals));
    return { agent, fromMs, toMs, arrivals, loads: all.map((loss) => (isLoss(loss) ? loss : null)) };
  };
  return [...[...open, ...unreported].map(spanOf), ...ended.map(spanOf).filter(isLoss)];
}

type Loss = Omit<LostSpan, 'agent' | 'loads'>;

/** For a closed load model, which plans no arrivals, the loss is the time in which the agent had users. */
function isLoss({ arrivals, fromMs, toMs }: Loss): boolean {
  return arrivals === null ? toMs > fromMs : arrivals > 0;
}

/** Returns a function that says what the agent with a key has lost of a load. */
function lossesOf(run: Run, schedule: Schedule, endMs: number, brakes?: Brakes): (key: string) => Loss {
  const stripes = heldStripes(run, schedule, endMs, brakes);
  const stranded = strandedIterations(run, schedule);
  const holders = byAgent(poolOf(run, schedule.index).holders);
  return (key) => {
    const [held, progress] = [stripes.get(key), byAgent(run.agents).get(key)];
    const watermarkMs = progress === undefined ? 0 : (progress.lastInterval + 1) * 1_000;
    const fromMs = Math.min(endMs, Math.max(watermarkMs, held?.fromMs ?? 0));
    const toMs = Math.max(fromMs, held?.untilMs ?? 0);
    if (isOpenEnded(schedule)) return { fromMs, toMs, arrivals: null };
    const accounted = progress === undefined ? 0 : accountedIn(loadsOf(progress)[schedule.index]!.books);
    const owned = schedule.isClosed ? (holders.get(key)?.held ?? 0) + (stranded.get(key) ?? 0) : (held?.arrivals ?? 0);
    // If an agent accounts for more arrivals than it had, that is a bug, and the accounting of the report will not
    // balance.
    return { fromMs, toMs, arrivals: Math.max(0, owned - accounted) };
  };
}
