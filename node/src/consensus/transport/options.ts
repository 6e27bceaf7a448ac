import type { Clock } from '../../lib/clock.ts';
import type { Log } from '../../lib/log.ts';
import type { AddServices } from './grpc/services.ts';
import type { ListedPeer, PeerIdentity } from './transport.ts';

/**
 * PEM texts for mutual TLS. Both sides of every connection must then present a certificate that one of the authorities
 * in `ca` has signed, and that contains the node's id as a DNS name and the address at which the node is dialled.
 */
export interface TlsIdentity {
  readonly cert: string | Buffer;
  readonly key: string | Buffer;
  readonly ca: string | Buffer;
  /** Checks only the id in a peer's certificate, not the address. Use it if addresses are not known in advance. */
  readonly anyAddress?: boolean;
  /** Set by tutti on keys that it has derived from a secret, so that messages name the secret. */
  readonly isFromSecret?: boolean;
}

/**
 * Returns the current keys. The transport calls it for each new connection, so keys can be renewed while the node runs.
 * Return the same object as long as the keys are unchanged. If the function throws, or returns texts that do not belong
 * together, a transport fails to start; one that is running keeps its previous keys.
 */
export type TlsSource = () => TlsIdentity;

/** The options of a network transport, the same for gRPC and plain TCP. */
export interface PeerTransportOptions {
  /** Called for each handshake, because the cluster id is known only after the cluster has been founded. */
  readonly self: () => PeerIdentity;
  readonly bind: { readonly host: string; readonly port: number };
  readonly listed: readonly ListedPeer[];
  /**
   * The index of this node in `listed`, or, if the list does not contain it, the address at which other nodes reach it.
   */
  readonly selfIndex: number | { readonly host: string; readonly port: number };
  /** Without `tls`, the keys for mutual TLS are derived from `secret`. With neither, nothing is encrypted. */
  readonly security: { readonly secret: string | null; readonly tls: TlsSource | null };
  /**
   * For clusters with many learners: dials only a few peers at a time, and rarely pings on idle connections with a
   * learner at either end, so their loss is noticed a few seconds later. Default: false.
   */
  readonly passiveLearners?: boolean;
  /** Returns how many peers discovery knows of. A node that joins has to expect them before its log names them. */
  readonly expectedPeers?: () => number;
  readonly clock: Clock;
  /** Services for programs outside the cluster, on the same port. Default: none. */
  readonly services?: AddServices;
  /** Returns a uniformly distributed number in [0, 1), which spreads reconnects over time. Default: Math.random. */
  readonly random?: () => number;
  readonly log: Log;
}
