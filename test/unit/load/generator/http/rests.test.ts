import { describe, expect, it } from 'vitest';
import { Random } from '../../../../simulation/world/random.ts';
import { byDepth } from '../../../../support/depth.ts';
import { planOf } from '../../plan/a-plan.ts';
import { runAgainst } from '../simulated-site.ts';

interface Answer {
  readonly status?: number;
  readonly body?: string;
  readonly ms: number;
}

interface Balancer {
  readonly load: object;
  readonly scheme?: string;
  readonly step?: object;
  readonly config?: object;
  readonly serve: (connection: number, atMs: number) => Answer;
}

/** Runs a load for ten seconds against a balancer that chooses an instance for each connection. */
function balance({ load, scheme = 'https', step, config, serve }: Balancer) {
  const steps = [{ request: { path: '/' }, assertions: [{ type: 'bodyContains', text: 'ok' }], ...step }];
  const plan = {
    config: { baseUrl: 'https://127.0.0.1', duration: '10s', ...config },
    load,
    scenarios: [{ name: 'visit', steps }],
  };
  let latestMs = 0;
  const answer = (atMs: number, _: string, connection: number) => {
    const { status = 200, body = 'ok', ms } = serve(connection, atMs);
    latestMs = ms;
    return { status, body };
  };
  return runAgainst({ scheme, handshakeCpuMs: 0.5, answer, responseMs: () => latestMs }, planOf(JSON.stringify(plan)));
}

const seeds = Array.from({ length: byDepth({ quick: 10, all: 40, soak: 300 }) }, (_, seed) => seed);
const rate = (target: number): object => ({ model: 'rps', target });
const down = { status: 500, ms: 1 };

describe('shared connections', () => {
  it.each(seeds)('to an instance that fails at once get its share of the requests (seed %i)', (seed) => {
    const random = new Random(seed, 'rests');
    const [instances, usualMs] = [random.pick([2, 3, 4]), random.between(50, 400)];
    const [broken, brokenFromMs] = [Math.floor(random.between(0, instances)), random.pick([0, 2_000])];
    const trouble = random.pick([down, { status: 404, ms: 1 }, { body: 'sorry', ms: 1 }]);
    const perSecond = random.pick([20_000, 50_000]) / usualMs;
    const users = Math.round((perSecond * (usualMs + 500)) / 1_000);
    const [load, step] = random.pick([
      [{ ...rate(Math.round(perSecond)), arrivals: random.pick(['even', 'random']) }, {}],
      [{ model: 'concurrent', users: 24 }, {}],
      [{ model: 'concurrent', users }, { thinkTime: { min: '100ms', max: '900ms' } }],
    ]);
    const late: boolean[] = [];
    const run = balance({
      load,
      step,
      scheme: random.pick(['http', 'https']),
      serve: (connection, atMs) => {
        const isBroken = connection % instances === broken;
        if (atMs > 3_000) late.push(isBroken);
        return isBroken && atMs >= brokenFromMs ? trouble : { ms: usualMs * random.between(0.7, 1.3) };
      },
    });
    expect(Math.abs(late.filter(Boolean).length / late.length - 1 / instances)).toBeLessThan(0.06);
    expect(run.total('dropped')).toBe(0);
  });

  it('become few more if the whole target fails', () => {
    expect(balance({ load: rate(500), scheme: 'http', serve: () => down }).connections).toBeLessThan(20);
    const outage = balance({
      load: rate(500),
      scheme: 'http',
      serve: (_, atMs) => (atMs > 3_000 ? down : { ms: 200 }),
    });
    expect(outage.sockets.filter(({ openedMs }) => openedMs > 3_000)).toEqual([]);
  });

  it('become few more if the target sheds requests on any of them', () => {
    const random = new Random(1, 'shedding');
    const serve = (): Answer => (random.between(0, 1) < 0.5 ? down : { ms: 200 });
    // Half of the requests keep 50 connections busy on average.
    expect(balance({ load: rate(500), scheme: 'http', serve }).connections).toBeLessThan(80);
  });

  it('do not rest after a status that the step expects', () => {
    const step = { assertions: [{ type: 'statusCode', expected: 500 }] };
    expect(balance({ load: rate(200), scheme: 'http', step, serve: () => down }).connections).toBe(1);
  });

  it('are no more than the users', () => {
    const load = { model: 'concurrent', users: 1, iterations: 200 };
    expect(balance({ load, serve: () => down }).connections).toBe(1);
  });

  it('do not time out while they rest', () => {
    const run = balance({
      load: rate(10),
      scheme: 'http',
      config: { pool: { idleTimeoutSecs: 1 } },
      serve: (connection) => (connection % 2 ? down : { ms: 2_000 }),
    });
    expect(run.sockets.filter(({ closedMs }, at) => at % 2 === 1 && closedMs < 10_000)).toEqual([]);
    expect(run.steps.failed).toBeGreaterThan(40);
  });
});
