import { createServer } from 'node:net';

const lowestPort = 20_000;
/** For each worker. All ranges together end below the system's own ephemeral ports (32768). */
const portCount = 1_000;
/** There are ranges for this many workers. */
export const maxWorkers = 12;
const firstPort = lowestPort + (Number(process.env.VITEST_POOL_ID ?? 0) % maxWorkers) * portCount;
/** Depends on the process, so that two runs of the suite on one machine rarely use the same ports. */
let nextPort = (process.pid * 101) % portCount;

/**
 * Returns the next port of this worker's range. Each test uses new ports, so that lingering connections of earlier
 * tests do not matter.
 */
export function takePort(): number {
  nextPort = (nextPort + 1) % portCount;
  return firstPort + nextPort;
}

/** Returns free ports of this worker's range. */
export async function freePorts(count: number): Promise<readonly number[]> {
  const ports: number[] = [];
  for (let tries = 0; ports.length < count; tries += 1) {
    if (tries === portCount) throw new Error(`fewer than ${count} free ports from ${firstPort} on`);
    const port = takePort();
    if (await isFree(port)) ports.push(port);
  }
  return ports;
}

/** Returns one free port for each node. */
export async function portsOf(...ids: readonly string[]): Promise<ReadonlyMap<string, number>> {
  const ports = await freePorts(ids.length);
  return new Map(ids.map((id, at) => [id, ports[at]!]));
}

/** Returns a CLUSTER_NODES list of these nodes, each with a free port. */
export async function freeNodes(...ids: readonly string[]): Promise<string> {
  return [...(await portsOf(...ids))].map(([id, port]) => `${id}=127.0.0.1:${port}`).join(',');
}

/** Returns the first of `count` consecutive free ports of this worker's range. */
export async function freePortRange(count: number): Promise<number> {
  for (let tries = 0; tries < portCount; tries += 1) {
    const first = takePort();
    // Taking each port keeps later calls from handing it out again.
    const range = [first, ...Array.from({ length: count - 1 }, takePort)];
    const isInARow = range.at(-1) === first + count - 1;
    if (isInARow && (await Promise.all(range.map(isFree))).every(Boolean)) return first;
  }
  throw new Error(`no ${count} free ports in a row from ${firstPort} on`);
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
