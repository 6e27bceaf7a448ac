import { describe, expect, it } from 'vitest';
import { limitsOf } from '../../../../node/src/cli/capacity/capacity.ts';
import { allowedRates, type SearchRun } from '../../../../node/src/load/comparisons.ts';
import { measuredExcess } from '../../../../node/src/load/judge/measured-excess.ts';
import { emptyTimeline, type Span } from '../../../../node/src/load/measure/timeline/timeline.ts';
import { schedulesOf } from '../../../../node/src/load/plan/schedules.ts';
import { changedLoads } from '../../../../node/src/load/schedule/requested-change.ts';
import { latestTerms } from '../../../../node/src/load/schedule/schedule-tables.ts';
import { headlineOfCapacity } from '../../../../node/src/report/capacity/words.ts';
import { searchAgainst } from '../judge/capacity/simulated-search.ts';
import { planOf, refusalsOf } from './a-plan.ts';

const signed = { type: 'google', audience: 'https://shop.example/*', selfSigned: true };
const get = (path: string): object => ({ name: path, request: { path } });
const rate = (target: number): object => ({ model: 'rps', target });
const twoSteps = { name: 'visit', steps: [get('/a'), get('/b')] };
const beside = (load: object, more = {}): object => ({ name: 'other', load, steps: [get('/c')], ...more });

const textOf = (parts: object, auth: object = signed): string =>
  JSON.stringify({
    config: { baseUrl: 'https://shop.example', duration: '1m', auth },
    scenarios: [twoSteps],
    ...parts,
  });

describe('a plan with selfSigned', () => {
  it.each<[string, object, string]>([
    ['a rate', { load: rate(1_501) }, '3,002'],
    ['a stage', { load: { model: 'rps', stages: [{ target: 2_000, duration: '1m' }] } }, '4,000'],
    ['users with a pacing', { load: { model: 'concurrent', users: 200, pacing: '100ms' } }, '4,000'],
    ['two loads', { load: rate(1_000), scenarios: [twoSteps, beside(rate(1_001))] }, '3,001'],
    [
      'a profile',
      { load: { model: 'rps', target: '${rate}' }, profile: 'big', profiles: { big: { rate: 2_000 } } },
      '4,000',
    ],
  ])('is refused above 3,000 requests a second, unless its auth allows more: %s', (_, parts, sent) => {
    expect(refusalsOf(textOf(parts))).toEqual([
      expect.stringMatching(`send ${sent} requests.*IAP.*maxRequestsPerSecond`),
    ]);
    expect(refusalsOf(textOf(parts, { ...signed, maxRequestsPerSecond: 4_000 }))).toEqual([]);
    expect(refusalsOf(textOf(parts, { ...signed, selfSigned: false }))).toEqual([]);
  });

  it.each<[string, object]>([
    ['the limit itself', { load: rate(1_500) }],
    ['users, whose rate the target decides', { load: { model: 'concurrent', users: 5_000 } }],
    [
      'another origin',
      { load: rate(3_000), scenarios: [{ name: 'visit', steps: [get('/a'), get('https://cdn.example/')] }] },
    ],
    [
      'another auth',
      { load: rate(1_500), scenarios: [twoSteps, beside(rate(9), { auth: { type: 'bearer', token: 'a' } })] },
    ],
  ])('is accepted with %s', (_, parts) => {
    expect(refusalsOf(textOf(parts))).toEqual([]);
  });

  const plan = planOf(textOf({ load: rate(10), scenarios: [twoSteps, beside(rate(1_000))] }));

  it('cannot be raised above the limit during its run', () => {
    const change = (ratePerSecond: number): unknown =>
      changedLoads(plan, latestTerms(plan, []), { scenario: 'visit', ratePerSecond }, 5_000);
    expect(change(1_000)).toMatchObject([{ ratePerSecond: 1_000 }, { ratePerSecond: 1_000 }]);
    expect(() => change(1_001)).toThrow(/cannot change: .*3,002 requests a second/);
  });

  it('is searched only up to the limit, by the requests that its iterations have made', () => {
    const allowed = (max: number, ...requestsPerSecond: readonly number[]): object => {
      const runs = requestsPerSecond.map((each) => ({
        purpose: 'search',
        result: 'held',
        ratePerSecond: 10,
        requestsPerSecond: each,
      }));
      return allowedRates(limitsOf({ max }, plan), { plan, raised: schedulesOf(plan)[0]! }, runs as SearchRun[]);
    };
    expect(allowed(1_000)).toEqual({ minPerSecond: 10, maxPerSecond: 1_000, durationMs: 20_000 });
    expect(allowed(9_000, 21)).toMatchObject({ maxPerSecond: 1_000, maxRequestsPerSecond: 3_000 });
    expect(allowed(9_000, 80)).toMatchObject({ maxPerSecond: 250 });
  });
});

it('a search ends at the limit, and says how to raise it', async () => {
  const config = JSON.stringify({
    baseUrl: 'https://127.0.0.1',
    duration: '1m',
    auth: { ...signed, maxRequestsPerSecond: 15 },
  });
  // The simulation gives no tokens, so the step brings its own.
  const scenarios = '[{ name: shop, steps: [{ request: { path: /, headers: { Authorization: Bearer a } } }] }]';
  const capacity = await searchAgainst({ responseMs: () => 2 }, { max: 100, plan: { config, scenarios } });
  expect([capacity.outcome, capacity.runs.map(({ ratePerSecond }) => ratePerSecond)]).toEqual(['max', [10, 15, 15]]);
  expect(headlineOfCapacity(capacity).notes).toEqual([expect.stringContaining('raise auth.maxRequestsPerSecond')]);
});

it.each<[string, readonly number[], readonly number[], boolean]>([
  ['a rate a little above the limit', [3_200, 3_200, 3_200, 3_200, 3_200, 3_200], [], false],
  ['a rate well above it', [0, 3_400, 3_400, 3_400, 3_400, 3_400], [], true],
  ['a first second far above it', [20_000], [], true],
  ['the responses after a stall', [0, 0, 0, 12_000, 3_000, 3_000, 3_000], [3_000, 6_000, 9_000], false],
])('decides whether a run must end after %s', (_, ended, waiting, mustEnd) => {
  const plan = planOf(textOf({ load: rate(1), scenarios: [{ name: 'visit', steps: [get('/')] }] }));
  const run = ended.map((requests, from) => ({ from, to: from + 1, requests, waiting: waiting[from] ?? 0 }) as Span);
  expect(measuredExcess(plan, { ...emptyTimeline, run }, run.length) !== null).toBe(mustEnd);
});
