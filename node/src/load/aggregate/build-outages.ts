import { outagesOf, type RegionSeries } from '../measure/timeline/outages.ts';
import type { Series } from '../measure/timeline/timeline.ts';
import { rulesOf } from '../result/compat/counting-rules.ts';
import type { TimeSpan } from '../result/rates.ts';
import type { Outage } from '../result/schema/report.ts';
import type { ReportInput } from './report-input.ts';
import { summaryOf } from './report-summary.ts';

/** Finds the outages of regions before the second `until`. `stalls` are those of all regions together. */
export function outagesIn(input: ReportInput, stalls: readonly TimeSpan[], until: number): readonly Outage[] {
  const { timeline, run, plan } = input;
  if (!rulesOf(run).findsOutages || input.regions.length < 2) return [];
  const { usualMs } = summaryOf(input);
  const scenarioOf = plan.scenarios.flatMap(({ steps }, at) => steps.map(() => at));
  const shown = (series: Series = []): Series => series.filter(({ from }) => from < until);
  const regions = input.regions.map(({ region, measurements }): RegionSeries => {
    const scenarios = measurements.scenarios.flatMap((scenario, at) =>
      scenario.steps.some(({ requests, waiting }) => requests + waiting > 0) ? [at] : [],
    );
    return {
      region,
      series: shown(timeline.regions.find((each) => each.region === region)?.series),
      scenarios,
      usualMs: Math.max(0, ...usualMs.filter((_, step) => scenarios.includes(scenarioOf[step]!))),
      wasSaturated: input.nodes.some((node) => node.region === region && (node.usage?.total.saturatedMs ?? 0) > 0),
      lost: lostTimeOf(region, input),
    };
  });
  return outagesOf(regions, stalls, run.durationMs);
}

/** Returns the time from which the measurements of all nodes of a region are missing, or null. */
function lostTimeOf(region: string, { nodes, outOfContact = [], run }: ReportInput): RegionSeries['lost'] {
  const sinceMs = nodes
    .filter((node) => node.region === region)
    .map(({ node, state, lost }) =>
      state === 'lost' ? lost?.fromMs : outOfContact.find((each) => each.node === node)?.sinceMs,
    );
  const fromMs = Math.max(...sinceMs.map((ms) => ms ?? Infinity));
  return sinceMs.length > 0 && fromMs < run.durationMs ? { fromMs, toMs: run.durationMs } : null;
}
