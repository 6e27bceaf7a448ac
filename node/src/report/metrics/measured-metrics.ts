import { sumBy } from '../../lib/sum.ts';
import type { ReportInput } from '../../load/aggregate/build-report.ts';
import { Histogram, together } from '../../load/measure/histogram/histogram.ts';
import type { StepMeasurements } from '../../load/measure/measurements.ts';
import { phases } from '../../load/measure/phases.ts';
import type { Metric, Sample, TimeSample } from './metrics-page.ts';

/** The measurements behind a report, which has only their percentiles. */
export type Measured = Pick<ReportInput, 'plan' | 'regions'>;

/** Returns the metrics that need more than a report has. A page that is too large keeps the earlier ones. */
export function measuredMetrics({ plan, regions }: Measured): readonly Metric[] {
  const scenarios = regions.flatMap(({ region, measurements }) =>
    plan.scenarios.map(({ name: scenario, steps }, index) => ({
      labels: { region, scenario },
      steps,
      measured: measurements.scenarios[index]!.steps,
    })),
  );
  function* byStep(time: 'responseUs' | 'serviceUs'): IterableIterator<TimeSample> {
    for (const { labels, steps, measured } of scenarios)
      for (const [row, { name }] of steps.entries())
        yield { labels: { ...labels, step: name }, timesUs: withWaits(measured[row]!, time) };
  }
  // The report's mean is rounded, so a counter made from it could fall, which Prometheus takes for a reset.
  function* byPhase(): IterableIterator<Sample> {
    for (const { labels, steps, measured } of scenarios) {
      for (const [row, { phasesUs, failedPhasesUs, brokenPhasesUs }] of measured.entries()) {
        for (const [at, phase] of phases.entries()) {
          const parts = [phasesUs[at], failedPhasesUs[at], brokenPhasesUs[at]].filter((part) => part !== undefined);
          const value = sumBy(parts, ({ sum }) => sum) / 1e6;
          if (parts.length > 0) yield { labels: { ...labels, step: steps[row]!.name, phase }, value };
        }
      }
    }
  }
  function* lateness(): IterableIterator<TimeSample> {
    for (const { labels, measured } of scenarios) {
      const timesUs = new Histogram();
      for (const { latenessUs } of measured) timesUs.add(latenessUs);
      yield { labels, timesUs };
    }
  }
  return [
    {
      type: 'counter',
      name: 'request_phase_seconds_total',
      help: 'Time that requests spent in each phase',
      labelNames: ['region', 'scenario', 'step', 'phase'],
      samples: byPhase(),
    },
    {
      type: 'histogram',
      name: 'response_time_seconds',
      help: 'From the planned start to the last byte of the response, or to the end of the wait for it',
      labelNames: ['region', 'scenario', 'step'],
      samples: byStep('responseUs'),
    },
    {
      type: 'histogram',
      name: 'lateness_time_seconds',
      help: 'From the planned start to sending the request',
      labelNames: ['region', 'scenario'],
      samples: lateness(),
    },
    {
      type: 'histogram',
      name: 'service_time_seconds',
      help: 'From sending the request to the last byte of the response, or to the end of the wait for it',
      labelNames: ['region', 'scenario', 'step'],
      samples: byStep('serviceUs'),
    },
  ];
}

/** Includes the requests without a response, as the report does. A target that hangs would otherwise look fast. */
const withWaits = (step: StepMeasurements, time: 'responseUs' | 'serviceUs'): Histogram =>
  [step.unanswered, step.broken].reduce((us, waits) => (waits === null ? us : together(us, waits[time])), step[time]);
