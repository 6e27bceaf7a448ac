import type { Site } from '../../unit/load/generator/simulated-site.ts';
import type { Random } from '../world/random.ts';

export const marker = '[accept load test]';

export interface PlanChoices {
  readonly step?: string;
  readonly rate?: number;
  /** Null leaves the plan without a threshold on the baseline. */
  readonly margin?: number | null;
  readonly allowsFailures?: boolean;
}

export function planWith({ step = 'home', rate = 40, margin = 25, allowsFailures }: PlanChoices = {}): string {
  const thresholds = [
    { metric: 'responseTime', expect: 'p95 < 5s' },
    ...(margin === null ? [] : [{ metric: 'responseTime', step, expect: `p95 < baseline + ${margin}%` }]),
    ...(allowsFailures ? [{ metric: 'failedRequests', expect: 'share < 50%' }] : []),
  ];
  return `version: '1.0'
metadata: { name: shop }
config: { baseUrl: 'https://127.0.0.1', duration: 10s }
load: { model: rps, target: ${rate} }
scenarios: [{ name: visit, steps: [{ name: ${step}, request: { method: GET, path: / } }] }]
thresholds: ${JSON.stringify(thresholds)}
`;
}

const normal = (random: Random): number =>
  Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next());

/** The service during one run, whose speed has a standard deviation of 5 %. Within the run, the times are log-normal. */
export function serviceWith(random: Random, slowness: number, failedShare = 0): Site {
  const medianMs = 40 * slowness * Math.exp(0.05 * normal(random));
  return {
    responseMs: () => medianMs * Math.exp(0.3 * normal(random)),
    answer: () => ({ status: random.chance(failedShare) ? 503 : 200 }),
  };
}
