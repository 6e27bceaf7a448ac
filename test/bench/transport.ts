// Measures round trips and throughput of the peer streams between two processes on loopback, over gRPC and TCP:
//   scripts/with-node test/bench/transport.ts
// A round trip is a request and its response: two frames on two streams. Prints medians of interleaved rounds as one
// line of JSON.
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { PeerFrame, Transport } from '../../node/src/consensus/transport/transport.ts';
import { LoopbackCluster, networkTransports } from '../integration/consensus/transport/support/loopback.ts';
import { Recorder } from '../integration/consensus/transport/support/recorder.ts';
import { median, quantile } from '../support/quantile.ts';

const roundCount = 5;
const roundTrips = 3_000;
const warmUp = 1_000;
const frameCount = 30_000;
const windowFrames = 64;

const request: PeerFrame = { kind: 'request', requestId: 1, method: 'echo', body: new Uint8Array(256) };
const script = fileURLToPath(new URL('../integration/consensus/transport/support/echo-process.ts', import.meta.url));

interface Figures {
  readonly roundTripUsP50: number;
  readonly roundTripUsP99: number;
  readonly framesPerSecond: number;
  readonly clockErrorUs: number;
}

/** Connects this process to a new one that echoes frames. */
async function measure(name: string, create: (typeof networkTransports)[number][1]): Promise<Figures> {
  const cluster = new LoopbackCluster(create, ['a', 'b']);
  const transport = cluster.make(0, 'a');
  const seen = new Recorder();
  await transport.start(seen);
  const words = [cluster.listed[1]!.port, cluster.listed[0]!.port, name].map(String);
  const child = spawn(process.execPath, [script, ...words], { stdio: ['pipe', 'ignore', 'inherit'] });
  try {
    await seen.until(() => seen.up.length === 1);
    const roundTripsUs = (await inFlight(transport, seen, 1, warmUp + roundTrips)).slice(warmUp);
    const startedMs = performance.now();
    await inFlight(transport, seen, windowFrames, frameCount);
    const seconds = (performance.now() - startedMs) / 1_000;
    return {
      roundTripUsP50: quantile(roundTripsUs, 0.5),
      roundTripUsP99: quantile(roundTripsUs, 0.99),
      framesPerSecond: (2 * frameCount) / seconds,
      clockErrorUs: (transport.clockOffset('b')?.errorMs ?? Number.NaN) * 1_000,
    };
  } finally {
    child.kill('SIGKILL');
    await cluster.close();
  }
}

/** Returns the microseconds that each of `frames` round trips takes, with `window` of them in flight. */
function inFlight(transport: Transport, seen: Recorder, window: number, frames: number): Promise<number[]> {
  return new Promise((resolve) => {
    const starts: number[] = [];
    const tookUs: number[] = [];
    let sent = 0;
    const send = (): void => {
      if (sent === frames) return;
      sent += 1;
      starts.push(performance.now());
      transport.send('b', request);
    };
    seen.onFrame = () => {
      tookUs.push((performance.now() - starts[tookUs.length]!) * 1_000);
      if (tookUs.length === frames) resolve(tookUs);
      else send();
    };
    for (let index = 0; index < window; index += 1) send();
  });
}

const rounds = new Map<string, Figures[]>(networkTransports.map(([name]) => [name, []]));
for (let round = 0; round < roundCount; round += 1) {
  for (const [name, create] of networkTransports) rounds.get(name)?.push(await measure(name, create));
}
const medianOf = (figures: readonly Figures[], key: keyof Figures): number =>
  Math.round(median(figures.map((each) => each[key])));
const transports = [...rounds].map(([name, figures]) => [
  name,
  {
    roundTripUsP50: medianOf(figures, 'roundTripUsP50'),
    roundTripUsP99: medianOf(figures, 'roundTripUsP99'),
    framesPerSecond: medianOf(figures, 'framesPerSecond'),
    clockErrorUs: medianOf(figures, 'clockErrorUs'),
  },
]);
const run = {
  bodyBytes: 256,
  window: windowFrames,
  rounds: roundCount,
  roundTrips: roundTrips,
  frames: 2 * frameCount,
};
console.log(JSON.stringify({ ...run, transports: Object.fromEntries(transports) as unknown }));
