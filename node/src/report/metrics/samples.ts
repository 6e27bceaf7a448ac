import type { Metric, Sample } from './metrics-page.ts';
import type { Percentiles, Rank, RunReport, StepReport } from '../../load/result/schema/report.ts';

export type Labels = Readonly<Record<string, string>>;

export function gaugeOf(
  run: Labels,
  name: string,
  help: string,
  labelNames: readonly string[],
  samples: Iterable<Sample>,
): Metric {
  return { type: 'gauge', name: `tutti_${name}`, help, labelNames: [...Object.keys(run), ...labelNames], samples };
}

export function* samplesByStep(
  { regions }: RunReport,
  run: Labels,
  samplesOf: (step: StepReport) => Iterable<readonly [value: number, labels?: Labels]>,
): IterableIterator<Sample> {
  for (const { region, scenarios } of regions) {
    for (const scenario of scenarios) {
      for (const step of scenario.steps) {
        const common = { ...run, region, scenario: scenario.name, step: step.name };
        for (const [value, labels] of samplesOf(step)) yield { labels: { ...common, ...labels }, value };
      }
    }
  }
}

export const ranks = [
  ['0.5', 'p50'],
  ['0.95', 'p95'],
  ['0.99', 'p99'],
  ['1', 'max'],
] as const;

export function* quantiles(
  report: RunReport,
  run: Labels,
  percentilesOf: (step: StepReport) => Percentiles | undefined,
  valueOf = (times: Percentiles, rank: Rank): number => times[rank] / 1_000,
): IterableIterator<Sample> {
  for (const scenario of report.scenarios) {
    for (const step of scenario.steps) {
      const times = percentilesOf(step);
      if (times === undefined || times.count === 0) continue;
      const labels = { ...run, scenario: scenario.name, step: step.name };
      for (const [quantile, rank] of ranks) yield { labels: { ...labels, quantile }, value: valueOf(times, rank) };
    }
  }
}
