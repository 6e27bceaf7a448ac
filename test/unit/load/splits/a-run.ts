import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { addToRegion, createRegion } from '../../../../node/src/load/aggregate/regions.ts';
import { decodeMeasurements } from '../../../../node/src/load/measure/encoding/encoding.ts';
import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import type { RunReport, SplitRowReport } from '../../../../node/src/load/result/schema/report.ts';
import { checkPlanHere } from '../../../../node/src/load/validate/check-plan.ts';
import { runAgainst, type SimulatedRun, type Site } from '../generator/simulated-site.ts';

export interface Answer {
  readonly ms?: number;
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string | undefined>>;
}

export const planOf = ({
  config = '',
  steps = '{ name: a, request: { path: /a } }',
  more = '',
  rate = 40,
} = {}): Promise<Plan> =>
  checkPlanHere(`config: { baseUrl: 'https://shop.example', duration: 5s, timeout: 2s, ${config} }
load: { model: rps, target: ${rate} }
scenarios: [{ name: s, steps: [${steps}] }]
${more}`);

/** Runs the real generator against a site whose requests are numbered from 0. */
export function runOf(
  plan: Plan,
  answerTo: (number: number, path: string) => Answer,
  site: Partial<Site> = {},
): SimulatedRun {
  let count = 0;
  // The site asks for the answer to a request, and then for its time.
  let latest: Answer = {};
  return runAgainst(
    {
      ...site,
      responseMs: () => latest.ms ?? 20,
      answer(_, request) {
        latest = answerTo(count++, request.split(' ')[1]!);
        const { status = 200, headers = {} } = latest;
        const lines = Object.entries(headers).flatMap(([name, value]) =>
          value === undefined ? [] : `${name}: ${value}`,
        );
        return { status, headers: lines };
      },
    },
    plan,
  );
}

/** Merges the seconds of several generators, as a leader does. Each comes with the name of its region. */
export function merged(
  runs: readonly (readonly [string, SimulatedRun])[],
  order = <T>(all: T[]): T[] => all,
): RunReport {
  const input = runs[0]![1].reportInput();
  const regions = new Map(runs.map(([name]) => [name, createRegion(name, input.plan)]));
  const seconds = runs.flatMap(([name, { sent }]) => sent.map((interval) => ({ name, interval })));
  for (const { name, interval } of order(seconds)) {
    const measurements = decodeMeasurements(JSON.parse(JSON.stringify(interval.measurements)));
    addToRegion(regions.get(name)!, input.plan, interval.number, measurements);
  }
  return buildReport({ ...input, regions: [...regions.values()] });
}

export const countsOf = (rows: readonly SplitRowReport[]): Record<string, readonly [number, number]> =>
  Object.fromEntries(rows.map(({ value, rest, requests, failed }) => [value ?? `(${rest!})`, [requests, failed]]));
