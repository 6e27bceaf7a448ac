import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { describeNat } from '../../../infra/src/plan/cost.ts';
import { describeEgress, egressOf } from '../../../infra/src/plan/egress.ts';
import { parsePlan } from '../../../node/src/load/plan/parse.ts';
import type { Plan } from '../../../node/src/load/plan/plan.ts';
import { get } from '../load/plan/a-mix.ts';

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
    expect(post('24480B') - post('10000B')).toBe(14_480 + 10 * 52);
    const https = egressOf(simple({ url: 'https://t.example' })).bytesPerRequest;
    expect(https - egressOf(simple()).bytesPerRequest).toBe(22);
  });

  it('counts every step, and weighs the scenarios', () => {
    const { requestsPerSecond } = egressOf(planOf(readFileSync('examples/checkout.yaml', 'utf8')));
    // Of 60 visitors a second, 70 % take three steps and 30 % take four.
    expect(requestsPerSecond).toBeCloseTo(60 * (0.7 * 3 + 0.3 * 4), 9);
  });

  it('counts every round of a loop', () => {
    const steps = `[{ ${get} }, { repeat: { times: 5 }, steps: [{ ${get} }, { repeat: { times: 4 }, ${get} }] }]`;
    expect(egressOf(simple({ steps })).requestsPerSecond).toBe(10 * (1 + 5 + 20));
  });

  it.each([
    ['{ model: rps, target: 10, iterations: 100 }', 0.1],
    ['{ model: rps, target: 10, iterations: 5000 }', 1],
  ])('counts only the iterations that %s plans', (load, share) => {
    expect(egressOf(simple({ load })).usd! / egressOf(simple()).usd!).toBeCloseTo(share, 2);
  });

  it.each(['body: TEXT', 'json: { a: TEXT }', 'form: { a: TEXT }', 'multipart: [{ name: a, value: TEXT }]'])(
    'prices 50 kB at 1,000 a second alike with %s',
    (body) => {
      const steps = `[{ request: { method: POST, path: /, ${body.replace('TEXT', 'x'.repeat(50_000))} } }]`;
      const { usdPerHour, caveats } = egressOf(simple({ load: '{ model: rps, target: 1000 }', steps }));
      // The bodies alone are 180 GB, or 21.60 USD, and headers and packets add 4 %.
      expect(usdPerHour).toBeGreaterThan(22.4);
      expect(usdPerHour).toBeLessThan(22.6);
      expect(caveats).toEqual([]);
    },
  );

  const extract = `{ ${get}, extract: [{ type: jsonPath, jsonPath: $.ids, name: ids }] }`;
  const eachOf = (list: string): string => `{ forEach: { in: '${list}', as: id, max: 7 }, ${get} }`;

  it.each([
    [`{ if: iteration > 5, steps: [{ ${get} }], else: [{ ${get} }, { ${get} }] }`, 2],
    [`{ repeat: { until: response.status == 200, max: 4 }, ${get} }`, 4],
    [`${extract}, ${eachOf('ids')}`, 8],
    [`${extract}, { set: { parts: '\${ids.split(",")}' } }, ${eachOf('parts')}`, 8],
    [`{ set: { ids: [] } }, { repeat: { times: 5 }, steps: [{ set: { ids: '\${ids + [1]}' } }] }, ${eachOf('ids')}`, 7],
    [`{ ${get}, cache: { ttl: 1m } }, { ${get} }`, 2],
  ])('takes the most expensive way through %s, and says so', (steps, requests) => {
    const egress = egressOf(simple({ steps: `[${steps}]` }));
    expect(egress.requestsPerSecond).toBe(10 * requests);
    expect(describeEgress(egress)).toContain('may lower this');
  });

  it('keeps the larger value of a variable that both branches set', () => {
    const steps = `[{ if: iteration > 5, steps: [{ set: { a: ${'x'.repeat(5_000)} } }], else: [{ set: { a: x } }] },
      { request: { method: POST, path: /, body: '\${a}' } }]`;
    expect(egressOf(simple({ steps })).bytesPerRequest).toBeGreaterThan(5_000);
  });

  it('estimates a plan whose target and values only the nodes know, and says what it has guessed', () => {
    const steps = `[${extract}, { request: { method: POST, path: 'http://t.example:\${ids}/', body: '\${int(ids)}' } }]`;
    const line = describeEgress(egressOf(simple({ url: '${env.TARGET}', steps })));
    expect(line).toMatch(/20 requests\/s of about \d{3} bytes; the size of some values is a guess/);
  });

  it.each([
    ['{ model: rps, stages: [{ target: 10, duration: 100s }] }', 0.5, 10],
    ['{ model: concurrent, start: 0, pacing: 4s, stages: [{ target: 40, duration: 100s }] }', 0.5, 10],
    ['{ model: concurrent, users: 10, pacing: 1s }', 0.5, 5],
  ])('follows the curve and the think times of %s', (load, share, peak) => {
    const { gb, requestsPerSecond } = egressOf(simple({ load, steps: `[{ ${get}, thinkTime: 2s }]` }));
    expect(gb! / egressOf(simple()).gb!).toBeCloseTo(share, 2);
    expect(requestsPerSecond).toBe(peak);
  });

  it('counts the heartbeats of a socket while it is open', () => {
    const bytesWith = (keys: string): number =>
      egressOf(
        simple({ steps: `[{ websocket: { path: /, ${keys} }, steps: [{ send: { text: a }, thinkTime: 1m }] }]` }),
      ).gb! * 1e6;
    expect(bytesWith('heartbeat: { every: 2s, text: ping }') - bytesWith('')).toBeCloseTo(30 * (4 + 6 + 52));
  });

  it('prices Cloud NAT for a plan without requests', () => {
    expect(describeNat({ gb: 0, bytesPerRequest: 0 })).toContain('about 0.01 USD');
  });

  it('gives no estimate if the plan sets no rate', () => {
    const egress = egressOf(simple({ load: '{ model: concurrent }' }));
    expect(egress).toMatchObject({ requestsPerSecond: null, gb: null, usd: null, usdPerHour: null });
    expect(describeEgress(egress)).toMatch(/sets no rate.* \d+ bytes/);
  });
});

it('says that standby load is not included', () => {
  const plan = simple({ load: '{ model: rps, target: 10 }\nstandby: { workers: 1, rps: 5 }' });
  expect(describeEgress(egressOf(plan))).toContain('standby load is not included');
});
