import type { Wire } from '../stream/wire.ts';
import { secure } from '../tls/mutual-tls.ts';
import { TcpConnection } from './connection.ts';
import { firstByte } from './framing.ts';

const alpnProtocol = 'tutti-peer';

/** Plain TCP: the frames of proto/tutti/peer/v1/peer.proto, each preceded by its length, on TCP or TLS connections. */
export const tcpWire: Wire = {
  name: 'plain TCP',
  setting: 'tcp',
  firstByte: firstByte,
  alpnProtocol,
  initiate: (socket, { tls }) => new TcpConnection(tls === null ? socket : secure(socket, tls, alpnProtocol)),
  accept: (socket, { onConnection }) => onConnection(new TcpConnection(socket)),
};
