import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

export interface ConnectionLimits {
  readonly connections: number;
  /** Bytes of responses that the clients have not read yet, added up over all connections. */
  readonly unreadBytes: number;
}

interface Connection {
  readonly key: string;
  readonly socket: Socket;
  /** The response to the last request, or null while the connection is idle or its request is incomplete. */
  response: ServerResponse | null;
}

/**
 * Keeps an HTTP or HTTPS server reachable, however many connections its clients leave open. Beyond a limit, it closes
 * the connection that has been idle the longest or, if none is idle, the connection that has been reading its response
 * the longest. Returns a function that counts the connections with a request in progress.
 */
export function limitConnections(server: Server, limits: ConnectionLimits): () => number {
  /**
   * Keyed by the client's address, because with HTTPS a request has a different socket object than its connection.
   * Least recently active first.
   */
  const connections = new Map<string, Connection>();
  const forget = (connection: Connection): void => {
    if (connections.get(connection.key) === connection) connections.delete(connection.key);
  };
  const close = (connection: Connection | undefined): void => {
    if (connection === undefined) return;
    forget(connection);
    connection.socket.destroy();
  };
  const readers = (): readonly Connection[] =>
    [...connections.values()].filter(({ response }) => response?.writableEnded === true);

  server.on('connection', (socket: Socket) => {
    if (connections.size >= limits.connections) {
      close([...connections.values()].find(({ response }) => response === null) ?? readers()[0]);
    }
    const connection = { key: keyOf(socket), socket, response: null };
    connections.set(connection.key, connection);
    socket.once('close', () => forget(connection));
  });

  // The server's own listener may respond at once, so this one has to come first.
  server.prependListener('request', ({ socket }: IncomingMessage, response: ServerResponse) => {
    const connection = connections.get(keyOf(socket));
    if (connection === undefined) return;
    const setResponse = (current: ServerResponse | null): void => {
      forget(connection);
      connection.response = current;
      connections.set(connection.key, connection);
    };
    setResponse(response);
    response.once('close', () => {
      // A client may send its next request before it has the response to this one.
      if (connection.response === response && !connection.socket.destroyed) setResponse(null);
    });
    let unreadBytes = 0;
    for (const reader of readers().toReversed()) {
      unreadBytes += reader.response!.writableLength;
      if (unreadBytes > limits.unreadBytes) close(reader);
    }
  });
  return () => [...connections.values()].filter(({ response }) => response !== null).length;
}

const keyOf = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress ?? ''} ${remotePort ?? ''}`;
