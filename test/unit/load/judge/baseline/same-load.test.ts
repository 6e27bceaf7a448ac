import { describe, expect, it } from 'vitest';
import {
  fingerprintOf,
  isBroken,
  obstacleTo,
  prepareBaseline,
  withComparison,
} from '../../../../../node/src/load/baselines.ts';
import { planOf } from '../../plan/a-plan.ts';
import { node } from '../../result/sample.ts';
import { resultOf } from './result-of.ts';

const planWith = ({ load = 'rps, target: 7', duration = '20s', steps = '{ request: { path: /a } }', more = '' }) =>
  planOf(`config: { baseUrl: 'https://shop.example', duration: ${duration} }
load: { model: ${load} }
scenarios: [{ name: a, steps: [${steps}] }]
${more}`);

describe('the load of a baseline', () => {
  const obstacle = (before: object, change: object, hasFingerprint = true) =>
    obstacleTo(planWith({ ...before, ...change }), resultOf(planWith(before), hasFingerprint));
  const stages = (...targets: number[]): string =>
    `rps, stages: [${targets.map((target) => `{ target: ${target}, duration: 5s }`).join()}]`;
  const counted = 'thresholds: [{ metric: failedRequests, expect: count < baseline + 20% }]';
  const timed = 'thresholds: [{ metric: responseTime, expect: p95 < baseline + 20% }]';

  it.each([
    [{}, {}],
    [{ more: counted }, {}],
    [{ more: timed }, { duration: '1m' }],
    [{ load: 'rps, target: 7, arrivals: random' }, { duration: '1m' }],
    [{ load: stages(5, 9, 9, 9) }, { duration: '1m' }],
    [{ load: stages(9, 1) }, { duration: '22s' }],
    [{ load: stages(9, 1) }, { duration: '10s' }],
  ])('%j stays comparable with %j', (before, change) => {
    expect([obstacle(before, change), obstacle(before, change, false)]).toEqual([null, null]);
  });

  it.each([
    [{}, { load: 'rps, target: 6' }, 'from 7 iterations/s to 6 iterations/s'],
    [{ load: 'concurrent, users: 4' }, { load: 'concurrent, users: 3' }, 'from 4 concurrent users to 3'],
    [{ load: stages(9, 1) }, { duration: '23s' }, 'quiet time'],
    [{ load: 'ramp, min: 1, max: 9, rampDuration: 30s' }, { duration: '1m' }, 'still rises or falls'],
    [{ more: counted }, { duration: '21s' }, 'compares a count'],
  ])('%j is not comparable with %j', (before, change, cause) => {
    expect(obstacle(before, change)).toContain(cause);
    expect(obstacle(before, change, false)).toContain(cause);
  });

  it('has changed if only its digest shows that', () => {
    expect(obstacle({ load: stages(1, 5, 9) }, { load: stages(1, 6, 9) })).toBe('the load has changed');
  });

  it('has another mix with other pauses, or other steps in a branch, a loop or a parallel block', () => {
    const get = '{ request: { path: /a } }';
    const mixOf = (steps: string): string => fingerprintOf(planWith({ steps })).mix;
    const mixes = [
      `${get}, ${get}`,
      `${get}, { request: { path: /a }, thinkTime: 1s }`,
      ...['1s', '2s'].map((time) => `${get}, { thinkTime: ${time} }, ${get}`),
      `{ parallel: [${get}, ${get}] }`,
      ...["if: 'iteration > 5'", 'repeat: { times: 2 }', "forEach: { in: '[1, 2]', as: id }"].flatMap((block) => [
        `{ ${block}, steps: [${get}] }, ${get}`,
        `{ ${block}, steps: [${get}, ${get}] }`,
      ]),
    ];
    expect(new Set(mixes.map((steps) => mixOf(steps))).size).toBe(mixes.length);
    expect(mixOf(`{ name: both, steps: [${get}, ${get}] }`)).toBe(mixOf(mixes[0]!));
    expect(obstacle({ steps: mixes[0] }, { steps: mixes[1] })).toContain('pauses have changed');
  });
});

