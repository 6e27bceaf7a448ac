import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import type { Plan } from '../../../node/src/load/plan/plan.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { Clock } from '../ailments/clock.ts';
import { type Page, parsed, Simulation } from '../ailments/simulation.ts';

export interface Visit {
  readonly nowMs: number;
  /** The position of the step. */
  readonly position: number;
  /** Null under a rate. */
  readonly user: number | null;
}

/** Returns a page, and the time that the site takes for it. */
export type Site = (visit: Visit) => Page & { readonly ms: number };

/** How a site is tested. Each key has a default. */
export interface Load {
  readonly seconds?: number;
  readonly rate?: number;
  /** Replaces the rate. */
  readonly users?: number;
  readonly isRamp?: boolean;
  readonly thinkMs?: number;
  readonly nodes?: number;
  readonly roundTripMs?: number;
  readonly steps?: readonly object[];
  readonly thresholds?: readonly object[];
}

export function keysOf({ seconds = 60, rate = 20, users, isRamp, steps, thresholds }: Load): object {
  const target = users ?? rate;
  const stages = [{ target, duration: `${seconds}s` }];
  return {
    config: { baseUrl: 'http://127.0.0.1' },
    load: { model: users ? 'concurrent' : 'rps', start: isRamp ? 1 : target, stages },
    scenarios: [{ name: 'visit', steps: steps ?? [{ name: 'page', request: { path: '/page' } }] }],
    thresholds,
  };
}

/** Runs a plan against a site in virtual time. With `untilSecond`, the run is still going on. */
export function runSite(
  site: Site,
  load: Load = {},
  plan: Plan = parsed(keysOf(load)),
  untilSecond = Infinity,
): RunReport {
  const { seconds = 60, users = null, thinkMs = 0, nodes = 1, roundTripMs = 0 } = load;
  const clock = new Clock();
  const sending = {
    seed: 1,
    users,
    thinkMs,
    maxInFlight: 20_000,
    regions: Array<string>(nodes).fill('near'),
    shareAt: (ms: number) => (load.isRamp ? (1 + ((users! - 1) * ms) / (seconds * 1_000)) / users! : 1),
  };
  const input = new Simulation(sending, plan, clock, ({ position, user }, respond) => {
    const { ms, ...page } = site({ nowMs: clock.nowMs, position, user });
    const size = { ...page, bytes: Math.round(page.bytes) };
    clock.after(roundTripMs + ms, () => respond(200, size));
  }).until(untilSecond);
  const measured = input.nodes.map((node) => ({
    ...node,
    usage: node.usage && { ...node.usage, total: { ...node.usage.total, roundTripUs: roundTripMs * 1_000 } },
  }));
  return buildReport({ ...input, nodes: measured } as typeof input);
}
