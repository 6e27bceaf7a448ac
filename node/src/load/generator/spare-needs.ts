import { sumBy } from '../../lib/sum.ts';
import { firstSteps, wholeFlowOf } from '../plan/flow.ts';
import type { Plan } from '../plan/plan.ts';
import { planOf, type Schedule, schedulesOf } from '../plan/schedules.ts';
import type { Outlook } from './engine/load-model.ts';
import type { Forecast } from './http/pool/reserve.ts';
import { burstMs, needsSpares } from './http/pool/spare-rule.ts';
import type { HttpClient } from './http/client.ts';
import type { Origin } from './http/origin.ts';
import { arrivalsBefore, evenly } from '../schedule/arrivals.ts';
import { termsOf, usersUnder } from '../schedule/load-changes.ts';
import { kindOf, requestOf } from '../plan/steps.ts';

/** A generator sends no requests before the start, so it has to assume a response time. */
const assumedResponseMs = 300;
/** Opening more connections in advance would delay the start by seconds. The rest open on demand. */
const maxInAdvance = 2_000;

/**
 * Opens the shared connections that one of `generators` needs in the first second, unless it can open them on demand.
 * Gives up at `untilMs`. Calls `onOpened` from the first connection on.
 */
export async function openFirstConnections(
  client: HttpClient,
  plan: Plan,
  generators: number,
  untilMs: number,
  onOpened?: () => void,
): Promise<void> {
  const loads = schedulesOf(plan)
    .filter(({ startMs }) => startMs < 1000)
    .map((schedule) => ({ schedule, origins: firstOrigins(client, planOf(plan, schedule)) }));
  const opening = [...new Set(loads.flatMap(({ origins }) => [...origins.keys()]))].map(async (origin) => {
    const perMs = sumBy(loads, ({ schedule, origins }) => firstStartsPerMs(schedule) * (origins.get(origin) ?? 0));
    // The setup connects after this, and only a TLS handshake shows whether the target still has room for it.
    const leavesRoom = plan.setup !== undefined;
    if (!needsSpares(origin, perMs / generators) || (leavesRoom && !origin.secure)) return;
    const neededFor = (responseMs: number): number => {
      const needed = sumBy(
        loads,
        ({ schedule, origins }) =>
          Math.min(maxInAdvance, firstInFlight(schedule, responseMs) / generators) * (origins.get(origin) ?? 0),
      );
      return Math.floor(Math.min(maxInAdvance, needed));
    };
    const connectMs = await client.openInAdvance(origin, neededFor(assumedResponseMs), untilMs, {
      onOpened,
      leavesRoom,
    });
    if (connectMs === null || connectMs < distantAboveMs) return;
    const more = neededFor(assumedResponseMs + connectMs) - neededFor(assumedResponseMs);
    await client.openInAdvance(origin, more, untilMs, { leavesRoom });
  });
  await Promise.all(opening);
}

/** Assigns the rise of each load to the origins of its first steps. `outlooks` follows the order of the plan's loads. */
export function forecastOf(
  client: HttpClient,
  plan: Plan,
  outlooks: (seconds: number) => readonly Outlook[],
): Forecast {
  let origins: readonly ReadonlyMap<Origin, number>[] | undefined;
  return (seconds) => {
    // Not sooner, because the preparation fails if it cannot look up an origin that the client knows.
    origins ??= schedulesOf(plan).map((schedule) => firstOrigins(client, planOf(plan, schedule)));
    const loads = outlooks(seconds);
    if (loads.length === 0) return null;
    const rises = new Map<Origin, number>();
    for (const [at, { rise }] of loads.entries())
      for (const [origin, share] of origins[at]!) rises.set(origin, (rises.get(origin) ?? 0) + rise * share);
    return { rises, maxInFlight: sumBy(loads, ({ maxInFlight }) => maxInFlight) };
  };
}

/** Returns how many iterations of a load are in flight in the first second, on all machines. */
function firstInFlight(schedule: Schedule, responseMs: number): number {
  if (schedule.isClosed) return usersUnder(termsOf(schedule), Math.min(1000, schedule.endMs - 1));
  const starts = arrivalsBefore(evenly(schedule.load), 1000);
  return Math.min(starts, schedule.workers ?? Infinity, (starts * responseMs) / 1000);
}

/** Returns how fast a load's first iterations begin, on all machines. Users that begin together count as one burst. */
function firstStartsPerMs(schedule: Schedule): number {
  const together = schedule.isClosed ? usersUnder(termsOf(schedule), schedule.startMs + burstMs) : 0;
  const starts = schedule.isClosed ? firstInFlight(schedule, 0) : arrivalsBefore(evenly(schedule.load), 1000);
  return Math.max(together / burstMs, starts / 1000);
}

/** A target that takes this long to connect to is far away, so its responses take longer too. */
const distantAboveMs = 50;

/**
 * Returns the origins of the first steps, each with its requests per iteration. Leaves out origins that come from
 * variables, and steps that open a connection of their own.
 */
function firstOrigins(client: HttpClient, { baseUrl, scenarios }: Plan): ReadonlyMap<Origin, number> {
  const weights = sumBy(scenarios, ({ weight }) => weight);
  const shares = new Map<Origin, number>();
  const firsts = scenarios.flatMap((scenario) =>
    firstSteps(wholeFlowOf(scenario)).map((at) => ({ step: scenario.steps[at]!, weight: scenario.weight })),
  );
  for (const { step, weight } of firsts) {
    if (step.kind === 'call') continue;
    const [{ connection }, { path }] = [kindOf(step), requestOf(step)!];
    const named = /^https?:\/\/[^/?#]*/i.exec(path)?.[0] ?? (path.startsWith('${') ? null : baseUrl);
    const text = 'rawPath' in step ? baseUrl : named;
    const url = text === null || text.includes('${') ? null : URL.parse(text);
    if (url === null || weight === 0 || connection === 'own') continue;
    const origin = client.origin(url, false, connection === 'http2' ? 'http2' : null);
    shares.set(origin, (shares.get(origin) ?? 0) + weight / weights);
  }
  return shares;
}
