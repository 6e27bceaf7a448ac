import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { loadStackPlan } from '../../../infra/src/plan-file.ts';
import { digestOf, identityMetadata } from '../../../infra/src/plan/test-request.ts';
import { fingerprintOf, obstacleTo } from '../../../node/src/load/baselines.ts';
import { planHash } from '../../../node/src/load/running.ts';
import { describeLoad } from '../../../node/src/load/parsing.ts';
import { resultOf } from '../load/judge/baseline/result-of.ts';
import { planOf } from '../load/plan/a-plan.ts';

const steps = 'steps: [{ request: { path: "/${log.id}/${n}" } }]';

async function deployedOf(load: string, rows = 'time,id\n0,a\n0,b\n2,c\n', duration = '5m') {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-identity-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [first, second] = load.split(' + ');
  writeFileSync(join(folder, 'log.csv'), rows);
  writeFileSync(
    join(folder, 'plan.yaml'),
    `config: { baseUrl: 'https://shop.example', duration: ${duration} }
variables: { n: 1 }
data: { log: { path: log.csv } }
load: { model: ${first} }
scenarios:
  - { name: a, ${steps} }
  - { name: b, ${second ? `load: { model: ${second} }` : 'weight: 3'}, ${steps} }\n`,
  );
  const config = { plan: join(folder, 'plan.yaml'), regions: ['us-east1'], variables: { n: '7' } };
  return (await loadStackPlan({ ...config, env: [], secrets: {}, settings: {} } as never))!;
}

async function identityOf(load: string, rows?: string) {
  const deployed = await deployedOf(load, rows);
  const hash = planHash(deployed.text, deployed.loaded.files ?? {});
  const request = [deployed.text, hash, identityMetadata({ ...deployed, triggers: ['v2'] })];
  return [
    fingerprintOf(deployed.plan).load,
    digestOf(JSON.stringify(request)).slice(0, 16),
    describeLoad(deployed.plan),
  ];
}

// Version 0.7.0 wrote these values, so never update them: a stack would lose its baseline, or start a run.
test('a test and its load keep the identity that 0.7.0 gave them', { tags: 'long' }, async () => {
  const loads = [
    "rps, target: '${n}'",
    'rps, target: 2.5, iterations: rows, maxInFlight: 9',
    'rps, start: 1, stages: [{ target: 9, duration: 1m }, { target: 0, duration: 0s }], after: 3s',
    'ramp, min: 1, max: 50, rampDuration: 100s, regions: { us-east1: 2 }',
    'dailytraffic, min: 1, mid: 2, max: 5, cycleDuration: 1m',
    'concurrent, users: 4, iterationsPerUser: 3, pacing: 2s',
    'concurrent, stages: [{ target: 9, duration: 1m }] + rps, target: 3, duration: 1m',
    'rps, target: 3, duration: 1m + rps, stages: [{ target: 9, duration: 1m }], afterScenario: a',
  ];
  const identities = [];
  for (const load of loads) identities.push((await identityOf(load)).join(' '));
  expect(identities).toMatchInlineSnapshot(`
    [
      "d935ea2177dbb0a8 845dca8637b3aa06 7 iterations/s",
      "47b23c6478dcc044 0431dbb108f5be58 2.5 iterations/s",
      "bc1812951e21a6dc c5013175752437d1 stages from 0 to 9 iterations/s after 3s",
      "304f80d7c5572507 cacde35654d6b864 ramp from 1 to 50 iterations/s",
      "088a54c23e4cd5c5 be1416a48259c4f2 daily traffic from 1 to 5 iterations/s",
      "1a2435c6ccad1db5 c0e2f8e38976beec 4 concurrent users paced at 2s",
      "362780f676437fe6 8149875db72a539a stages from 1 to 9 concurrent users + 3 iterations/s for 1m",
      "7ad0409414fafda1 a413af20ae73e13c 3 iterations/s for 1m + stages from 0 to 9 iterations/s for 1m after "a"",
    ]
  `);
});

test(
  'a test of another duration is comparable, unless that cuts off a part of its curve',
  { tags: 'long' },
  async () => {
    const obstacle = async (load: string, changed = load) => {
      const [{ plan: before }, { plan }] = [await deployedOf(load), await deployedOf(changed, undefined, '2m')];
      return obstacleTo(plan, resultOf(before));
    };
    const ramp = 'ramp, min: 1, max: 50, rampDuration:';
    for (const load of [
      'rps, target: 7, arrivals: random',
      'concurrent, users: 4 + rps, target: 3, duration: 1m',
      `${ramp} 1m`,
    ])
      expect(await obstacle(load), load).toBeNull();
    expect(await obstacle(`${ramp} 5m`)).toContain('still rises or falls');
    expect(await obstacle('rps, target: 7', 'rps, target: 6')).toContain('from 7 iterations/s to 6 iterations/s');
  },
);

test('the spacing of arrivals, the speed and the times of the data belong to the load', { tags: 'long' }, async () => {
  const [rate, log] = ['rps, target: 7', 'timestamps, times: log.time'];
  const digest = async (load: string, rows?: string) => (await identityOf(load, rows))[0];
  const all = [await digest(log, 'time,id\n0,a\n2,b\n2,c\n')];
  for (const load of [rate, `${rate}, arrivals: random`, log, `${log}, speed: 3`]) all.push(await digest(load));
  expect(new Set(all).size).toBe(5);
  expect(await digest(`${rate}, arrivals: even`)).toBe(all[1]);
});

test('quiet time after a spike, and other weights, are changes of load', { tags: 'long' }, async () => {
  const spike = 'rps, stages: [{ target: 90, duration: 2s }, { target: 1, duration: 1s }]';
  const { plan } = await deployedOf(spike, undefined, '20s');
  const obstacleAt = (durationMs: number) => obstacleTo({ ...plan, durationMs }, resultOf(plan));
  expect([obstacleAt(21_000), obstacleAt(240_000)]).toEqual([null, expect.stringContaining('quiet time')]);
  const scenarios = plan.scenarios.map((each) => ({ ...each, weight: 1 }));
  expect(fingerprintOf({ ...plan, scenarios }).mix).not.toBe(fingerprintOf(plan).mix);
});

test('loops, conditions and unmeasured scenarios are part of the mix, and other requests are not', () => {
  const digestWith = (step: string, scenario = ''): string => {
    const text = `config: { baseUrl: 'https://shop.example', duration: 5s }
load: { model: rps, target: 5 }
scenarios: [{ name: a, ${scenario} steps: [{ request: { path: /a }, ${step} }] }, { name: b, steps: [{ request: { path: /b } }] }]`;
    return fingerprintOf(planOf(text)).mix;
  };
  const changes = ['', 'repeat: { times: 2 }', 'repeat: { times: 50 }', "if: 'iteration % 50 == 0'", "if: 'false'"];
  const digests = [...changes.map((step) => digestWith(step)), digestWith('', 'measured: false,')];
  expect(new Set(digests).size).toBe(digests.length);
  expect(digestWith('name: other')).toBe(digests[0]);
});
