import { clip } from '../../../lib/text/clip.ts';
import { formatDurationMs } from '../../../lib/text/units.ts';
import { earliestStartMs, isOn, leastLengthMs, lengthMsOf, loadsBefore } from '../build/load-times.ts';
import type { LoadDraft, PlanDraft } from '../draft/draft.ts';
import { planLimits } from '../limits.ts';
import type { Violation, Path } from '../problems.ts';

/** More names than this would hide the remedy. */
const maxNames = 8;

/** Checks that the load at this path can begin after its `afterScenario`, and then fits into the run. */
export function chainViolations(load: LoadDraft, path: Path, plan: PlanDraft): readonly Violation[] {
  const name = load.afterScenario;
  if (name == null) return [];
  const message = nameProblem(name, load, plan) ?? orderProblem(name, load, plan) ?? timeProblem(load, plan);
  return message === null ? [] : [{ path: [...path, 'afterScenario'], message }];
}

function nameProblem(name: string, load: LoadDraft, plan: PlanDraft): string | null {
  const scenarios = plan.scenarios ?? [];
  if (scenarios.some((each) => each.name === name)) return null;
  const others = scenarios.flatMap((each) => ((each.load ?? plan.load) === load ? [] : (each.name ?? [])));
  const remedy = others.length === 0 ? 'remove afterScenario' : `choose one of ${quoted(others).join(', ')}`;
  return `the plan has no scenario "${clip(name)}"; ${remedy}`;
}

function orderProblem(name: string, load: LoadDraft, plan: PlanDraft): string | null {
  const before = loadsBefore(load, plan);
  const [nearest] = before;
  if (nearest === undefined) return null;
  if (nearest === load)
    return `"${clip(name)}" runs under this load, which cannot wait for itself; name a scenario with another load`;
  if (before.includes(load)) {
    const names = quoted([load, ...before].map((each) => each.afterScenario!));
    return `the loads wait for each other (${names.join(' after ')}); remove afterScenario from the load that should begin`;
  }
  // A duration or times that are not valid have their own message.
  if (nearest.duration === null || nearest.times !== undefined || leastLengthMs(nearest, plan) < Infinity) return null;
  return `the load of "${clip(name)}" lasts until the end of the run, so this load would never begin; give that load a duration`;
}

function timeProblem(load: LoadDraft, plan: PlanDraft): string | null {
  if (!isOn(load)) return null;
  const runMs = plan.config?.duration ?? null;
  const limitMs = runMs ?? planLimits.durationMs;
  const startMs = earliestStartMs(load, plan);
  const endMs = startMs + (lengthMsOf(load) ?? 0);
  // An endless load further up the chain is reported where it is named.
  if (startMs === Infinity || (startMs < limitMs && endMs <= limitMs)) return null;
  const problem = `this load cannot ${endMs > startMs ? 'end' : 'begin'} before ${formatDurationMs(endMs)}`;
  return runMs === null
    ? `${problem}, but the longest run takes ${formatDurationMs(limitMs)}; shorten the loads`
    : `${problem}, but config.duration is ${formatDurationMs(limitMs)}; raise config.duration, or shorten the loads`;
}

const quoted = (names: readonly string[]): readonly string[] =>
  names.slice(0, maxNames + 1).map((name, at) => (at < maxNames ? `"${clip(name)}"` : '…'));
