import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { describeEgress, egressOf } from '../../../infra/src/plan/egress.ts';
import { parsePlan } from '../../../node/src/load/plan/parse.ts';
import type { Plan } from '../../../node/src/load/plan/plan.ts';

function planOf(text: string): Plan {
  const parsed = parsePlan(text);
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
  return parsed.plan;
}
const simple = (change: Partial<Record<'url' | 'load' | 'steps', string>> = {}): Plan =>
  planOf(`version: '1.0'
config: { baseUrl: "${change.url ?? 'http://t.example'}", duration: 100s }
load: ${change.load ?? '{ model: rps, target: 10 }'}
scenarios: [{ name: a, steps: ${change.steps ?? '[{ request: { method: GET, path: / } }]'} }]
`);

describe('egressOf', () => {
  it('multiplies the rate by the size of a request with its packets and acknowledgements', () => {
    const { bytesPerRequest, requestsPerSecond, gb, usd, usdPerHour } = egressOf(simple());
    expect(requestsPerSecond).toBe(10);
    // About 100 bytes of HTTP and three packet headers of 52 bytes.
    expect(bytesPerRequest).toBeGreaterThan(200);
    expect(bytesPerRequest).toBeLessThan(320);
    expect(gb).toBeCloseTo((bytesPerRequest * 1000) / 1e9, 12);
    expect(usd).toBeCloseTo(gb! * 0.12, 12);
    expect(usdPerHour).toBeCloseTo(usd! * 36, 12);
  });

  it('adds the size of the body and the packets that it needs', () => {
    const post = (size: string): number =>
      egressOf(simple({ steps: `[{ request: { method: POST, path: /, bodySize: ${size} } }]` })).bytesPerRequest;
    expect(post('14481B') - post('1B')).toBe(14_480 + 10 * 52);
    const https = egressOf(simple({ url: 'https://t.example' })).bytesPerRequest;
    expect(https - egressOf(simple()).bytesPerRequest).toBe(22);
  });

  it('counts every step, and weighs the scenarios', () => {
    const { requestsPerSecond } = egressOf(planOf(readFileSync('examples/checkout.yaml', 'utf8')));
    // Of 60 visitors a second, 70 % take three steps and 30 % take four.
    expect(requestsPerSecond).toBeCloseTo(60 * (0.7 * 3 + 0.3 * 4), 9);
  });

  it('counts every round of a loop', () => {
    const get = 'request: { method: GET, path: / }';
    const steps = `[{ ${get} }, { repeat: { times: 5 }, steps: [{ ${get} }, { repeat: { times: 4 }, ${get} }] }]`;
    expect(egressOf(simple({ steps })).requestsPerSecond).toBe(10 * (1 + 5 + 20));
  });

  it.each([
    ['{ model: rps, target: 10, iterations: 100 }', 0.1],
    ['{ model: rps, target: 10, iterations: 5000 }', 1],
  ])('counts only the iterations that %s plans', (load, share) => {
    expect(egressOf(simple({ load })).usd! / egressOf(simple()).usd!).toBeCloseTo(share, 2);
  });

  it('gives no estimate if the plan sets no rate', () => {
    const egress = egressOf(simple({ load: '{ model: concurrent }' }));
    expect(egress).toMatchObject({ requestsPerSecond: null, gb: null, usd: null, usdPerHour: null });
    expect(describeEgress(egress)).toMatch(/sets no rate.* \d+ bytes/);
  });
});
