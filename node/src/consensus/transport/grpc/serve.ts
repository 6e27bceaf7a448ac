import type { Socket } from 'node:net';
import { Server, ServerCredentials, type ServerDuplexStream, status } from '@grpc/grpc-js';
import type { AcceptOptions } from '../stream/wire.ts';
import { GrpcConnection } from './connection.ts';
import { peerService } from './peer-service.ts';
import { ReceiveLimits } from './receive-limits.ts';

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
export function serveGrpc(socket: Socket, { clock, client, services, onConnection }: AcceptOptions): void {
  const limits = new ReceiveLimits();
  const trust = (): void => limits.trust();
  const server = new Server({
    ...limits.options,
    'grpc.max_send_message_length': -1,
    'grpc.enable_channelz': 0,
  });
  let hasPeerStream = false;
  server.addService(peerService, {
    connect: (stream: ServerDuplexStream<Buffer, Uint8Array>) => {
      if (hasPeerStream) {
        stream.emit('error', {
          code: status.RESOURCE_EXHAUSTED,
          details: 'a node opens one stream on each connection',
        });
        return;
      }
      hasPeerStream = true;
      const release = (): void => undefined;
      const connection = new GrpcConnection(stream, { clock, arrivalCheckMs: arrivalCheckMs, trust, release });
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
  limits.applyTo(server);
  injector.injectConnection(socket);
}
