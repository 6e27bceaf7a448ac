import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { goModuleTool } from '../../support/go-module-tool.ts';

/** Returns the path of a Prometheus that receives OTLP; those of Debian and conda-forge do not. @throws Unavailable */
export const findOtlpPrometheus = (): Promise<string> =>
  goModuleTool({
    name: 'prometheus',
    module: 'github.com/prometheus/prometheus',
    version: 'v0.316.0',
    sum: 'h1:f1GRFerhTMKQma+awCoC9T820ecWeGSdF+xAlMHzZzM=',
    package: 'github.com/prometheus/prometheus/cmd/prometheus',
    // Service discovery and optimization would only make the build longer.
    flags: ['-tags=remove_all_sd', '-gcflags=all=-N -l -dwarf=false'],
    versionCommand: null,
  });

/** Returns the queries of the dashboard's panels whose title begins with `title`. */
export function queriesOf(title: string): readonly string[] {
  const { panels } = JSON.parse(readFileSync('examples/deploy/grafana/dashboards/tutti.json', 'utf8')) as {
    readonly panels: readonly { readonly title: string; readonly targets?: readonly { readonly expr: string }[] }[];
  };
  const found = panels.filter((panel) => panel.title.startsWith(title)).flatMap(({ targets = [] }) => targets);
  expect(found, title).not.toEqual([]);
  return found.map(({ expr }) => expr);
}

/** Returns the current values of a query, which may have the variables of the dashboard. */
export async function askPrometheus(address: string, expr: string, rateInterval: string): Promise<readonly number[]> {
  const query = expr.replaceAll('$run', '.*').replaceAll('$__rate_interval', rateInterval);
  const response = await fetch(`http://${address}/api/v1/query?${new URLSearchParams({ query }).toString()}`);
  if (!response.ok) throw new Error(await response.text());
  const { data } = (await response.json()) as { data: { result: { value: [number, string] }[] } };
  return data.result.map(({ value }) => Number(value[1]));
}

export interface Sample {
  /** Since the start of the run. */
  readonly atMs: number;
  readonly value: number;
}

/** Returns the samples of one series as Prometheus stores them, which tutti's range queries never see. */
export async function rawSamples(address: string, selector: string, { run }: RunReport): Promise<readonly Sample[]> {
  const query = new URLSearchParams({ query: `${selector}[15m]` });
  const response = await fetch(`http://${address}/api/v1/query?${query.toString()}`);
  const { data } = (await response.json()) as { data: { result: { values: [number, string][] }[] } };
  expect(data.result, selector).toHaveLength(1);
  return data.result[0]!.values.map(([seconds, value]) => ({
    atMs: Math.round(seconds * 1_000) - Date.parse(run.startedAt!),
    value: Number(value),
  }));
}

/** Returns the raw samples from the time of the load, and the first one after it, which describes its end. */
export async function samplesOfRun(address: string, selector: string, report: RunReport): Promise<readonly Sample[]> {
  const samples = (await rawSamples(address, selector, report)).filter(({ atMs }) => atMs >= 0);
  const last = samples.findIndex(({ atMs }) => atMs >= report.run.durationMs);
  expect(last, `a sample of ${selector} from after the load`).toBeGreaterThan(0);
  return samples.slice(0, last + 1);
}

/** Returns what a result must say about a gauge with these values. */
export function figuresOf(values: readonly number[]): object {
  const mean = values.reduce((sum, value) => sum + value) / values.length;
  return {
    count: values.length,
    min: Math.min(...values),
    mean: expect.closeTo(mean, 6) as unknown,
    max: Math.max(...values),
    last: values.at(-1),
  };
}
