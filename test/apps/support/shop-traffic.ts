import { readFileSync, truncateSync } from 'node:fs';
import type { TestContext } from 'vitest';
import { availableOrSkip } from '../../support/available.ts';
import { outputOf, pythonFor } from './install.ts';
import type { Shop } from './locking-shop.ts';

/** A request as nginx has measured it. */
export interface Visit {
  readonly path: string;
  readonly startMs: number;
  readonly tookMs: number;
}

export const trafficSeconds = 60;
/** More than ever wait for a response at once. */
const users = 100;
/** Locust starts its users before the traffic, and waits for the last responses after it. */
const spareSeconds = 7;

/** Returns the requests since the last call, in the order of their starts. */
export function takeVisits({ sandbox }: Shop): readonly Visit[] {
  const lines = readFileSync(sandbox.path('access.log'), 'utf8').split('\n').slice(0, -1);
  truncateSync(sandbox.path('access.log'));
  const visits = lines.map((line) => {
    const [ended, seconds, , , path] = line.split(' ');
    const tookMs = Math.round(Number(seconds) * 1_000);
    return { path: path!, startMs: Math.round(Number(ended) * 1_000) - tookMs, tookMs };
  });
  return visits.sort((one, other) => one.startMs - other.startMs);
}

export const p95Of = (visits: readonly Visit[]): number =>
  visits.map(({ tookMs }) => tookMs).sort((one, other) => one - other)[Math.ceil(visits.length * 0.95) - 1]!;

/** Lets Locust send bursts of this many requests a second. */
export async function sendBursts(context: TestContext, shop: Shop, burstRate: number): Promise<readonly Visit[]> {
  const { sandbox, url } = shop;
  const python = await availableOrSkip(context, () => pythonFor('locust', 'test/bench'));
  const load = [`--users=${users}`, `--spawn-rate=${users}`, `--run-time=${trafficSeconds + spareSeconds}s`];
  const options = [
    `--locustfile=${sandbox.path('app/locustfile.py')}`,
    `--host=${url}`,
    '--headless',
    '--only-summary',
  ];
  await outputOf([python, '-m', 'locust', ...options, ...load], {
    LOAD_SECONDS: String(trafficSeconds),
    BURST_RATE: String(burstRate),
    SSL_CERT_FILE: sandbox.path('ca.pem'),
  });
  return takeVisits(shop);
}
