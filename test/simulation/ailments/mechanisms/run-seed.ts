import { buildReport, type ReportInput } from '../../../../node/src/load/aggregate/build-report.ts';
import { decodeRegion } from '../../../../node/src/load/aggregate/regions.ts';
import { encodeMeasurements } from '../../../../node/src/load/measure/encoding/encoding.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { Clock } from '../clock.ts';
import { parsed, Simulation, withPattern } from '../simulation.ts';
import { type MechanismCase, planKeys, shareAt } from './case.ts';
import { drawMechanisms } from './draw.ts';
import { type Attributed, Service } from './service.ts';
import { drawStory } from './stories.ts';

/** Plain data, which can be stored and judged again after the judges have changed. */
export interface Simulated {
  readonly input: Omit<ReportInput, 'regions'> & { readonly regions: readonly Parameters<typeof decodeRegion>[0][] };
  readonly log: readonly Attributed[];
  readonly run: MechanismCase;
}

export function simulateCase(run: MechanismCase): Simulated {
  const clock = new Clock();
  const service = new Service(run, clock);
  const sending = { ...run, shareAt: (ms: number) => shareAt(run, ms) };
  const input = new Simulation(sending, withPattern(parsed(planKeys(run)), run.seed), clock, service.serve).until(
    Infinity,
  );
  const regions = input.regions.map(({ region, measurements }) => ({
    region,
    measurements: encodeMeasurements(measurements),
  }));
  return { input: { ...input, regions }, log: service.close(), run };
}

export const simulateSeed = (seed: number): Simulated => simulateCase(drawMechanisms(seed));

export const simulateStory = (seed: number): Simulated => simulateCase(drawStory(seed));

export const reportOf = ({ input }: Simulated): RunReport =>
  buildReport({ ...input, regions: input.regions.map(decodeRegion) });
