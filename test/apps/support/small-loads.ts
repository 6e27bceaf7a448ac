import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { planFile } from '../../e2e/support/plan-file.ts';
import { tutti } from '../../e2e/support/tutti.ts';

interface SmallLoad {
  readonly plan: object;
  /** When a plain client sends the same requests, and how many of them at once. */
  readonly timesMs: readonly number[];
  readonly inFlight: number;
  /** The limit of the server. */
  readonly connections: number;
}

const request = { path: '/page' };
const perUser = 5;

export const users = (load: object): object => ({
  name: 'users',
  load: { model: 'concurrent', ...load },
  steps: [{ request, thinkTime: `${1_000 / perUser}ms` }],
});
const rate = (load: object): object => ({ name: 'rate', load: { model: 'rps', ...load }, steps: [{ request }] });
const evenly = (perSecond: number, fromSecond: number, toSecond: number): number[] =>
  Array.from({ length: perSecond * (toSecond - fromSecond) }, (_, at) => 1_000 * (fromSecond + at / perSecond));

/** The last two loads are high enough for each generator to open more spare connections than its part of the limit. */
export const smallLoads = (generators: number): Readonly<Record<string, SmallLoad>> => ({
  'one user': {
    plan: { setup: [{ request }], scenarios: [users({ users: 1, duration: '2s' })] },
    timesMs: evenly(perUser, 0, 2),
    inFlight: 1,
    connections: 2,
  },
  'a ramp': {
    plan: { scenarios: [users({ stages: [{ target: 4, duration: '4s' }] })] },
    timesMs: [0, 1, 2, 3].flatMap((second) => evenly(perUser, second, 4)),
    inFlight: 4,
    connections: 8,
  },
  'a low rate': {
    plan: { scenarios: [rate({ target: 20, duration: '2s' })] },
    timesMs: evenly(20, 0, 2),
    inFlight: 6,
    connections: 8,
  },
  'a chain of loads': {
    plan: {
      scenarios: [users({ users: 1, duration: '2s' }), rate({ target: 20, duration: '1s', afterScenario: 'users' })],
    },
    timesMs: [...evenly(perUser, 0, 2), ...evenly(20, 3, 4)],
    inFlight: 6,
    connections: 8,
  },
  'a rush from the start': {
    plan: { setup: [{ request }], scenarios: [rate({ target: 110 * generators, duration: '2s' })] },
    timesMs: evenly(110 * generators, 0, 2),
    inFlight: 20 * generators,
    connections: 25 * generators,
  },
  'a rush after one user': {
    plan: {
      scenarios: [users({ users: 1, duration: '3s' }), rate({ target: 110 * generators, duration: '1s', after: '4s' })],
    },
    timesMs: [...evenly(perUser, 0, 3), ...evenly(110 * generators, 4, 5)],
    inFlight: 12 * generators,
    connections: 14 * generators,
  },
});

export const planFor = ({ origin }: URL, plan: object, config: object = {}): string =>
  JSON.stringify({ config: { baseUrl: origin, skipTlsVerify: true, ...config }, ...plan });

export async function runAlone(plan: string, generators: number): Promise<RunReport> {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-small-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const { stdout, stderr } = await tutti([
    'run',
    planFile(folder, plan),
    '--json',
    `--generators=${generators}`,
    '--metrics-addr=none',
  ]);
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout) as RunReport;
}
