import { sumBy } from '../../lib/sum.ts';
import { formatCount } from '../../lib/text/format-number.ts';
import type { Series, Timeline } from '../measure/timeline/timeline.ts';
import type { Plan } from '../plan/plan.ts';
import { isLimited, measuredMargin, requestLimitOf, whyLimited } from '../plan/request-limit.ts';
import { isResources } from '../plan/step-classes.ts';

/** Every series keeps this many of its latest seconds apart. IAP counts by the minute, so it is soon enough. */
const windowSeconds = 5;

/**
 * Returns why a run must end because it sends more requests than its `auth` allows, or null. A plan does not say how
 * many requests its users, loops and retries will make. All nodes must have reported `seconds` seconds.
 */
export function measuredExcess(plan: Plan, timeline: Timeline, seconds: number): string | null {
  const limit = requestLimitOf(plan);
  if (limit === null) return null;
  const counted = plan.scenarios.flatMap((scenario) => {
    const limited = scenario.steps.map((step) => isLimited(plan, scenario, step));
    return scenario.steps.map((step, at) => limited[at]! || (isResources(step) && limited.includes(true)));
  });
  const ofSteps = timeline.steps.length === 0 ? [timeline.run] : timeline.steps;
  const sent = sumBy([...ofSteps.entries()], ([at, series]) => (counted[at] ? begunIn(series, seconds) : 0));
  if (sent <= windowSeconds * limit * measuredMargin) return null;
  return `the run sent ${formatCount(Math.round(sent))} requests within ${windowSeconds} s, but ${whyLimited(limit)}`;
}

/** Counts the requests that began in the window, because those that end come in a burst after a stall of the target. */
function begunIn(series: Series, seconds: number): number {
  const spans = series.filter(({ from, to }) => from >= seconds - windowSeconds && to <= seconds);
  const waitingAt = (second: number | undefined): number => {
    const span = series.find(({ to }) => to === second);
    return span === undefined ? 0 : span.waiting / (span.to - span.from);
  };
  return sumBy(spans, ({ requests }) => requests) + waitingAt(spans.at(-1)?.to) - waitingAt(spans[0]?.from);
}
