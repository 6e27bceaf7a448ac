import type { Socket } from 'node:net';

/** Returns the remote address and port of a connection, which are unique among open connections. */
export function remoteAddress(socket: Pick<Socket, 'remoteAddress' | 'remotePort'>): string {
  return `${socket.remoteAddress ?? 'unknown'}:${socket.remotePort ?? 0}`;
}

/**
 * Returns the host without the port, because the port differs for each attempt and would make one problem look like
 * many.
 */
export function remoteHost(remote: string): string {
  return remote.replace(/:\d+$/, '');
}
