import type { Socket } from 'node:net';
import { isIPv6 } from 'node:net';
import { type ChannelOptions, Client } from '@grpc/grpc-js';
import { pingIntervalMs } from '../stream/liveness.ts';
import { type DialTarget, type FrameConnection, maxUnprovenFrameBytes } from '../stream/wire.ts';
import { GrpcConnection } from './connection.ts';
import { PeerCredentials } from './peer-credentials.ts';
import { asReceived, connectPath, toBuffer, windowBytes } from './peer-service.ts';

const channelOptions: ChannelOptions = {
  // Two channels to one address must not share a connection, because each connection belongs to one stream.
  'grpc.use_local_subchannel_pool': 1,
  'grpc-node.flow_control_window': windowBytes,
  // An acceptor sends only handshake frames and pongs.
  'grpc.max_receive_message_length': maxUnprovenFrameBytes,
  'grpc.max_send_message_length': -1,
  'grpc.enable_retries': 0,
  'grpc.enable_channelz': 0,
  'grpc.enable_http_proxy': 0,
  'grpc.service_config_disable_resolution': 1,
};

/**
 * Opens a gRPC stream to the peer that `found` is connected to. That connection only shows which of the peer's
 * addresses answers: an absent peer is dialled again and again, even during an election, and a failed attempt of the
 * library costs milliseconds instead of microseconds.
 */
export function dialGrpc(found: Socket, target: DialTarget): FrameConnection {
  const { remoteAddress = '', remotePort = 0 } = found;
  found.destroy();
  const address = isIPv6(remoteAddress) ? `ipv6:[${remoteAddress}]` : `ipv4:${remoteAddress}`;
  const credentials = new PeerCredentials(target, (socket) => {
    if (connection.isDestroyed) socket.destroy();
    else connection.onSocket(socket);
  });
  const client = new Client(`${address}:${remotePort}`, credentials, channelOptions);
  const stream = client.makeBidiStreamRequest(connectPath, toBuffer, asReceived);
  stream.once('status', () => client.close());
  const connection = new GrpcConnection(stream, {
    clock: target.clock,
    arrivalCheckMs: pingIntervalMs,
    trust: () => undefined,
    release: () => client.close(),
  });
  return connection;
}
