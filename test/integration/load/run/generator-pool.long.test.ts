import { mkdtempSync, writeFileSync } from 'node:fs';
import { getPriority, tmpdir } from 'node:os';
import { join } from 'node:path';
import { execFileSync } from 'node:child_process';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { GeneratorLauncher } from '../../../../node/src/load/run/generators/generator-launcher.ts';
import { createGeneratorPool } from '../../../../node/src/load/run/generators/generator-pool.ts';
import type { Generators } from '../../../../node/src/load/run/generators/generators.ts';
import { monotonicMs, systemClock } from '../../../../node/src/lib/clock.ts';
import type { EncodedInterval } from '../../../../node/src/load/measure/measurements.ts';
import { openTarget, planFor, recordingLog } from './target.ts';

/** How long a slow machine may take for something that a fast one does at once. */
const patienceMs = 40_000;

let target: Awaited<ReturnType<typeof openTarget>>;
let open: Generators[] = [];
beforeEach(async () => {
  target = await openTarget();
});
afterEach(async () => {
  await Promise.all(open.map((each) => each.close()));
  open = [];
  await target.close();
});

interface Pool {
  readonly generators: Generators;
  readonly intervals: EncodedInterval[];
  readonly faults: string[];
  readonly startedLateMs: number[];
  readonly log: ReturnType<typeof recordingLog>;
}

function pool(of: {
  count: number;
  entry?: string;
  niceCommand?: string;
  launcher?: GeneratorLauncher;
  seconds?: number;
  /** Further keys of the plan. */
  keys?: string;
  prepareTimeoutMs?: number;
  maxSilentChecks?: number;
  /** Called as soon as the first second is merged, so that the next one is a second away on any machine. */
  onFirstInterval?: () => void;
}): Pool {
  const intervals: EncodedInterval[] = [];
  const faults: string[] = [];
  const startedLateMs: number[] = [];
  const log = recordingLog();
  const { count, entry, launcher, maxSilentChecks, niceCommand } = of;
  const create = createGeneratorPool({
    count,
    clock: systemClock,
    log,
    ...(launcher === undefined ? {} : { launcher }),
    ...(entry === undefined ? {} : { entry }),
    ...(niceCommand === undefined ? {} : { niceCommand }),
    ...(maxSilentChecks === undefined ? {} : { maxSilentChecks }),
  });
  const { plan } = planFor(target.port, { seconds: of.seconds ?? 2, keys: of.keys ?? '' });
  const generators = create(
    { plan, seed: 1, slot: 'me', prepareTimeoutMs: of.prepareTimeoutMs ?? 60_000 },
    {
      onStarted: (lateMs) => startedLateMs.push(lateMs),
      onInterval: (interval) => {
        if (intervals.push(interval) === 1) of.onFirstInterval?.();
      },
      onFault: (message) => faults.push(message),
    },
  );
  open.push(generators);
  return { generators, intervals, faults, startedLateMs, log };
}

/** The pids of the child processes that run `entry`. */
function children(entry = 'generator/main.ts'): readonly number[] {
  const lines = execFileSync('ps', ['-o', 'pid=,args=', '--ppid', String(process.pid)], { encoding: 'utf8' }).split(
    '\n',
  );
  return lines.filter((line) => line.includes(entry)).map((line) => Number(line.trim().split(/\s+/)[0]));
}

function start({ generators }: Pool, seconds: number): void {
  generators.setTables([{ fromMs: 0, slots: ['me'] }]);
  generators.setHorizon(seconds * 1_000);
  generators.start(monotonicMs() + 100);
}

const sum = ({ intervals }: Pool, ...lines: readonly ('fired' | 'dropped' | 'lost' | 'notFired')[]): number =>
  intervals.flatMap(({ books }) => lines.map((line) => books[line])).reduce((total, count) => total + count, 0);

const entryOf = (code: string): string => {
  const entry = join(mkdtempSync(join(tmpdir(), 'tutti-pool-')), 'entry.mjs');
  writeFileSync(entry, code);
  return entry;
};

