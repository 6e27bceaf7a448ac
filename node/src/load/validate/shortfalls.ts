import { formatDurationMs } from '../../lib/text/units.ts';
import { readDocument } from '../plan/document.ts';
import { journeyMs } from '../plan/estimates.ts';
import type { Plan, PlanProblem } from '../plan/plan.ts';
import { at, listAt } from '../plan/raw-values.ts';
import { planOf, schedulesOf } from '../plan/schedules.ts';
import { type Path, toProblems } from '../plan/text.ts';
import { rowShortages } from './warnings/data-warnings.ts';
import { loginOfSetupAlone } from './warnings/session-warnings.ts';

/** A reason why a plan cannot send its load. `key` is in the named scenario if that has it, and otherwise in the plan. */
interface Shortfall {
  readonly scenario: string;
  readonly key: Path;
  readonly message: string;
}

/** Lists what is certain to keep a valid plan from sending all of its load, with its place in `text`. */
export function shortfallProblems(plan: Plan, text: string): readonly PlanProblem[] {
  const shortfalls = [...missingRows(plan), ...missedPacing(plan), ...missingLogin(plan)];
  if (shortfalls.length === 0) return [];
  const { document, lines } = readDocument(text);
  const scenarios = listAt(document?.value, 'scenarios');
  const violations = shortfalls.map(({ scenario, key, message }) => {
    const position = scenarios.findIndex((each) => at(each, 'name') === scenario && at(each, String(key[0])) != null);
    return { path: position < 0 ? key : ['scenarios', position, ...key], at: 'key', message } as const;
  });
  return toProblems(text, lines, violations, document?.offsetOf ?? (() => 0));
}

const missingRows = (plan: Plan): readonly Shortfall[] =>
  rowShortages(plan)
    .filter(({ isCertain }) => isCertain)
    .map(({ scenario, set, warning }) => ({
      scenario,
      key: set === undefined ? ['dataFile'] : ['data', set],
      message: warning.text,
    }));

/** If the mean think time exceeds this share of a random pacing's draws, far more than 1 % of the iterations overrun. */
const certainShare = 0.1;

const missedPacing = (plan: Plan): readonly Shortfall[] =>
  schedulesOf(plan).flatMap((schedule) => {
    const { minMs = 0, maxMs = 0 } = 'pacing' in schedule.load ? schedule.load.pacing : {};
    const pacingMs = minMs + certainShare * (maxMs - minMs);
    const tooLong = planOf(plan, schedule).scenarios.filter((each) => pacingMs > 0 && journeyMs(each) >= pacingMs);
    return tooLong.map((scenario) => {
      const think = formatDurationMs(journeyMs(scenario));
      const problem = `an iteration of "${scenario.name}" has ${think} of think time, so its users cannot start one every ${formatDurationMs(minMs || Math.round(pacingMs))}`;
      const message = `${problem}; raise load.pacing to more than ${think}, or shorten thinkTime`;
      return { scenario: scenario.name, key: ['load', 'pacing'], message };
    });
  });

/** Such a run would pass, because most sites show a stranger their login page with status 200. */
function missingLogin(plan: Plan): readonly Shortfall[] {
  const login = loginOfSetupAlone(plan);
  if (login === null) return [];
  const message = `only the setup logs in, with "${login.name}", and its cookies do not reach the users; log in under "onStart", or extract the cookie and send it in a Cookie header; if the users are anonymous, add "cookies: perIteration" to "config"`;
  return [{ scenario: '', key: ['setup'], message }];
}
