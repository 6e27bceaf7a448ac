import { buildReport, type ReportInput } from '../../../../node/src/load/aggregate/build-report.ts';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';
import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import { findingsOf } from '../../../../node/src/load/result/findings.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { runAgainst, type Site } from '../generator/simulated-site.ts';

export const textOf = ({ load = 'target: 20', step = '', config = 'duration: 8s' } = {}): string => `
config: { baseUrl: "https://127.0.0.1", ${config} }
load: { model: rps, ${load} }
scenarios: [{ name: visit, steps: [{ name: page, request: { path: / }, ${step} }] }]
`;

export function planOf(text = textOf()): Plan {
  const parsed = parsePlan(text);
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
  return parsed.plan;
}

export const taking = (ms: number): Site => ({ responseMs: () => ms });
export const paused = (ms: number): Site => ({ ...taking(ms), pause: { of: 'generator', fromMs: 1_000, toMs: 1_900 } });
export const inputOf = (site: Site, parts?: Parameters<typeof textOf>[0]): ReportInput =>
  runAgainst(site, planOf(textOf(parts))).reportInput();
export const run = (...given: Parameters<typeof inputOf>): RunReport => buildReport(inputOf(...given));
export const codesOf = (report: RunReport): string[] => findingsOf(report, 'measurement').map(({ code }) => code);
export const impatient = { config: 'duration: 8s, gracefulStop: 1s' };
