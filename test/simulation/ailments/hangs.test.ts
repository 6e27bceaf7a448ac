import { expect, it } from 'vitest';
import { stallsText } from '../../../node/src/load/judge/findings/stalls.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { byDepth } from '../../support/depth.ts';
import { runAgainst } from '../../unit/load/generator/simulated-site.ts';
import { Random } from '../world/random.ts';
import { parsed } from './simulation.ts';

// These runs have the real engine, because what users do after a timeout decides what the timeline shows.

interface Hang {
  readonly load: object;
  readonly thinkMs: number;
  /** Requests to these steps wait until the end of each time. */
  readonly steps: readonly string[];
  readonly times: readonly (readonly [number, number])[];
  readonly givesUp?: 'client' | 'proxy';
}

const steps = ['list', 'item', 'checkout'];
const timeoutMs = 4_000;

function reportOf(random: Random, { load, thinkMs, steps: hung, times, givesUp }: Hang): RunReport {
  const thinking = thinkMs > 0 && { thinkTime: { min: `${0.6 * thinkMs}ms`, max: `${1.4 * thinkMs}ms` } };
  const plan = parsed({
    config: { baseUrl: 'http://127.0.0.1', duration: '26s', timeout: givesUp === 'client' ? `${timeoutMs}ms` : '30s' },
    load,
    scenarios: [{ name: 'shop', steps: steps.map((name) => ({ name, request: { path: `/${name}` }, ...thinking })) }],
  });
  const waitMs = (atMs: number, request: string): number => {
    const time = times.find(([fromMs, toMs]) => fromMs < atMs && atMs < toMs);
    return time && hung.some((name) => request.startsWith(`GET /${name}`)) ? time[1] - atMs : 0;
  };
  const isCut = (atMs: number, request: string): boolean => givesUp === 'proxy' && waitMs(atMs, request) > timeoutMs;
  return runAgainst(
    {
      scheme: 'http',
      handshakeCpuMs: 0,
      answer: (atMs, request) => ({ status: isCut(atMs, request) ? 504 : 200 }),
      responseMs: (atMs, request) =>
        isCut(atMs, request) ? timeoutMs : random.between(90, 110) + waitMs(atMs, request),
    },
    plan,
  ).report();
}

const seeds = Array.from({ length: byDepth({ quick: 8, all: 40, soak: 300 }) }, (_, seed) => seed);

function draw(seed: number, purpose: string) {
  const random = new Random(seed, purpose);
  const fromMs = random.between(6_000, 9_000);
  const load = { model: 'concurrent', users: random.pick([5, 10, 20]) };
  const times = [[fromMs, fromMs + 8_000]] as const;
  return { random, fromMs, hang: { load, thinkMs: random.pick([0, 200, 500, 1_000]), steps, times } };
}

it.each(seeds)('names the only step in which all users wait (seed %i)', (seed) => {
  const { random, hang } = draw(seed, 'lock');
  const locked = random.pick(steps);
  const report = reportOf(random, { ...hang, steps: [locked] });
  expect(stallsText(report)).toMatch(new RegExp(`^the target stalled for [\\d.]+ s in step "${locked}", at`));
  expect(JSON.stringify(report.findings)).not.toContain('only in');
});

it.each(seeds)('names no step if users wait in several (seed %i)', (seed) => {
  const { random, hang } = draw(seed, 'all steps');
  const report = reportOf(random, { ...hang, load: { model: 'concurrent', users: 40 }, thinkMs: 300 });
  expect(stallsText(report)).toMatch(/^the target stalled for [\d.]+ s, at/);
});

it.each(seeds)('tells a hang that outlasts the timeout as one stall (seed %i)', (seed) => {
  const { random, hang } = draw(seed, 'timeouts');
  const { stalls } = reportOf(random, {
    ...hang,
    ...(random.chance(0.2) && { load: { model: 'rps', target: random.pick([2, 10]) } }),
    steps: random.pick([steps, steps, ['checkout']]),
    givesUp: random.pick(['client', 'proxy'] as const),
  });
  expect(stalls).toHaveLength(1);
});

it.each(seeds)('tells two hangs apart if the target responds between them (seed %i)', (seed) => {
  const { random, fromMs, hang } = draw(seed, 'two hangs');
  const times = [0, 8_500].map((ms) => [fromMs + ms, fromMs + ms + 5_000] as const);
  expect(reportOf(random, { ...hang, thinkMs: 300, times, givesUp: 'client' }).stalls).toHaveLength(2);
});
