import { describe, expect, it } from 'vitest';
import { Random } from '../../../../../simulation/world/random.ts';
import { byDepth } from '../../../../../support/depth.ts';
import { planOf } from '../../../plan/a-plan.ts';
import { runAgainst } from '../../simulated-site.ts';
import { get } from '../flow/run-flow.ts';

interface Answer {
  readonly status?: number;
  readonly ms: number;
}

interface Shop {
  readonly load: object;
  readonly seconds: number;
  /** Whether users log in with `onStart`, or with a cached step. */
  readonly login: 'onStart' | 'cache';
  readonly thinkMs?: number;
  readonly onFailure?: string;
  /** The number of unique accounts, if the users need one. */
  readonly accounts?: number;
  /** Sessions and accounts are numbered from 0. */
  readonly page: (session: number, atMs: number) => Answer;
  readonly accepts?: (account: number) => boolean;
}

/** Runs users that log in and visit a page. Returns what the shop has seen. */
function visit({ load, seconds, login, thinkMs, onFailure, accounts, page, accepts = () => true }: Shop) {
  const visits: { readonly session: number; readonly atMs: number; readonly endMs: number }[] = [];
  let [logins, refused, latestMs] = [0, 0, 0];
  const logIn = get(accounts ? '/in/${account.id}' : '/in/0', login === 'cache' ? { cache: { ttl: '1h' } } : {});
  const steps = thinkMs
    ? [get('/page', { thinkTime: `${thinkMs}ms`, onFailure }), get('/next')]
    : [get('/page', { onFailure })];
  const rows = Array.from({ length: accounts ?? 0 }, (_, id) => ({ id }));
  const plan = planOf(
    JSON.stringify({
      config: { baseUrl: 'https://127.0.0.1', duration: `${seconds}s` },
      load: { model: 'rps', ...load },
      ...(accounts && { data: { account: { rows, per: 'user', strategy: 'unique' } } }),
      scenarios: [
        { name: 'member', ...(login === 'cache' ? { steps: [logIn, ...steps] } : { onStart: [logIn], steps }) },
      ],
    }),
  );
  const answer = (atMs: number, request: string): { status: number; headers?: string[] } => {
    const [, kind, account] = request.split(' ')[1]!.split('/');
    latestMs = 0;
    if (kind === 'next') return { status: 200 };
    if (kind === 'in' && accepts(Number(account)))
      return { status: 200, headers: [`Set-Cookie: s=${logins++}; Path=/`] };
    if (kind === 'in') return (refused++, { status: 401 });
    const session = Number(/^Cookie: s=(\d+)/m.exec(request)![1]);
    const { status = 200, ms } = page(session, atMs);
    latestMs = ms;
    visits.push({ session, atMs, endMs: atMs + ms + (thinkMs ?? 0) });
    return { status };
  };
  const run = runAgainst({ handshakeCpuMs: 0, responseMs: () => latestMs, answer }, plan);
  const from = (second: number) => visits.filter(({ atMs }) => atMs >= second * 1_000);
  return { run, logins, refused, from };
}

const seeds = Array.from({ length: byDepth({ quick: 8, all: 40, soak: 300 }) }, (_, seed) => seed);

function draw(seed: number) {
  const random = new Random(seed, 'like shares');
  const rate = random.pick([6, 10, 25]);
  return {
    random,
    rate,
    usualMs: random.between(300, 1_200),
    load: { target: rate, arrivals: random.pick(['even', 'random']) },
    login: random.pick(['onStart', 'cache'] as const),
  };
}

