import { connect } from 'node:net';
import { handshakeTimeoutMs } from '../handshake/handshake.ts';
import { classifyError } from '../stream/connection-error.ts';
import { connectOptions } from './dial.ts';

/** A limit is needed because a proxy in front of a dead process accepts and resets connections forever. */
const maxAttempts = 5;

/**
 * Calls back if no process is listening at the address, that is, if it refuses connections. For a host name, all of its
 * addresses must refuse them. A plain connection shows this within one round trip, independently of when the dialler
 * tries again. A process that is listening sees a connection that ends without sending a byte. The probe does not keep
 * this process alive.
 */
export function onPortClosed(host: string, port: number, onClosed: () => void, attempts = maxAttempts): void {
  const socket = connect({ ...connectOptions(host, port), timeout: handshakeTimeoutMs }).unref();
  socket.once('connect', () => socket.end().resume());
  socket.once('timeout', () => void socket.destroy());
  socket.once('error', (error) => {
    if (classifyError(error).cause === 'absent') onClosed();
    // The kernel closes the sockets of a killed process one by one, and may still accept connections on its port.
    else if (isReset(error) && attempts > 1) onPortClosed(host, port, onClosed, attempts - 1);
  });
}

function isReset(error: Error): boolean {
  return 'code' in error && (error.code === 'ECONNRESET' || error.code === 'EPIPE');
}
