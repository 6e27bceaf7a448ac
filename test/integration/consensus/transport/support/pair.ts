import { MemoryNetwork } from '../../../../support/memory-network/memory-network.ts';
import type { Transport } from '../../../../../node/src/consensus/transport/transport.ts';
import { systemClock } from '../../../../../node/src/lib/clock.ts';
import { takePort } from '../../../../support/ports.ts';
import { BadLink } from './bad-link.ts';
import { type CreateTransport, identityOf, LoopbackCluster, networkTransports } from './loopback.ts';
import { Recorder } from './recorder.ts';

/** Two connected transports, "a" and "b", on a network that can fail. */
export interface Pair {
  readonly a: Transport;
  readonly b: Transport;
  readonly atA: Recorder;
  readonly atB: Recorder;
  /** Stops all traffic on the current connections without closing them. Later connections work. */
  hang(): void;
  close(): Promise<void>;
}

export interface SlowPair extends Pair {
  /** Delivers what a sends to b on the current connection, but nothing that b answers there. */
  holdAnswers(): void;
  /** Limits the speed from now on, to 2.6 MB/s by default. The memory transport cannot do this. */
  slowDown(bytesPerSecond?: number): void;
}

async function connected<Parts extends Omit<Pair, 'atA' | 'atB'>>(parts: Parts): Promise<Parts & Pair> {
  const pair = { ...parts, atA: new Recorder(), atB: new Recorder() };
  await pair.a.start(pair.atA);
  await pair.b.start(pair.atB);
  await Promise.all([pair.atA, pair.atB].map((seen) => seen.until(() => seen.up.length === 1)));
  return pair;
}

/** Connects a to b through a link that can fail, and b to a directly. */
export async function connectOver(create: CreateTransport): Promise<SlowPair> {
  const cluster = new LoopbackCluster(create, ['a', 'b']);
  const [first, second] = [cluster.listed[0]!, cluster.listed[1]!];
  const link = new BadLink(second.port);
  const relayed = takePort();
  await link.listen(relayed);
  return connected({
    a: cluster.make(0, 'a', { listed: [first, { ...second, port: relayed }] }),
    b: cluster.make(1, 'b'),
    hang: () => link.hang(),
    holdAnswers: () => link.holdAnswers(),
    slowDown: (bytesPerSecond?: number) => link.slowDown(bytesPerSecond),
    close: async () => {
      await cluster.close();
      await link.close();
    },
  });
}

async function connectInMemory(): Promise<Pair> {
  const memory = new MemoryNetwork({ clock: systemClock });
  const [a, b] = [memory.transport(() => identityOf('a')), memory.transport(() => identityOf('b'))];
  const pair: Pair = await connected({
    a,
    b,
    hang: () => {
      memory.cutOneWay('a', 'b');
      memory.cutOneWay('b', 'a');
      void pair.atA.until(() => pair.atA.down.length === 1).then(() => memory.heal('a', 'b'));
    },
    close: async () => {
      await Promise.all([a.close(), b.close()]);
    },
  });
  return pair;
}

/** All transports. */
export const pairs: readonly (readonly [name: string, connect: () => Promise<Pair>])[] = [
  ...networkTransports.map(([name, create]) => [name, () => connectOver(create)] as const),
  ['memory', connectInMemory],
];
