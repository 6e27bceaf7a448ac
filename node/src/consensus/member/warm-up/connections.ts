import { EventEmitter, once } from 'node:events';
import { systemClock } from '../../../lib/clock.ts';
import { silentLog } from '../../../lib/log.ts';
import type { createTcpTransport } from '../../transport/create-transport.ts';
import type { ListedPeer, PeerIdentity, Transport } from '../../transport/transport.ts';
import { freePort } from '../../../lib/net/loopback.ts';

export type CreateTransport = typeof createTcpTransport;

/** Time limit for the warm-up, which takes 40 ms. A packet filter on loopback must not keep a member from starting. */
const patienceMs = 1_000;
const ids = ['a', 'b'] as const;

/**
 * Connects two transports of this process over loopback and closes one, as happens when a leader's process ends. The
 * code that handles a survivor's connections then runs for the first time here, and not between the end of a leader and
 * the next write. Leaves nothing open. Fails if loopback cannot be used, or after a second.
 */
export async function warmUpConnections(createTransport: CreateTransport): Promise<void> {
  const signal = AbortSignal.timeout(patienceMs);
  const listed = await Promise.all(ids.map(async (id) => ({ id, host: '127.0.0.1', port: await freePort() })));
  const [survivor, leader] = ids.map((_, at) => new WarmUpPeer(createTransport, listed, at)) as [
    WarmUpPeer,
    WarmUpPeer,
  ];
  try {
    await Promise.all([survivor.start(), leader.start(), survivor.sees('up', signal), leader.sees('up', signal)]);
    await Promise.all([survivor.sees('ended', signal), leader.close()]);
  } finally {
    await Promise.all([survivor.close(), leader.close()]);
  }
}

class WarmUpPeer {
  readonly #transport: Transport;
  readonly #seen = new EventEmitter();

  constructor(createTransport: CreateTransport, listed: readonly ListedPeer[], selfIndex: number) {
    const self = identityOf(listed[selfIndex]!.id!);
    this.#transport = createTransport({
      self: () => self,
      bind: listed[selfIndex]!,
      listed,
      selfIndex,
      security: { secret: null, tls: null },
      clock: systemClock,
      log: silentLog,
    });
  }

  start(): Promise<void> {
    const nothing = (): void => undefined;
    return this.#transport.start({
      onPeerUp: () => this.#seen.emit('up'),
      onPeerEnded: () => this.#seen.emit('ended'),
      onFrame: nothing,
      onArriving: nothing,
      onPeerDown: nothing,
      onMismatch: nothing,
      onMismatchAgain: nothing,
      onStranger: nothing,
    });
  }

  sees(event: 'up' | 'ended', signal: AbortSignal): Promise<unknown> {
    return once(this.#seen, event, { signal });
  }

  close(): Promise<void> {
    return this.#transport.close();
  }
}

function identityOf(nodeId: string): PeerIdentity {
  const names = { nodeId, incarnation: nodeId, session: nodeId, clusterId: 'warm-up', region: '', apiAddress: '' };
  return { ...names, listedSize: ids.length, electionPriority: 0, isLearner: false };
}