describe('the mix of a baseline from 0.9.0', () => {
  const weighted = (...weights: number[]) =>
    planOf(`config: { baseUrl: 'https://shop.example', duration: 20s }
load: { model: rps, target: 7 }
scenarios: [${weights.map((weight, at) => `{ name: s${at}, weight: ${weight}, steps: [{ request: { path: /a } }] }`).join()}]`);
  const changed = 'the weights, steps, loops, conditions or pauses have changed';

  it.each([
    [[9, 1], [9, 1], null],
    [[9, 1], [18, 2], null],
    [[9, 1], [1, 9], changed],
    [[90, 10], [80, 20], changed],
    [[9, 1], [9], changed],
    [[9], [9, 1], changed],
  ])('with the weights %j, and then %j, gives %s', (before, now, obstacle) => {
    expect(obstacleTo(weighted(...now), resultOf(weighted(...before), false))).toBe(obstacle);
  });

  it('allows for iterations that were lost or cut off', () => {
    const report = resultOf(weighted(900, 100), false);
    const scenarios = report.scenarios.map((each, at) => ({ ...each, succeeded: each.succeeded - 70 * at }));
    expect(obstacleTo(weighted(9, 1), { ...report, scenarios })).toBeNull();
  });

  it('has changed with another number of steps', () => {
    const steps = '{ request: { path: /a } }, { request: { path: /b } }';
    expect(obstacleTo(planWith({}), resultOf(planWith({ steps }), false))).toBe(changed);
  });

  it('is said to be checked only in part', () => {
    const plan = planWith({ more: 'thresholds: [{ metric: responseTime, expect: p95 < baseline + 20% }]' });
    const warningsWith = (hasFingerprint: boolean): string => {
      const said: string[] = [];
      prepareBaseline(plan, [{ report: resultOf(plan, hasFingerprint), isAccepted: false }], (text) => said.push(text));
      return said.join();
    };
    expect(warningsWith(false)).toContain('cannot tell whether pauses, loops or conditions have changed');
    expect(warningsWith(true)).not.toContain('cannot tell');
  });
});

describe('the regions of a baseline', () => {
  const plan = planWith({});
  const sound = resultOf(plan);

  it('may neither leave nor join the load', () => {
    expect(obstacleTo(plan, sound, ['eu'])).toBeNull();
    expect(obstacleTo(plan, sound, ['mars'])).toBe('the load no longer comes from eu');
    expect(obstacleTo(plan, sound, ['eu', 'mars'])).toBe('the load now also comes from mars');
  });

  it('do not change with a region that no load uses, or that was there and sent nothing', () => {
    const nodes = [...sound.nodes, { ...sound.nodes[0]!, region: 'mars' }];
    expect(obstacleTo(plan, { ...sound, nodes }, ['eu', 'mars'])).toBeNull();
    const placed = planWith({ load: 'rps, target: 7, regions: { eu: 1 }' });
    expect(obstacleTo(placed, resultOf(placed), ['eu', 'mars'])).toBeNull();
  });

  it('must each send load for nine tenths of the run, unless allowLost decides', () => {
    const session = (name: string, countedMs: number, fired = 1) => ({
      ...node(name, { fired }, { region: name.slice(0, 2) }),
      countedMs,
    });
    const reasonWith = (sessions: object[], verdict = sound.verdict) =>
      withComparison({ ...sound, nodes: [session('eu-1', 100), ...sessions] as never, verdict }, { kind: 'compared' })
        .baseline!.failure;
    expect(reasonWith([session('us-1', 89)])).toContain('us took part in only 89 %');
    expect(reasonWith([session('us-1', 25), session('us-1', 25, 0), session('us-2', 40, 0)])).toContain('only 50 %');
    expect(reasonWith([session('us-1', 90), session('us-2', 10)])).toBeUndefined();
    expect(reasonWith([session('us-1', 45), session('us-1', 45)])).toBeUndefined();
    expect(reasonWith([session('us-1', 10, 0)])).toBeUndefined();
    const lost = { share: 0.5, allowedShare: 0.5 };
    expect(reasonWith([session('us-1', 50)], { ...sound.verdict, lost })).toBeUndefined();
  });
});

it.each([
  [300, 0.2, true],
  [299, 0.2, false],
  [0, 0, false],
  [1_000, undefined, false],
])(
  'a run with %d failures of 1,000, beside a share of %s in the baseline, is broken: %s',
  (failed, failedShare, is) => {
    const sound = resultOf(planWith({}));
    const baseline = { kind: 'compared', ...(failedShare !== undefined && { failedShare }) } as const;
    const totals = { ...sound.totals, requests: 1_000, failedRequests: failed };
    expect(isBroken({ ...sound, totals, baseline })).toBe(is);
  },
);