describe('the generator pool', () => {
  it('runs generators at a lower priority, merges their intervals, and leaves no process behind', async () => {
    const running = pool({ count: 2 });
    expect(await running.generators.prepare()).toEqual({ ok: true, generators: 2 });
    const pids = children();
    expect(pids).toHaveLength(2);
    for (const pid of pids) expect(getPriority(pid)).toBe(Math.min(19, getPriority() + 10));
    start(running, 2);
    running.generators.drain(2_000, 30_000);
    await vi.waitFor(() => expect(running.intervals.at(-1)?.final).toBe(true), patienceMs);
    expect(running.intervals.map((interval) => interval.number)).toEqual(running.intervals.map((_, index) => index));
    expect(sum(running, 'fired', 'dropped')).toBe(100);
    expect(target.requests()).toBe(sum(running, 'fired'));
    expect(running.startedLateMs).toHaveLength(2);
    await running.generators.close();
    expect(children()).toEqual([]);
    expect(running.faults).toEqual([]);
  });

  it('fires arrivals that were planned before a slow generator reads the start', async () => {
    const running = pool({ count: 1 });
    await running.generators.prepare();
    const [pid] = children();
    process.kill(pid!, 'SIGSTOP');
    start(running, 2);
    running.generators.drain(2_000, 30_000);
    await new Promise<void>((resolve) => systemClock.at(monotonicMs() + 500, resolve));
    process.kill(pid!, 'SIGCONT');
    await vi.waitFor(() => expect(running.intervals.at(-1)?.final).toBe(true), patienceMs);
    expect(sum(running, 'fired', 'dropped')).toBe(100);
    expect(running.startedLateMs[0]).toBeGreaterThan(300);
  });

  it('continues with the others if a generator is killed, and counts its arrivals as lost', async () => {
    let pids: readonly number[] = [];
    const running = pool({ count: 2, seconds: 4, onFirstInterval: () => process.kill(pids[0]!, 'SIGKILL') });
    await running.generators.prepare();
    pids = children();
    start(running, 4);
    await vi.waitFor(() => expect(running.faults).toHaveLength(1), patienceMs);
    expect(running.faults[0]).toContain('signal SIGKILL');
    expect(running.generators.aliveCount()).toBe(1);
    running.generators.drain(4_000, 30_000);
    await vi.waitFor(() => expect(running.intervals.at(-1)?.final).toBe(true), patienceMs);
    // Only whole seconds are lost. While the slower generator delayed the first one, the other may have reported its
    // second or third.
    expect([25, 50, 75]).toContain(sum(running, 'lost'));
    expect(sum(running, 'fired', 'dropped', 'lost')).toBe(200);
    expect(sum(running, 'notFired')).toBe(0);
  });

  it.each(['SIGKILL', 'SIGSTOP'])('starts a generator for the teardown after a %s of the last one', async (signal) => {
    const step = 'request: { method: GET, path: "/${ok}" }';
    const setup =
      'setup: [{ request: { method: GET, path: / }, extract: [{ type: jsonPath, name: ok, jsonPath: $.ok }] }]';
    const running = pool({ count: 1, keys: `${setup}\nteardown: [{ ${step} }]\n` });
    const { generators } = running;
    await generators.prepare();
    const values = await generators.runHook('setup');
    generators.setValues(values.ok ? values.values : []);
    process.kill(children()[0]!, signal);
    start(running, 2);
    expect(await generators.runHook('teardown')).toMatchObject({ ok: true });
    expect(target.requests()).toBe(2);
    await generators.close();
    expect(children()).toEqual([]);
  });

  it('kills a generator that hangs, because the intervals of the others wait for it', async () => {
    let pids: readonly number[] = [];
    const onFirstInterval = (): void => void process.kill(pids[0]!, 'SIGSTOP');
    const running = pool({ count: 2, seconds: 8, maxSilentChecks: 5, onFirstInterval });
    await running.generators.prepare();
    pids = children();
    start(running, 8);
    await vi.waitFor(() => expect(running.generators.aliveCount()).toBe(1), patienceMs);
    // If it is checked again before it has ended, it is reported again.
    expect([...new Set(running.faults)]).toEqual([
      expect.stringMatching(/^generator 1 of 2 .*killing it/),
      expect.stringMatching(/^generator 1 of 2 .*signal SIGKILL/),
    ]);
    running.generators.drain(8_000, 30_000);
    await vi.waitFor(() => expect(running.intervals.at(-1)?.final).toBe(true), patienceMs);
    expect(sum(running, 'lost')).toBeGreaterThan(0);
    expect(sum(running, 'fired', 'dropped', 'lost', 'notFired')).toBe(400);
  });

  it('warns once if the priority cannot be lowered, and runs anyway', async () => {
    const running = pool({ count: 2, niceCommand: 'no-such-nice' });
    expect(await running.generators.prepare()).toEqual({ ok: true, generators: 2 });
    expect(running.log.lines.filter((line) => line.message.includes('no-such-nice'))).toHaveLength(1);
    expect(children()).toHaveLength(2);
  });

  it('continues with a generator that could not warm up, and logs why', async () => {
    const entry = entryOf('process.on("message", () => process.send({ kind: "prepared", cold: "no socket" }));');
    const { generators, log } = pool({ count: 1, entry });
    expect(await generators.prepare()).toEqual({ ok: true, generators: 1 });
    expect(log.lines.filter(({ message }) => message.includes('could not warm up'))).toHaveLength(1);
  });

  it('keeps the secrets in the environment from generators, and passes on what Node.js reads', async () => {
    const secrets = [
      'CLUSTER_SECRET',
      'API_AUTH_TOKEN',
      'CONSUL_HTTP_TOKEN',
      'GOOGLE_APPLICATION_CREDENTIALS',
      'MY_KEY',
    ];
    for (const name of secrets) vi.stubEnv(name, 'a secret of 16 characters');
    const files = ['NODE_EXTRA_CA_CERTS', 'SSL_CERT_FILE', 'CLIENT_CERT_PATH', 'CLIENT_KEY_PATH'];
    for (const name of files) vi.stubEnv(name, '/dev/null');
    const answer = '{ kind: "prepareFailed", step: "report", message: Object.keys(process.env).join() }';
    const { generators } = pool({ count: 1, entry: entryOf(`process.on("message", () => process.send(${answer}));`) });
    const outcome = (await generators.prepare()) as { readonly step: string; readonly message: string };
    vi.unstubAllEnvs();
    expect(outcome.step).toBe('report');
    const inherited = outcome.message.split(',');
    expect(inherited).toEqual(expect.arrayContaining(['PATH', ...files]));
    expect(secrets.filter((name) => inherited.includes(name))).toEqual([]);
  });

  it('gives up on generators that are not ready in time, and ends them', async () => {
    const entry = entryOf('setInterval(() => undefined, 1000);');
    const { generators } = pool({ count: 2, entry, prepareTimeoutMs: 500 });
    expect(await generators.prepare()).toEqual({
      ok: false,
      step: 'prepare',
      message: '2 of 2 generators were not ready within 500 ms (CLUSTER_CONFIG_TIMEOUT_SECS gives a node more time)',
    });
    expect(children(entry)).toEqual([]);
  });

  it('takes generators that have started ahead, and ends those that it does not need', async () => {
    const entry = entryOf("process.on('message', () => process.send({ kind: 'prepared', cold: null }));");
    const launcher = new GeneratorLauncher({ entry, log: recordingLog() });
    launcher.startAhead(3);
    const ahead = children(entry);
    expect(await pool({ count: 2, launcher }).generators.prepare()).toEqual({ ok: true, generators: 2 });
    await vi.waitFor(() => expect(children(entry)).toHaveLength(2), patienceMs);
    expect(ahead).toEqual(expect.arrayContaining([...children(entry)]));
  });

  it('reports the exit of a generator that cannot start, and logs its output', async () => {
    const { generators, log } = pool({ count: 1, entry: entryOf('throw new Error("no such engine");') });
    expect(await generators.prepare()).toEqual({ ok: false, step: 'spawn generators', message: 'exit code 1' });
    await vi.waitFor(
      () => expect(log.lines.some((line) => line.message.includes('no such engine'))).toBe(true),
      patienceMs,
    );
  });
});
