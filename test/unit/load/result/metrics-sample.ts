import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import { runAgainst, type SimulatedRun } from '../generator/simulated-site.ts';
import { planOf } from '../plan/a-plan.ts';

/** A plan with a metric of each type. `buy` sends 100 requests in 10 s, and `watch` goes on for twice as long. */
export const metricsText = (...thresholds: readonly string[]): string => `version: '1.0'
config: { baseUrl: 'https://127.0.0.1' }
metrics:
  hit: { type: share }
  tokens: { type: count }
  wait: { type: time }
  balance: { type: value }
  pool: { type: gauge }
  visits: { type: count }
  broken: { type: value }
scenarios:
  - name: buy
    load: { model: rps, target: 10, duration: 10s }
    steps:
      - name: order
        request: { method: GET, path: /order }
        onFailure: continue
        record:
          hit: response.headers["x-cache"] == "HIT"
          tokens: 'response.status == 200 ? 3 : null'
          wait: response.json.wait
          balance: response.json.n - 50
          broken: response.json.absent
      - record: { visits: 1 }
  - name: watch
    measured: false
    load: { model: rps, target: 1, duration: 20s }
    steps:
      - name: scrape
        request: { method: GET, path: /metrics }
        extract: [{ type: regex, name: waiting, regex: 'waiting (\\S+)' }]
        record: { pool: waiting }
thresholds: [${thresholds.map((each) => `{ metric: ${each} }`).join()}]
`;

/** Order `n` fails if it is a tenth, and misses the cache if `n % missEvery` is 0. The gauge falls from 20 to 1. */
export function runWithMetrics(plan: Plan = planOf(metricsText()), { missEvery = 4, dbMs = 0.25 } = {}): SimulatedRun {
  let [n, waiting] = [0, 20];
  const isOrder = (request: string): boolean => request.startsWith('GET /order');
  return runAgainst(
    {
      responseMs: (_, request) => (isOrder(request) ? 10 : 900),
      answer: (_, request) =>
        isOrder(request)
          ? {
              status: ++n % 10 === 0 ? 503 : 200,
              headers: [`X-Cache: ${n % missEvery === 0 ? 'MISS' : 'HIT'}`, `Server-Timing: db;dur=${dbMs}`],
              body: JSON.stringify({ n, wait: n % 2 === 0 ? n : `${n / 1_000}s` }),
            }
          : { status: 200, headers: ['Server-Timing: db;dur=800'], body: `waiting ${waiting--}` },
    },
    plan,
  );
}
