import { monotonicMs } from '../../../lib/clock.ts';
import { intervalToJson } from '../../measure/encoding/encoding.ts';
import { withoutData } from '../../plan/found-rows.ts';
import { plainGet } from '../../plan/steps.ts';
import type { Plan, Step } from '../../plan/plan.ts';
import { schedulesOf } from '../../plan/schedules.ts';
import { createEngine } from '../create-engine.ts';
import { LocalServer } from './local-server.ts';

const ratePerSecond = 5_000;
const maxUsers = 16;
const firstIterations = 20;
const maxIterationsPerRound = 700;
/** Each user needs a connection, and this process pays for both sides of its handshake. */
const iterationsPerUser = 40;
/** A shorter warm-up would spend most of its time on setting up TLS. */
const tlsFromIterations = 50;
/** If no iteration has completed by then, something on this machine prevents the warm-up. */
const deadlineMs = 2_000;
/** Rounds end by their iterations, because on a busy core a short round would do little but handshakes. */
const longRoundMs = 30_000;

const name = 'warm-up';
const common = plainGet(name, '/');

/** The features that most scenarios use. */
const steps: readonly Step[] = [
  common,
  {
    ...common,
    path: '/items/${iteration}',
    headers: [{ name: 'accept', value: 'application/json' }],
    extract: [{ type: 'jsonPath', name: 'id', jsonPath: '$.id' }],
    assertions: [
      { type: 'statusCode', expected: 200 },
      { type: 'jsonPath', path: '$.items[0].name', expected: 'a' },
    ],
    thinkTime: { minMs: 1, maxMs: 2 },
  },
  { ...common, method: 'POST', path: '/items/${id}', body: '{"of":"${user}"}' },
];

/**
 * Sends a small load to a server in this process, through the engine, the scenario interpreter and the HTTP client, and
 * discards the measurements. Without the warm-up, the first arrivals of a run would wait for code to be loaded and
 * compiled. Resolves with the number of completed iterations. Rejects if the socket cannot be opened or no iteration
 * completes in time. `withinMs` counts from the end of `opening`, since the run cannot start before that anyway.
 */
export async function warmUpRequests(
  given: Plan,
  iterations: number,
  opening: Promise<void>,
  withinMs: number,
): Promise<number> {
  if (iterations === 0) return 0;
  let untilMs = Infinity;
  void Promise.allSettled([opening]).then(() => (untilMs = monotonicMs() + withinMs));
  const { httpVersion, proxy: _proxy, auth: _auth, ...plan } = withoutData(given);
  const isSecure = plan.baseUrl.startsWith('https:');
  const usesTls = isSecure && iterations >= tlsFromIterations;
  const usesHttp2 = httpVersion === '2' || plan.protos !== undefined || (httpVersion === 'auto' && isSecure);
  const server = new LocalServer({ usesTls, usesHttp2 });
  await server.listen();
  const small: Plan = {
    ...plan,
    ...(usesHttp2 && { httpVersion: '2' }),
    baseUrl: `${usesTls ? 'https' : 'http'}://${name}`,
    skipTlsVerify: true,
    resolve: { host: name, address: server.path, port: 0 },
    headers: [],
    timeoutMs: deadlineMs,
    load: schedulesOf(given).some(({ isClosed }) => !isClosed)
      ? { model: 'rps', ratePerSecond }
      : { model: 'concurrent' },
    scenarios: [{ name, weight: 1, steps }],
  };
  const round = (count: number, durationMs: number): Promise<number> => {
    const workers = Math.min(maxUsers, usesTls ? Math.ceil(count / iterationsPerUser) : count);
    return fire(
      { ...small, workers, durationMs },
      server,
      (requests) => requests >= (count - workers) * steps.length || monotonicMs() >= untilMs,
    );
  };
  try {
    // V8 discards optimized code the first few times that a run begins or ends, so a long warm-up has several rounds.
    let completed = await round(Math.min(iterations, firstIterations), deadlineMs);
    if (completed === 0)
      throw new Error(`this machine is too busy: the warm-up got no response within ${deadlineMs / 1_000} s`);
    while (iterations - completed > maxUsers && monotonicMs() < untilMs)
      completed += await round(Math.min(iterations - completed, maxIterationsPerRound), longRoundMs);
    return completed;
  } finally {
    server.close();
  }
}

/** Runs a plan until it ends or the server has had enough requests. Resolves with the number of completed iterations. */
function fire(plan: Plan, server: LocalServer, isEnough: (requests: number) => boolean): Promise<number> {
  return new Promise((resolve) => {
    let completed = 0;
    let requests = 0;
    let isRunning = true;
    const { engine, client } = createEngine(
      {
        plan,
        seed: 0,
        digestKey: name,
        share: { node: name, index: 0, of: 1 },
        started: () => undefined,
        emit: (interval) => {
          intervalToJson(interval);
          completed += interval.books.answered;
          // If requests fail, the server hears of none.
          if (!interval.final) return void setImmediate(stopIfEnough);
          isRunning = false;
          resolve(completed);
        },
      },
      { environment: {} },
    );
    client.loadCertificates();
    engine.setTables([{ fromMs: 0, slots: [name] }]);
    engine.extendHorizon(plan.durationMs);
    // With `sentMs` equal to the start, the engine does not join late, so it fires all arrivals even after a pause.
    const startMs = monotonicMs();
    engine.start(startMs, startMs);
    engine.drain(plan.durationMs, plan.durationMs);
    server.onRequest = () => {
      requests++;
      stopIfEnough();
    };
    function stopIfEnough(): void {
      if (!isRunning || !isEnough(requests)) return;
      isRunning = false;
      const atMs = Math.min(plan.durationMs, Math.ceil(monotonicMs() - startMs));
      engine.drain(atMs, Math.min(plan.durationMs, atMs + deadlineMs), true);
    }
  });
}
