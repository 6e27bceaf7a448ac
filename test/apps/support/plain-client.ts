// Node's own HTTP client, which opens a connection only for a request.
import http from 'node:http';
import https from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';

const moduleFor = ({ protocol }: URL): typeof http | typeof https => (protocol === 'https:' ? https : http);
const timeoutMs = 30_000;

/** Resolves with the status of a GET request, or with the message of its error. */
export function statusOf(url: URL, agent: http.Agent | false): Promise<number | string> {
  const options = { agent, rejectUnauthorized: false, signal: AbortSignal.timeout(timeoutMs) };
  return new Promise((resolve) => {
    moduleFor(url)
      .get(url, options, (response) => response.resume().on('end', () => resolve(response.statusCode!)))
      .on('error', ({ message }) => resolve(message));
  });
}

/** Sends a request at each time, from `pools` pools in turn, which have up to `inFlight` connections together. */
export async function sendPlainly(
  url: URL,
  timesMs: readonly number[],
  pools: number,
  inFlight: number,
): Promise<{ readonly failures: readonly (number | string)[]; readonly longestMs: number }> {
  const options = { keepAlive: true, maxSockets: Math.ceil(inFlight / pools) };
  const agents = Array.from({ length: Math.min(pools, inFlight) }, () => new (moduleFor(url).Agent)(options));
  const all = await Promise.all(
    timesMs.map(async (atMs, turn) => {
      await sleep(atMs);
      const sentMs = performance.now();
      const status = await statusOf(url, agents[turn % agents.length]!);
      return { status, ms: performance.now() - sentMs };
    }),
  );
  for (const agent of agents) agent.destroy();
  return {
    failures: all.map(({ status }) => status).filter((status) => status !== 200),
    longestMs: Math.max(...all.map(({ ms }) => ms)),
  };
}
