import { isTlsFailure, stripThreadId } from '../tls/failures.ts';
import type { EndCause } from './wire.ts';

/**
 * Returns why a connection failed, as a message and a cause. For a host name with several addresses, there is one error
 * for each address.
 */
export function classifyError(error: Error): { readonly reason: string; readonly cause: EndCause } {
  const errors = error instanceof AggregateError ? (error.errors as Error[]) : [error];
  const reason = errors.map(({ message }) => stripThreadId(message)).join('; ');
  const cause = causeOf(errors, reason);
  return { reason: `${cause === 'absent' ? 'nothing is listening there' : 'reset'}: ${reason}`, cause };
}

function causeOf(errors: readonly Error[], reason: string): EndCause {
  // The message contains the host name, which may look like a TLS error, such as "tls-1".
  if (errors.some((error) => 'syscall' in error && error.syscall === 'getaddrinfo')) return 'lost';
  // A peer that stops during the TLS handshake has not refused anything, although the message mentions TLS.
  if (errors.some((error) => 'code' in error && error.code === 'ECONNRESET')) return 'lost';
  if (isTlsFailure(reason)) return 'tls';
  // The peer is absent only if all of its addresses refuse the connection.
  return errors.every((error) => 'code' in error && error.code === 'ECONNREFUSED') ? 'absent' : 'lost';
}
