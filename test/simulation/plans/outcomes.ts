// Draws targets that fail in various ways, and holds each run's exit code against the target's own log, by the manual's rule.
// Usage: scripts/with-node test/simulation/plans/outcomes.ts FROM SEEDS
import { resolve } from 'node:path';
import { stringify } from 'yaml';
import { Random } from '../world/random.ts';
import { type Server, simulateMachine } from './run/machine.ts';

simulateMachine();
const { accept, loadBuild, runAlone, runOnCluster } = await import('./run/simulated.ts');
const { exitCodeOf } = await import('../../../node/src/load/judgement.ts');

const steps = ['list', 'item', 'poll', 'pay'] as const;
type Step = (typeof steps)[number];

interface Line {
  readonly step: Step;
  readonly second: number;
  readonly hasFailed: boolean;
}

/** No trouble begins or ends within a second of a limit's window, so the target's clock need not be exact. */
const [durationSecs, window] = [12, { from: 4, to: 8 }];
const times = [
  [0, 12],
  [0, 3],
  [5, 7],
  [9, 12],
] as const;

function draw(seed: number) {
  const random = new Random(seed, 'outcomes');
  const troubles = Array.from({ length: random.pick([0, 1, 1, 1, 2]) }, () => ({
    step: random.pick(steps),
    time: random.pick(times),
    share: random.pick([0.004, 0.02, 0.1, 0.4, 1]),
  }));
  const limit = random.pick<{ readonly step?: Step; readonly window?: typeof window } | null>([
    null,
    null,
    {},
    { step: random.pick(steps) },
    { window },
    { window, step: random.pick(steps) },
  ]);
  const request = (name: Step, rest = {}) => ({ name, request: { path: `/${name}` }, onFailure: 'continue', ...rest });
  const plan = {
    config: { baseUrl: 'http://127.0.0.1:8001', duration: `${durationSecs}s` },
    load: { model: 'rps', target: 30 },
    scenarios: [
      {
        name: 'browse',
        weight: 29,
        config: { retryCount: random.pick([0, 2]), retryDelay: '1ms' },
        steps: [
          request('list'),
          request('item'),
          request('poll', { repeat: { until: 'response.status == 200', every: '1ms', max: 3 } }),
        ],
      },
      { name: 'buy', weight: 1, steps: [request('pay')] },
    ],
    ...(limit && {
      thresholds: [
        {
          metric: 'failedRequests',
          expect: 'share <= 100%',
          ...(limit.step && { step: limit.step }),
          ...(limit.window && { from: `${window.from}s`, to: `${window.to}s` }),
        },
      ],
    }),
  };
  return { troubles, limit, text: stringify(plan) };
}

function targetFor({ troubles }: ReturnType<typeof draw>, seed: number): Server & { readonly log: Line[] } {
  const [random, log] = [new Random(seed, 'target'), [] as Line[]];
  let startMs: number | undefined;
  const acceptConnection: Server['accept'] = (connection) => (bytes) => {
    const step = /^GET \/(\w+)/.exec(bytes.toString())![1] as Step;
    const second = (performance.now() - (startMs ??= performance.now())) / 1_000;
    const hasFailed = troubles.some(
      (each) => each.step === step && second >= each.time[0] && second < each.time[1] && random.chance(each.share),
    );
    log.push({ step, second, hasFailed });
    setTimeout(() => connection.write(`HTTP/1.1 ${hasFailed ? 503 : 200} \r\nContent-Length: 0\r\n\r\n`), 2);
  };
  return { accept: acceptConnection, stop: new AbortController(), log };
}

/** Returns null if the failures are so near a limit that one request at the edge of a window could decide. */
function isBroken(log: readonly Line[], { limit }: ReturnType<typeof draw>): boolean | null {
  const isAllowed = ({ step, second }: Line): boolean =>
    limit !== null && (limit.step ?? step) === step && (!limit.window || (second >= window.from && second < window.to));
  const failedIn = (lines: readonly Line[]): number => lines.filter(({ hasFailed }) => hasFailed).length;
  const decide = (factor: number): boolean => {
    const judged = log.filter((line) => !isAllowed(line));
    const breaksStep = (step: Step): boolean => {
      const [own, all] = [judged, log].map((lines) => lines.filter((line) => line.step === step)) as [Line[], Line[]];
      const isDead = all.length >= 10 && failedIn(all) === all.length && limit?.step !== step;
      return isDead || (failedIn(own) >= 5 && failedIn(own) > 0.05 * factor * own.length);
    };
    return (failedIn(judged) > 1 && failedIn(judged) > 0.01 * factor * judged.length) || steps.some(breaksStep);
  };
  return decide(0.98) === decide(1.02) ? decide(1) : null;
}

const build = await loadBuild(resolve('node/bin/tutti'));
const [from = 1, seeds = 100] = process.argv.slice(2).map(Number);
const counts = { broken: 0, sound: 0 };
for (let seed = from; seed < from + seeds; seed++) {
  const drawn = draw(seed);
  const accepted = await accept(build, { text: drawn.text, files: {}, overrides: [] });
  if (typeof accepted === 'string') throw new Error(accepted);
  const target = targetFor(drawn, seed);
  const report = await (seed % 2
    ? runAlone(build, accepted, target, seed, 2)
    : runOnCluster(build, accepted, target, seed));
  const expected = isBroken(target.log, drawn);
  if (expected === null) continue;
  counts[expected ? 'broken' : 'sound']++;
  if (exitCodeOf(report) === (expected ? 99 : 0)) continue;
  const found = JSON.stringify([drawn.troubles, report.verdict, report.defaultThresholds]);
  process.stdout.write(`seed ${seed} has exit code ${exitCodeOf(report)}: ${found}\n${drawn.text}`);
  process.exitCode = 1;
}
process.stdout.write(`${counts.broken} broken runs, ${counts.sound} sound runs\n`);
