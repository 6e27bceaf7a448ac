import { describe, expect, it } from 'vitest';
import { parsePlan } from '../../../../../node/src/load/plan/parse.ts';
import type { Plan } from '../../../../../node/src/load/plan/plan.ts';
import type { Histogram } from '../../../../../node/src/load/measure/histogram/histogram.ts';
import { runAgainst } from '../simulated-site.ts';

function planWith(load: string, config = 'duration: 8s', step = ''): Plan {
  const parsed = parsePlan(`
version: '1.0'
config: { baseUrl: 'https://127.0.0.1', ${config} }
load: { ${load} }
scenarios: [{ name: visit, steps: [{ request: { method: GET, path: / }, ${step} }] }]`);
  if (!parsed.ok) throw new Error(parsed.problems[0]!.message);
  return parsed.plan;
}

const rate = (perSecond: number, config?: string): Plan => planWith(`model: rps, target: ${perSecond}`, config);
const ms = (histogram: Histogram, quantile: number): number => histogram.quantile(quantile) / 1000;

describe('with handshakes that would take several cores if every arrival had one', () => {
  it.each([
    { perSecond: 3_000, responseMs: 50, roundTripMs: 0.1, handshakeCpuMs: 2 },
    { perSecond: 10_000, responseMs: 20, roundTripMs: 0.1, handshakeCpuMs: 2 },
    { perSecond: 1_000, responseMs: 50, roundTripMs: 0.1, handshakeCpuMs: 6 },
    { perSecond: 1_000, responseMs: 250, roundTripMs: 200, handshakeCpuMs: 2 },
  ])('every request arrives, over about as many connections as the rate needs: %o', (given) => {
    const { perSecond, responseMs } = given;
    const run = runAgainst({ ...given, responseMs: () => responseMs }, rate(perSecond));
    expect(run.steps.requests).toBe(8 * perSecond);
    expect(run.total('connectionsOpened')).toBe(run.connections);
    // Nothing is open in advance here, so each arrival connects until the first handshake and response have ended.
    expect(run.connections).toBeLessThan((4 * perSecond * responseMs) / 1000);
    expect(ms(run.steps.responseUs, 0.5)).toBeLessThan(responseMs + 2);
    expect(run.total('readLate')).toBe(0);
  });

  it('the wait for a connection is lateness, and no response waits behind handshakes', () => {
    const { steps } = runAgainst({ responseMs: () => 300 }, rate(2_000));
    expect(ms(steps.latenessUs, 0.99)).toBeGreaterThan(100);
    expect(ms(steps.serviceUs, 1)).toBeLessThan(330);
  });

  it('a target that stalls for a second gets more connections, and all requests', () => {
    const responseMs = (atMs: number): number => 50 + (atMs >= 3_000 && atMs < 4_000 ? 4_000 - atMs : 0);
    const run = runAgainst({ responseMs }, rate(3_000));
    expect(run.steps.requests).toBe(24_000);
    expect(run.intervals[3]!.connectionsOpened).toBeGreaterThan(300);
    expect(run.requestsPerSecond.slice(5, 8).map((count) => Math.round(count / 100))).toEqual([30, 30, 30]);
  });

  it('a target that never finishes a handshake gets every attempt, and each times out', () => {
    const run = runAgainst({ responseMs: () => 50, roundTripMs: 60_000 }, rate(1_000, 'duration: 8s, timeout: 2s'));
    expect([run.connections, run.steps.errors.get('timeout_error'), run.total('saturatedMs')]).toEqual([
      8_000, 8_000, 0,
    ]);
  });

  it('the cores for a slow target are estimated from more than the second that went into handshakes', () => {
    const run = runAgainst({ responseMs: () => 1_000, handshakeCpuMs: 4 }, rate(2_000));
    expect(run.total('shed')).toBeGreaterThan(0);
    expect(Math.max(...run.intervals.map(({ demandMs }) => demandMs))).toBeLessThan(2_000 * 4);
  });

  it('of a million virtual users, those that could not start are counted, and none as held back', () => {
    const config = 'duration: 3s, workers: 1000000, connections: perUser';
    const run = runAgainst({ responseMs: () => 50 }, planWith('model: concurrent', config, 'thinkTime: 10s'));
    expect(run.total('usersNotStarted')).toBe(1_000_000 - run.total('fired'));
    expect(run.total('heldUserMs')).toBeLessThan(10_000);
  });

  it('virtual users with their own connections start as fast as the processor allows, and none is late', () => {
    const config = 'duration: 20s, workers: 2000, connections: perUser';
    const run = runAgainst({ responseMs: () => 50 }, planWith('model: concurrent', config, 'thinkTime: 2s'));
    expect(run.connections).toBe(2_000);
    expect(run.intervals[10]).toMatchObject({ mostConnections: 2_000, heldUserMs: 0 });
    expect(ms(run.steps.responseUs, 1)).toBeLessThan(100);
  });
});

