import { Acceptor } from '../connect/acceptor.ts';
import { identify } from '../connect/identify.ts';
import { wires } from '../create-transport.ts';
import type { HandshakeSettings } from '../handshake/handshake.ts';
import type { PeerTransportOptions, TlsSource } from '../options.ts';
import { remoteHost } from '../stream/remote-address.ts';
import type { Wire } from '../stream/wire.ts';
import { keysFor } from '../tls/secret-keys.ts';
import type { PeerIdentity } from '../transport.ts';
import { ProblemReporter } from './peer-problems.ts';

export interface PreJoinListenerOptions extends Pick<
  PeerTransportOptions,
  'bind' | 'security' | 'services' | 'expectedPeers' | 'clock' | 'log'
> {
  readonly protocol: 'grpc' | 'tcp';
  /** The identity of this node, which belongs to no cluster yet. Called for each handshake. */
  readonly self: () => PeerIdentity;
  /** The cluster of a restarting member. Nodes that ask are told of it, so that they do not found another. */
  readonly clusterId?: string | null;
  /** host:port at which other nodes reach this one. */
  readonly address: string;
  /** Called when a member of a founded cluster dials this node. That cluster has then admitted this node. */
  readonly onMember?: (peer: PeerIdentity) => void;
}

/**
 * Listens on the cluster port while a node does not know its peers yet. It tells every node that asks who this node is,
 * but admits none. Peers that dial have to wait for an answer. When the listener closes, their connections end without
 * a refusal, so they dial the transport that replaces it at once.
 */
export class PreJoinListener {
  readonly #options: PreJoinListenerOptions;
  readonly #wire: Wire;
  readonly #acceptor: Acceptor;
  readonly #tls: TlsSource | null;
  readonly #problems: ProblemReporter;

  constructor(options: PreJoinListenerOptions) {
    this.#options = options;
    const { protocol, clock, log, security, onMember, clusterId = null } = options;
    this.#wire = wires.find(({ setting }) => setting === protocol)!;
    this.#tls = keysFor(options.self().nodeId, security);
    this.#problems = new ProblemReporter(
      { onNew: ({ address, reason }) => log.warn({ peer: address }, reason), onRepeated: () => undefined },
      clock,
    );
    this.#acceptor = new Acceptor(
      {
        wire: this.#wire,
        wires,
        clock,
        tls: this.#tls,
        handshake: () => ({ ...this.#handshake(), self: { ...options.self(), clusterId } }),
        services: this.#options.services ?? null,
        expectedPeers: () => Math.max(options.self().listedSize, options.expectedPeers?.() ?? 0),
        list: { idAt: () => null, addressesOf: () => [], idsOnHost: () => [] },
      },
      {
        findRefusal: (peer) => {
          if (peer.clusterId !== null) onMember?.(peer);
          return new Promise<string | null>(() => undefined);
        },
        onOpen: () => undefined,
        onFrame: () => undefined,
        onArriving: () => undefined,
        onClosed: () => undefined,
        onRefused: () => undefined,
        onTick: () => undefined,
        onProblem: (remote, reason) => {
          const host = remoteHost(remote);
          this.#problems.report(host, reason, host);
        },
      },
    );
  }

  /** Rejects with ADDRESS_IN_USE or SETTINGS_INVALID. */
  listen(): Promise<void> {
    const { host, port } = this.#options.bind;
    return this.#acceptor.listen(host, port);
  }

  close(): Promise<void> {
    return this.#acceptor.close();
  }

  /** Returns the identity of the node at an address; see `identify`. This works whether the listener is open or not. */
  readonly identify = (address: string): Promise<PeerIdentity | null> => {
    const onProblem = (reason: string): void => this.#problems.report(address, reason);
    const { clock } = this.#options;
    return identify(
      { wire: this.#wire, tls: this.#tls, clock, handshake: () => this.#handshake(), onProblem },
      address,
    );
  };

  #handshake(): HandshakeSettings {
    const { self, address } = this.#options;
    return { self: self(), selfAddress: address };
  }
}
