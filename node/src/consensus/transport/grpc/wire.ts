import type { Http2Server, ServerHttp2Session } from 'node:http2';
import { isIPv6, type Socket } from 'node:net';
import { type ChannelOptions, Client, Server, ServerCredentials, type ServerDuplexStream, status } from '@grpc/grpc-js';
import { pingIntervalMs } from '../stream/liveness.ts';
import {
  type AcceptOptions,
  type DialTarget,
  type FrameConnection,
  type Wire,
  maxUnprovenFrameBytes,
} from '../stream/wire.ts';
import { GrpcConnection } from './connection.ts';
import { PeerCredentials } from './peer-credentials.ts';
import { asReceived, connectPath, peerService, toBuffer, windowBytes } from './peer-service.ts';
import { ReceiveLimits } from './receive-limits.ts';

/** gRPC: each connection between nodes carries one stream of proto/tutti/peer/v1/peer.proto. */
export const grpcWire: Wire = {
  name: 'gRPC',
  setting: 'grpc',
  // The first byte of the connection preface "PRI * HTTP/2.0" (RFC 9113 section 3.4).
  firstByte: 0x50,
  // RFC 9113 section 3.2.
  alpnProtocol: 'h2',
  initiate: dialGrpc,
  accept: serveGrpc,
};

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
 * Opens a gRPC stream to the peer that the socket `found` is connected to. That socket serves only to show which of the
 * peer's addresses answers. A plain socket is tried first because an absent peer is dialled again and again, even
 * during an election, and a failed attempt costs milliseconds with the library instead of microseconds.
 */
function dialGrpc(found: Socket, target: DialTarget): FrameConnection {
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
    isDialler: true,
    trust: () => undefined,
    release: () => client.close(),
  });
  return connection;
}

/**
 * How often to check whether part of a long message has arrived. The shortest election timeout of the built-in timings
 * is three times as long.
 */
const arrivalCheckMs = 50;

/**
 * Serves gRPC on one accepted connection. Each connection has a server object of its own, which costs 20 µs, because
 * the library does not tell a service which connection a call belongs to, and because the limits grow once the client
 * has proven who it is.
 */
function serveGrpc(socket: Socket, { clock, client, services, onConnection }: AcceptOptions): void {
  const limits = new ReceiveLimits();
  const trust = (): void => limits.trust();
  const server = new Server({
    ...limits.options,
    'grpc.max_send_message_length': -1,
    'grpc.enable_channelz': 0,
  });
  let connection: GrpcConnection | null = null;
  server.addService(peerService, {
    connect: (stream: ServerDuplexStream<Buffer, Uint8Array>) => {
      if (connection !== null) {
        stream.emit('error', {
          code: status.RESOURCE_EXHAUSTED,
          details: 'a node opens one stream on each connection',
        });
        return;
      }
      const release = (): void => undefined;
      connection = new GrpcConnection(stream, { clock, arrivalCheckMs, isDialler: false, trust, release });
      connection.onSocket(socket);
      onConnection(connection);
    },
  });
  services?.(server, {
    ...client,
    onProven: () => {
      trust();
      client.onProven();
    },
  });
  socket.once('close', () => server.forceShutdown());
  // TLS, if there is any, has already been removed.
  const injector = server.createConnectionInjector(ServerCredentials.createInsecure());
  onSession(server, (session) => {
    limits.applyTo(session);
    session.on('stream', (stream) => stream.on('data', () => connection?.expectMessage()));
  });
  injector.injectConnection(socket);
}

/** Calls back with the server's HTTP/2 session, to which the library gives no access. */
function onSession(server: Server, callback: (session: ServerHttp2Session) => void): void {
  const { http2Servers } = server as unknown as { readonly http2Servers: ReadonlyMap<Http2Server, unknown> };
  for (const http2Server of http2Servers.keys()) http2Server.once('session', callback);
}