describe('beyond its capacity', () => {
  // With 0.01 ms for reading, a core sends 5,000 requests a second.
  const site = { responseMs: () => 10, sendCpuMs: 0.19 };

  it.each([10_000, 200_000])('a generator stays there and says what %i a second would take', (perSecond) => {
    const run = runAgainst(site, rate(perSecond));
    expect(Math.min(...run.requestsPerSecond.slice(1, 8))).toBeGreaterThan(0.8 * 5_000);
    expect(run.total('fired') + run.total('shed')).toBe(8 * perSecond);
    expect(run.total('dropped')).toBe(run.total('shed'));
    expect(ms(run.steps.serviceUs, 0.9)).toBeLessThan(15);
    const { demandMs, saturatedMs, elapsedMs } = run.intervals[5]!;
    expect(saturatedMs).toBe(elapsedMs);
    expect(demandMs / elapsedMs / (perSecond / 5_000)).toBeCloseTo(1, 0);
  });

  it('it recovers when the load falls', () => {
    const stages = '[{ target: 15000, duration: 6s }, { target: 1000, duration: 1ms }, { target: 1000, duration: 4s }]';
    const run = runAgainst(site, planWith(`model: rps, start: 15000, stages: ${stages}`, 'timeout: 30s'));
    expect(run.intervals[5]!.shed).toBeGreaterThan(0);
    for (const interval of run.intervals.slice(7, 10))
      expect(interval).toMatchObject({ fired: 1_000, dropped: 0, saturatedMs: 0 });
  });

  it('a lack of sockets is not blamed on the processor, and ends when a stalled target returns', () => {
    const responseMs = (atMs: number): number => Math.max(10, 6_000 - atMs);
    const run = runAgainst({ responseMs, maxConnections: 200 }, rate(300, 'duration: 10s'));
    expect([run.connections, run.steps.failed, run.total('saturatedMs')]).toEqual([200, 0, 0]);
    expect(Math.min(run.total('shed'), run.total('waitedForSocket'))).toBeGreaterThan(0);
    expect(run.intervals[8]).toMatchObject({ fired: 300, dropped: 0 });
  });

  it('virtual users that fill the processor saturate it, and those that do not, do not', () => {
    const saturatedMs = (workers: number): number =>
      runAgainst(site, planWith('model: concurrent', `duration: 3s, workers: ${workers}`)).total('saturatedMs');
    expect(saturatedMs(20)).toBe(0);
    expect(saturatedMs(200)).toBeGreaterThan(2_000);
  });
});

it('responses that lay unread while the generator was busy are counted, and do not time out', () => {
  const run = runAgainst({ responseMs: () => 10, sendCpuMs: 300 }, rate(1, 'duration: 3s, timeout: 200ms'));
  expect([run.steps.requests, run.steps.failed, run.total('readLate')]).toEqual([3, 0, 3]);
});
