import type { ReportInput } from '../../../node/src/load/aggregate/report-input.ts';
import type { Plan } from '../../../node/src/load/plan/plan.ts';
import type { Case } from './cases.ts';
import { Clock } from './clock.ts';
import { parsed, type Serve, Simulation } from './simulation.ts';
import { Target } from './target.ts';

/** The share of the highest load at the start, and at the end of each third of a run. */
const shapes = { steady: [1, 1, 1, 1], ramp: [0, 1 / 3, 2 / 3, 1], stages: [0.4, 1, 1, 0.3] };

function planOf({ seconds, shape, rate, users, stepsMs, other, thresholds }: Case): Plan {
  const [start, ...targets] = shapes[shape].map((share) =>
    users ? Math.max(1, Math.round(users * share)) : rate * share,
  );
  const stages = targets.map((target) => ({ target, duration: `${Math.floor((seconds * 1_000) / 3)}ms` }));
  const step = (name: string): object => ({ name, request: { path: '/' } });
  const load = other && { model: 'rps', target: other.rate, after: `${other.fromMs}ms` };
  return parsed({
    config: { baseUrl: 'http://127.0.0.1', duration: `${seconds}s`, gracefulStop: '10m' },
    load: { model: users ? 'concurrent' : 'rps', start, stages },
    scenarios: [
      { name: 'visit', steps: stepsMs.map((_, at) => step(`page ${at}`)) },
      ...(load ? [{ name: 'export', load, steps: [step('file')] }] : []),
    ],
    thresholds: thresholds ?? [{ metric: 'responseTime', expect: 'p95 < 500ms' }],
  });
}

/** Runs a case in virtual time. With `untilSecond`, the run is still going on. */
export function runCase(run: Case, untilSecond = Infinity): ReportInput {
  const [clock, target] = [new Clock(), new Target(run)];
  const serve: Serve = ({ scenario, position, region }, respond) => {
    const { status, atMs } = target.answer(clock.nowMs, scenario === 0 ? position : null, region);
    const deadlineMs = clock.nowMs + run.timeoutMs;
    clock.add(Math.min(atMs, deadlineMs), () => respond(atMs > deadlineMs ? null : status));
  };
  const shareAt = (ms: number): number => {
    const third = (3 * ms) / (run.seconds * 1_000);
    const [from, to] = shapes[run.shape].slice(Math.floor(third));
    return from! + (to! - from!) * (third % 1);
  };
  return new Simulation({ ...run, shareAt }, planOf(run), clock, serve).until(untilSecond);
}
