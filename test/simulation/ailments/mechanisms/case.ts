import { sumBy } from '../../../../node/src/lib/sum.ts';
import type { Sending } from '../simulation.ts';
import type { Order } from './pool.ts';

export type Mechanism =
  /** Workers that each request needs for `holdMs`; a lock has one. Beyond `maxQueue`, requests get status 503. */
  | { readonly kind: 'pool'; readonly workers: number; readonly holdMs: number; readonly maxQueue?: number }
  | { readonly kind: 'rateLimit'; readonly perSecond: number }
  /** Work takes longer. A leak reaches the factor at the end of the load. */
  | { readonly kind: 'slow' | 'leak'; readonly factor: number }
  /** The cache is empty at `fromMs`, and the first request for each key takes longer. */
  | { readonly kind: 'cache'; readonly keys: number; readonly factor: number }
  | { readonly kind: 'errors'; readonly share: number }
  | { readonly kind: 'pauses'; readonly everyMs: number; readonly pauseMs: number }
  /** Requests wait until `toMs`, or get status 502. */
  | { readonly kind: 'hang' | 'down' };

export type Trouble = Mechanism & {
  readonly fromMs: number;
  readonly toMs: number;
  /** Present if it concerns only this step, region, or one of this many backends. */
  readonly step?: string;
  readonly region?: string;
  readonly backends?: number;
  /** Present if it comes and goes. The first wave begins at `fromMs`. */
  readonly waves?: { readonly everyMs: number; readonly lengthMs: number };
};

/** The end of a trouble that stays. JSON has no Infinity. */
export const never = 1e9;

/** The corners of each load: a share of the run, and a share of the highest load. */
const shapes = {
  steady: [
    [0, 1],
    [1, 1],
  ],
  ramp: [
    [0, 0.05],
    [1, 1],
  ],
  stairs: [0.25, 0.5, 0.75, 1].flatMap(
    (share) =>
      [
        [share - 0.25, share],
        [share, share],
      ] as const,
  ),
  spike: [
    [0, 0.3],
    [0.4, 0.3],
    [0.4, 1],
    [0.6, 1],
    [0.6, 0.3],
    [1, 0.3],
  ],
} as const;

export interface MechanismCase extends Omit<Sending, 'shareAt'> {
  readonly seconds: number;
  readonly shape: keyof typeof shapes;
  /** The iterations in a second at the highest load. */
  readonly rate: number;
  /** Whether the load has `arrivals: random`. */
  readonly isBursty?: boolean;
  /** The rows in each second of a load that follows timestamps. They replace the shape. */
  readonly counts?: readonly number[];
  /** Each step has a mean time. `spread` is the standard deviation of the logarithms of the times. */
  readonly scenarios: readonly { readonly weight: number; readonly stepsMs: readonly number[] }[];
  readonly spread: number;
  readonly failedShare: number;
  /** A request occupies one of these workers throughout, even while it waits for a lock. */
  readonly workers: number;
  readonly order: Order;
  /** The earlier of the client's and the server's timeout, and the status that the server then sends. */
  readonly timeoutMs: number;
  readonly timeoutStatus: 504 | null;
  /** Whether queued requests are skipped after their timeout. */
  readonly cancels: boolean;
  readonly troubles: readonly Trouble[];
}

export const stepName = (scenario: number, position: number): string => `s${scenario}/p${scenario}-${position}`;

/** Lists the steps, and how often an iteration visits each. */
export const stepsOf = ({
  scenarios,
}: Pick<MechanismCase, 'scenarios'>): readonly { name: string; ms: number; visits: number }[] =>
  scenarios.flatMap(({ weight, stepsMs }, scenario) =>
    stepsMs.map((ms, position) => ({
      name: stepName(scenario, position),
      ms,
      visits: weight / sumBy(scenarios, (each) => each.weight),
    })),
  );

/** The requests of an iteration that go to this step, or to any. */
export const visitsOf = (run: Pick<MechanismCase, 'scenarios'>, step?: string): number =>
  sumBy(stepsOf(run), ({ name, visits }) => (name === (step ?? name) ? visits : 0));

/** The share of the highest load at a run time. */
export function shareAt({ shape, seconds, counts, rate }: MechanismCase, ms: number): number {
  if (counts) return (counts[Math.floor(ms / 1_000)] ?? 0) / rate;
  const [corners, at] = [shapes[shape], Math.max(0, ms / seconds / 1_000)];
  const next = corners.findIndex(([time]) => time > at);
  if (next < 0) return 0;
  const [[from, low], [to, high]] = [corners[next - 1]!, corners[next]!];
  return low + ((high - low) * (at - from)) / (to - from);
}

/** The most iterations in a second that pass a pool or a rate limit. */
export function limitOf(run: MechanismCase, trouble: Trouble): number {
  if (trouble.kind === 'pool') return (trouble.workers * 1_000) / trouble.holdMs / visitsOf(run, trouble.step);
  return trouble.kind === 'rateLimit' ? trouble.perSecond / visitsOf(run, trouble.step) : Infinity;
}

/** The capacity that pools and rate limits leave throughout a time. Other troubles may lower it further. */
export const capacityOf = (run: MechanismCase, fromMs = 0, toMs = never): number =>
  Math.min(
    ...run.troubles.filter((each) => each.fromMs <= fromMs && toMs <= each.toMs).map((each) => limitOf(run, each)),
  );

/** Returns the keys of the case's plan. */
export function planKeys(run: MechanismCase): object {
  const corners = shapes[run.shape];
  const level = (share: number): number => (run.users ? Math.max(1, Math.round(run.users * share)) : run.rate * share);
  const stages = corners.slice(1).map(([time, share], at) => ({
    target: level(share),
    duration: `${Math.round((time - corners[at]![0]) * run.seconds * 1_000)}ms`,
  }));
  const curve =
    run.shape === 'steady' ? { [run.users ? 'users' : 'target']: level(1) } : { start: level(corners[0][1]), stages };
  const thinking = run.thinkMs > 0 && { thinkTime: { min: `${run.thinkMs / 2}ms`, max: `${run.thinkMs * 1.5}ms` } };
  const times = run.counts?.flatMap((count, second) => Array<number>(count).fill(second));
  const rate = times ? { model: 'timestamps', times: 'log.time' } : { model: 'rps', ...curve };
  return {
    ...(times && { data: { log: { content: ['time', ...times].join('\n') } } }),
    config: {
      baseUrl: 'http://127.0.0.1',
      duration: `${run.seconds}s`,
      timeout: `${run.timeoutStatus ? 60_000 : run.timeoutMs}ms`,
    },
    load: run.users
      ? { model: 'concurrent', ...curve }
      : { ...rate, maxInFlight: run.maxInFlight, arrivals: run.isBursty ? 'random' : 'even' },
    scenarios: run.scenarios.map(({ weight, stepsMs }, at) => ({
      name: `s${at}`,
      weight,
      steps: stepsMs.map((_, position) => ({ name: `p${at}-${position}`, request: { path: '/' }, ...thinking })),
    })),
  };
}