describe('under a rate', () => {
  // With seed 223, the failing users sit out so many rounds that they could be taken for spare ones.
  it.each([...new Set([...seeds, 223])])(
    'an instance that fails or is slow gets the share of its users (seed %i)',
    (seed) => {
      const { random, usualMs, load, login } = draw(seed);
      const instances = random.pick([2, 3, 4]);
      const [broken, brokenFromMs] = [Math.floor(random.between(0, instances)), random.pick([0, 8_000])];
      const trouble = random.pick([{ status: 500, ms: 5 }, { ms: 3 * usualMs }, { status: 504, ms: 3 * usualMs }]);
      const isBroken = (session: number): boolean => session % instances === broken;
      const { from, run } = visit({
        load,
        login,
        seconds: 100,
        thinkMs: random.pick([0, 1_000]),
        page: (session, atMs) =>
          isBroken(session) && atMs >= brokenFromMs ? trouble : { ms: usualMs * random.between(0.7, 1.3) },
      });
      const sessions = from(60).map(({ session }) => session);
      const shareOf = (some: readonly number[]): number => some.filter(isBroken).length / some.length;
      // Slow users need further users beside them, which join gradually.
      expect(Math.abs(shareOf(sessions) - shareOf([...new Set(sessions)]))).toBeLessThan(
        trouble.ms > usualMs ? 0.08 : 0.04,
      );
      expect(Math.abs(shareOf(sessions) - 1 / instances)).toBeLessThan(0.12);
      expect(run.total('dropped')).toBe(0);
    },
  );

  it.each(seeds)('a sound target gets no more logins than it has users at once (seed %i)', (seed) => {
    const { random, usualMs, load, login } = draw(seed);
    const page = (): Answer => ({ ms: usualMs * random.between(0.3, 1.7) });
    const { from, logins } = visit({ load, login, seconds: 30, thinkMs: random.pick([0, 1_000]), page });
    const all = from(0);
    // An iteration begins a moment before its page, and ends a moment after it.
    const atOnce = all.map(({ atMs }) => all.filter((each) => each.atMs <= atMs && atMs < each.endMs + 3).length);
    expect(logins).toBeLessThanOrEqual(Math.max(...atOnce));
  });

  it.each([0, 1, 2])('account %i, whose login is refused, gets the share of one user', (refusedAccount) => {
    const { refused } = visit({
      load: { target: 10 },
      login: 'onStart',
      seconds: 40,
      accounts: 50,
      accepts: (account) => account !== refusedAccount,
      page: () => ({ ms: 250 }),
    });
    expect(refused).toBeGreaterThan(0);
    expect(refused).toBeLessThan(400 / 12);
  });

  const halfFails = (session: number): Answer => (session % 2 ? { status: 500, ms: 5 } : { ms: 2_000 });

  it('like shares need no account that the plan lacks', () => {
    const { run, logins } = visit({
      load: { target: 10 },
      login: 'onStart',
      seconds: 30,
      accounts: 6,
      page: halfFails,
    });
    expect([logins, run.steps.errors.get('template_error'), run.total('dropped')]).toEqual([6, undefined, 0]);
  });

  it.each(['onStart', 'cache'] as const)('there are no more users than maxInFlight (%s)', (login) => {
    expect(visit({ load: { target: 10, maxInFlight: 7 }, login, seconds: 30, page: halfFails }).logins).toBe(7);
  });

  it.each(['onStart', 'cache'] as const)('a user that has hung does not make up for it later (%s)', (login) => {
    const page = (session: number, atMs: number): Answer =>
      session > 0 ? { ms: 400 } : atMs < 5_000 ? { ms: 25_000 } : { status: 500, ms: 5 };
    const { from } = visit({ load: { target: 20, maxInFlight: 12 }, login, seconds: 30, page });
    expect(from(25).filter(({ session }) => session === 0).length).toBeLessThan(25);
  });

  it.each(['onStart', 'cache'] as const)('the users of a burst rest until the next one (%s)', (login) => {
    const burst = [300, 300, 5].map((target, at) => ({ target, duration: at === 1 ? '2s' : '1s' }));
    const stages = [...burst, { target: 5, duration: '40s' }, ...burst];
    const { from, logins } = visit({ load: { start: 5, stages }, login, seconds: 48, page: () => ({ ms: 500 }) });
    const calm = from(15).filter(({ atMs }) => atMs < 44_000);
    expect(new Set(calm.map(({ session }) => session)).size).toBeLessThanOrEqual(16);
    expect(logins).toBeLessThan(155);
  });
});

describe('among virtual users', () => {
  it.each(seeds)('one that fails at once gets the share of a sound one (seed %i)', (seed) => {
    const { random, usualMs, login } = draw(seed);
    const [instances, brokenFromMs] = [random.pick([2, 3, 4]), random.pick([0, 5_000])];
    const { from } = visit({
      load: { model: 'concurrent', users: 12, ...random.pick([{}, { iterations: 400 }]) },
      login,
      seconds: 40,
      thinkMs: random.pick([0, 200]),
      ...(seed % 3 === 0 && { onFailure: 'continue' }),
      page: (session, atMs) =>
        session % instances === 0 && atMs >= brokenFromMs
          ? { status: 500, ms: 1 }
          : { ms: usualMs * random.between(0.7, 1.3) },
    });
    const broken = from(2).filter(({ session }) => session % instances === 0);
    expect(Math.abs(broken.length / from(2).length - 1 / instances)).toBeLessThan(0.03);
  });

  it('an outage gets the load that the sound target got, also after a stall', () => {
    const page = (_: number, atMs: number): Answer =>
      atMs < 10_000 ? { ms: 100 } : atMs < 15_000 ? { ms: 5_000 } : { status: 503, ms: 1 };
    const { from } = visit({ load: { model: 'concurrent', users: 10 }, login: 'onStart', seconds: 26, page });
    expect(from(16).length).toBeGreaterThan(600);
    expect(from(16).length).toBeLessThanOrEqual(1_000);
  });

  it.each([{ users: 1 }, { users: 2, pacing: '20ms' }])('a failure adds no wait with %j', (load) => {
    const page = (): Answer => ({ status: 500, ms: 19 });
    const { from } = visit({ load: { model: 'concurrent', ...load }, login: 'onStart', seconds: 2, page });
    expect(from(0).length).toBeGreaterThan(95 * load.users);
  });
});
