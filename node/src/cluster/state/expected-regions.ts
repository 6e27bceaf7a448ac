import { regionsNamedIn } from '../../load/plan/schedules.ts';
import { neverBegan } from './reducer/settle.ts';
import { isOver } from './reducer/transitions.ts';
import type { AgentRef, Run } from './state.ts';

const regionsOf = (agents: readonly AgentRef[]): readonly string[] => [...new Set(agents.map(({ region }) => region))];

/** Returns the field that keeps the regions of `all` agents, unless the `present` ones still cover these regions. */
export function rememberRegions(all: readonly AgentRef[], present: readonly AgentRef[]): Pick<Run, 'expectedRegions'> {
  const [expectedRegions, covered] = [regionsOf(all), regionsOf(present)];
  return expectedRegions.every((region) => covered.includes(region)) ? {} : { expectedRegions };
}

/** Returns the regions that the report checks for load. A region with an agent has until the end of the run to send. */
export function regionsToCheck(run: Run): readonly string[] {
  const present = regionsOf(run.expected);
  const all = [...(run.expectedRegions ?? present), ...regionsNamedIn(run.plan)];
  return isOver(run.phase) && !neverBegan(run) ? all : all.filter((region) => !present.includes(region));
}
