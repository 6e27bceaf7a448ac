import type { Clock } from '../../../lib/clock.ts';
import { parseAddress } from '../../../lib/net/address.ts';
import { defaultClusterPort } from '../addresses.ts';
import { protocolVersion } from '../codec/frames.ts';
import { DiallerHandshake, type HandshakeSettings } from '../handshake/handshake.ts';
import { isWellFormed } from '../handshake/identity-check.ts';
import type { TlsSource } from '../options.ts';
import { PeerStream } from '../stream/peer-stream.ts';
import type { Wire } from '../stream/wire.ts';
import { tlsFailure } from '../tls/failures.ts';
import { TlsClient } from '../tls/mutual-tls.ts';
import type { PeerIdentity } from '../transport.ts';
import { dial } from './dial.ts';

/**
 * The time limit for an answer; the caller tries again later. Over TLS an answer takes three round trips, each some 400
 * ms between the most distant regions of a cloud.
 */
export const identifyTimeoutMs = 2_000;

export interface IdentifyOptions {
  readonly wire: Wire;
  readonly tls: TlsSource | null;
  readonly clock: Clock;
  readonly handshake: () => HandshakeSettings;
  /** Called if the node refuses this one, or TLS fails. An operator then has to act. */
  readonly onProblem: (reason: string) => void;
}

/**
 * Returns the identity of the node at "host:port", or null if no node of this version answers in time. This uses only
 * the first half of the handshake. With mutual TLS, the node's certificate must contain its id.
 * The other node does not report the connection.
 */
export function identify(options: IdentifyOptions, address: string): Promise<PeerIdentity | null> {
  const { wire, tls, clock } = options;
  const target = parseAddress(address, defaultClusterPort);
  if (typeof target === 'string') return Promise.resolve(null);
  const tlsClient = tls === null ? null : new TlsClient(tls(), target.host);
  const handshake = new DiallerHandshake(options.handshake(), address, null);
  return new Promise((resolve) => {
    const connection = dial(wire, { ...target, tls: tlsClient, clock, timeoutMs: identifyTimeoutMs });
    const stream = new PeerStream(connection, clock, {
      onFrame: (frame) => {
        const step = frame.kind === 'refused' ? handshake.receive(frame) : null;
        if (step?.kind === 'refused') options.onProblem(step.reason);
        const isNode = frame.kind === 'welcome' && frame.protocolVersion === protocolVersion;
        // Checked first, because asking a certificate about an invalid name may throw.
        const isValid = isNode && isWellFormed(frame.identity);
        const isConfirmed = isValid && (tlsClient === null || tlsClient.peerNames.include(frame.identity.nodeId));
        finish(isConfirmed ? frame.identity : null);
      },
      onEnd: (reason, cause) => {
        if (cause === 'tls' && tlsClient !== null) options.onProblem(tlsFailure(address, reason, tlsClient.identity));
        finish(null);
      },
    });
    const finish = (found: PeerIdentity | null): void => {
      cancel();
      stream.close();
      resolve(found);
    };
    const cancel = clock.at(clock.nowMs() + identifyTimeoutMs, () => finish(null));
    stream.send(handshake.hello);
  });
}
